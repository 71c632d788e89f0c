/**
 * Finds the files of a repository that may serve as the base of a patch, by their records alone: those whose paths are equal up to the
 * version. The layers of an image have digests for names, so their places in the images count too. Distant files are those of
 * related names and of other repositories, such as `app` for `app-pr-123`.
 */

import type { StoredBlob } from '../contract/records/files.js'
import type { FileRecord } from '../contract/records/packages.js'
import { LEAST_PATCHED_BYTES } from '../contract/wire/patch.js'
import type { Format } from '../format/format.js'
import { pace } from '../runtime/reading/pace.js'
import type { Metadata } from '../stores/metadata/metadata.js'

export interface SimilarFilesParts {
  metadata: Pick<Metadata, 'files' | 'versions'>
  scope: string
  format: Pick<Format, 'parts'> | undefined
}

export type ScopedBlob = StoredBlob & { scope: string }

/** A base that is so many times smaller than the file saves too little. */
const SMALLER = 6
const [GLANCE, PAGE, MOST_RECORDS] = [64, 1000, 20_000]
const NUMBER = /^v?[a-f\d]*$/
const LATEST_IMAGES = 4
/** The sizes of a file and a distant one differ by this factor at most. */
const DISTANT_SIZE = 1.5
const DISTANT_RECORDS = 2000

/** Returns the most promising file first. */
export async function similarFiles(file: FileRecord, parts: SimilarFilesParts): Promise<FileRecord[]> {
  const others = await neighbours(file, parts)
  if (others.length < 2) return others
  const inPlace = await inSamePlace(file, parts)
  const rank = (other: FileRecord, byTime: number): number =>
    unlikeness(file, other) + Math.log(1 + byTime) / 10 - Number(inPlace.has(other.version))
  const publishedMs = Date.parse(file.publishedAt)
  const byTime = sortedBy(others, ({ publishedAt }) => Math.abs(Date.parse(publishedAt) - publishedMs) || 0)
  return sortedBy(byTime, rank)
}

/**
 * Files of about the same size and of the same type, the most promising first: in the file's own scope those whose paths share ever fewer
 * words with its own, and in the others those with the same path up to the version.
 */
export async function distantFiles(
  file: FileRecord,
  { metadata, scope, others }: Pick<SimilarFilesParts, 'metadata' | 'scope'> & { others: readonly string[] },
): Promise<(FileRecord & ScopedBlob)[]> {
  const found = new Map<string, FileRecord & ScopedBlob>()
  let budget = MOST_RECORDS
  /** Returns whether it has read all files with the prefix. */
  const search = async (where: string, prefix: string): Promise<boolean> => {
    let read = 0
    const most = Math.min(budget, DISTANT_RECORDS)
    for await (const other of filesBelow(metadata, where, prefix, most)) {
      read++
      const isClose = Math.max(other.size / file.size, file.size / other.size) <= DISTANT_SIZE
      if (isClose && typeOf(other.path) === typeOf(file.path)) found.set(other.digest, { ...other, scope: where })
    }
    budget -= read
    return read < most
  }
  const prefix = beforeVersion(file)
  const wordEnds = [...prefix.matchAll(/[a-z\d]+/gi)].map(({ index, 0: word }) => index + word.length)
  for (const end of [0, ...wordEnds]) if (await search(scope, prefix.slice(0, end))) break
  for (const other of others) await search(other, prefix)
  found.delete(file.digest)
  return sortedBy([...found.values()], (other) => unlikeness(file, other))
}

function unlikeness(file: FileRecord, other: FileRecord): number {
  const [words, theirs] = [wordsOf(file.path), wordsOf(other.path)]
  const otherWords = 2 * new Set([...words, ...theirs]).size - words.size - theirs.size
  return otherWords / 2 + Math.abs(Math.log(other.size / file.size))
}

/** The extension, unless it is part of a version. */
function typeOf(path: string): string {
  const extension = path.slice(path.lastIndexOf('.') + 1)
  return /^[a-z][a-z\d]*$/i.test(extension) && path.includes('.') ? extension : ''
}

/** A quick guess for a file that has no record yet: the large ones with such a path. */
export async function largeNeighbours(
  metadata: Pick<Metadata, 'files'>,
  scope: string,
  path: string,
): Promise<FileRecord[]> {
  const files = await metadata.files(scope, { prefix: beforeVersion({ path, version: '' }), limit: GLANCE })
  return files.filter((other) => other.size >= LEAST_PATCHED_BYTES)
}

async function neighbours(file: FileRecord, { metadata, scope }: SimilarFilesParts): Promise<FileRecord[]> {
  const found = new Map<string, FileRecord>()
  for await (const other of filesBelow(metadata, scope, beforeVersion(file), MOST_RECORDS))
    if (other.size * SMALLER >= file.size) found.set(other.digest, other)
  found.delete(file.digest)
  return [...found.values()]
}

async function* filesBelow(
  metadata: Pick<Metadata, 'files'>,
  scope: string,
  prefix: string,
  most: number,
): AsyncGenerator<FileRecord, void, undefined> {
  for (let read = 0, page = {}; read < most; read += PAGE) {
    const files = await metadata.files(scope, { prefix, limit: PAGE, ...page })
    yield* files
    if (files.length < PAGE) return
    page = { after: files.at(-1)?.path }
  }
}

/** Without a recorded version, the first number or hash is taken for one, or else the first word with a digit, or the file's name. */
function beforeVersion({ path, version }: Pick<FileRecord, 'path' | 'version'>): string {
  if (version !== '' && path.includes(version)) return path.slice(0, path.indexOf(version))
  const words = [...path.matchAll(/[a-z\d]+/gi)].filter(([word]) => /\d/.test(word))
  const numbered = words.find(([word]) => NUMBER.test(word)) ?? words[0]
  return path.slice(0, numbered?.index ?? path.lastIndexOf('/') + 1)
}

/** The words that tell a platform or a type of file. Numbers and hashes do not. */
function wordsOf(path: string): Set<string> {
  return new Set(path.split(/[^a-z\d]+/i).filter((word) => !NUMBER.test(word)))
}

/** The parts that have the file's place in the latest of those images that share most with its own. A layer may precede its image. */
async function inSamePlace(
  file: FileRecord,
  { metadata, scope, format }: SimilarFilesParts,
): Promise<Set<string | undefined>> {
  if (!format?.parts?.composition || format.parts.composition.treeOf) return new Set()
  const images: (readonly string[])[] = []
  for await (const version of metadata.versions(scope, format.parts.packageOf(file.package))) {
    if (images.push(format.parts.composition.linksOf(version).uses) === MOST_RECORDS) break
    if (pace.isDue) await pace.rest()
  }
  const own = images.find((uses) => uses.includes(file.version)) ?? []
  const earlier = images.slice(0, Math.max(0, images.indexOf(own))).filter(({ length }) => length === own.length)
  const alike = sortedBy(earlier.reverse(), (uses) => uses.filter((part, at) => part !== own[at]).length)
  return new Set(alike.slice(0, LATEST_IMAGES).map((uses) => uses[own.indexOf(file.version)]))
}

function sortedBy<Item>(items: readonly Item[], rank: (item: Item, at: number) => number): Item[] {
  const ranked = items.map((item, at) => ({ item, rank: rank(item, at) }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}
