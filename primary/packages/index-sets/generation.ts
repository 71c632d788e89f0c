/**
 * The record of an index set. Each generation replaces the one before, but files that are named by their digests stay readable for some
 * generations: a client that read the documents of a set some time ago still finds the lists that they name.
 */

import type { PackageFile, RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest } from '../../../protocol/contract/records/packages.js'
import type { MemberNotes } from '../../../protocol/format/index-set.js'

/** What a generation was made from. */
export interface GenerationNotes extends MemberNotes {
  /** Digests of the lists by path: before compression for lists that are built here. */
  lists: Record<string, string>
  /** Fingerprints of the keys that signed the set here. */
  signedBy?: readonly string[]
  /** Digests of the upstreams' documents, in a virtual repository. */
  upstreams?: string
}

/** Kept in the record. */
interface SetNotes extends GenerationNotes {
  /** Paths of files that are named by their digests, by generation, the newest first. */
  lasting: string[][]
}

export interface Generation {
  /** Name of the set. */
  set: string
  /** The generation before, if its lists stay readable. */
  recorded: { files: readonly PackageFile[]; meta: string } | undefined
  files: readonly RecordedFile[]
  /** Paths of the files that are named by their digests. */
  named: readonly string[]
  notes: GenerationNotes
  /** ISO 8601. */
  at: string
}

/** Author of the changes in the log. */
export const BY = 'indexes'

const GENERATIONS = 16

export function notesOf(meta: string | undefined): SetNotes {
  return meta === undefined ? { lists: {}, lasting: [] } : (JSON.parse(meta) as SetNotes)
}

/** Whether another generation would have the same contents and signatures. */
export function isMadeFrom({ meta }: { meta: string }, notes: GenerationNotes): boolean {
  const { lists, signedBy = [], upstreams } = notes
  const before = notesOf(meta)
  // Records from before the first rotation of any key do not say who signed them.
  const isSigned = before.signedBy ? before.signedBy.join() === signedBy.join() : signedBy.length <= 1
  const members = ({ absent = [], leftOut = [] }: MemberNotes) => `${absent} ${leftOut}`
  const hasSameSources = before.upstreams === upstreams && members(before) === members(notes)
  return isSigned && hasSameSources && JSON.stringify(before.lists) === JSON.stringify(lists)
}

/** Without the files that only older generations name. */
export function newestFiles({ files, meta }: NonNullable<Generation['recorded']>): PackageFile[] {
  const [newest = [], ...older] = notesOf(meta).lasting
  const past = new Set(older.flat())
  for (const path of newest) past.delete(path)
  return files.filter(({ path }) => !past.has(path))
}

export function nextGeneration({ set, recorded, files, named, notes, at }: Generation): Manifest {
  const lasting = [[...named], ...notesOf(recorded?.meta).lasting].slice(0, GENERATIONS)
  const readable = new Set(lasting.flat())
  const current = new Set(files.map(({ path }) => path))
  const older = (recorded?.files ?? []).filter(({ path }) => readable.has(path) && !current.has(path))
  const meta: SetNotes = { ...notes, lasting }
  return { package: set, version: '', files: [...files, ...older], meta: JSON.stringify(meta), publishedAt: at }
}
