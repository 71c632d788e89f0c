/**
 * Writes build records, and keeps them bounded. A record stays for as long as one of its outputs exists. Others go after 90 days, or when
 * their owner has too many.
 */
import type pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { type BuildFile, columnsOf, FILE_COLUMNS } from './build-file.js'
import type { BuildHead } from './identity.js'

export interface BuildStep {
  /** `stepKeyOf`. */
  key: string
  name?: string | undefined
  /** ISO 8601. */
  startedAt?: string | undefined
  endedAt?: string | undefined
  exitCode?: number | undefined
}

export interface BuildAddition {
  step: BuildStep | undefined
  inputs: readonly BuildFile[]
  /** Files that the owner has published earlier, and that this report names. */
  outputs: readonly BuildFile[]
  leftOut: number
}

/** The facts that decide who may add to a record. */
export interface BuildStanding {
  /** The scopes of the tokens that have reported to it. */
  scopes: string[]
  outputs: Pick<BuildFile, 'scope' | 'path'>[]
  /** The files that were published during the step that is being reported. */
  published: Pick<BuildFile, 'scope' | 'path'>[]
}

export interface AddedToBuild {
  id: string
  inputs: number
  outputs: number
  leftOut: number
}

export interface BuildLimits {
  inputs: number
  outputs: number
  steps: number
  /** How many of an owner's newest records are kept. An older one stays only if one of its outputs exists. */
  perOwner: number
  days: number
}

type Queries = Pick<pg.Pool, 'query'>

const LIMITS: BuildLimits = { inputs: 20_000, outputs: 5000, steps: 500, perOwner: 10_000, days: 90 }
const DAY_MS = 86_400_000
/** A step is assumed to end within this time. */
const STEP_DAYS = 7
const ARRAYS = '$1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[]'
/** A copy in another repository counts, since a version may have been promoted. */
const HAS_OUTPUT = `exists (
  select from build_output as output cross join lateral (
    select from record where kind = 'file' and until is null and digest = output.digest and value not like '%"removedAt":%' limit 1
  ) as file where output.build = build.id)`

export class BuildTable {
  readonly #pool: pg.Pool
  readonly #nowMs: () => number
  readonly #limits: BuildLimits
  /** Keeps `prune` from removing an input that a report is about to use. */
  readonly #turn = new SerialQueue()

  constructor(pool: pg.Pool, nowMs: () => number, limits: Partial<BuildLimits> = {}) {
    this.#pool = pool
    this.#nowMs = nowMs
    this.#limits = { ...LIMITS, ...limits }
  }

