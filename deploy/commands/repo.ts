/** `cairn repo …`: manages repositories, and the members of virtual ones. */

import { type Command, Option } from 'commander'
import { FORMER_RULE_NAMES, withCurrentNames, withFormerFields } from '../../protocol/rest/shapes/former-names.js'
import { ownTypeName, REPOSITORY_TYPES } from '../../protocol/rest/shapes/repository-type.js'
import { type ClientFlags, connect, fieldTable, print, type Terminal, tableOf } from '../terminal.js'
import { readJsonObject, readKeyFile } from './input-file.js'
import { byteSize, clientCommand, repeatable, wholeNumber } from './options.js'
import { mirrorCommand } from './repo-mirror.js'
import { commandGroup, type Options, type RestOption, rest } from './rest.js'

function siteSetting(name: string, about: string): RestOption {
  return {
    about: `${about} (generic remote repositories); '' removes it`,
    field: `settings.${name}`,
    value: (text) => text || null,
  }
}

const DESCRIBED: Options = {
  '--public': { about: 'everybody may read it', field: 'is_public' },
  '--redeploy': { about: 'allow other bytes under an existing path', field: 'allow_redeploy' },
  // These two send the former names of their fields, which a primary of the previous version knows, too.
  '--quarantine': {
    about: 'quarantine every new version until it is approved; see `cairn quarantine`',
    field: FORMER_RULE_NAMES.quarantine_new_versions,
    formerly: '--hold',
  },
  '--minimum-age <days>': {
    about: 'withhold younger versions of upstreams (remote and virtual repositories); 0 ends that',
    field: FORMER_RULE_NAMES.minimum_age_days,
    parse: wholeNumber(0, 3650),
  },
  '--immutable-tag <glob>': {
    about: 'tags that can be set only once; repeatable',
    field: 'immutable_tags',
    parse: repeatable,
  },
  '--quota <size>': { about: 'storage quota, such as 10GiB', field: 'quota_bytes', parse: byteSize },
  '--project <key>': 'project of the repository',
  '--upstream <url>': { about: 'upstream URL (remote repositories only)', field: 'upstream_url' },
  '--upstream-keys <file>': {
    about: 'public keys that must have signed the indexes of the upstream (Alpine, Debian, RPM)',
    value: readKeyFile,
  },
  '--preset <site>': siteSetting('preset', 'the kind of download site, such as node or rustup'),
  '--moving-paths <globs>': siteSetting('moving_paths', 'files that the download site replaces'),
  '--page-paths <globs>': siteSetting('page_paths', 'its pages and indexes'),
  '--query-parameters <names>': siteSetting('query_parameters', 'parameters that are passed on to it'),
  '--ignored-parameters <globs>': siteSetting('ignored_parameters', 'parameters that make no difference to it'),
  '--upstream-hosts <hosts>': siteSetting('upstream_hosts', 'further hosts; paths then begin with a host'),
  '--former-name <name>': {
    about: 'a name that leads here like the key; repeatable',
    field: 'former_names',
    parse: repeatable,
  },
  '--host <name>': {
    about: "a host whose root is this repository: NAME, NAME:PORT, or '*' for every host; repeatable",
    field: 'hosts',
    parse: repeatable,
  },
  '--mirror-of <registry>': {
    about: 'a container registry that it stands in for; repeatable',
    field: 'mirror_of',
    parse: repeatable,
  },
  '--publish-to <member>': 'the member that takes publishes (virtual repositories only)',
  '--merge-remote-members':
    'all remote members show their versions of a name (virtual repositories only; default for Maven)',
  '--no-merge-remote-members': 'the first remote member that has a name provides all of its versions',
  '--description <text>': '',
}

const SNAPSHOT_OF_UPSTREAM = `It has what upstreams had listed so far; names that were never requested are unknown.
Listed files that are not here yet are fetched on first use, checked against the promised hash, and then kept.`

