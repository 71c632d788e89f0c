/** `cairn advisory …`: sources of advisories, what they affect, which of them block, and exceptions. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { Command } from 'commander'
import { BLOCKING_SEVERITIES, COVERED_TOPICS } from '../../protocol/contract/records/advisories.js'
import { coverageInWords } from '../../protocol/registry/advisories/coverage-words.js'
import { type Client, listOf, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ReplyOf } from '../routes.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { advisoryListCommand } from './advisory-list.js'
import { awaitJob } from './await-job.js'
import { clientCommand, repeatable } from './options.js'
import { commandGroup, rest } from './rest.js'

export function advisoryCommand(terminal: Terminal, ended: (code: number) => void): Command {
  return commandGroup('advisory', 'vulnerabilities and malware: their sources, and what they block', terminal, [
    advisoryListCommand(terminal, ended),
    rest('show <id>', 'GET /advisories/{id}', {
      summary: 'show an advisory, by its id or an alias such as a CVE',
      says: described,
    }),
    rest('versions <id>', 'GET /advisories/{id}/versions', {
      summary: 'list the versions stored here that an advisory affects',
      fields: { limit: 1000 },
      columns: {
        REPOSITORY: 'repository',
        PACKAGE: 'package',
        VERSION: 'version',
        STATE: 'state',
        FIXED: ({ fixed_in }) => joined(fixed_in),
      },
    }),
    rest('sources', 'GET /advisory-sources', {
      summary: 'list the sources; PARTIAL counts advisories that cannot be evaluated fully',
      columns: {
        NAME: 'name',
        FORMATS: ({ formats }) => joined(formats),
        ADVISORIES: 'advisories',
        MALWARE: 'malware',
        PARTIAL: 'partial',
        UPDATED: ({ checked_at, changed_at }) => checked_at ?? changed_at ?? '',
        COVERS: ({ coverage }) => coverageInWords(listOf(coverage)),
        PROBLEM: ({ problem, warning }) => [problem, warning].filter(Boolean).join('. '),
      },
    }),
    addCommand(terminal),
    importCommand(terminal),
    coverCommand(terminal),
    clientCommand('update', 'update all sources that have a URL now').action(async (flags: ClientFlags) => {
      const client = await connect(flags, terminal)
      const { id } = await client.call('POST /jobs', { body: { kind: 'advisories' } })
      await printUpdate(client, id, flags, terminal)
    }),
    rest('remove <name>', 'DELETE /advisory-sources/{name}', { summary: 'remove a source with its advisories' }),
    policyCommand(terminal),
    rest('allow <advisory>', 'POST /advisory-exceptions', {
      summary: 'make an exception: for some time, the advisory blocks nothing',
      options: {
        '--reason <text>': { about: 'why the versions may be used', required: true },
        '--until <time>': { about: 'its end, within a year, such as 2027-01-31', required: true },
        '--owner <user>': 'who answers for it (default: you)',
        '--package <glob>': 'only for these packages',
        '--repository <key>': 'only in this local or remote repository',
      },
      says: ({ id, advisory, until }) => `Exception ${id}: ${advisory} does not block until ${until}`,
    }),
    rest('exceptions', 'GET /advisory-exceptions', {
      summary: 'list the exceptions',
      fields: { limit: 1000 },
      columns: {
        ID: 'id',
        ADVISORY: 'advisory',
        PACKAGE: 'package',
        REPOSITORY: 'repository',
        OWNER: 'owner',
        UNTIL: 'until',
        REASON: 'reason',
      },
    }),
    rest('disallow <id>', 'DELETE /advisory-exceptions/{id}', { summary: 'remove an exception' }),
  ])
}

function addCommand(terminal: Terminal): Command {
  return clientCommand('add', 'follow an OSV archive or document at a URL; it is read now, and then every hour')
    .argument('<name>', 'of the source')
    .argument('<address>', "such as the URL of an ecosystem's all.zip at OSV or a mirror")
    .action(async (name: string, url: string, flags: ClientFlags) => {
      const client = await connect(flags, terminal)
      const { job } = await client.call('PUT /advisory-sources/{name}', { name, body: { url } })
      await printUpdate(client, job, flags, terminal)
    })
}

async function printUpdate(client: Client, id: string, flags: ClientFlags, terminal: Terminal): Promise<void> {
  const job = await awaitJob(client, id, terminal)
  const lines = listOf(job.log).map(({ line }) => printable(line))
  print(terminal, flags, job.result, () => lines.join('\n') || 'No source has a URL')
}

function importCommand(terminal: Terminal): Command {
  return clientCommand('import', 'add a file to a source, such as behind an air gap')
    .argument('<file>', 'a zip archive of OSV documents, one document, or an array of them')
    .option('--source <name>', 'created if need be', 'files')
    .action(async (file: string, flags: ClientFlags & { source: string }) => {
      const path = resolve(terminal.folder, file)
      if (!(await stat(path).catch(() => undefined))?.isFile()) throw usageError(`${file} cannot be read`)
      const client = await connect(flags, terminal)
      const report = await client.call('POST /advisory-sources/{name}/files', {
        name: flags.source,
        content: createReadStream(path),
        deadlineMs: null,
      })
      print(terminal, flags, report, () => importLines(report).map(printable).join('\n'))
    })
}

function importLines({
  added,
  changed,
  affected,
  blocked,
  blocked_local,
  other_ecosystems,
  unreadable,
  unrated,
  problems,
  coverage,
}: ReplyOf<'POST /advisory-sources/{name}/files'>): string[] {
  return [
    `Advisories added: ${added}, changed: ${changed}. Versions here newly affected: ${affected}, blocked: ${blocked}`,
    ...listOf(blocked_local).map((one) => `${one.package} is blocked in the local repository ${one.repository}`),
    ...(other_ecosystems ? [`Advisories about other ecosystems, left out: ${other_ecosystems}`] : []),
    ...(unreadable ? [`Documents that could not be read: ${unreadable}`] : []),
    ...(unrated ? [`Advisories that are not rated, and so never block: ${unrated}`] : []),
    ...[problems].flat().map(String),
    ...(coverage ? [`The source covers ${coverageInWords(listOf(coverage))}`] : []),
  ]
}

function coverCommand(terminal: Terminal): Command {
  return clientCommand('cover', "declare what a source covers, where Cairn's own judgement is wrong")
    .argument('<name>', 'of the source')
    .argument(
      '[ecosystem=topics...]',
      `such as npm=all; the topics are ${COVERED_TOPICS.join(', ')}. Without any, Cairn judges again`,
    )
    .action(async (name: string, given: string[], flags: ClientFlags) => {
      const declared = given.map((text) => {
        const sides = text.split('=')
        if (sides.length !== 2 || !COVERED_TOPICS.some((topics) => topics === sides[1]))
          throw usageError(`${text} is not of the form npm=${COVERED_TOPICS.join('|')}`)
        return sides
      })
      const client = await connect(flags, terminal)
      const body = { declared: Object.fromEntries(declared) }
      const source = await client.call('PUT /advisory-sources/{name}/coverage', { name, body })
      print(terminal, flags, source, () => printable(`${name} covers ${coverageInWords(listOf(source.coverage))}`))
    })
}

type PolicyFlags = ClientFlags & { blockFrom?: string; ownName?: string[]; release?: string[] }

function policyCommand(terminal: Terminal): Command {
  return clientCommand(
    'policy',
    'show or change which advisories block; a list that is given replaces the saved one, and "" empties it',
  )
    .option('--block-from <severity>', `the lowest that blocks: ${BLOCKING_SEVERITIES.join(', ')}`)
    .option(
      '--own-name <glob>',
      'your own packages: malware of the same name does not block them in local repositories; can be repeated',
      repeatable,
    )
    .option(
      '--release <key=release>',
      'the release that a repository holds, such as apt=Debian:12; can be repeated',
      repeatable,
    )
    .action(async (flags: PolicyFlags) => {
      const { blockFrom, ownName, release } = flags
      const changes = {
        block_from: blockFrom,
        own_names: ownName?.filter(Boolean),
        releases: release && releasesIn(release),
      }
      const client = await connect(flags, terminal)
      const policy = await ((blockFrom ?? ownName ?? release)
        ? client.call('PATCH /advisory-policy', { body: changes })
        : client.call('GET /advisory-policy'))
      const releases = Object.entries(policy.releases ?? {}).map(([key, globs]) => `${key} holds ${joined(globs)}`)
      const lines = [
        `Blocks from: ${policy.block_from}`,
        `Own names: ${joined(policy.own_names) || 'none'}`,
        ...releases,
      ]
      print(terminal, flags, policy, () => lines.map(printable).join('\n'))
    })
}

function releasesIn(given: readonly string[]): Record<string, string[]> {
  const releases = new Map<string, string[]>()
  for (const text of given.filter(Boolean)) {
    const [, key, release] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (key === undefined || release === undefined) throw usageError(`--release takes KEY=RELEASE, not ${text}`)
    releases.set(key, [...(releases.get(key) ?? []), release])
  }
  return Object.fromEntries(releases)
}

function described({
  id,
  severity,
  summary,
  aliases,
  referred_to_by,
  url,
  withdrawn_at,
  affected,
}: ReplyOf<'GET /advisories/{id}'>): string {
  const packages = listOf(affected).map(({ format, release, package: name, ranges, versions, is_partial }) => {
    const named = joined([ranges, versions, is_partial ? 'a part that cannot be evaluated' : []].flat())
    return `  ${name} (${release ?? format}): ${named}`
  })
  const lines = [
    `${id} (${severity}): ${summary}`,
    withdrawn_at && `Withdrawn at ${withdrawn_at}`,
    joined(aliases),
    joined(referred_to_by) && `See also ${joined(referred_to_by)}`,
    url,
    ...packages,
  ]
  return lines.flatMap((line) => (line ? printable(line) : [])).join('\n')
}

function joined(list: readonly string[] | undefined): string {
  return listOf(list).join(', ')
}