  /** undefined: there is no such record. */
  async standingOf({ identity }: BuildHead, stepKey: string | undefined): Promise<BuildStanding | undefined> {
    const files = "select coalesce(json_agg(json_build_object('scope', scope, 'path', path)), '[]') from build_output"
    const { rows } = await this.#pool.query<BuildStanding>(
      `select scopes, (${files} where build = build.id) as outputs, (${files} where build is null and step = $2) as published
       from build where identity = $1`,
      [identity, stepKey],
    )
    return rows[0]
  }

  /**
   * Adds a report, and the publishes of its step. The record keeps the facts that it has, unless the report brings the first outputs and
   * its token has further scopes: a token that cannot publish must not determine where a version comes from. Throws `too_large`.
   */
  add(head: BuildHead, { step, inputs, outputs, leftOut }: BuildAddition): Promise<AddedToBuild> {
    const work = async (db: Queries): Promise<AddedToBuild> => {
      const id = await this.#open(db, head)
      const { rows } = await db.query<{ steps: BuildStep[]; inputs: string[]; isProvisional: boolean }>(
        `select steps, inputs, not (scopes && '{*}' or scopes @> $2 or exists (select from build_output where build = $1)) as "isProvisional"
         from build where id = $1 for update`,
        [id, head.scopes],
      )
      const [before = { steps: [], inputs: [], isProvisional: false }] = rows
      const steps = step ? [...before.steps.filter(({ key }) => key !== step.key), step] : before.steps
      if (steps.length > this.#limits.steps)
        throw new RegistryError('too_large', `The record of a build has at most ${this.#limits.steps} steps`)
      const named = await idsOfInputs(db, inputs)
      const all = [...new Set([...before.inputs, ...named])]
      const published = step ? await takePublishes(db, step.key) : []
      const cut =
        Math.max(0, all.length - this.#limits.inputs) +
        (await this.#addOutputs(db, id, published, true)) +
        (await this.#addOutputs(db, id, outputs, false))
      const facts =
        before.isProvisional && published.length + outputs.length > 0 ? 'facts || $2::jsonb' : '$2::jsonb || facts'
      await db.query(
        `update build set facts = ${facts}, steps = $3, inputs = $4, left_out = left_out + $5,
           scopes = array(select unnest(scopes) union select unnest($6::text[])) where id = $1`,
        [
          id,
          JSON.stringify(head.facts),
          JSON.stringify(steps),
          all.slice(0, this.#limits.inputs),
          leftOut + cut,
          head.scopes,
        ],
      )
      return { id, inputs: named.length, outputs: published.length + outputs.length, leftOut: leftOut + cut }
    }
    return this.#turn.run(() => inTransaction(this.#pool, work))
  }

  /** Adds files whose publish has named the build. */
  async addPublished(head: BuildHead, files: readonly BuildFile[]): Promise<void> {
    await inTransaction(this.#pool, async (db) => {
      const id = await this.#open(db, head)
      const cut = await this.#addOutputs(db, id, files, true)
      if (cut > 0) await db.query('update build set left_out = left_out + $2 where id = $1', [id, cut])
    })
  }

  /** Keeps the files of a publish until its step is reported. */
  async keepForStep(stepKey: string, files: readonly BuildFile[]): Promise<void> {
    await this.#pool.query(
      `insert into build_output (${FILE_COLUMNS}, step, is_verified, at) select *, $9, true, $10 from unnest(${ARRAYS})`,
      [...columnsOf(files), stepKey, new Date(this.#nowMs())],
    )
  }

  /** The files that another record has as outputs. */
  async outputsOfOtherBuilds({ identity }: BuildHead, files: readonly BuildFile[]): Promise<Set<BuildFile>> {
    const { rows } = await this.#pool.query<Pick<BuildFile, 'scope' | 'path' | 'digest'>>(
      `select scope, path, digest from build_output join build on build.id = build
       where digest = any($1) and identity <> $2`,
      [files.map(({ digest }) => digest), identity],
    )
    const taken = new Set(rows.map(placeOf))
    return new Set(files.filter((file) => taken.has(placeOf(file))))
  }

  async isEmpty(): Promise<boolean> {
    return (await this.#pool.query('select id from build order by id limit 1')).rowCount === 0
  }

  /** Returns false if there is no such record. */
  async remove(id: string): Promise<boolean> {
    return (await this.#pool.query('delete from build where id = $1', [id])).rowCount === 1
  }

  prune(): Promise<void> {
    const daysAgo = (days: number) => new Date(this.#nowMs() - days * DAY_MS)
    const run = (text: string, ...values: unknown[]) => this.#pool.query({ text, values, ...LONG_QUERY })
    return this.#turn.run(async () => {
      await run('delete from build_output where build is null and at < $1', daysAgo(STEP_DAYS))
      await run(`delete from build where created_at < $1 and not ${HAS_OUTPUT}`, daysAgo(this.#limits.days))
      await run(
        'delete from build_input where id in (select id from build_input except select unnest(inputs) from build)',
      )
    })
  }

  /** Returns the id of the record, which is created if there is none. */
  async #open(db: Queries, { identity, owner, facts, verified, issuer, scopes }: BuildHead): Promise<string> {
    const find = async () =>
      (await db.query<{ id: string }>('select id from build where identity = $1', [identity])).rows[0]?.id
    const known = await find()
    if (known !== undefined) return known
    await db.query(
      `delete from build where owner = $1 and not ${HAS_OUTPUT} and id = (
         select id from build where owner = $1 and owner_since = $3 order by id desc offset $2 limit 1)`,
      [owner.name, this.#limits.perOwner - 1, owner.createdAt],
    )
    await db.query(
      `insert into build (identity, owner, owner_since, project, facts, verified, issuer, scopes, created_at)
       values ($1, $2, $3, $4, $5, $6, $7, $8, $9) on conflict do nothing`,
      [identity, owner.name, owner.createdAt, owner.project, facts, verified, issuer, scopes, new Date(this.#nowMs())],
    )
    return (await find()) ?? ''
  }

  /** Returns the number of files for which the record has no room. */
  async #addOutputs(db: Queries, id: string, files: readonly BuildFile[], isVerified: boolean): Promise<number> {
    if (files.length === 0) return 0
    const { rows } = await db.query<BuildFile>('select scope, path, digest from build_output where build = $1', [id])
    const known = new Set(rows.map(placeOf))
    const added = [...new Map(files.map((file) => [placeOf(file), file]))].flatMap(([place, file]) =>
      known.has(place) ? [] : file,
    )
    const kept = added.slice(0, Math.max(0, this.#limits.outputs - rows.length))
    await db.query(
      `insert into build_output (${FILE_COLUMNS}, build, is_verified, at) select *, $9, $10, $11 from unnest(${ARRAYS})`,
      [...columnsOf(kept), id, isVerified, new Date(this.#nowMs())],
    )
    return added.length - kept.length
  }
}

async function takePublishes(db: Queries, stepKey: string): Promise<BuildFile[]> {
  const { rows } = await db.query<BuildFile>(
    `with taken as (delete from build_output where build is null and step = $1 returning *)
     select ${FILE_COLUMNS} from taken order by id`,
    [stepKey],
  )
  return rows
}

async function idsOfInputs(db: Queries, files: readonly BuildFile[]): Promise<string[]> {
  const fingerprints = files.map((file) => sha256(JSON.stringify(columnsOf([file]))))
  await db.query(
    `insert into build_input (${FILE_COLUMNS}, fingerprint) select * from unnest(${ARRAYS}, $9::text[]) on conflict do nothing`,
    [...columnsOf(files), fingerprints],
  )
  const { rows } = await db.query<{ id: string }>(
    'select id from build_input where fingerprint = any($1) order by id',
    [fingerprints],
  )
  return rows.map(({ id }) => id)
}

function placeOf({ scope, path, digest }: Pick<BuildFile, 'scope' | 'path' | 'digest'>): string {
  return `${scope} ${digest} ${path}`
}
