/** `cairn build …`: shows build records, and records a build that does not use `cairn run`. */
import { randomUUID } from 'node:crypto'
import { resolve } from 'node:path'
import type { Command } from 'commander'
import type { BuildFacts } from '../../protocol/contract/records/workload.js'
import { cleanFacts } from '../../protocol/contract/wire/build-step.js'
import { ciRunOf } from '../builds/ci-variables.js'
import { recordedText, type StepReport, sendReport } from '../builds/send-report.js'
import { type Client, listOf } from '../client.js'
import { usageError } from '../exit-code.js'
import { loadClientFormats } from '../format-modules/setting.js'
import { readLockFile } from '../lock/lock-file.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, connect, print, type Terminal, table, tableOf } from '../terminal.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'

interface RecordFlags extends ClientFlags, Pick<BuildFacts, 'name' | 'number' | 'source' | 'commit' | 'ref'> {
  link?: string
  lockFile?: string[]
  output?: string[]
  exitCode?: number
}

type OutputVersion = ItemOf<'GET /builds'>['outputs'][number]

const FACTS = ['system', 'name', 'number', 'url', 'source', 'commit', 'ref'] as const
const FILE_COLUMNS = { REPOSITORY: 'repository', FILE: 'path', SHA256: 'sha256' } as const

export function buildCommand(terminal: Terminal): Command {
  return commandGroup('build', 'show the inputs and outputs of builds', terminal, [
    rest('list', 'GET /builds', {
      summary: 'list your builds, and those with an output that you may see',
      options: {
        '--name <text>': 'only builds with this in their name',
        '--commit <commit>': 'only builds of this commit; its beginning is enough',
        '--limit <count>': { about: 'longest list', parse: wholeNumber(1, 100_000), default: 50 },
      },
      columns: {
        ID: 'id',
        NAME: 'name',
        NUMBER: 'number',
        COMMIT: ({ commit }) => (typeof commit === 'string' ? commit.slice(0, 12) : null),
        OWNER: 'owner',
        STARTED: 'started_at',
        EXIT: 'exit_code',
        OUTPUTS: (build) => outputsText(listOf(build.outputs), build.output_versions),
      },
    }),
    clientCommand('show', 'show a build with its steps, outputs and inputs')
      .argument('<id>')
      .action((id: string, flags: ClientFlags) => show(id, flags, terminal)),
    clientCommand(
      'record',
      "add lock files and published versions to the record of a build; the CI system's variables name it",
    )
      .option(
        '--lock-file <key:file>',
        'a repository, and a lock file that is installed from it; repeatable',
        repeatable,
      )
      .option(
        '--output <version>',
        'a version that you have published, such as npm-local/web@1.4.0, images/shop:1.4 or files/a.pdf; repeatable',
        repeatable,
      )
      .option('--name <name>', 'the pipeline')
      .option('--number <number>', 'its run')
      .option('--link <url>', 'the page of the run')
      .option('--source <url>', 'the source repository')
      .option('--commit <commit>', 'the commit that was built')
      .option('--ref <ref>', 'its branch or tag')
      .option('--exit-code <code>', 'how the build ended', wholeNumber(0, 255))
      .action((flags: RecordFlags) => recordBuild(flags, terminal)),
    rest('remove <id>', 'DELETE /builds/{id}', { summary: 'remove the record of a build; its outputs stay' }),
  ])
}

/** The first output versions of a build. `count`: the number of all. */
export function outputsText(outputs: readonly OutputVersion[], count: number): string {
  const named = outputs.slice(0, 3).map(versionText)
  return [...named, ...(count > named.length ? [`and ${count - named.length} more`] : [])].join(' ')
}

function versionText({ package: name, version }: Pick<OutputVersion, 'package' | 'version'>): string {
  return version === '' ? name : `${name}@${version}`
}

async function show(id: string, flags: ClientFlags, terminal: Terminal): Promise<void> {
  const client = await connect(flags, terminal)
  const build = await client.call('GET /builds/{id}', { id })
  const outputs = await client.all('GET /builds/{id}/outputs', { id, query: { limit: 1000 } })
  const inputs = await client.all('GET /builds/{id}/inputs', { id, query: { limit: 1000 } })
  const how = (fact: (typeof FACTS)[number]) =>
    listOf(build.verified).includes(fact) ? `verified by ${build.issuer}` : 'reported'
  const facts = FACTS.filter((fact) => build[fact] !== null).map((fact) => [fact, build[fact], how(fact)])
  const linked = (file: (typeof outputs)[number]) => (file.is_verified ? 'at the publish' : 'afterwards')
  const steps = listOf(build.steps)
  print(terminal, flags, { ...build, outputs, inputs }, () =>
    [
      table(['FACT', 'VALUE', 'KNOWN'], [['owner', build.owner, 'logged in'], ...facts]),
      steps.length > 0 && tableOf({ STEP: 'name', STARTED: 'started_at', ENDED: 'ended_at', EXIT: 'exit_code' }, steps),
      outputs.length > 0 && tableOf({ OUTPUTS: versionText, ...FILE_COLUMNS, LINKED: linked }, outputs),
      inputs.length > 0 && tableOf({ INPUTS: versionText, ...FILE_COLUMNS }, inputs),
      (build.left_out ?? 0) > 0 && `Entries that were left out: ${build.left_out}.`,
    ]
      .filter(Boolean)
      .join('\n\n'),
  )
}

async function recordBuild(flags: RecordFlags, terminal: Terminal): Promise<void> {
  const { name, number, link: url, source, commit, ref, lockFile = [], output = [] } = flags
  const run = ciRunOf(terminal.environment)
  const facts = { ...run?.facts, ...cleanFacts({ name, number, url, source, commit, ref }) }
  if (facts.name === undefined) throw usageError('No CI system names this build; give it a --name')
  const client = await connect(flags, terminal)
  const inputs: StepReport['inputs'] = []
  const outputs: NonNullable<StepReport['outputs']> = []
  for (const typed of lockFile) inputs.push(...(await lockedIn(typed, client, terminal)))
  for (const typed of output) outputs.push(await versionIn(typed, client))
  const step = { id: randomUUID(), name: run?.job?.slice(0, 120), exit_code: flags.exitCode }
  const recorded = await sendReport(client, { ...facts, step, inputs, outputs })
  print(terminal, flags, recorded, () => recordedText(recorded))
}

async function lockedIn(typed: string, client: Client, terminal: Terminal): Promise<StepReport['inputs']> {
  const { repository, format, named } = await split(typed, '--lock-file takes KEY:FILE', client)
  await loadClientFormats(terminal)
  const { locked, unchecked } = await readLockFile(resolve(terminal.folder, named), { format })
  if (unchecked.length > 0)
    terminal.err.write(`cairn: Entries of ${named} without a version were left out: ${unchecked.length}\n`)
  return locked.map(({ package: name, version }) => ({ repository, package: name, version }))
}

async function versionIn(typed: string, client: Client) {
  const { repository, format, named } = await split(typed, '--output takes KEY/NAME@VERSION', client)
  const at = format === 'generic' ? -1 : named.lastIndexOf(named.includes('@', 1) ? '@' : ':')
  if (at <= 0) return { repository, package: named, version: '' }
  return { repository, package: named.slice(0, at), version: named.slice(at + 1) }
}

async function split(typed: string, usage: string, client: Client) {
  const [, repository, named] = /^([^:/]+)[:/](.+)$/.exec(typed) ?? []
  if (repository === undefined || named === undefined) throw usageError(usage)
  const { format } = await client.call('GET /repositories/{key}', { key: repository })
  return { repository, format, named }
}
