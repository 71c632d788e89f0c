/**
 * Reads the queued versions in the background, one at a time unless small-versions.ts has dealt with them. What is inside goes into the table of dependencies, where who-uses finds it
 * by name. A version with gaps stays in the queue's table, with them. An image waits until its own repository has all its layers: a manifest
 * can name any digest, also that of somebody else's layer.
 */
import { setTimeout } from 'node:timers/promises'
import type pg from 'pg'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import type { Follower } from '../../events/follower.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import {
  addDependencies,
  type DependencyRow,
  type DependencyRowDetails,
  type DependentVersion,
  namesOf,
} from '../who-uses/dependency-table.js'
import { TOO_SLOW } from './layer-store.js'
import { lastPartOf } from './naming.js'
import { digestKey, followVersions, forgetContents, PRIORITY, type QueueingParts } from './queueing.js'
import { readSmallVersions, type SmallVersionsParts } from './small-versions.js'
import { EVICTED, type InventoryPackage, readVersion, type VersionInventoryParts } from './version-inventory.js'

export interface InventoryQueueParts extends Omit<QueueingParts, 'onQueued'>, Omit<SmallVersionsParts, 'pool'> {
  metadata: VersionInventoryParts['metadata']
  /** Called with the keys of the packages that were added to the table. */
  onAdded: (keys: string[]) => void
}

type QueuedVersion = SubjectKey & { details: string; priority: number; ticket: string }

const LAYER_IN_SCOPE = `from record where kind = 'file' and until is null and digest = layer and scope = image.scope`
const PACKAGES_AT_ONCE = 1000
const VERSIONS_AT_ONCE = 50
const MOST_GAPS = 100
const MOST_FAILED = 1000
const MOST_RETRIED = 1000
/** After a package, the reader rests this many times as long as it has worked, so that publishes and downloads keep the processor. */
const REST = 3
const LONGEST_REST_MS = 1000

export class InventoryQueue {
  readonly follower: Follower
  readonly #parts: InventoryQueueParts
  readonly #turn = new SerialQueue()
  /** The tickets of versions whose bytes could not be reached. They are passed over until the others have had their turn. */
  readonly #failed = new Set<string>()
  #mayHaveWork = true

  constructor(parts: InventoryQueueParts) {
    this.#parts = parts
    this.follower = followVersions({ ...parts, onQueued: () => this.wake() })
  }

  wake(): void {
    this.#mayHaveWork = true
  }

  /** Reads all versions that can be read. Sends no query unless something was queued. */
  async read(): Promise<void> {
    try {
      await this.#turn.run(() => this.#readAll())
    } catch (error) {
      this.wake()
      throw error
    }
  }

