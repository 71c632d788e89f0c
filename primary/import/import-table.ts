/** Imports in Postgres. The source's credential is sealed like those of upstreams, and belongs to one origin. */
import type { ImportRound, ImportSurvey } from '../../protocol/rest/shapes/imports.js'
import { seal, unseal } from '../database/sealing.js'
import type { OriginCredential } from '../packages/upstream/credentials.js'
import type { RepositoryDifference } from './differences.js'
import type { ImportParts } from './parts.js'

export interface ImportRecord {
  name: string
  /** YAML: the applied plan, and a newer one that waits for confirmation. */
  plan: string | undefined
  draft: string | undefined
  survey: ImportSurvey | undefined
  job: string | undefined
  /** When the plan was first applied, and the number of the log then. */
  began: { at: string; number: number } | undefined
  /** The newest round that was asked for. */
  round: number
  /** The newest first. */
  rounds: ImportRound[]
  /** How whole repositories differed from the source after the newest round. */
  differences: RepositoryDifference[]
}

type ImportRow = Record<'plan' | 'draft' | 'survey' | 'job' | 'began_number' | 'differences', string | null> & {
  name: string
  began_at: Date | null
  round: number
  rounds: string
}

const ROUNDS_KEPT = 20

export class ImportTable {
  readonly #parts: Pick<ImportParts, 'pool' | 'sealingKey'>

  constructor(parts: Pick<ImportParts, 'pool' | 'sealingKey'>) {
    this.#parts = parts
  }

  /** Without a name: all imports. */
  async list(name?: string): Promise<ImportRecord[]> {
    const { rows } = await this.#parts.pool.query<ImportRow>(
      'select * from import where $1::text is null or name = $1 order by name',
      [name ?? null],
    )
    return rows.map((row) => ({
      name: row.name,
      plan: row.plan ?? undefined,
      draft: row.draft ?? undefined,
      survey: row.survey === null ? undefined : (JSON.parse(row.survey) as ImportSurvey),
      job: row.job ?? undefined,
      began: row.began_at ? { at: row.began_at.toISOString(), number: Number(row.began_number) } : undefined,
      round: row.round,
      rounds: JSON.parse(row.rounds) as ImportRound[],
      differences: JSON.parse(row.differences ?? '[]') as RepositoryDifference[],
    }))
  }

  /** Without a credential, an existing import keeps the one that it has. */
  async ensure(name: string, credential: OriginCredential | undefined): Promise<void> {
    const sealed = credential && seal(this.#parts.sealingKey, `import/${name}`, JSON.stringify(credential))
    await this.#parts.pool.query(
      'insert into import (name, sealed) values ($1, $2) on conflict (name) do update set sealed = coalesce($2, import.sealed)',
      [name, sealed ?? null],
    )
  }

  async credential(name: string): Promise<OriginCredential | undefined> {
    const { pool, sealingKey } = this.#parts
    const { rows } = await pool.query<{ sealed: Buffer | null }>('select sealed from import where name = $1', [name])
    const sealed = rows[0]?.sealed
    return sealed ? (JSON.parse(unseal(sealingKey, `import/${name}`, sealed)) as OriginCredential) : undefined
  }

  setDraft(name: string, draft: string, survey: ImportSurvey): Promise<void> {
    return this.#update(name, 'draft = $2, survey = $3', draft, JSON.stringify(survey))
  }

  setPlan(name: string, plan: string, now: { at: string; number: number }): Promise<void> {
    const began = 'began_at = coalesce(began_at, $3), began_number = coalesce(began_number, $4)'
    return this.#update(name, `plan = $2, draft = null, ${began}`, plan, now.at, now.number)
  }

  /** Replaces the texts of both plans without applying either. */
  setTexts(name: string, plan: string, draft: string | undefined): Promise<void> {
    return this.#update(name, 'plan = $2, draft = $3', plan, draft ?? null)
  }

  setJob(name: string, job: string): Promise<void> {
    return this.#update(name, 'job = $2', job)
  }

  async nextRound(name: string): Promise<number> {
    const { rows } = await this.#parts.pool.query<{ round: number }>(
      'update import set round = round + 1 where name = $1 returning round',
      [name],
    )
    return rows[0]?.round ?? 1
  }

  addRound({ name, rounds, differences }: ImportRecord, ended: ImportRound): Promise<void> {
    const earlier = rounds.filter(({ round }) => round !== ended.round)
    const kept = [ended, ...earlier].slice(0, ROUNDS_KEPT)
    return this.#update(name, 'rounds = $2, differences = $3', JSON.stringify(kept), JSON.stringify(differences))
  }

  /** Removes the import together with its journals. */
  async remove(name: string): Promise<void> {
    await this.#parts.pool.query(
      `with journals as (delete from import_repository where import = $1 returning id),
         items as (delete from import_item where repository in (select id from journals))
       delete from import where name = $1`,
      [name],
    )
  }

  async #update(name: string, columns: string, ...values: unknown[]): Promise<void> {
    await this.#parts.pool.query(`update import set ${columns} where name = $1`, [name, ...values])
  }
}
