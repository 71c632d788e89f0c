/**
 * A report about copies: how many copies there are of the blobs of each repository, at the primary and in the caches of the nodes that
 * answer, and what would be lost with each place. A large registry is sampled by the digests that begin with some zero bits; counts and
 * bytes are then estimates.
 */
import type pg from 'pg'
import type { Digest } from '../../protocol/contract/records/files.js'
import { endOfSample } from '../../protocol/contract/wire/holdings.js'
import { pageFrom } from '../../protocol/rest/shapes/page.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { HoldingsSurvey } from './holdings-survey.js'

export interface WhereaboutsOptions {
  pool: Pick<pg.Pool, 'query'>
  holdings: Pick<HoldingsSurvey, 'ask'>
  /** Whether the primary has the blob. */
  has: (digest: Digest) => Promise<boolean>
  keyOf: (scope: string) => string | undefined
  /** Approximate number of blobs to look at. */
  sample?: number
}

/** Number of blobs, and their size together. */
export interface BlobAmount {
  blobs: number
  bytes: number
}

/** The primary, all nodes of a site, or a node without a site. */
export interface BlobPlace extends BlobAmount {
  place: string
  nodes: number
  /** Blobs that no other place has. */
  only_here: BlobAmount
}

export interface RepositoryCopies extends BlobAmount {
  key: string
  /** Average number of copies of a blob, the primary's included. */
  copies: number
  /** Blobs with one copy. */
  single: BlobAmount
  /** Blobs of which no copy was reported. */
  none: BlobAmount
}

export interface Whereabouts {
  /** Share of the blobs that were looked at; 1: all. */
  share: number
  /** Connected nodes that did not answer. */
  silent: number
  places: BlobPlace[]
  repositories: RepositoryCopies[]
}

interface LocatedBlob {
  scopes: Set<string>
  bytes: number
  /** Counts every node, also several of one place. */
  copies: number
  places: Set<string>
}

const PRIMARY = 'primary'
const SAMPLE = 20_000
const CHECKED_AT_ONCE = 8
const DEADLINE_MS = 5_000

export async function whereabouts(options: WhereaboutsOptions): Promise<Whereabouts> {
  const { blobs, nodes, silent, share } = await locate(options)
  return {
    share,
    silent,
    places: [...nodes].map(([place, count]) => placeOf(place, count, [...blobs.values()], share)),
    repositories: repositoriesOf([...blobs.values()], options.keyOf, share),
  }
}

/** A file whose bytes only one place has. */
export interface LonelyFile {
  repository: string
  path: string
  bytes: number
}

/** The files that only one place has, the largest first. `silent`: as in Whereabouts. */
export async function onlyAt(
  options: WhereaboutsOptions,
  place: string,
  page: { after?: string | undefined; limit: number },
): Promise<{ items: LonelyFile[]; next: string | null; silent: number }> {
  const { blobs, silent } = await locate(options)
  const here = [...blobs].flatMap(([digest, { places, bytes }]) =>
    places.size === 1 && places.has(place)
      ? [{ digest, bytes, rank: `${String(Number.MAX_SAFE_INTEGER - bytes).padStart(17, '0')}${digest}` }]
      : [],
  )
  const { items, next } = pageFrom(
    here.sort((a, b) => (a.rank < b.rank ? -1 : 1)),
    ({ rank }) => rank,
    page,
  )
  const { rows } = await options.pool.query<{ scope: string; name: string; digest: Digest }>(
    `select scope, name, digest from record
     where kind = 'file' and until is null and digest = any($1) and value::json ->> 'removedAt' is null order by scope, name`,
    [items.map(({ digest }) => digest)],
  )
  return {
    items: items.flatMap(({ digest, bytes }) =>
      rows.flatMap((row) => {
        const repository = row.digest === digest ? options.keyOf(row.scope) : undefined
        return repository === undefined ? [] : [{ repository, path: row.name, bytes }]
      }),
    ),
    next,
    silent,
  }
}

interface LocatedBlobs extends Pick<Whereabouts, 'share' | 'silent'> {
  blobs: Map<Digest, LocatedBlob>
  /** Number of nodes at each place. */
  nodes: Map<string, number>
}

