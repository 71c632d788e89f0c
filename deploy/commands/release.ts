/** `cairn release …`: creates releases, promotes them from stage to stage, and takes them back. */
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { manualPath } from '../../protocol/runtime/manual.js'
import { outputsOfBuild } from '../builds/outputs.js'
import { listOf, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ReplyOf } from '../routes.js'
import { type ClientFlags, connect, print, size, type Terminal, tableOf } from '../terminal.js'
import { readTextFile } from './input-file.js'
import { clientCommand, repeatable } from './options.js'
import { commandGroup, rest } from './rest.js'

type ShownRelease = ReplyOf<'GET /releases/{name}'>
type NextStage = ShownRelease['next'][number]

interface CreateFlags extends ClientFlags {
  file?: string
  build?: string[]
  stage?: string
}

interface PromoteFlags extends ClientFlags {
  to?: string
  dryRun?: boolean
  acceptGaps?: string
}

const VERSIONS =
  'such as web@1.4.0, npm-dev/web@1.4.0, images-dev/shop:1.4, files-dev/docs/manual.pdf or pkg:npm/web@1.4.0'
const TO = 'default: the stage that comes next'
const DRY_RUN = 'say what would happen, and change nothing'

export function releaseCommand(terminal: Terminal): Command {
  return commandGroup(
    'release',
    'move versions of several formats from stage to stage as one, without copying them',
    terminal,
    [
      createCommand(terminal),
      promoteCommand(terminal),
      rest('approve <name>', 'POST /releases/{name}/approvals', {
        summary: 'approve a release for a stage',
        options: { '--to <stage>': TO },
        says: (release) =>
          lines([`Approved ${release.name}`, ...findingLines(release), ...listOf(release.next).flatMap(nextLines)]),
      }),
      rest('rollback <stage>', 'POST /stages/{name}/rollback', {
        summary: 'roll back the last promotion to a stage: remove what it added, and return the tags that it moved',
        options: { '--release <name>': 'roll back this release instead', '--dry-run': DRY_RUN },
        says: ({ release, stage, outcome, changes, remarks }) =>
          lines([
            `${outcome === 'possible' ? 'Would roll back' : 'Rolled back'} ${release} in ${stage}`,
            ...changeLines(changes),
            ...listOf(remarks),
          ]),
      }),
      rest('list', 'GET /releases', {
        summary: 'list releases, the newest first',
        options: { '--stage <name>': 'only those that are in this stage' },
        most: 1000,
        columns: {
          RELEASE: 'name',
          STAGES: 'stages',
          VERSIONS: 'version_count',
          SIZE: ({ bytes }) => size(bytes),
          CREATED: 'created_at',
          BY: 'created_by',
          WITHHELD: 'withheld_count',
        },
      }),
      rest('show <name>', 'GET /releases/{name}', {
        summary: 'show the contents of a release, where it is, what the next stage asks for, and its history',
        says: describe,
      }),
    ],
  )
}

