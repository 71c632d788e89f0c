/** The surroundings of a command (streams, environment, folder), and its output: text for people, JSON for programs. */

import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { RegistryError } from '../protocol/runtime/errors.js'
import { Client, listOf, printable } from './client.js'
import { type ResolvedSettings, readConfigFile, resolveSettings } from './config/resolve.js'
import { withSecretFiles } from './config/secret-files.js'
import type { ProgramPart } from './config/table.js'
import { type Credential, credentialFor, lastLoginUrl, loginToken } from './credentials.js'
import { usageError } from './exit-code.js'
import { isRenewalDue, renewInPassing } from './login/machine.js'
import type { Home } from './platform/home.js'

export interface Terminal extends Home {
  out: NodeJS.WritableStream
  err: NodeJS.WritableStream
  input: NodeJS.ReadableStream
  /** Whether the error stream is a terminal. */
  watched: boolean
  /** Whether questions can be asked: input and error stream are terminals. */
  interactive: boolean
  /** Working directory. */
  folder: string
}

/** Options that every client command takes. */
export interface ClientFlags {
  json?: boolean
  url?: string
}

export async function settingsFor(
  part: ProgramPart,
  options: Record<string, string | undefined>,
  terminal: Terminal,
): Promise<ResolvedSettings> {
  const { folder } = terminal
  const environment = await withSecretFiles(part, terminal.environment, folder)
  return resolveSettings(part, { options, environment, folder, file: await readConfigFile(environment, folder) })
}

/** A client for the command's registry, with CAIRN_TOKEN or the token of `cairn login`. */
export async function connect(flags: ClientFlags, terminal: Terminal): Promise<Client> {
  return new Client(await registryFor(flags, terminal))
}

/** A login that is in use renews the tokens of its machine. */
export async function registryFor(
  flags: ClientFlags,
  terminal: Terminal,
): Promise<{ url: string; token: string | undefined }> {
  const { url, token, login } = await registryAsItIs(flags, terminal)
  if (login && isRenewalDue(login, Date.now())) await renewInPassing(new Client({ url, token }), login, terminal)
  return { url, token }
}

/** Renews nothing, so the caller may be ended at any moment. */
export async function registryAsItIs(
  flags: ClientFlags,
  terminal: Terminal,
): Promise<{ url: string; token: string | undefined; login: Credential | undefined }> {
  const url = await registryUrl(flags, terminal)
  const { values } = await settingsFor('client', { url: flags.url }, terminal)
  const login = values.token === undefined ? await credentialFor(url, terminal) : undefined
  return { url, token: login ? await loginToken(login, terminal) : values.token, login }
}

/** For commands that also work without a token, and so must not fail because the keychain is locked. */
export function tokenIfAny(flags: ClientFlags, terminal: Terminal): Promise<string | undefined> {
  return registryFor(flags, terminal).then(
    ({ token }) => token,
    (error: unknown) =>
      error instanceof RegistryError && error.code === 'keychain' ? undefined : Promise.reject(error),
  )
}

/** If nothing names a registry, and there is no token for the default one, it is the registry of the last login. */
export async function registryUrl(flags: ClientFlags, terminal: Terminal): Promise<string> {
  const { values, origins } = await settingsFor('client', { url: flags.url }, terminal)
  const url = values.url[0] ?? ''
  const isChosen = origins.url.source !== 'default' || (values.token ?? (await credentialFor(url, terminal)))
  return isChosen ? url : ((await lastLoginUrl(terminal)) ?? url)
}

/** Some CI systems give their jobs a terminal at which nobody sits. */
export function isRunner({ environment }: Terminal): boolean {
  return !['', '0', 'false'].includes(environment.CI ?? '')
}

/** Prints `value` as JSON if the flags ask for it, else the text that `people` returns. */
export function print(terminal: Terminal, flags: { json?: boolean }, value: unknown, people: () => string): void {
  const text = flags.json ? JSON.stringify(value) : people()
  if (text !== '') terminal.out.write(`${text}\n`)
}

/** A table with aligned columns. */
export function table(head: readonly string[], rows: readonly (readonly unknown[])[]): string {
  const cells = [head, ...rows].map((row) => row.map((cell) => printable(String(cell ?? '-'))))
  const widths = head.map((_, i) => Math.max(...cells.map((row) => row[i]?.length ?? 0)))
  return cells
    .map((row) =>
      row
        .map((cell, i) => cell.padEnd(widths[i] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}

/** Titles, each with the field that it shows, or a function that returns the cell. */
export type Columns<Item> = Readonly<Record<string, (keyof Item & string) | ((item: Item) => unknown)>>

/** A table with a row for each item. */
export function tableOf<Item>(columns: Columns<NoInfer<Item>>, items: readonly Item[] | undefined): string {
  const row = (item: Item) =>
    Object.values(columns).map((cell) => inWords(typeof cell === 'string' ? item[cell] : cell(item)))
  return table(Object.keys(columns), listOf(items).map(row))
}

/** A table with the fields of one record. */
export function fieldTable(item: object): string {
  const shown = (name: string, value: unknown): unknown =>
    name.endsWith('_bytes') && value !== null ? size(value) : inWords(value)
  return table(
    ['FIELD', 'VALUE'],
    Object.entries(item).map(([name, value]) => [name, shown(name, value)]),
  )
}

function inWords(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inWords).join(' ')
  return typeof value === 'object' && value !== null ? JSON.stringify(value) : value
}

export function ago(seconds: number): string {
  if (seconds < 120) return `${seconds} seconds ago`
  return seconds < 7200 ? `${Math.floor(seconds / 60)} minutes ago` : `${Math.floor(seconds / 3600)} hours ago`
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

export function size(bytes: unknown): string {
  if (typeof bytes !== 'number') return '-'
  const power = Math.min(UNITS.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10))
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${UNITS[power]}`
}

/** For example '1 version' and '2 versions'. */
export function counted(value: unknown, noun: string): string {
  return `${value} ${noun}${value === 1 ? '' : 's'}`
}

/** Asks the user for a line; `hidden` does not show it while it is typed. Throws `invalid` without a terminal. */
export async function ask(question: string, terminal: Terminal, hidden = false): Promise<string> {
  if (!terminal.interactive)
    throw usageError(
      `${question.replace(/:?\s*$/, '')} is missing, and nobody can be asked here; \`--help\` lists the options that give it`,
    )
  let muted = false
  const output = new Writable({
    write: (chunk, _encoding, done) => {
      if (!muted) terminal.err.write(chunk)
      done()
    },
  })
  const lines = createInterface({ input: terminal.input, output, terminal: true })
  try {
    return await new Promise((resolve, reject) => {
      lines.once('close', () => reject(usageError('Interrupted')))
      lines.question(question, resolve)
      muted = hidden
    })
  } finally {
    lines.close()
    if (hidden) terminal.err.write('\n')
  }
}

const MAX_LINE = 4096

/** Reads standard input to its end, without the newline. */
export async function readLine(terminal: Terminal): Promise<string> {
  let text = ''
  for await (const chunk of terminal.input) {
    text += String(chunk)
    if (text.length > MAX_LINE) throw usageError('Standard input holds more than one line')
  }
  // PowerShell 5.1 may put a byte order mark before what it pipes.
  return text.replace(/^\uFEFF|\r?\n$/g, '')
}