async function locate({ pool, holdings, has, sample = SAMPLE }: WhereaboutsOptions): Promise<LocatedBlobs> {
  const bits = await bitsFor(pool, sample)
  const [blobs, { told, silent }] = await Promise.all([recorded(pool, bits), holdings.ask(bits, DEADLINE_MS)])
  const nodes = new Map<string, number>([[PRIMARY, 1]])
  const unchecked = blobs.entries()
  const check = async () => {
    for (const [digest, blob] of unchecked) {
      if (pace.isDue) await pace.rest()
      if (await has(digest)) put(blob, PRIMARY)
    }
  }
  await Promise.all(Array.from({ length: CHECKED_AT_ONCE }, check))
  for (const { node, site, digests } of told) {
    const place = site ?? node.name
    nodes.set(place, (nodes.get(place) ?? 0) + 1)
    for (const digest of digests) put(blobs.get(digest), place)
  }
  return { blobs, nodes, silent, share: 2 ** -bits }
}

/** Uses the planner's estimate of the number of records, since counting them costs as much as the whole report. */
async function bitsFor(pool: WhereaboutsOptions['pool'], sample: number): Promise<number> {
  const { rows } = await pool.query<{ reltuples: number }>(`select reltuples from pg_class where relname = 'record'`)
  return Math.max(0, Math.ceil(Math.log2(Math.max(1, rows[0]?.reltuples ?? 0) / sample)))
}

async function recorded(pool: WhereaboutsOptions['pool'], bits: number): Promise<Map<Digest, LocatedBlob>> {
  const { rows } = await pool.query<{ scope: string; digest: Digest; bytes: string }>(
    `select scope, digest, value::json ->> 'size' as bytes from record
     where kind = 'file' and until is null and digest >= '' and digest < $1 and strpos(value, '"removedAt":') = 0 order by digest`,
    // 'g' sorts after every digest. Without the lower bound, the planner would expect a third of all files, and read them all.
    [endOfSample(bits) ?? 'g'],
  )
  const blobs = new Map<Digest, LocatedBlob>()
  for (const { scope, digest, bytes } of rows) {
    const blob = blobs.get(digest) ?? { scopes: new Set(), bytes: Number(bytes), copies: 0, places: new Set() }
    blob.scopes.add(scope)
    blobs.set(digest, blob)
  }
  return blobs
}

function put(blob: LocatedBlob | undefined, place: string): void {
  if (!blob) return
  blob.copies++
  blob.places.add(place)
}

function placeOf(place: string, nodes: number, blobs: readonly LocatedBlob[], share: number): BlobPlace {
  const here = blobs.filter(({ places }) => places.has(place))
  const only = here.filter(({ places }) => places.size === 1)
  return { place, nodes, ...amountOf(here, share), only_here: amountOf(only, share) }
}

function repositoriesOf(
  blobs: readonly LocatedBlob[],
  keyOf: WhereaboutsOptions['keyOf'],
  share: number,
): RepositoryCopies[] {
  const scopes = new Map<string, LocatedBlob[]>()
  for (const blob of blobs)
    for (const scope of blob.scopes) {
      const held = scopes.get(scope)
      if (held) held.push(blob)
      else scopes.set(scope, [blob])
    }
  return [...scopes]
    .flatMap(([scope, held]) => {
      const key = keyOf(scope)
      return key === undefined ? [] : [copiesOf(key, held, share)]
    })
    .sort((a, b) => (a.key < b.key ? -1 : 1))
}

function copiesOf(key: string, blobs: readonly LocatedBlob[], share: number): RepositoryCopies {
  const sum = blobs.reduce((all, { copies }) => all + copies, 0)
  return {
    key,
    ...amountOf(blobs, share),
    copies: Math.round((sum / blobs.length) * 100) / 100,
    single: amountOf(
      blobs.filter(({ copies }) => copies === 1),
      share,
    ),
    none: amountOf(
      blobs.filter(({ copies }) => copies === 0),
      share,
    ),
  }
}

function amountOf(blobs: readonly LocatedBlob[], share: number): BlobAmount {
  return {
    blobs: Math.round(blobs.length / share),
    bytes: Math.round(blobs.reduce((sum, { bytes }) => sum + bytes, 0) / share),
  }
}