  async #readAll(): Promise<void> {
    const { pool, ending } = this.#parts
    if (!this.#mayHaveWork) return
    this.#mayHaveWork = false
    const failures: unknown[] = []
    for (;;) {
      const { rows } = await pool.query<QueuedVersion>(
        `select scope, package, version, details, priority, ticket from unread_image as image
         where problem is null and ticket <> all($2)
           and not exists (select from unnest(layers) as layer where not exists (select ${LAYER_IN_SCOPE}))
         order by priority, ticket limit $1`,
        [VERSIONS_AT_ONCE, [...this.#failed]],
      )
      const done = await this.#readSmall(rows).catch((error: unknown) => {
        failures.push(error)
        return new Set<string>()
      })
      for (const version of rows.filter(({ ticket }) => !done.has(ticket))) {
        ending.throwIfAborted()
        const began = performance.now()
        await this.#read(version).catch((error: unknown) => {
          failures.push(error)
          this.#failed.add(version.ticket)
        })
        if (version.priority !== PRIORITY.image) await this.#rest(began)
      }
      if (rows.length === 0 || this.#failed.size >= MOST_FAILED) {
        this.#mayHaveWork ||= this.#failed.size > 0
        this.#failed.clear()
        break
      }
      if (failures.length >= VERSIONS_AT_ONCE) break
    }
    if (failures.length > 0) throw failures[0]
  }

  async #readSmall(versions: readonly QueuedVersion[]): Promise<Set<string>> {
    const began = performance.now()
    const done = new Set(await readSmallVersions(this.#parts, versions))
    if (done.size > 0) await this.#rest(began)
    return done
  }

  #rest(workBeganMs: number): Promise<void> {
    const restMs = Math.min(LONGEST_REST_MS, REST * (performance.now() - workBeganMs))
    return setTimeout(restMs, undefined, { signal: this.#parts.ending })
  }

  async #read({ details, ticket, priority: _, ...key }: QueuedVersion): Promise<void> {
    const { packages, gaps, problem } = await readVersion(this.#parts, key, { unread: '' })
    const owner = JSON.parse(details) as DependentVersion
    const added: string[] = []
    await inTransaction(this.#parts.pool, async (client) => {
      // The version may have been removed or queued again meanwhile.
      const where = 'where scope = $1 and package = $2 and version = $3 and ticket = $4'
      const values = [key.scope, key.package, key.version, ticket]
      const { rowCount } = await (gaps[0] === undefined
        ? client.query(`delete from unread_image ${where}`, values)
        : client.query(`update unread_image set problem = $5, gaps = $6 ${where}`, [
            ...values,
            (problem ?? gaps[0].reason).replaceAll('\0', ''),
            JSON.stringify(gaps.slice(0, MOST_GAPS)),
          ]))
      if (rowCount !== 1) return
      await forgetContents(client, [key])
      for (let at = 0; at < packages.length; at += PACKAGES_AT_ONCE) {
        const rows = packages.slice(at, at + PACKAGES_AT_ONCE).flatMap((one) => this.#rowsOf(key, owner, one))
        await addDependencies(client, rows)
        for (const one of rows) added.push(one.key)
      }
    })
    this.#parts.onAdded(added)
  }

  #rowsOf(key: SubjectKey, owner: DependencyRowDetails, found: InventoryPackage): DependencyRow[] {
    const { place, releases, digest, namedBy, guessed, isCertain } = found
    const format = this.#parts.formats.find(({ name }) => name === found.format)
    if (!format) return []
    const details = {
      ...owner,
      place,
      ...(releases && { releases }),
      ...(namedBy && { namedBy }),
      ...(!isCertain && { isUncertain: true as const }),
    }
    const { package: name, version, aliases = [] } = found
    // Who-uses looks for a package that is not certain by the last part of the name.
    const guesses = isCertain ? [] : [lastPartOf(name), ...aliases].filter((guess) => guess !== name)
    const names = [
      ...namesOf(format, found, details),
      ...guesses.flatMap((guess) =>
        namesOf(format, { package: guess, version }, { ...details, binary: { package: name, version } }),
      ),
    ]
    const rows = names.map((row): DependencyRow => ({ kind: 'contains', ...key, ...row }))
    // Readers who may not see the file that gives the name get what the jar itself tells.
    if (namedBy && guessed && !guessed.isUnpublished)
      return [
        ...rows,
        ...this.#rowsOf(key, { ...owner, unlessSeen: [namedBy.scope] }, { ...guessed, isCertain: false }),
      ]
    if (digest === undefined) return rows
    const { shown, path } = owner
    return [...rows, { kind: 'contains', ...key, key: digestKey(digest), wanted: '', details: { shown, path } }]
  }
}

/** Queues the versions again that missed a deadline or whose bytes were evicted, the longest waiting first. Returns whether there were any. */
export async function retryUnread(pool: pg.Pool): Promise<boolean> {
  const { rowCount } = await pool.query(
    `update unread_image set problem = null, gaps = null, ticket = default
     where ctid = any(array(select ctid from unread_image where problem = any($1) order by ticket limit $2))`,
    [[TOO_SLOW, EVICTED], MOST_RETRIED],
  )
  return rowCount !== 0
}