export function repoCommand(terminal: Terminal): Command {
  return commandGroup('repo', 'manage repositories', terminal, [
    rest('list', 'GET /repositories', {
      summary: 'list repositories that you may see',
      fields: { limit: 1000 },
      columns: {
        KEY: 'key',
        FORMAT: 'format',
        TYPE: ({ repo_type, snapshot_of }) => (snapshot_of ? `snapshot of ${snapshot_of}` : repo_type),
        ACCESS: ({ is_public }) => (is_public ? 'public' : 'private'),
        URL: 'url',
      },
    }),
    rest('create <key>', 'POST /repositories', {
      summary: 'create a repository',
      options: {
        '--format <format>': { about: 'its format, as the console or `cairn repo list` names it', required: true },
        '--type <type>': { field: 'repo_type', choices: REPOSITORY_TYPES, parse: ownTypeName, default: 'local' },
        ...DESCRIBED,
        '--member <key>': {
          about: 'member (virtual repositories only); the first one that has a package wins; repeatable',
          field: 'members',
          parse: repeatable,
        },
      },
      says: ({ url }, { key }) => `Created ${key}: ${url}`,
    }),
    rest('update <key>', 'PATCH /repositories/{key}', {
      summary: 'change a repository',
      options: {
        ...DESCRIBED,
        '--no-public': { about: 'only users with a grant may read it', field: 'is_public' },
        '--no-redeploy': { about: 'refuse other bytes under an existing path', field: 'allow_redeploy' },
        '--no-quarantine': {
          about: 'stop quarantining new versions; those in quarantine stay there',
          field: FORMER_RULE_NAMES.quarantine_new_versions,
          formerly: '--no-hold',
        },
        '--no-quota': { about: 'remove the quota', field: 'quota_bytes', value: () => null },
        '--no-project': { about: 'take it out of its project', value: () => null },
        '--no-publish-to': { about: 'refuse publishes to this virtual repository', value: () => null },
        '--no-former-name': { about: 'remove its former names', field: 'former_names', value: () => [] },
        '--no-host': { about: 'give up its hosts', field: 'hosts', value: () => [] },
        '--no-mirror-of': { about: 'stand in for no registry', field: 'mirror_of', value: () => [] },
        '--fields <file>': {
          about: 'JSON file with other fields of the REST interface, such as reserved_names, blocked and upstream_auth',
          field: '*',
          value: readJsonObject,
        },
      },
    }),
    rest('show <key>', 'GET /repositories/{key}', {
      summary: 'show a repository',
      says: (repository) => {
        const fields = withCurrentNames(FORMER_RULE_NAMES, repository)
        return fieldTable(withFormerFields(FORMER_RULE_NAMES, fields))
      },
    }),
    rest('remove <key>', 'DELETE /repositories/{key}', {
      summary: 'remove a repository and everything in it',
      options: { '--yes': { about: 'confirm that everything in it is removed', field: null, required: true } },
    }),
    rest('snapshot <key> <name>', 'POST /repositories/{key}/snapshots', {
      summary: 'keep what a repository offers now, read-only under a name; `cairn repo remove NAME` removes it',
      options: { '--description <text>': '' },
      says: ({ url, has_upstream, warning }, { key, name }) =>
        [
          `Took the snapshot ${name} of ${key}: ${url}`,
          ...(has_upstream ? [SNAPSHOT_OF_UPSTREAM] : []),
          ...(warning ? [warning] : []),
        ].join('\n'),
    }),
    rest('snapshots <key>', 'GET /repositories/{key}/snapshots', {
      summary: 'list the snapshots of a repository; /repository/KEY@TIME leads to the newest one at or before TIME',
      fields: { limit: 1000 },
      columns: { NAME: 'key', TIME: 'time', URL: 'url', DESCRIPTION: 'description' },
    }),
    members(terminal),
    mirrorCommand(terminal),
    rest('rotate-key <key>', 'POST /repositories/{key}/rotate-key', {
      summary: 'replace the key that signs the indexes of a repository (Alpine, Debian, RPM)',
      options: {
        '--overlap <days>': {
          about: 'how long the old key signs too, for clients that do not have the new one; 0 if it was stolen',
          field: 'overlap_days',
          parse: wholeNumber(0, 3650),
          default: 90,
        },
      },
      says: ({ fingerprint, until }, { key, overlap }) =>
        `The new key of ${key} is ${fingerprint}\n${overlap === 0 ? 'The old key signs no more' : `The old key signs too until ${until}`}`,
    }),
    rest('withheld <key>', 'GET /repositories/{key}/withheld', {
      summary: 'list versions that package rules refuse at the moment',
      fields: { limit: 100 },
      columns: { PACKAGE: 'package', VERSION: 'version', RULE: 'rule', UNTIL: 'until', REASON: 'reason' },
    }),
    rest('removed <key>', 'GET /repositories/{key}/removed', {
      summary: 'list removed versions that can be restored, the newest first',
      fields: { limit: 100 },
      columns: {
        PACKAGE: 'package',
        VERSION: 'version',
        REMOVED: 'removed_at',
        UNTIL: 'restorable_until',
        PATH: 'path',
      },
    }),
    rest('restore <key> <path>', 'POST /repositories/{key}/artifacts/{path*}/restore', {
      summary: 'restore a removed version; `cairn repo removed` shows the paths',
      says: (_, { path }) => `Restored ${path}`,
    }),
  ])
}

interface MemberFlags extends ClientFlags {
  add?: string
  remove?: string
  priority?: number
}

function members(terminal: Terminal): Command {
  return clientCommand('members', 'list, add or remove the members of a virtual repository, in order of priority')
    .argument('<key>')
    .addOption(new Option('--add <member>').conflicts('remove'))
    .option('--remove <member>')
    .option('--priority <number>', 'priority of the added member; lower numbers come first', wholeNumber(0, 1_000_000))
    .action(async (key: string, flags: MemberFlags) => {
      const client = await connect(flags, terminal)
      const { add, remove, priority } = flags
      if (add !== undefined)
        await client.call('POST /repositories/{key}/members', { key, body: { member_key: add, priority } })
      if (remove !== undefined)
        await client.call('DELETE /repositories/{key}/members/{member_key}', { key, member_key: remove })
      const { items } = await client.call('GET /repositories/{key}/members', { key })
      print(terminal, flags, items, () => tableOf({ PRIORITY: 'priority', MEMBER: 'member_key' }, items))
    })
}
