/**
 * Makes baselines of the records for new nodes, which would take long to replay the log (protocol/contract/log/baseline.ts). The first one is made
 * when the log is long enough, each further one when it has grown by a quarter, so that a change is written into a few baselines at most.
 * Their blobs are in the content store.
 */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import {
  type BaselinePart,
  type BaselineRow,
  decodeParts,
  encodeParts,
  encodeRows,
  openPart,
  signPart,
} from '../../../protocol/contract/log/baseline.js'
import { Frontier } from '../../../protocol/contract/log/merkle.js'
import { FLEET, type Position } from '../../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { rowKey, TABLE_NAMES } from '../../../protocol/contract/records/rows.js'
import type { SignedJson } from '../../../protocol/contract/trust/signed.js'
import { MAX_REPLY_BYTES } from '../../../protocol/contract/wire/borrowed-rows.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { GivingWay } from '../../../protocol/runtime/giving-way.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { replaceFile } from './keys.js'
import type { SigningKeys } from './signing.js'

export interface BaselinePublisherOptions {
  /** Has a worker call `storeBaseline`. */
  store: () => Promise<StoredBaseline>
  signing: SigningKeys
  metadata: Pick<Metadata, 'scope'>
  /** Folder for the file that lists the parts of the newest baseline. */
  dir: string
  /** Length of the log at which the first baseline is made. Default 20,000: nodes replay a shorter log within seconds. */
  least?: number
}

/** A baseline whose blobs are in the content store, and that is not signed yet. */
export interface StoredBaseline {
  epoch: number
  frontier: ReturnType<Frontier['toJSON']>
  parts: Pick<BaselinePart, 'scope' | 'rows' | 'blob'>[]
}

type Client = Pick<pg.PoolClient, 'query'>

const LEAST = 20_000
const GROWTH = 1.25
/**
 * Where making a baseline takes longer than a few seconds, it outlives the removal of a repository for 50 times as long as it took. Stage
 * repositories come and go all day. New nodes skip the missing part, and others replay the log meanwhile.
 */
const [COSTLY_MS, REST_FACTOR] = [5_000, 50]
/** Rows per query. Small, since parsing a page blocks the process. */
const PAGE = 500

interface SignedBaselinePart {
  part: BaselinePart
  signed: SignedJson
}

export class BaselinePublisher {
  readonly #options: BaselinePublisherOptions
  #made: readonly SignedBaselinePart[] = []
  /** The blobs of these parts by scope, and their digests. Every blob that a node fetches is looked up here. */
  #blobs = new Map<string, StoredBlob>()
  #digests = new Set<Digest>()
  /** Public key that the parts are signed with. */
  #key: Uint8Array | undefined
  #restsUntilMs = 0

  constructor(options: BaselinePublisherOptions) {
    this.#options = options
  }

  /** Loads the newest baseline, if there is one that can be read. */
  async start(): Promise<void> {
    const text = await readFile(this.#path).catch(() => undefined)
    const { publicKeys: known } = this.#options.signing
    try {
      const opened = (signed: SignedJson) => ({ part: openPart(signed, known.fleet, [known.newest]), signed })
      if (text) this.#use(decodeParts(text).map(opened))
      this.#key = known.newest
    } catch {
      // Signed with a replaced key, or damaged: `refresh` makes a new one soon.
    }
  }

  /** Number of the last change in the newest baseline; 0: there is none. */
  get number(): number {
    return this.#made[0]?.part.number ?? 0
  }

  /** The parts for a node that may see these scopes. */
  parts(sees: (scope: string) => boolean): SignedJson[] {
    return this.#made.flatMap(({ part, signed }) => (sees(part.scope) ? [signed] : []))
  }

  held(scope: string, digest: string): StoredBlob | undefined {
    const blob = this.#blobs.get(scope)
    return blob?.digest === digest ? blob : undefined
  }

  /** Whether the newest baseline needs the blob. */
  has(digest: Digest): boolean {
    return this.#digests.has(digest)
  }

  /** Makes a new baseline if one is due. `head`: the end of the log. */
  async refresh(head: Position): Promise<void> {
    const { store, signing, least = LEAST } = this.#options
    const { epoch, number = 0 } = this.#made[0]?.part ?? {}
    const startMs = performance.now()
    // A baseline is replaced early if its epoch has ended, its key was replaced, or one of its repositories was removed.
    const isGood =
      epoch === head.epoch && this.#key === signing.publicKeys.newest && (startMs < this.#restsUntilMs || this.#isWhole)
    if (head.number < Math.max(least, isGood ? number * GROWTH : 0)) return
    await this.#sign(await store())
    const tookMs = performance.now() - startMs
    this.#restsUntilMs = tookMs < COSTLY_MS ? 0 : startMs + REST_FACTOR * tookMs
    await replaceFile(this.#path, encodeParts(this.#made.map(({ signed }) => signed)).toString('utf8'))
  }

  #use(made: readonly SignedBaselinePart[]): void {
    this.#made = made
    this.#blobs = new Map(made.map(({ part }) => [part.scope, part.blob]))
    this.#digests = new Set(made.map(({ part }) => part.blob.digest))
  }

  get #isWhole(): boolean {
    const { metadata } = this.#options
    return this.#made.every(({ part: { scope } }) => scope === FLEET || metadata.scope(scope) !== undefined)
  }

