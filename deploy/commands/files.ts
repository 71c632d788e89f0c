/** `cairn put`, `get`, `list`, `remove`. */

import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { basename, join, posix, resolve } from 'node:path'
import type { Command } from 'commander'
import type { Client } from '../client.js'
import { usageError } from '../exit-code.js'
import { isFileName } from '../platform/file-names.js'
import { type ClientFlags, type Columns, connect, print, size, type Terminal, tableOf } from '../terminal.js'
import { getFile, getStream } from '../transfer/get.js'
import { progress } from '../transfer/progress.js'
import { putFile, putStream } from '../transfer/put.js'
import { type FileTarget, parseTarget, repositoryPath } from '../transfer/target.js'
import { clientCommand, wholeNumber } from './options.js'

const MAX_LISTED = 1_000_000

export function putCommand(terminal: Terminal): Command {
  return clientCommand('put', 'upload a file; repeat the command to continue an interrupted upload')
    .argument('<file>', 'file, or - for standard input')
    .argument('<target>', 'repository/path, or repository/folder/ to keep the file name')
    .action(async (file: string, text: string, flags: ClientFlags) => {
      // PowerShell completes paths with backslashes.
      const target = named(parseTarget(terminal.platform === 'win32' ? text.replaceAll('\\', '/') : text), file)
      const client = await connectTo(target, flags, terminal)
      const total = file === '-' ? undefined : (await stat(resolve(terminal.folder, file)).catch(() => undefined))?.size
      const shown = progress(basename(target.path), total, terminal)
      try {
        const sent =
          file === '-'
            ? await putStream(client, target.urlPath, stdin(terminal), shown.at)
            : await putFile(client, target.urlPath, resolve(terminal.folder, file), { at: shown.at })
        shown.end()
        const { digest, created, resumedAt } = sent
        const value = { url: `${client.url}${target.urlPath}`, size: sent.size, digest, created, resumed_at: resumedAt }
        print(
          terminal,
          flags,
          value,
          () => `${created ? 'Stored' : 'Already there:'} ${value.url} (${size(sent.size)}, sha256 ${digest})`,
        )
      } finally {
        shown.end()
      }
    })
}

export function getCommand(terminal: Terminal): Command {
  return clientCommand('get', 'download a file and verify its digest; continues an interrupted download')
    .argument('<target>', 'repository/path, or a URL')
    .option('-o, --output <file>', 'file to write, or - for standard output; default: the file’s own name')
    .action(async (text: string, flags: ClientFlags & { output?: string }) => {
      const target = parseTarget(text)
      const name = posix.basename(target.path)
      if (name === '') throw usageError(`${text} names no file`)
      const client = await connectTo(target, flags, terminal)
      if (flags.output === '-') {
        await getStream(client, target.urlPath, (chunk) => written(terminal.out, chunk))
        return
      }
      const destination = await destinationOf(name, flags.output, terminal)
      let shown = progress(name, undefined, terminal)
      let known: number | undefined
      const at = (done: number, total: number | undefined): void => {
        if (total !== known) shown = progress(name, total, terminal)
        known = total
        shown.at(done)
      }
      const fetched = await getFile(client, target.urlPath, destination, { at }).finally(() => shown.end())
      const { digest, verified, resumedAt, source } = fetched
      const value = {
        file: destination,
        size: fetched.size,
        digest,
        verified,
        resumed_at: resumedAt,
        source: source ?? null,
      }
      print(
        terminal,
        flags,
        value,
        () =>
          `${destination} (${size(fetched.size)}, sha256 ${digest}${verified ? '' : ', which the registry does not state'})`,
      )
    })
}

async function destinationOf(name: string, output: string | undefined, terminal: Terminal): Promise<string> {
  const given = resolve(terminal.folder, output ?? name)
  const isFolder = (await stat(given).catch(() => undefined))?.isDirectory() === true
  if ((output === undefined || isFolder) && !isFileName(name, terminal.platform))
    throw usageError(`No file can have the name "${name}" on this machine; give it another one with --output`)
  return isFolder ? join(given, name) : given
}

export function listCommand(terminal: Terminal): Command {
  return clientCommand('list', 'list repositories, or the files of one')
    .argument('[target]', 'repository, or repository/prefix')
    .option('--limit <number>', 'most entries to list', wholeNumber(1, MAX_LISTED))
    .action(async (text: string | undefined, flags: ClientFlags & { limit?: number }) => {
      const target = text === undefined ? undefined : parseTarget(text)
      const client = await connectTo(target, flags, terminal)
      if (!target) {
        const found = await client.all('GET /repositories', { query: { limit: 1000 } }, flags.limit)
        return print(terminal, flags, found, () => tableOf({ KEY: 'key', FORMAT: 'format', TYPE: 'repo_type' }, found))
      }
      const query = { limit: 1000, prefix: target.path || undefined }
      const found = await client.all('GET /repositories/{key}/artifacts', { key: keyOf(target), query }, flags.limit)
      const columns: Columns<(typeof found)[number]> = {
        SIZE: (file) => size(file.size),
        PUBLISHED: 'published_at',
        PATH: 'path',
      }
      print(terminal, flags, found, () => tableOf(columns, found))
    })
}

export function removeCommand(terminal: Terminal): Command {
  return clientCommand(
    'remove',
    'remove a file, with the version that it belongs to; the path can never get other bytes',
  )
    .argument('<target>', 'repository/path, or a URL')
    .action(async (text: string, flags: ClientFlags) => {
      const target = parseTarget(text)
      const client = await connectTo(target, flags, terminal)
      await client.call('DELETE /repositories/{key}/artifacts/{path*}', { key: keyOf(target), path: target.path })
      print(
        terminal,
        flags,
        { repository: target.key, path: target.path, removed: true },
        () => `Removed ${target.key}/${target.path}`,
      )
    })
}

/** Connects to the registry of a URL, or else to that of the settings. Credentials are sent only to the registry that they belong to. */
export async function connectTo(
  target: FileTarget | undefined,
  flags: ClientFlags,
  terminal: Terminal,
): Promise<Client> {
  return await connect(target?.origin === undefined ? flags : { ...flags, url: target.origin }, terminal)
}

/** Throws `invalid` for a URL that leads to no repository. */
export function keyOf({ key }: FileTarget): string {
  if (key === undefined) throw usageError('That URL does not name a file of a repository')
  return key
}

function named(target: FileTarget, file: string): FileTarget {
  if (target.path !== '' && !target.path.endsWith('/')) return target
  if (target.key === undefined || target.origin !== undefined) throw usageError('The URL must name the file')
  if (file === '-') throw usageError('What comes from standard input needs a name: repository/path')
  const path = `${target.path}${basename(file)}`
  return { ...target, path, urlPath: repositoryPath(target.key, path) }
}

async function* stdin(terminal: Terminal): AsyncIterable<Uint8Array> {
  for await (const chunk of terminal.input) yield typeof chunk === 'string' ? Buffer.from(chunk) : chunk
}

async function written(out: NodeJS.WritableStream, chunk: Uint8Array): Promise<void> {
  if (!out.write(chunk)) await once(out, 'drain')
}
