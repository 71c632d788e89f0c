/** Reads a folder on the primary's machine. No link is followed that leaves it, and nothing but plain files is ever opened. */

import { isUtf8 } from 'node:buffer'
import { constants, type Stats } from 'node:fs'
import { lstat, open, readdir, realpath, stat } from 'node:fs/promises'
import { join, posix, sep } from 'node:path'
import type { TreeFile, TreeFolder } from '../../../../protocol/format/imported-folder.js'
import type { Bytes } from '../../../../protocol/runtime/bytes.js'
import { collect } from '../../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { UNREADABLE } from '../../source.js'

const CHUNK_BYTES = 1024 * 1024
const ABSENT = 'It is not there, or is a link to nothing'
/** Failures that concern one entry. Others, such as those of a disk, end the listing. */
const REFUSED = 'Cairn may not read it'
const REASONS: Readonly<Record<string, string>> = {
  EACCES: REFUSED,
  EPERM: REFUSED,
  ENOENT: ABSENT,
  ENOTDIR: ABSENT,
  ELOOP: 'It is a link that leads in a circle',
  ENAMETOOLONG: 'Its path is too long',
}

export class Tree {
  readonly #root: string
  readonly #signal: AbortSignal

  /** `root`: a real path. */
  constructor(root: string, signal: AbortSignal) {
    this.#root = root
    this.#signal = signal
  }

  /** Yields every folder before its subfolders. */
  async *walk(path = ''): AsyncGenerator<TreeFolder, void, undefined> {
    const folder = await this.list(path)
    yield folder
    for (const name of folder.folders) yield* this.walk(`${path}${name}/`)
  }

  async list(path: string): Promise<TreeFolder> {
    this.#signal.throwIfAborted()
    const folder: TreeFolder = { path, files: [], folders: [], linked: [], unusable: [] }
    const note = (at: string) => (error: unknown) => void folder.unusable.push({ path: at, reason: reasonOf(error) })
    const names = readdir(join(this.#root, path), { encoding: 'buffer' })
    for (const bytes of ((await (path === '' ? names : names.catch(note(path)))) ?? []).sort(Buffer.compare)) {
      const name = bytes.toString('utf8')
      if (isUtf8(bytes)) await this.#add(folder, name).catch(note(path + name))
      else folder.unusable.push({ path: path + name, reason: 'Its name is not UTF-8' })
    }
    return folder
  }

  /** `list` for a path that may lead through links. undefined: there is no such folder. */
  async listInside(path: string): Promise<TreeFolder | undefined> {
    try {
      await this.#resolve(path)
    } catch (error) {
      const reason = reasonOf(error)
      return reason === ABSENT ? undefined : { path, files: [], folders: [], linked: [], unusable: [{ path, reason }] }
    }
    return this.list(path)
  }

  /** undefined: there is no file that can be used. */
  async file(path: string): Promise<TreeFile | undefined> {
    const found = await this.#resolve(path)
      .then((real) => stat(real))
      .catch((error) => void reasonOf(error))
    return found?.isFile() ? fileOf(path, found) : undefined
  }

  bytes({ path, size }: TreeFile): Bytes {
    return { size, source: 'upstream', read: (range) => this.read(path, range) }
  }

  /** Throws `too_large`. */
  whole(path: string, limit: number): Promise<Buffer> {
    return collect(this.read(path), limit, () => new RegistryError('too_large', `${path} has more than ${limit} bytes`))
  }

  /** Throws `missing` for a file that cannot be read, with the code `UNREADABLE` if it may exist. */
  async *read(path: string, range?: { start: number; end: number }): AsyncGenerator<Uint8Array, void, undefined> {
    const file = await this.#resolve(path)
      .then((real) => open(real, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK))
      .catch((error) => Promise.reject(missingError(reasonOf(error))))
    try {
      const found = await file.stat()
      if (!found.isFile()) throw new RegistryError('missing', 'It is no plain file')
      const { start, end } = range ?? { start: 0, end: found.size }
      const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, end - start))
      for (let at = start; at < end;) {
        this.#signal.throwIfAborted()
        const { bytesRead } = await file.read(buffer, 0, Math.min(buffer.length, end - at), at)
        if (bytesRead === 0) return
        at += bytesRead
        yield buffer.subarray(0, bytesRead)
      }
    } finally {
      await file.close()
    }
  }

  async #add(folder: TreeFolder, name: string): Promise<void> {
    const path = folder.path + name
    const entry = await lstat(join(this.#root, path))
    const found = entry.isSymbolicLink() ? await stat(await this.#resolve(path)) : entry
    if (found.isFile()) folder.files.push(fileOf(path, found))
    else if (found.isDirectory()) (found === entry ? folder.folders : folder.linked).push(name)
    else folder.unusable.push({ path, reason: 'It is no plain file' })
  }

  async #resolve(path: string): Promise<string> {
    const real = await realpath(join(this.#root, path.replaceAll('\0', '\ufffd')))
    if (real === this.#root || real.startsWith(join(this.#root, sep))) return real
    throw new RegistryError('missing', 'It is a link that leaves the folder')
  }
}

function fileOf(path: string, { size, mtime }: Stats): TreeFile {
  return { path, name: posix.basename(path), size, modified: mtime.toISOString() }
}

function missingError(reason: string): RegistryError {
  return new RegistryError('missing', reason, reason === REFUSED ? { code: UNREADABLE } : {})
}

/** Throws the error again unless it concerns only one entry. */
function reasonOf(error: unknown): string {
  const reason = error instanceof RegistryError ? error.message : REASONS[(error as NodeJS.ErrnoException).code ?? '']
  if (reason === undefined) throw error
  return reason
}
