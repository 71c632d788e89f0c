/** `cairn apply`: brings the registry to the state that files describe, shows the difference, or writes such a file. */
import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { configurationHead, configurationResult } from '../../protocol/rest/shapes/configuration.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, type ClientOptions } from '../client.js'
import { EXIT, usageError } from '../exit-code.js'
import { restPath } from '../rest-path.js'
import { type ClientFlags, connect, counted, print, registryFor, type Terminal } from '../terminal.js'
import { type FollowedRun, followRun, showProgress } from './apply-progress.js'
import { type ApplyReport, reportMarkdown, reportText, textOf } from './apply-report.js'
import { clientCommand } from './options.js'

type ApplySwitch = 'dryRun' | 'markdown' | 'prune' | 'takeOver' | 'lift' | 'export' | 'schema'
type ApplyFlags = ClientFlags & Partial<Record<ApplySwitch, true>> & { owner?: string }

/** `fetch` waits no longer for a reply in any case. */
const APPLY_MS = 5 * 60_000

export function applyCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const applying = ['dryRun', 'markdown', 'prune', 'takeOver', 'lift']
  return clientCommand('apply', 'configure the registry from files')
    .argument(
      '[paths...]',
      'YAML or JSON files, folders of them, or - for standard input; with --export and --schema, a new file',
    )
    .option('--dry-run', `show the difference and change nothing; the exit code is ${EXIT.found} if there is one`)
    .addOption(new Option('--markdown', 'print the difference as a comment for a pull request').conflicts('json'))
    .option(
      '--prune',
      'remove what these files made or adopted and no longer describe, but no repository with contents',
    )
    .option('--owner <name>', 'the owner of files that name none, or the one that an export names')
    .option('--take-over', 'change resources that other files own, and become the owner of those that these describe')
    .option('--lift', 'also undo blocks and other emergency measures that were taken by hand, and prune kept denies')
    .addOption(new Option('--export', "write the registry's configuration").conflicts(applying))
    .addOption(new Option('--schema', 'write the JSON schema for editors').conflicts([...applying, 'export', 'owner']))
    .action(async (paths: string[], flags: ApplyFlags) => {
      if (!configurationHead.safeParse({ owner: flags.owner }).success)
        throw usageError('--owner must be one line of up to 500 characters')
      if (flags.export || flags.schema) return write(paths, flags, terminal)
      if (paths.length === 0)
        throw usageError('Name the files or folders to apply; `cairn apply --export` writes a file')
      ended(await send(paths, flags, terminal))
    })
}

async function write([path = '-', ...others]: string[], flags: ApplyFlags, terminal: Terminal): Promise<void> {
  if (others.length > 0) throw usageError('Name only one file to write')
  const client = await connect(flags, terminal)
  const reply = await client.call(flags.schema ? 'GET /configuration/schema' : 'GET /configuration')
  const document = flags.owner === undefined ? reply : { ...reply, owner: flags.owner }
  const text =
    flags.schema || flags.json || path.endsWith('.json')
      ? `${JSON.stringify(document, null, 2)}\n`
      : (await import('../../primary/integrations/configuration/document.js')).documentText(document)
  if (path === '-') terminal.out.write(text)
  else
    await writeFile(resolve(terminal.folder, path), text, { flag: 'wx' }).catch((cause) => {
      throw usageError(`${path} ${cause.code === 'EEXIST' ? 'exists already' : 'cannot be written'}`, cause)
    })
}

/** Returns the exit code. */
async function send(paths: string[], flags: ApplyFlags, terminal: Terminal): Promise<number> {
  const isDryRun = flags.dryRun === true
  const show = (report: ApplyReport) =>
    print(terminal, flags, report, () => (flags.markdown ? reportMarkdown : reportText)(report, isDryRun))
  const nothing = { changes: [], unchanged: 0, notes: [] }
  const { run, locate } = await submit(paths, flags, terminal).catch((error: unknown) => {
    // A pull request gets its comment even for a file that cannot be read.
    if (flags.markdown && error instanceof RegistryError) show({ ...nothing, problems: [error.message] })
    throw error
  })
  if (!('result' in run)) {
    show({ ...nothing, changes: run.confirmed, problems: [run.sentence] })
    if (run.exitCode === undefined) throw new RegistryError('unavailable', run.sentence)
    if (!flags.json) terminal.err.write(`cairn: ${run.sentence}\n`)
    return run.exitCode
  }
  const { changes, left_over: leftOver = 0 } = run.result
  const problems = run.result.problems.map(locate)
  show({ ...run.result, problems })
  if (problems.length === 0) return isDryRun && changes.length + leftOver > 0 ? EXIT.found : EXIT.ok
  if (!flags.json) terminal.err.write(`${textOf(problems)}\n`)
  const done =
    run.planned === undefined
      ? counted(changes.length, 'change')
      : `${changes.length} of ${counted(run.planned, 'change')}`
  const outcome = changes.length === 0 ? 'Nothing was changed' : `Applying stopped after ${done}`
  throw new RegistryError('invalid', `${outcome}, because of ${counted(problems.length, 'problem')}`)
}

async function submit(paths: string[], flags: ApplyFlags, terminal: Terminal) {
  const { readConfiguration } = await import('../../primary/integrations/configuration/files.js')
  const { request, locate } = await readConfiguration(paths, terminal)
  const { owner, prune, takeOver, lift } = flags
  const documents = [...request.documents, ...(owner === undefined ? [] : [{ file: '--owner', content: { owner } }])]
  const content = JSON.stringify({ ...request, documents, prune, take_over: takeOver, lift })
  const registry = await registryFor(flags, terminal)
  if (!flags.dryRun && (await reportsProgress(registry)))
    return { run: await followRun(registry, content, terminal), locate }
  const route = flags.dryRun ? 'POST /configuration/plan' : 'POST /configuration/apply'
  return { run: await askOnce(route, registry, content, terminal), locate }
}

/**
 * Asks before the files are sent. An older primary passes an unknown route to the repository at the root of its host, and a generic one
 * would store the files with their secrets.
 */
async function reportsProgress(registry: ClientOptions): Promise<boolean> {
  const request = { accept: [403, 404, 405], signal: deadline(APPLY_MS) }
  const { status, body } = await new Client(registry).raw('GET', restPath('POST /configuration/runs', {}), request)
  await body?.cancel()
  return status === 405
}

async function askOnce(
  route: 'POST /configuration/plan' | 'POST /configuration/apply',
  registry: ClientOptions,
  content: string,
  terminal: Terminal,
): Promise<FollowedRun> {
  const endDisplay = showProgress(terminal, () => `${route.endsWith('plan') ? 'Checking' : 'Applying'} the files`)
  const request = { headers: { 'content-type': 'application/json' }, content, accept: [422], deadlineMs: APPLY_MS }
  const reply = await new Client(registry).call(route, request).finally(endDisplay)
  return { result: configurationResult.decode(reply), planned: undefined }
}