function createCommand(terminal: Terminal): Command {
  return clientCommand(
    'create',
    'create a release from versions of one stage, with their tags; its contents never change',
  )
    .argument('<name>')
    .argument('[versions...]', VERSIONS)
    .option('--file <path>', 'a file with more versions, one on each line')
    .option('--build <id>', 'a build from `cairn build list`, whose outputs are added; repeatable', repeatable)
    .option('--stage <name>', 'default: the stage of the named repositories')
    .action(async (name: string, named: string[], flags: CreateFlags) => {
      const listed = flags.file === undefined ? [] : (await readTextFile(flags.file, terminal)).split('\n')
      const versions = [...named, ...listed.map((line) => line.trim()).filter((line) => /^[^#]/.test(line))]
      if (versions.length === 0 && !flags.build) throw usageError(`Name the versions of the release, ${VERSIONS}`)
      const client = await connect(flags, terminal)
      for (const id of flags.build ?? []) versions.push(...(await outputsOfBuild(client, id)))
      const release = await client.call('POST /releases', { body: { name, stage: flags.stage, versions } })
      print(terminal, flags, release, () => `${headline(release)}\n${contentsOf(release)}`)
    })
}

function promoteCommand(terminal: Terminal): Command {
  return clientCommand('promote', 'promote a release to a stage, all of it or nothing')
    .argument('<release...>', `its name; or versions that become a release of their own, ${VERSIONS}`)
    .option('--to <stage>', `${TO}. Scripts name it, so that a repeated command changes nothing`)
    .option('--dry-run', DRY_RUN)
    .option('--accept-gaps <reason>', 'for administrators: promote although advisories could not be checked completely')
    .action(async (named: string[], flags: PromoteFlags) => {
      const what = named.length === 1 && !/[/@:]/.test(named[0] ?? '') ? { release: named[0] } : { versions: named }
      const client = await connect(flags, terminal)
      const reply = await client.call('POST /promotions', {
        body: { ...what, to: flags.to, dry_run: flags.dryRun, accept_gaps: flags.acceptGaps },
      })
      const { release, stage, outcome } = reply
      if (outcome === 'refused') {
        print(terminal, flags, reply, () => lines(checkLines(reply)))
        throw new RegistryError('conflict', `${release} cannot enter ${stage}`, {
          manualUrl: client.url + manualPath('repositories/stages'),
        })
      }
      const said = {
        promoted: `Promoted ${release} to ${stage}`,
        possible: `${release} can enter ${stage}`,
        already_there: `${release} is in ${stage} already`,
      }[outcome]
      print(terminal, flags, reply, () => lines([said ?? outcome, ...checkLines(reply), ...changeLines(reply.changes)]))
    })
}

function describe(release: ShownRelease): string {
  const next = lines(listOf(release.next).flatMap(nextLines))
  const history = tableOf({ WHEN: 'at', WHO: 'by', WHAT: actionOf, STAGE: 'stage' }, release.history)
  return [`${headline(release)}\n${contentsOf(release)}`, lines(findingLines(release)), next, history]
    .filter((part) => part !== '')
    .join('\n\n')
}

function actionOf({ action, accepted }: ShownRelease['history'][number]): string {
  return `${action.replace('_', ' ')}${accepted ? `, accepting gaps: ${accepted.reason}` : ''}`
}

/** A registry of an earlier version sends no outcome. */
function advisoriesOf({ outcome, finding_count: count, findings }: ShownRelease['versions'][number]): string {
  if (outcome !== 'found') return outcome === 'clean' ? 'none known' : 'not known'
  const { severity } = listOf(findings)[0] ?? {}
  if (severity === 'blocked') return `${count}, with a blocked package`
  return `${count}, ${severity === 'unknown' ? 'not rated' : `up to ${severity}`}`
}

function headline({ name, stages, bytes }: ShownRelease): string {
  return `${name} (${size(bytes)}) is in ${listOf(stages).join(', ')}`
}

function contentsOf({ versions }: ShownRelease): string {
  return tableOf(
    {
      REPOSITORY: 'repository',
      PACKAGE: 'package',
      VERSION: 'version',
      TAGS: 'tags',
      SIZE: ({ bytes }) => size(bytes),
      ADVISORIES: advisoriesOf,
    },
    versions,
  )
}

/** The findings and the first gap of each version. A stage without a condition on advisories does not name them. */
function findingLines({ versions }: ShownRelease): string[] {
  return listOf(versions).flatMap(({ findings, finding_count: count = 0, gaps }) => {
    const listed = listOf(findings).map(({ affected, advisory, severity }) =>
      advisory === null ? `${affected}: blocked by a rule` : `${affected}: ${advisory} (${severity})`,
    )
    const more = count - listed.length
    const [gap, ...others] = listOf(gaps)
    return [
      ...listed.map((line) => `Found: ${line}`),
      ...(more > 0 ? [`And ${more} more.`] : []),
      ...(gap ? [`Gap: ${gap.reason}${others.length > 0 ? `, and ${others.length} more` : ''}`] : []),
    ]
  })
}

function nextLines(check: NextStage): string[] {
  const own = checkLines(check)
  return own.length === 0 ? [`${check.stage} comes next, and has no conditions`] : [`For ${check.stage}:`, ...own]
}

function checkLines({ conditions, problems }: Pick<NextStage, 'conditions' | 'problems'>): string[] {
  return [
    ...listOf(conditions).flatMap(({ state, sentence, details, examined, accepted }) => [
      `  ${state.padEnd(8)}${sentence}${accepted ? '. The gaps are accepted' : ''}`,
      ...[details, examined ?? []].flat().map((line) => `            ${line}`),
    ]),
    ...listOf(problems).map((problem) => `  problem ${problem}`),
  ]
}

function changeLines(changes: ReplyOf<'POST /promotions'>['changes']): string[] {
  return listOf(changes).map(({ repository, added, removed, tags_moved }) => {
    const counts = [
      added && `${added} added`,
      removed && `${removed} removed`,
      tags_moved && `${tags_moved} ${tags_moved === 1 ? 'tag' : 'tags'} changed`,
    ]
    return `  ${repository}: ${counts.filter(Boolean).join(', ') || 'no version added or removed'}`
  })
}

/** Names of packages and sentences of validators must not control the terminal. */
function lines(all: readonly string[]): string {
  return all.map(printable).join('\n')
}
