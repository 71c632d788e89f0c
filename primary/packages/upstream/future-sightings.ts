/**
 * A version without a date from its upstream waits for its minimum age from when it was first seen here. If the primary's clock was ahead
 * then, that date lies in the future. Once the clock has been corrected (protocol/contract/log/signed-time.ts), such dates are set to the present.
 */
import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { PackageFile } from '../../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../../protocol/contract/records/listing.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { earliest } from '../../../protocol/registry/kinds/dates.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { marked } from '../../../protocol/stores/metadata/review-mark.js'
import { CLOCK_TOLERANCE_MS } from '../../database/log/clock.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { type ListingParts, storeListing } from './listing.js'

export interface FutureSightingsParts extends Pick<ListingParts, 'blobs' | 'listings' | 'metadata' | 'ledger' | 'now'> {
  pool: Pick<pg.Pool, 'query'>
  formats: readonly Format[]
  ending: AbortSignal
}

/** A listing by the name of its package, or a file by its path. */
interface FutureRecord {
  kind: 'listing' | 'file'
  scope: string
  name: string
  /** The package. */
  owner: string
}

const PAGE = 1000
const RETRY_MS = 600_000

export class FutureSightings {
  readonly #parts: FutureSightingsParts
  /** The correction whose dates have all been set back, by its time. */
  #mended: string | undefined
  #retryAtMs = 0

  constructor(parts: FutureSightingsParts) {
    this.#parts = parts
  }

  /** Costs nothing unless there is a new correction. What changes meanwhile, or cannot be read, is tried again later. */
  async mend(): Promise<void> {
    const { metadata, now, ending } = this.#parts
    const correction = metadata.access('clock', 'correction')
    if (!correction || correction.real === this.#mended || performance.now() < this.#retryAtMs) return
    this.#retryAtMs = performance.now() + RETRY_MS
    const failures: RegistryError[] = []
    for await (const found of this.#recordedAfter(Date.parse(now()) + CLOCK_TOLERANCE_MS)) {
      if (ending.aborted) return
      await this.#redate(found).catch((error: unknown) => {
        if (!(error instanceof RegistryError)) throw error
        failures[0] ??= error
      })
    }
    if (failures[0]) throw failures[0]
    this.#mended = correction.real
    this.#retryAtMs = 0
  }

  async *#recordedAfter(timeMs: number): AsyncGenerator<FutureRecord, void, undefined> {
    const { pool, metadata } = this.#parts
    const scopes = metadata
      .repositories()
      .flatMap(({ type, snapshot, scope }) => (type === 'remote' && !snapshot ? scope : []))
    for (let after = ['', '', '']; ;) {
      const { rows } = await pool.query<FutureRecord>({
        text: `select kind, record.scope, name, coalesce(value::json ->> 'package', name) as owner from log join record on since = number
               where at > $1 and record.scope = any($2) and kind in ('listing', 'file') and until is null
                 and (kind, record.scope, name) > ($3, $4, $5) order by kind, record.scope, name limit ${PAGE}`,
        values: [new Date(timeMs).toISOString(), scopes, ...after],
        ...LONG_QUERY,
      })
      for (const row of rows) {
        after = [row.kind, row.scope, row.name]
        if (!isIndexSet(row.owner)) yield row
      }
      if (rows.length < PAGE) return
    }
  }

  async #redate({ kind, scope, name, owner }: FutureRecord): Promise<void> {
    const { metadata, ledger } = this.#parts
    const repository = metadata.scope(scope)
    if (!repository) return
    const unchanged = { package: owner, last: await metadata.stamp(scope, owner) }
    const step = await (kind === 'file' ? this.#fileStep(scope, name) : this.#listingStep(repository, name))
    if (step) await ledger.commit({ scope, steps: [step], by: 'cairn', redeploy: true, unchanged })
  }

  async #fileStep(scope: string, path: string): Promise<Step | undefined> {
    const { metadata, now } = this.#parts
    const held = await metadata.file(scope, path)
    if (!held || held.upstreamAt || held.publishedAt <= now()) return undefined
    const { package: name, version, number: _, ...file } = held
    const record = await metadata.version(scope, name, version)
    if (!record?.files.some((one) => one.path === path))
      return { kind: 'hold', package: name, version, file: notAfter(file, now()) }
    const manifest = notAfter(marked(record), now())
    return { kind: 'publish', manifest: { ...manifest, files: manifest.files.map((one) => notAfter(one, now())) } }
  }

  async #listingStep({ scope, format }: RepositoryRecord, name: string): Promise<Step | undefined> {
    const { metadata, listings, blobs, formats } = this.#parts
    const before = (await metadata.listing(scope, name))?.blob
    // The shelves of a section are no listings of versions.
    if (!before || formats.find((one) => one.name === format)?.upstream?.listing?.sections) return undefined
    const listing = await listings.read(name, before, () => blobs.open(before, scope))
    const now = this.#parts.now()
    let isChanged = false
    const versions = async function* (): AsyncGenerator<OfferedVersion, void, undefined> {
      for await (const version of listing.all()) {
        const files = version.files.filter((file) => 'offered' in file)
        isChanged ||= [version.seenAt, version.publishedAt, ...files.map((file) => file.publishedAt)].some(
          (at = '') => at > now,
        )
        const seenAt = version.seenAt && earliest(version.seenAt, now)
        yield { ...notAfter(version, now), seenAt, files: files.map((file) => notAfter(file, now)) }
      }
    }
    const about = { ...listing.package(0, ''), tags: listing.tags }
    const blob = await storeListing(name, { ...about, versions: versions() }, async (offer) => offer, this.#parts)
    return isChanged ? { kind: 'listing', package: name, blob } : undefined
  }
}

function notAfter<T extends PackageFile | { publishedAt: string }>(dated: T, now: string): T {
  return 'publishedAt' in dated && (dated.publishedAt ?? '') > now ? { ...dated, publishedAt: now } : dated
}
