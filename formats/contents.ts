/**
 * Looks into stored archives without unpacking them anywhere. Lists are kept in memory for a while, because people open one entry after
 * the other. Few archives are read at a time, each for a limited time, and clients take turns.
 */

import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type {
  ArchiveEntry,
  ArchiveFile,
  ArchiveListing,
  ArchiveReader,
  EntryBeginning,
} from '../protocol/format/archives.js'
import { deadline } from '../protocol/runtime/deadline.js'
import { detached } from '../protocol/runtime/detached.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { FairQueue } from '../protocol/runtime/fair-queue.js'
import type { EntryVisitor } from './contents/visitor.js'
import { walkArchive } from './contents/walk.js'

const MAX_ENTRIES = 50_000
/** The paths of one list together, in characters. */
const MAX_PATHS = 8_000_000
const READ_MS = 10_000
const AT_ONCE = 2
/** Limit for the lists in memory, in characters of their paths. */
const KEPT = 16 * 1024 * 1024
/** Memory for an entry besides its path, in the same unit. */
const ENTRY_COST = 64

/** Larger entries are not compared, in bytes. */
const SUMMED = 16 * 1024 * 1024

/** Ends a walk early. */
const ENOUGH = new Error('enough was read')

/** `readMs`: how long one archive may be read. */
export function archiveReader(readMs: number = READ_MS): ArchiveReader {
  const lists = new LRUCache<string, ArchiveListing>({ maxSize: KEPT, sizeCalculation: costOf })
  const queue = new FairQueue(AT_ONCE)
  const keyOf = ({ digest, name }: ArchiveFile, withSums: boolean) => `${digest} ${withSums} ${name}`
  return {
    list: async (file, signal, { withSums } = { withSums: false }) => {
      const key = keyOf(file, withSums)
      const known = lists.get(key)
      if (known) return known
      const listing = await queue.run(file.client ?? '', () => list(file, signal, withSums, readMs))
      if (listing?.isComplete) lists.set(key, listing)
      return listing
    },
    read: async (file, path, most, signal) => {
      const known = lists.get(keyOf(file, false))
      if (known && !known.entries.some((entry) => entry.path === path)) return undefined
      return queue.run(file.client ?? '', () => read(file, path, most, signal, readMs))
    },
  }
}

async function list(
  file: ArchiveFile,
  signal: AbortSignal,
  withSums: boolean,
  readMs: number,
): Promise<ArchiveListing | undefined> {
  const entries: ArchiveEntry[] = []
  let paths = 0
  const visitor: EntryVisitor = {
    entry: (entry) => {
      paths += entry.path.length
      if (entries.length === MAX_ENTRIES || paths > MAX_PATHS) throw ENOUGH
      entry.path = detached(entry.path)
      entries.push(entry)
      return withSums && entry.isFile && entry.size <= SUMMED ? entry.size : undefined
    },
    content: ({ size }, bytes) => {
      const entry = entries.at(-1)
      if (entry && bytes.length === size) entry.sum = createHash('sha256').update(bytes).digest('base64url')
    },
  }
  const late = deadline(readMs, signal)
  try {
    const isArchive = await walk(file, visitor, late)
    return isArchive ? { entries, isComplete: true } : undefined
  } catch (error) {
    if (error === ENOUGH || (late.aborted && !signal.aborted)) return { entries, isComplete: false }
    throw error
  }
}

async function read(
  file: ArchiveFile,
  path: string,
  most: number,
  signal: AbortSignal,
  readMs: number,
): Promise<EntryBeginning | undefined> {
  let found: EntryBeginning | undefined
  let passed = 0
  const visitor: EntryVisitor = {
    entry: (entry) => {
      if (passed++ === MAX_ENTRIES) throw tooFar(path)
      return entry.isFile && entry.path === path ? most : undefined
    },
    content: ({ size }, bytes) => {
      found = { size, bytes }
      throw ENOUGH
    },
  }
  const late = deadline(readMs, signal)
  try {
    await walk(file, visitor, late)
  } catch (error) {
    if (error !== ENOUGH) throw late.aborted && !signal.aborted ? tooFar(path) : error
  }
  return found
}

function tooFar(path: string): RegistryError {
  return new RegistryError('too_large', `The archive is too large to look for ${path} in it; download it instead`)
}

async function walk(file: ArchiveFile, visitor: EntryVisitor, signal: AbortSignal): Promise<boolean> {
  signal.throwIfAborted()
  return walkArchive(await file.open(), file.name, visitor, signal)
}

function costOf({ entries }: ArchiveListing): number {
  return entries.reduce((sum, { path }) => sum + path.length + ENTRY_COST, ENTRY_COST)
}
