/**
 * Reads the build records that one principal may see. A record is visible to its owner, to the project of a service account, to auditors,
 * and to everybody who may see one of its outputs, even if only in a later stage. Seeing an input is not enough, since everybody sees
 * public packages. Each file is checked by the gate separately. A token that cannot read every repository gets the view of an owner or a
 * project only for records that were reported with its scopes.
 */

import type pg from 'pg'
import type { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { BuildFact, BuildFacts } from '../../../protocol/contract/records/workload.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { hasScopes, scopesOf } from '../../../protocol/registry/access/ownership.js'
import type { buildShape } from '../../../protocol/rest/shapes/builds.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { isAmong } from '../../database/postgres/among.js'
import { type BuildFile, FILE_COLUMNS } from './build-file.js'
import type { BuildStep } from './build-table.js'
import { isPromotedTo, laterRepositories } from './origin.js'

export interface BuildReaderParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Metadata
  gate: Gate
}

export type StoredInput = BuildFile & { id: string }
export type StoredOutput = StoredInput & { path: string; digest: string; build: string; isVerified: boolean }

export interface SeenBuild {
  id: string
  owner: string
  facts: BuildFacts
  verified: BuildFact[]
  issuer: string | null
  steps: BuildStep[]
  leftOut: number
  createdAt: Date
  /** The principal would see the record without any of its outputs. */
  isOwn: boolean
  /** The ids among `BuildFilter.inputs` that are inputs of this build. */
  matchingInputs: string[]
  outputs: StoredOutput[]
}

export interface BuildFilter {
  ids?: readonly string[]
  /** Only builds that have one of these inputs. */
  inputs?: readonly string[]
  /** A part of the name, in any case. */
  name?: string | undefined
  fullName?: string | undefined
  number?: string | undefined
  /** The beginning of the commit. */
  commit?: string | undefined
  /** Only lower ids. */
  after?: string | undefined
  limit: number
}

const OUTPUT_COLUMNS = `id, build, is_verified as "isVerified", ${FILE_COLUMNS}`
/** $4 and $5: the keys of the principal's projects, and when they were created. $6: its scopes, or null if they hide nothing. */
const IS_OWN = `coalesce($1 or (($6::text[] is null or scopes <@ $6) and ((owner = $2 and owner_since = $3) or (project is not null and
  exists (select from unnest($4::text[], $5::timestamptz[]) as team(key, since) where team.key = project and since <= created_at)))), false)`
const SHOWN_OUTPUTS = 20
const SMALLEST_BATCH = 20

export class BuildReader {
  readonly #parts: BuildReaderParts
  readonly #principal: Principal

  constructor(parts: BuildReaderParts, principal: Principal) {
    this.#parts = parts
    this.#principal = principal
  }