  get #path(): string {
    return join(this.#options.dir, 'snapshot.json')
  }

  /** A part for each of thousands of repositories takes long enough to hold up requests. */
  async #sign({ epoch, frontier: edge, parts }: StoredBaseline): Promise<void> {
    const { newest, publicKeys } = this.#options.signing
    const key = publicKeys.newest
    const frontier = Frontier.fromJSON(edge)
    const about = { fleet: publicKeys.fleet, epoch, number: frontier.size }
    const made: SignedBaselinePart[] = []
    for (const stored of parts) {
      if (pace.isDue) await pace.rest()
      const part = { ...about, ...stored, ...(stored.scope === FLEET ? { frontier } : {}) }
      made.push({ part, signed: signPart(part, newest) })
    }
    this.#use(made)
    this.#key = key
  }
}

/** Writes the rows of the fleet and of each repository into a blob. */
export function storeBaseline(
  pool: pg.Pool,
  blobs: Pick<Blobs, 'write'>,
  signal?: AbortSignal,
): Promise<StoredBaseline> {
  const job = new GivingWay(signal)
  return inOneView(pool, async (client) => {
    const { epoch, frontier } = await edgeOf(client)
    const parts: StoredBaseline['parts'] = []
    for (const scope of [FLEET, ...(await scopesIn(client))]) {
      let rows = 0
      const counted = async function* () {
        for await (const page of rowsOf(client, scope)) {
          rows += page.length
          yield page
          if (job.isDue) await job.pause()
        }
      }
      const blob = await blobs.write(encodeRows(counted()), { limit: Number.MAX_SAFE_INTEGER })
      parts.push({ scope, rows, blob })
    }
    return { epoch, frontier: frontier.toJSON(), parts }
  })
}

/** The rows of the fleet alone at the end of the log, encoded like the blob of a part. */
export function readFleetRows(pool: pg.Pool): Promise<{ epoch: number; frontier: Frontier; rows: Uint8Array }> {
  return inOneView(pool, async (client) => ({
    ...(await edgeOf(client)),
    rows: await collect(encodeRows(rowsOf(client, FLEET)), MAX_REPLY_BYTES),
  }))
}

/** All queries see the same state of the database, however long the reading takes. */
async function inOneView<T>(pool: pg.Pool, read: (client: Client) => Promise<T>): Promise<T> {
  const client = await pool.connect()
  try {
    await client.query('begin isolation level repeatable read read only')
    const result = await read(client)
    await client.query('commit')
    return result
  } finally {
    // Closes the connection, and with it an open transaction.
    client.release(true)
  }
}

/** The edge of the Merkle tree at the end of the log: that of the last checkpoint, extended by entries that are not signed yet. */
async function edgeOf(client: Client): Promise<{ epoch: number; frontier: Frontier }> {
  const { rows } = await client.query<{ epoch: string; number: string; frontier: string | null }>(
    `select head.epoch, head.number, (select frontier from checkpoint where number <= head.number
       order by epoch desc, number desc limit 1) as frontier from head`,
  )
  const { epoch, frontier } = rows[0] ?? {}
  const signed = frontier ? Frontier.fromJSON(JSON.parse(frontier)) : new Frontier()
  const text = 'select leaf from log where number > $1 order by number'
  const { rows: unsigned } = await client.query<{ leaf: Buffer }>(text, [signed.size])
  return { epoch: Number(epoch), frontier: signed.with(unsigned.map(({ leaf }) => leaf)) }
}

/** Scopes of all repositories except virtual ones, which have no rows. */
async function scopesIn(client: Client): Promise<string[]> {
  const text = `select value from record where kind = 'repository' and scope = $1 and until is null order by name`
  const { rows } = await client.query<{ value: string }>(text, [FLEET])
  const records = rows.map(({ value }) => JSON.parse(value) as RepositoryRecord)
  return records.flatMap(({ type, scope }) => (type === 'virtual' ? [] : [scope]))
}

/** In the order of their keys. */
async function* rowsOf(client: Client, scope: string): AsyncGenerator<BaselineRow[]> {
  for (const table of TABLE_NAMES)
    for (let [name, sub, more] = ['', '', true]; more;) {
      const { rows } = await client.query<{ name: string; sub: string; value: string }>({
        name: 'row_snapshot',
        text: `select name, sub, value from record where kind = $1 and scope = $2 and until is null
                 and (name, sub) >= ($3, $4) order by name, sub limit $5`,
        values: [table, scope, name, sub, PAGE + 1],
      })
      // The query returns one row more than a page, which begins the next page.
      const next = rows.length > PAGE ? rows.pop() : undefined
      more = next !== undefined
      ;[name, sub] = [next?.name ?? '', next?.sub ?? '']
      if (rows.length > 0)
        yield rows.map((row) => ({ key: rowKey(table, scope, row.name, row.sub).text, json: row.value }))
    }
}
