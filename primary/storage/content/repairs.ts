/** Repairs the blobs that a check could not read, from a backup and from nodes. The job's log says for each file what was tried. */
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { PACKED_BYTES } from '../../../protocol/stores/blobs/layout.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { damageSentence } from '../../../protocol/stores/packs/damage.js'
import type { PlacedBlob } from '../../../protocol/stores/scrub.js'
import type { KeptBlob } from '../../database/feature-state.js'
import type { RunningJob } from '../../jobs/job.js'
import type { StoreAlarm } from './alarm.js'
import { type PieceRequests, piecesFromNodes } from './piece-requests.js'
import { type FilePlace, placesOf, publishedAmong } from './published-files.js'

export interface RepairParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'scope' | 'repositories' | 'accessAll'>
  blobs: Pick<ContentStore, 'check' | 'write' | 'packOf'>
  pieceRequests: Pick<PieceRequests, 'fetch' | 'retry' | 'nodes'>
  alarm: StoreAlarm
  /** Reads a blob from the backups. Throws `missing`, `corrupt`. undefined: they are not searched. */
  backup?: ((stored: StoredBlob) => AsyncIterable<Uint8Array>) | undefined
}

export interface CheckedBlob extends PlacedBlob {
  /** The pack that holds or held it. */
  pack: string | undefined
}

export interface FaultyBlob extends CheckedBlob {
  error: RegistryError
}

/** Numbers of blobs. The first three could not be repaired. */
export interface RepairCounts {
  damaged: number
  missing: number
  /** The disk or the bucket failed to deliver them. */
  unreadable: number
  repaired: number
}

type BlobFault = Exclude<keyof RepairCounts, 'repaired'>
type NamedPlace = Pick<FilePlace, 'scope' | 'path'>

const LARGE_AT_ONCE = 8
/** A job's log is limited, and must have room for the lost files and the packs. */
const MOST_LINES = { repaired: 1000, unpublished: 500, lost: 3000 }

export class Repairs {
  readonly #parts: RepairParts
  readonly #job: RunningJob
  readonly #counts: RepairCounts
  readonly #large = new ParallelQueue(LARGE_AT_ONCE)
  readonly #lines = { repaired: 0, unpublished: 0, lost: 0 }
  readonly #packs = new Map<string, { repaired: number; lost: number }>()

  constructor(parts: RepairParts, job: RunningJob, counts: RepairCounts) {
    this.#parts = parts
    this.#job = job
    this.#counts = counts
  }