  /** The newest first. */
  async builds(filter: BuildFilter): Promise<SeenBuild[]> {
    if (filter.ids?.length === 0 || filter.inputs?.length === 0) return []
    const limit = Math.max(filter.limit, SMALLEST_BATCH)
    const found: SeenBuild[] = []
    for (let { after } = filter; found.length < filter.limit;) {
      const batch = await this.#candidates({ ...filter, after, limit })
      const outputs = new Map(batch.map(({ id }): [string, StoredOutput[]] => [id, []]))
      for (const output of await this.#outputs('build = any($1)', [...outputs.keys()]))
        outputs.get(output.build)?.push(output)
      const all = batch.map((build) => ({ ...build, outputs: outputs.get(build.id) ?? [] }))
      found.push(...all.filter((build) => build.isOwn || build.outputs.length > 0))
      if (batch.length < limit) break
      after = batch.at(-1)?.id
    }
    return found.slice(0, filter.limit)
  }

  inputsOf({ id }: SeenBuild): Promise<StoredInput[]> {
    return this.#inputs('id = any((select inputs from build where id = $1)::bigint[])', id)
  }

  /** The inputs of all builds that belong to some packages (`packageKey`). */
  inputsNaming(keys: readonly string[]): Promise<StoredInput[]> {
    return this.#inputs('key = any($1)', keys)
  }

  /** The outputs that were published or promoted to some repositories. */
  outputsWith(digests: readonly string[], scopes: readonly string[]): Promise<StoredOutput[]> {
    return this.#outputs('digest = any($1) and build is not null', digests, scopes)
  }

  buildJson({ id, owner, facts, verified, issuer, steps, createdAt, outputs }: SeenBuild): z.input<typeof buildShape> {
    const versions = [...new Map(outputs.map((file) => [`${file.scope} ${file.key} ${file.label}`, file])).values()]
    const codes = steps.flatMap(({ exitCode }) => exitCode ?? [])
    const { system = null, name = null, number = null, url = null, source = null, commit = null, ref = null } = facts
    return {
      id,
      system,
      name,
      number,
      url,
      source,
      commit,
      ref,
      verified,
      issuer,
      owner,
      started_at: steps.flatMap(({ startedAt }) => startedAt ?? []).sort()[0] ?? createdAt.toISOString(),
      ended_at:
        steps
          .flatMap(({ endedAt }) => endedAt ?? [])
          .sort()
          .at(-1) ?? null,
      exit_code: codes.findLast((code) => code !== 0) ?? codes[0] ?? null,
      outputs: versions.slice(0, SHOWN_OUTPUTS).map((file) => this.versionJson(file)),
      output_versions: versions.length,
    }
  }

  versionJson({ scope, name, label }: BuildFile): z.input<typeof buildShape>['outputs'][number] {
    const { key = '', format = '' } = this.#parts.metadata.scope(scope) ?? {}
    return { repository: key, format, package: name, version: label }
  }

  async #candidates(filter: BuildFilter): Promise<Omit<SeenBuild, 'outputs'>[]> {
    const { ids, inputs, name, fullName, number, commit, after, limit } = filter
    const { pool, metadata, gate } = this.#parts
    const principal = this.#principal
    const projects = metadata.accessAll('project').filter((project) => gate.seesProject(principal, project))
    const scopes = metadata
      .repositories()
      .filter((record) => [record, ...laterRepositories(this.#parts, record)].some((one) => gate.sees(principal, one)))
      .map(({ scope }) => scope)
    const { name: user, createdAt } = principal.user ?? {}
    const values: unknown[] = [
      gate.mayAudit(principal),
      user,
      createdAt,
      projects.map(({ key }) => key),
      projects.map((project) => project.createdAt),
      hasScopes(principal, ['read']) ? null : scopesOf(principal),
    ]
    const parameter = (value: unknown) => `$${values.push(value)}`
    const wantedInputs = inputs && `${parameter(inputs)}::bigint[]`
    // Query plans do not depend on parameter values here, so an unused filter must be left out of the query.
    const conditions = [
      `(${IS_OWN} or exists (select from build_output where build = build.id and ${isAmong('scope', parameter(scopes))} offset 0))`,
      ids && `id = any(${parameter(ids)})`,
      wantedInputs && `id = any(array(select id from build where inputs && ${wantedInputs}))`,
      name && `strpos(lower(facts ->> 'name'), lower(${parameter(name)})) > 0`,
      fullName && `facts ->> 'name' = ${parameter(fullName)}`,
      number && `facts ->> 'number' = ${parameter(number)}`,
      commit && `starts_with(facts ->> 'commit', ${parameter(commit)})`,
      after && `id < ${parameter(after)}`,
    ]
    const { rows } = await pool.query<Omit<SeenBuild, 'outputs'>>(
      `select id, owner, facts, verified, issuer, steps, left_out as "leftOut", created_at as "createdAt", ${IS_OWN} as "isOwn",
         ${wantedInputs ? `array(select unnest(inputs) intersect select unnest(${wantedInputs}))` : 'array[]::bigint[]'} as "matchingInputs"
       from build where ${conditions.filter(Boolean).join(' and ')} order by id desc limit ${parameter(limit)}`,
      values,
    )
    return rows
  }

  async #inputs(condition: string, value: unknown): Promise<StoredInput[]> {
    const text = `select id, ${FILE_COLUMNS} from build_input where ${condition} order by key, label, path, id`
    return (await this.#parts.pool.query<StoredInput>(text, [value])).rows.filter((file) => this.#sees(file))
  }

  async #outputs(condition: string, value: unknown, among?: readonly string[]): Promise<StoredOutput[]> {
    const text = `select ${OUTPUT_COLUMNS} from build_output where ${condition} order by id`
    const seen: StoredOutput[] = []
    for (const output of (await this.#parts.pool.query<StoredOutput>(text, [value])).rows) {
      const scope = await this.#seenIn(output, among)
      if (scope !== undefined) seen.push({ ...output, scope })
    }
    return seen
  }

  /** The scope of the first repository in which the principal sees an output. */
  async #seenIn(output: StoredOutput, among: readonly string[] | undefined): Promise<string | undefined> {
    const maySeeMetadata = (scope: string) => among?.includes(scope) !== false && this.#sees({ ...output, scope })
    if (maySeeMetadata(output.scope)) return output.scope
    const record = this.#parts.metadata.scope(output.scope)
    for (const { scope } of record ? laterRepositories(this.#parts, record) : [])
      if (maySeeMetadata(scope) && (await isPromotedTo(this.#parts, scope, output.path, output.digest))) return scope
    return undefined
  }

  #sees({ scope, path }: BuildFile): boolean {
    const { metadata, gate } = this.#parts
    const record = metadata.scope(scope)
    if (!record) return false
    return path === null
      ? gate.maySeeMetadataBelow(this.#principal, record, '') === true
      : gate.maySeeMetadata(this.#principal, record, path)
  }
}
