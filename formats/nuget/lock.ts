/**
 * Reads packages.lock.json. Its hashes cover the content of a package without its signature, so they can only be compared where the bytes
 * of a signed package are available.
 */

import { createHash } from 'node:crypto'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import {
  type LockContent,
  type LockedVersion,
  type LockSupport,
  type NeededFile,
  type UncheckedEntry,
  withoutVersion,
} from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory, type ZipEntry } from '../archive/zip.js'
import { findEnd } from '../archive/zip-end.js'
import { readRange } from '../archive/zip-range.js'
import { isObject, parseJson, stringIn } from '../text/json.js'
import { PACKAGE_LIMITS } from './archive.js'
import { idOf, packagePath } from './name.js'
import { keyOf } from './version.js'

export const lock: LockSupport = {
  names: 'packages.lock.json',
  files: [{ name: /(?:.{0,255}\.)?packages.{0,255}\.lock\.json/, read: readLockFile }],
  find,
  sum,
}

/** In base64, as the lock file has it. */
const CONTENT_HASH = 'nuget'

/** A package is listed for each framework and runtime that uses it, mostly with the same version. */
function readLockFile(source: string): LockContent {
  const document = parseJson(source, 'The lock file')
  if (!isObject(document) || !isObject(document.dependencies))
    throw new RegistryError('invalid', "The lock file is not one of NuGet's")
  const locked = new Map<string, LockedVersion>()
  const unchecked: UncheckedEntry[] = []
  for (const packages of Object.values(document.dependencies))
    for (const [id, entry] of Object.entries(isObject(packages) ? packages : {})) {
      const { type, resolved, contentHash: hash } = isObject(entry) ? entry : {}
      const version = keyOf(stringIn(resolved))
      if (stringIn(type).toLowerCase() === 'project') continue
      if (version === undefined) {
        unchecked.push(withoutVersion(id))
        continue
      }
      const sums = typeof hash === 'string' ? sumsOf(hash) : []
      locked.set(`${idOf(id)} ${version}`, { package: idOf(id), version, files: [{ sums }] })
    }
  return { locked: [...locked.values()], elsewhere: [], unchecked }
}

/** The hash of an unsigned package is that of the whole file, which is recorded. */
function sumsOf(hash: string): string[] {
  return [`sha512:${Buffer.from(hash, 'base64').toString('hex')}`, `${CONTENT_HASH}:${hash}`]
}

async function find(
  repository: Repository,
  { package: id, version, files }: LockedVersion,
): Promise<NeededFile[] | undefined> {
  if (!(await repository.version(id, version))) return undefined
  const path = packagePath(id, version)
  return [{ name: path, path, sums: files[0]?.sums ?? [] }]
}

async function sum(
  repository: Repository,
  { path, file }: { path: string; file: StoredBlob },
  signal: AbortSignal,
): Promise<string> {
  const hash = await contentHash(await repository.open({ path, ...file }), signal)
  return `${CONTENT_HASH}:${hash ?? Buffer.from(file.hashes.sha512 ?? '', 'hex').toString('base64')}`
}

const SIGNATURE = '.signature.p7s'
const HEADER = 46

/**
 * The hash of a signed package in lock files, in base64: SHA-512 of the archive as it was before the signature was put into it, so that one
 * package has one hash whoever signed it. The signature is an entry of the archive, and NuGet signs no archives with 64-bit fields.
 * undefined: the package is not signed, so the hash is that of the whole file. Throws `invalid`.
 */
async function contentHash(bytes: Bytes, signal?: AbortSignal): Promise<string | undefined> {
  const entries = await readDirectory(bytes, PACKAGE_LIMITS, signal)
  const signature = entries.find(({ name }) => name === SIGNATURE)
  if (!signature) return undefined
  const directory = await findEnd(bytes, signal)
  const hash = createHash('sha512')
  const around = [
    { start: 0, end: signature.offset },
    { start: signature.limit, end: directory.offset },
  ]
  for (const range of around)
    if (range.end > range.start) for await (const chunk of bytes.read(range, signal)) hash.update(chunk)
  const rest = await readRange(bytes, directory.offset, bytes.size, signal)
  for (const part of withoutSignature(rest, directory.size, signature)) hash.update(part)
  return hash.digest('base64')
}

/** The directory and the end record as they were before. `rest`: both; `size`: that of the directory. */
function* withoutSignature(rest: Buffer, size: number, signature: ZipEntry): Generator<Buffer, void, undefined> {
  const removed = signature.limit - signature.offset
  let removedHeader = 0
  for (let at = 0; at < size;) {
    const length = HEADER + rest.readUInt16LE(at + 28) + rest.readUInt16LE(at + 30) + rest.readUInt16LE(at + 32)
    const header = rest.subarray(at, at + length)
    const offset = header.readUInt32LE(42)
    at += length
    if (offset === signature.offset) {
      removedHeader = length
      continue
    }
    if (offset > signature.offset) header.writeUInt32LE(offset - removed, 42)
    yield header
  }
  const end = rest.subarray(size)
  for (const at of [8, 10]) end.writeUInt16LE(end.readUInt16LE(at) - 1, at)
  end.writeUInt32LE(size - removedHeader, 12)
  end.writeUInt32LE(end.readUInt32LE(16) - removed, 16)
  yield end
}
