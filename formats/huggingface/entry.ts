/**
 * The entry of a commit. It lists all files, so that every machine can answer for them without having any of their bytes. A short list is
 * plain JSON in `files`, and a long one is packed in `pages`.
 */
import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { Memo } from '../../protocol/runtime/memo.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { storedLicence } from '../text/facts.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { CodeWarning } from './code-warning.js'
import { CommitFiles, MOST_PLAIN_FILES } from './commit-files.js'
import { isPackedPage } from './packed-page.js'
import { gitIdOf, type TreeFile, UNKNOWN_ID } from './tree-file.js'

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
  /** Only packed entries have it, since finding it takes all their paths. */
  warning?: string | undefined
  files: CommitFiles
}

export const MOST_FILES = 200_000
/** The second limit leaves room in an entry of the log. */
const [MOST_PLAIN_BYTES, MOST_BYTES] = [6 * 1024 * 1024, 15 * 1024 * 1024]

/**
 * An older node with a lease would build its next commit on these files in place of the packed ones. It refuses to, because the first is
 * also the folder of the second, and its error quotes the name.
 */
const BARRIER: TreeFile[] = ['', '/-'].map((below) => ({
  path: `This commit needs a newer Cairn${below}`,
  size: 0,
  oid: UNKNOWN_ID,
}))

/** Throws `too_large`. */
export async function encodeEntry({ files, warning: _, ...fields }: CommitEntry): Promise<string> {
  const budget = new Budget(`The list of the files of ${fields.name}`, { entries: MOST_FILES, bytes: MOST_BYTES })
  budget.spend('entries', files.size)
  const plain: TreeFile[] = []
  const warning = new CodeWarning()
  for (const file of files) {
    if (pace.isDue) await pace.rest()
    const { path, size, sha256 } = file
    warning.note(path)
    if (files.size <= MOST_PLAIN_FILES) plain.push({ path, size, oid: gitIdOf(file), ...(sha256 && { sha256 }) })
  }
  const text = JSON.stringify({ ...fields, files: plain })
  if (plain.length === files.size && Buffer.byteLength(text) <= MOST_PLAIN_BYTES) return text
  // An older node would find no files, and clients would remember them as absent. It takes this for a new name, and fails with these words.
  const name = `${fields.name} (its list of files needs a newer Cairn)`
  const packed = { name: fields.name, size: files.size, warning: warning.text, pages: await files.packed() }
  const long = JSON.stringify({ ...fields, name, files: BARRIER, packed })
  budget.spend('bytes', Buffer.byteLength(long))
  return long
}

/** Never throws. A text that is no entry has no files. */
export function decodeEntry(meta: string): CommitEntry {
  try {
    const { packed, files, ...fields }: JsonObject = JSON.parse(meta)
    const { name, date, info } = fields
    const entry = { ...fields, name: stringIn(name), date: stringIn(date), info: isObject(info) ? info : {} }
    if (isObject(packed) && Array.isArray(packed.pages)) {
      const all = new CommitFiles(packed.pages.filter(isPackedPage), Number(packed.size))
      return { ...entry, name: stringIn(packed.name), warning: stringIn(packed.warning), files: all }
    }
    const listed = Array.isArray(files) ? files.filter((file) => typeof file?.path === 'string') : []
    return { ...entry, warning: undefined, files: CommitFiles.ofSorted(listed) }
  } catch {
    return emptyEntry('', '')
  }
}

export function emptyEntry(name: string, date: string): CommitEntry {
  return { name, date, info: {}, files: new CommitFiles() }
}

const decoded = new Memo<{ entry: CommitEntry; bytes: number }>(({ bytes }) => bytes)

/** Like `decodeEntry`, but remembers the result, since a client asks for each file of a commit by itself. */
export function entryOf({ meta, files: [file] }: Manifest): CommitEntry {
  if (!file || !('digest' in file)) return decodeEntry(meta)
  const known = decoded.get(file.digest)
  if (known) return known.entry
  const entry = decodeEntry(meta)
  decoded.set(file.digest, { entry, bytes: (entry.files.size > MOST_PLAIN_FILES ? 1 : 2) * meta.length })
  return entry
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
