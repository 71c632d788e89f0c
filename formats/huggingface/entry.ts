/** The entry of a commit. It lists all files, so that every machine can answer for them without having any of their bytes. */
import { createHash } from 'node:crypto'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { Memo } from '../../protocol/runtime/memo.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { storedLicence } from '../text/facts.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'

export interface TreeFile {
  path: string
  size: number
  /** Git's id of the bytes, or of their LFS pointer. */
  oid: string
  /** Only files in LFS have it. */
  sha256?: string
}

export interface CommitEntry {
  /** The model's name in the upstream's spelling. If the upstream has renamed the model, it is the new name, and there are no files. */
  name: string
  /** ISO 8601; '' if the upstream has told none. */
  date: string
  /** Fields of the hub's document about the model, which clients get as they are. */
  info: JsonObject
  about?: VersionFacts
  /** The beginning of the model card's text. */
  readme?: string
  /** Only commits that were made here have it. */
  log?: { title: string; message: string; author: string; parent: string | undefined }
  files: TreeFile[]
}

export const MOST_FILES = 20_000
const MOST_BYTES = 6 * 1024 * 1024

/** Throws `too_large`. */
export function encodeEntry(entry: CommitEntry): string {
  const budget = new Budget(`The list of the files of ${entry.name}`, { entries: MOST_FILES, bytes: MOST_BYTES })
  budget.spend('entries', entry.files.length)
  const text = JSON.stringify({ ...entry, files: entry.files.toSorted((a, b) => (a.path < b.path ? -1 : 1)) })
  budget.spend('bytes', Buffer.byteLength(text))
  return text
}

/** Never throws. A text that is no entry has no files. */
export function decodeEntry(meta: string): CommitEntry {
  try {
    const fields: JsonObject = JSON.parse(meta)
    const { name, date, info, files } = fields
    const listed = Array.isArray(files) ? files.filter((file) => typeof file?.path === 'string') : []
    return { ...fields, name: stringIn(name), date: stringIn(date), info: isObject(info) ? info : {}, files: listed }
  } catch {
    return { name: '', date: '', info: {}, files: [] }
  }
}

const decoded = new Memo<{ entry: CommitEntry; bytes: number }>(({ bytes }) => bytes)

/** Like `decodeEntry`, but remembers the result, since a client asks for each file of a commit by itself. */
export function entryOf({ meta, files: [file] }: Manifest): CommitEntry {
  if (!file || !('digest' in file)) return decodeEntry(meta)
  const known = decoded.get(file.digest) ?? { entry: decodeEntry(meta), bytes: 2 * meta.length }
  decoded.set(file.digest, known)
  return known.entry
}

const ofRecords = new WeakMap<Manifest, CommitEntry>()

/** Like `entryOf`, but remembers the result only while the record lives, so that a page about many commits evicts nothing. */
export function entryIn(commit: Manifest): CommitEntry {
  const entry = ofRecords.get(commit) ?? decodeEntry(commit.meta)
  ofRecords.set(commit, entry)
  return entry
}

const licences = new Memo<string>((licence) => licence.length)

/** Remembers the result, since a block by licence asks for it with each file of the commit. */
export function licenceOf(meta: string): string | undefined {
  const licence = licences.get(meta) ?? storedLicence(meta) ?? ''
  licences.set(meta, licence)
  return licence || undefined
}

export function fileAt({ files }: Pick<CommitEntry, 'files'>, path: string): TreeFile | undefined {
  return files.find((file) => file.path === path)
}

/** The hub's ETag for the file, which clients use as its name in their cache. */
export function blobId({ sha256, oid }: TreeFile): string {
  return sha256 ?? oid
}

export function blobIds({ files }: Pick<CommitEntry, 'files'>): string[] {
  return [...new Set(files.map(blobId))]
}

/** The same as `git hash-object`. */
export function gitId(content: Uint8Array | string): string {
  return createHash('sha1')
    .update(`blob ${Buffer.byteLength(content)}\0`)
    .update(content)
    .digest('hex')
}

export function lfsPointer(sha256: string, size: number): string {
  return `version https://git-lfs.github.com/spec/v1\noid sha256:${sha256}\nsize ${size}\n`
}

export function lfsFile(path: string, sha256: string, size: number): TreeFile {
  return { path, size, oid: gitId(lfsPointer(sha256, size)), sha256 }
}
