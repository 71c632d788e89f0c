/**
 * The record (`meta`) of a version: what the index says about its files in addition to their own records.
 *
 *     {"files":{"a-1.0-py3-none-any.whl":{"uploaded":"2026-…Z","requiresPython":">=3.9","blake2":"…"}},"yanked":"broken",
 *      "about":{"description":"…",…}}
 */

import type { PackageFile, PromisedHashes } from '../../protocol/contract/records/files.js'
import type { FileRecord, Manifest, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { isObject, own, parseJson } from '../text/json.js'
import { isDistribution, metadataPath, provenancePath } from './name.js'

export interface FileNote {
  /** ISO 8601. Absent when an upstream does not tell it. */
  uploaded?: string
  requiresPython?: string
  /** BLAKE2b-256 in lowercase hexadecimal. */
  blake2?: string
  /** In bytes. Only for files of an upstream: files that are published here have a record with their size. */
  size?: number
  /** The reason why an upstream yanked this file alone. */
  yanked?: string
  /** An upstream's hashes of algorithms that only clients check. */
  unchecked?: Record<string, string>
}

export interface PythonEntry {
  files: Record<string, FileNote>
  /** The reason why the version was yanked (PEP 592); may be ''. */
  yanked?: string
  /** Facts from the core metadata (facts.ts). Records from older versions of Cairn lack it. */
  about?: VersionFacts
  /** The version's properties (protocol/contract/records/properties.ts). */
  _cairn?: unknown
}

/** A distribution as the index lists it. */
export interface ListedDistribution extends FileNote {
  uploaded: string
  /** The upstream does not date the file, and `uploaded` is only when Cairn saw it first. */
  isUndated?: true
  file: string
  path: string
  /** All known hashes. */
  hashes: PromisedHashes
  isWheel: boolean
  /**
   * SHA-256 of the core metadata file next to the distribution, or true when an upstream does not tell it. Of files that are
   * published here, only wheels have one: the metadata of a source archive may differ from that of the wheel built from it (PEP 643).
   */
  metadata: string | true | undefined
  hasProvenance: boolean
}

export function readEntry(meta: string): PythonEntry {
  const entry = meta === '' ? {} : parseJson(meta, 'A stored entry')
  if (!isObject(entry) || !isObject(entry.files)) return { files: {} }
  const files: Record<string, FileNote> = {}
  for (const [file, note] of Object.entries(entry.files)) if (isObject(note)) files[file] = readNote(note)
  return {
    files,
    ...(typeof entry.yanked === 'string' ? { yanked: entry.yanked } : {}),
    ...(isObject(entry.about) ? { about: entry.about as VersionFacts } : {}),
    ...(entry._cairn === undefined ? {} : { _cairn: entry._cairn }),
  }
}

export function writeEntry(entry: PythonEntry): string {
  return JSON.stringify(entry)
}

/** The distributions of a version, in order of upload. */
export function listDistributions({ files, meta, publishedAt, seenAt }: VersionRecord): ListedDistribution[] {
  const entry = readEntry(meta)
  const byPath = new Map(files.map((file) => [file.path, file]))
  return [...byPath.values()]
    .filter(({ path }) => isDistribution(path))
    .map((one) => {
      const { path } = one
      const file = path.slice(path.lastIndexOf('/') + 1)
      const isWheel = file.endsWith('.whl')
      const note = own(entry.files, file)
      const beside = isWheel || 'offered' in one ? byPath.get(metadataPath(path)) : undefined
      return {
        uploaded: ('offered' in one && one.publishedAt) || publishedAt,
        ...('size' in one ? { size: one.size } : {}),
        ...(entry.yanked === undefined ? {} : { yanked: entry.yanked }),
        ...note,
        ...(seenAt && !note?.uploaded ? { isUndated: true as const } : {}),
        file,
        path,
        hashes: hashesOf(one),
        isWheel,
        metadata: beside && (hashesOf(beside).sha256 ?? true),
        hasProvenance: byPath.has(provenancePath(path)),
      }
    })
}

/** The paths of a distribution and of the files stored next to it. */
export function pathsOf({ path }: Pick<FileRecord, 'path'>, { files }: VersionRecord): string[] {
  const all = new Set([path, metadataPath(path), provenancePath(path)])
  return files.map((file) => file.path).filter((each) => all.has(each))
}

function hashesOf(file: PackageFile): PromisedHashes {
  return 'offered' in file ? (file.promised ?? {}) : { sha256: file.digest, ...file.hashes }
}

function readNote({ uploaded, requiresPython, blake2, size, yanked, unchecked }: Record<string, unknown>): FileNote {
  return {
    ...(typeof uploaded === 'string' ? { uploaded } : {}),
    ...(typeof requiresPython === 'string' ? { requiresPython } : {}),
    ...(typeof blake2 === 'string' ? { blake2 } : {}),
    ...(typeof size === 'number' ? { size } : {}),
    ...(typeof yanked === 'string' ? { yanked } : {}),
    ...(isObject(unchecked) ? { unchecked: unchecked as Record<string, string> } : {}),
  }
}

/** The tags of a version's wheels, such as 'cp312-abi3-win_amd64', and 'source' for a source archive. */
export function places({ files }: Manifest): string[] {
  return files
    .filter(({ path }) => isDistribution(path))
    .map(({ path }) =>
      path.endsWith('.whl') ? path.slice(0, -'.whl'.length).split('-').slice(-3).join('-') : 'source',
    )
}