  async repair(blobs: readonly FaultyBlob[]): Promise<void> {
    if (blobs.length === 0) return
    const digests = blobs.map(({ stored }) => stored.digest)
    const { pool, metadata } = this.#parts
    const places = (await placesOf(pool, digests)).filter(({ scope }) => this.#exists(scope))
    const required = await publishedAmong(pool, metadata, digests, blobs.map(keptBlobOf))
    const repairs = blobs.map((blob) => {
      const own: NamedPlace[] = places.filter(({ digest }) => digest === blob.stored.digest)
      // Snapshots and reviews hold blobs without a record of a file.
      const isAnotherPlace = this.#exists(blob.scope) && !own.some(({ scope }) => scope === blob.scope)
      const needing = required.filter(({ digest }) => digest === blob.stored.digest)
      const list = needing.find(({ scope }) => scope === FLEET)
      if (list) own.push({ scope: FLEET, path: `the advisories of the source ${list.path}` })
      else if (isAnotherPlace || own.length === 0) own.push(placeOf(blob))
      own.push(...needing.filter(({ scope }) => !own.some((place) => place.scope === scope)))
      const repair = () => this.#repair(blob, own, needing.length > 0)
      return blob.stored.size > PACKED_BYTES ? this.#large.run(repair) : repair()
    })
    await Promise.allSettled(repairs)
    await Promise.all(repairs)
  }

  /** The store has repaired the blob by itself while it was read. */
  noteHealed(blob: CheckedBlob): void {
    this.#report(blob, [placeOf(blob)], 'repaired', 'was damaged, and was repaired from a node')
  }

  logPacks(): void {
    const known = new Map(this.#parts.alarm.packs.map((damage) => [damage.pack, damageSentence(damage)]))
    for (const pack of [...new Set([...known.keys(), ...this.#packs.keys()])].sort()) {
      const { repaired = 0, lost = 0 } = this.#packs.get(pack) ?? {}
      const problem = known.get(pack) ?? `The pack ${pack} is damaged`
      this.#job.log(`${problem}. Files that were repaired: ${repaired}; files that are lost: ${lost}`)
    }
  }

  /** The records of files outlast their repository. */
  #exists(scope: string): boolean {
    return scope === FLEET || this.#parts.metadata.scope(scope) !== undefined
  }

  async #repair(blob: FaultyBlob, places: readonly NamedPlace[], mustExist: boolean): Promise<void> {
    const { metadata, alarm } = this.#parts
    const { stored, pack, error } = blob
    const fault = faultOf(error)
    // Garbage collection frees the files of deleted repositories. A snapshot that keeps one has it checked under its own scope.
    if (fault === 'missing' && !places.some(({ scope }) => this.#exists(scope))) return
    const types = places.map(({ scope }) => metadata.scope(scope)?.type)
    // A file of an upstream may have been evicted, and is fetched again when somebody wants it.
    if (fault === 'missing' && !mustExist && pack === undefined && types.every((type) => type === 'remote')) return
    const tried: string[] = []
    // A bucket that does not answer cannot take a repaired blob either.
    const source = error.code.startsWith('bucket_') ? undefined : await this.#replace(stored, places, tried)
    if (source) {
      alarm.forget(stored.digest)
      return this.#report(blob, places, 'repaired', `was ${fault}, and was repaired from ${source}`)
    }
    // A local repository cannot serve a lost index until it builds the next one.
    if (fault === 'missing' && !mustExist && !types.includes('local'))
      return this.#report(blob, places, 'unpublished', ['is missing, but was not published here', ...tried].join('; '))
    this.#counts[fault]++
    const problem = fault === 'unreadable' ? `cannot be read: ${error.message}` : `is ${fault}`
    this.#report(blob, places, 'lost', [problem, ...tried].join('; '))
  }

  /** Returns where the bytes came from. `tried` receives the reasons of failures. */
  async #replace(stored: StoredBlob, places: readonly NamedPlace[], tried: string[]): Promise<string | undefined> {
    const { backup, pieceRequests } = this.#parts
    if (backup) {
      const failure = await this.#write(stored, places, backup(stored))
      if (!failure) return 'the backups'
      tried.push(
        isAbsence(failure) ? 'the backups have no intact copy' : `the backups did not help: ${failure.message}`,
      )
    }
    if (pieceRequests.nodes === 0) return void tried.push('no node is connected')
    let failure: RegistryError | undefined
    // Nodes answer only for repositories that they may hold, so each repository with the blob is tried.
    for (const scope of new Set(places.map((place) => place.scope))) {
      pieceRequests.retry(stored.digest)
      failure = await this.#write(stored, places, piecesFromNodes(stored, scope, pieceRequests, this.#job.signal))
      if (!failure) return 'a node'
    }
    tried.push(
      !failure || isAbsence(failure) ? 'no connected node has sent it' : `it was not replaced: ${failure.message}`,
    )
    return undefined
  }

  /** Returns the failure. A blob counts as repaired only when it has been read back. */
  async #write(
    stored: StoredBlob,
    [place]: readonly NamedPlace[],
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<RegistryError | undefined> {
    const { blobs } = this.#parts
    const { signal } = this.#job
    try {
      await blobs.write(bytes, { limit: stored.size, expected: stored, signal })
      for await (const _ of blobs.check(stored, place?.scope ?? '', signal));
      return undefined
    } catch (error) {
      signal.throwIfAborted()
      if (error instanceof RegistryError) return error
      throw error
    }
  }

  #report(
    { stored, pack }: CheckedBlob,
    places: readonly NamedPlace[],
    outcome: keyof typeof MOST_LINES,
    words: string,
  ): void {
    if (outcome === 'repaired') this.#counts.repaired++
    if (pack !== undefined && outcome !== 'unpublished') {
      const counts = this.#packs.get(pack) ?? { repaired: 0, lost: 0 }
      counts[outcome]++
      this.#packs.set(pack, counts)
    }
    for (const { scope, path } of places) {
      const name = `${this.#parts.metadata.scope(scope)?.key ?? scope}: ${path} with the SHA-256 ${stored.digest}`
      const line = ++this.#lines[outcome]
      if (line <= MOST_LINES[outcome]) this.#job.log(`${name} ${words}${pack ? ` (pack ${pack})` : ''}`)
      else if (line === MOST_LINES[outcome] + 1) this.#job.log(`Further ${outcome} files are not named`)
    }
  }
}

function placeOf({ stored, scope }: PlacedBlob): NamedPlace {
  return { scope, path: 'path' in stored ? String(stored.path) : 'the file' }
}

/** The record of a file has a path, and names its package unless a review holds it. */
function keptBlobOf(blob: PlacedBlob): KeptBlob {
  const { stored, scope } = blob
  const owner = 'package' in stored ? String(stored.package) : ''
  return { stored, scope, name: placeOf(blob).path, ...('path' in stored && { package: owner }) }
}

function faultOf({ kind, code }: RegistryError): BlobFault {
  if (kind === 'corrupt') return 'damaged'
  return code === 'blob_missing' ? 'missing' : 'unreadable'
}

function isAbsence({ kind }: RegistryError): boolean {
  return kind === 'missing' || kind === 'corrupt'
}
