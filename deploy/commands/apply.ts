/** `cairn apply`: brings the registry to the state that files describe, shows the difference, or writes such a file. */
import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { type Command, Option } from 'commander'
import {
  type ConfigurationChange,
  type ConfigurationResult,
  configurationResult,
} from '../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { EXIT, usageError } from '../exit-code.js'
import { type ClientFlags, connect, counted, print, type Terminal } from '../terminal.js'
import { clientCommand } from './options.js'

type ApplyFlags = ClientFlags & Partial<Record<'dryRun' | 'prune' | 'takeOver' | 'lift' | 'export' | 'schema', true>>

/** `fetch` waits no longer for a reply in any case. */
const APPLY_MS = 5 * 60_000
const LONGEST_TEXT = 300
const ACTIONS = {
  create: { sign: '+', done: 'created' },
  update: { sign: '~', done: 'updated' },
  remove: { sign: '-', done: 'removed' },
}

export function applyCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const applying = ['dryRun', 'prune', 'takeOver', 'lift']
  return clientCommand('apply', 'configure the registry from a file, or from a folder of files')
    .argument('[path]', 'a YAML or JSON file, or a folder of them; with --export and --schema, a new file to write')
    .option('--dry-run', `show the difference and change nothing; the exit code is ${EXIT.found} if there is one`)
    .option('--prune', 'remove what these files made and no longer describe, but no repository with contents')
    .option('--take-over', 'become the owner of resources that other files own')
    .option('--lift', 'also undo blocks and other emergency measures that were taken by hand, and prune kept denies')
    .addOption(new Option('--export', "write the registry's configuration").conflicts(applying))
    .addOption(new Option('--schema', 'write the JSON schema for editors').conflicts([...applying, 'export']))
    .action(async (path: string | undefined, flags: ApplyFlags) => {
      if (flags.export || flags.schema) return write(path, flags, terminal)
      if (path === undefined) throw usageError('Name the file or folder to apply; `cairn apply --export` writes one')
      const { changes } = await send(path, flags, terminal)
      if (flags.dryRun && changes.length > 0) ended(EXIT.found)
    })
}

async function write(path: string | undefined, flags: ApplyFlags, terminal: Terminal): Promise<void> {
  const document = await (await connect(flags, terminal)).call(
    flags.schema ? 'GET /configuration/schema' : 'GET /configuration',
  )
  const text =
    flags.schema || flags.json || path?.endsWith('.json')
      ? `${JSON.stringify(document, null, 2)}\n`
      : (await import('../../primary/integrations/configuration/document.js')).documentText(document)
  if (path === undefined) terminal.out.write(text)
  else
    await writeFile(resolve(terminal.folder, path), text, { flag: 'wx' }).catch((cause) => {
      throw usageError(`${path} ${cause.code === 'EEXIST' ? 'exists already' : 'cannot be written'}`, cause)
    })
}

async function send(path: string, flags: ApplyFlags, terminal: Terminal): Promise<ConfigurationResult> {
  const { readConfiguration } = await import('../../primary/integrations/configuration/files.js')
  const { request, locate } = await readConfiguration(path, terminal)
  const client = await connect(flags, terminal)
  const reply = await client.call(flags.dryRun ? 'POST /configuration/plan' : 'POST /configuration/apply', {
    headers: { 'content-type': 'application/json' },
    content: JSON.stringify({ ...request, prune: flags.prune, take_over: flags.takeOver, lift: flags.lift }),
    accept: [422],
    deadlineMs: APPLY_MS,
  })
  const result = configurationResult.decode(reply)
  const { changes, notes } = result
  const problems = result.problems.map(locate)
  const end = problems.length > 0 ? [] : [...notes, summaryOf(result, flags)]
  print(terminal, flags, { ...result, problems }, () => textOf([...changes.flatMap(linesOf), ...end]))
  if (problems.length === 0) return result
  terminal.err.write(`${textOf(problems)}\n`)
  const outcome =
    changes.length === 0 ? 'Nothing was changed' : `Applying stopped after ${counted(changes.length, 'change')}`
  throw new RegistryError('invalid', `${outcome}, because of ${counted(problems.length, 'problem')}`)
}

function linesOf({ action, noun, name, fields }: ConfigurationChange): string[] {
  const shown = (value: unknown) =>
    JSON.stringify(value, (_, one) =>
      typeof one === 'string' && one.length > LONGEST_TEXT ? `${one.slice(0, 60)}… (${one.length} characters)` : one,
    )
  return [
    `${ACTIONS[action].sign} ${noun} ${name}`.trimEnd(),
    ...fields.map(
      ({ field, before, after }) => `    ${field}: ${action === 'update' ? `${shown(before)} -> ` : ''}${shown(after)}`,
    ),
  ]
}

function summaryOf({ changes, unchanged }: ConfigurationResult, { dryRun }: ApplyFlags): string {
  const counts = Object.entries(ACTIONS).map(
    ([verb, { done }]) => `${changes.filter(({ action }) => action === verb).length} ${dryRun ? `to ${verb}` : done}`,
  )
  return `${changes.length === 0 ? 'No changes' : counts.join(', ')}, ${unchanged} unchanged`
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => line.replace(/[\p{Cc}\p{Cf}]+/gu, ' ')).join('\n')
}
