/**
 * Follows the log with what each version that is stored here consists of: itself, and the dependencies that it declares. Images are queued
 * for images.ts. A repository is read whole once; the tables can be made anew at any time.
 */

import type pg from 'pg'
import { KEPT_LAYERS } from '../../../formats/text/facts.js'
import { packageKey } from '../../../protocol/advisories/advisory.js'
import { canonicalName } from '../../../protocol/advisories/affects.js'
import { ignoreRefusal } from '../../../protocol/catalogue/view.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata } from '../../../protocol/ports.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { Position } from '../../../protocol/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { Holdings, type HoldingsParts } from '../advisories/holdings.js'
import type { HeldSubject, SubjectKey } from '../advisories/subject-table.js'
import { addDependencies, type DependencyRow, forgetScopes, forgetVersions, namesOf } from './dependency-table.js'
import { readersOf } from './layers.js'

export interface DependencyIndexParts extends HoldingsParts {
  pool: pg.Pool
  metadata: Metadata
  formats: readonly Format[]
  /** Called with the keys of the packages that were added to the table. */
  onAdded: (keys: string[]) => void
  /** Called when a repository of images has changed. */
  onLayers: () => void
  ending: AbortSignal
}

interface ReadVersion {
  rows: DependencyRow[]
  /** Digests of its layers. */
  layers: string[]
  /** Why the layers will not be read. */
  problem: string | null
}

/** Versions that are read at the same time, so that requests still get connections to the database. */
const AT_ONCE = 4
const MOST_NEEDS = 1000

export class DependencyIndex {
  readonly #parts: DependencyIndexParts
  readonly #turn = new SerialQueue()
  /** How far the log was read for each scope. undefined: the positions have not been loaded yet. */
  #positions: Map<string, Position> | undefined
  /** The number of the last change of each scope that has changed since the start. */
  readonly #touched = new Map<string, number>()
  readonly #startedAt: number

  constructor(parts: DependencyIndexParts) {
    this.#parts = parts
    this.#startedAt = parts.metadata.head.number
  }

  /** To be called after each change. */
  markChanged(scope: string, number: number): void {
    this.#touched.set(scope, number)
  }

  /** Takes in all changes up to now. Sends no query if there are none. */
  catchUp(): Promise<void> {
    return this.#turn.run(async () => {
      const { metadata, formats, pool } = this.#parts
      this.#positions ??= await this.#readPositions()
      const positions = this.#positions
      const gone = [...positions.keys()].filter((scope) => !metadata.scope(scope))
      if (gone.length > 0) await forgetScopes(pool, gone)
      for (const scope of gone) positions.delete(scope)
      for (const record of metadata.repositories()) {
        const format = formats.find(({ name }) => name === record.format)
        if (!format || format.isPlain || record.type === 'virtual' || record.snapshot) continue
        const { head } = metadata
        const known = positions.get(record.scope)
        const from = known?.epoch === head.epoch ? known.number : undefined
        if (from !== undefined && from >= (this.#touched.get(record.scope) ?? this.#startedAt)) continue
        await this.#follow(record, format, from, head)
        positions.set(record.scope, head)
        if (format.parts) this.#parts.onLayers()
      }
    })
  }

  /** A repository whose images were read with other package readers gets an impossible epoch, so that its images are queued again. */
  async #readPositions(): Promise<Map<string, Position>> {
    const { pool, metadata, formats } = this.#parts
    const { rows } =
      await pool.query<Record<'scope' | 'epoch' | 'number' | 'readers', string>>('table ingredient_position')
    const hasLayers = (scope: string) => formats.find(({ name }) => name === metadata.scope(scope)?.format)?.images
    return new Map(
      rows.map(({ scope, epoch, number, readers }) => {
        const isOutdated = readers !== readersOf(formats) && hasLayers(scope)
        return [scope, { epoch: isOutdated ? -1 : Number(epoch), number: Number(number) }]
      }),
    )
  }

  /** `from`: undefined if the repository must be read whole. */
  async #follow(record: RepositoryRecord, format: Format, from: number | undefined, head: Position): Promise<void> {
    const { pool } = this.#parts
    const holdings = new Holdings(record, format, this.#parts)
    if (from === undefined) {
      await forgetScopes(pool, [record.scope])
      for await (const stored of holdings.all()) await this.#replace(record, format, stored, [])
    } else
      for await (const { held: stored, gone } of holdings.changed(from, head.number))
        await this.#replace(record, format, stored, gone)
    await pool.query(
      `insert into ingredient_position (scope, epoch, number, readers) values ($1, $2, $3, $4)
       on conflict (scope) do update set epoch = excluded.epoch, number = excluded.number, readers = excluded.readers`,
      [record.scope, head.epoch, head.number, readersOf(this.#parts.formats)],
    )
  }

  async #replace(record: RepositoryRecord, format: Format, stored: HeldSubject[], gone: SubjectKey[]): Promise<void> {
    const read: ReadVersion[] = []
    for (let at = 0; at < stored.length; at += AT_ONCE) {
      this.#parts.ending.throwIfAborted()
      read.push(...(await Promise.all(stored.slice(at, at + AT_ONCE).map((one) => this.#read(record, format, one)))))
    }
    const rows = read.flatMap((one) => one.rows)
    await inTransaction(this.#parts.pool, async (client) => {
      await forgetVersions(client, [...stored, ...gone])
      await addDependencies(client, rows)
      for (const [i, { scope, package: name, version, subject }] of stored.entries())
        if (read[i]?.layers.length)
          await client.query(
            'insert into unread_image (scope, package, version, layers, details, problem) values ($1, $2, $3, $4, $5, $6)',
            [
              scope,
              name,
              version,
              read[i].layers,
              JSON.stringify({ shown: subject.shown, path: subject.path }),
              read[i].problem,
            ],
          )
    })
    this.#parts.onAdded(rows.map(({ key }) => key))
    if (read.some(({ layers }) => layers.length > 0)) this.#parts.onLayers()
  }

  async #read(record: RepositoryRecord, format: Format, stored: HeldSubject): Promise<ReadVersion> {
    const { subject, findings: _, ...key } = stored
    const owner = { shown: subject.shown, path: subject.path }
    const repository = this.#parts.recorded(record).held()
    const version = await repository.recorded(key.package, key.version).catch(ignoreRefusal)
    if (pace.isDue) await pace.rest()
    const { dependencies = [], layers = [] } = (version && format.facts?.(version, undefined)) ?? {}
    const itself = namesOf(format, { ...owner.shown, meta: version?.meta ?? '' }, owner)
    const needs = dependencies
      .slice(0, MOST_NEEDS)
      .filter(({ kind }) => record.type === 'local' || kind !== 'development')
    return {
      rows: [
        ...itself.map((one) => ({ ...key, kind: 'is' as const, ...one })),
        ...needs.map(({ name, range, kind }) => ({
          ...key,
          kind: 'needs' as const,
          key: packageKey(format.name, canonicalName(format, name)),
          wanted: range,
          details: { ...owner, place: kind },
        })),
      ],
      layers: layers
        .filter(({ mediaType }) => /[./]tar\b/.test(mediaType))
        .map(({ digest }) => digest.replace('sha256:', '')),
      problem: layers.length < KEPT_LAYERS ? null : `The image has more than ${KEPT_LAYERS - 1} layers`,
    }
  }
}
