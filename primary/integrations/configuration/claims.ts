/** Records which file owns a resource. A claim is void once its resource is gone, even if another one has taken the name. */
import { createHmac } from 'node:crypto'
import type pg from 'pg'
import { sha256 } from '../../../protocol/runtime/sha256.js'

export interface ResourceClaim {
  section: string
  name: string
  /** null: the resource was about to be created when the claim was written. */
  instance: string | null
  owner: string
  /** For an owner that an export has named: the path from which it was last applied. */
  source?: string
  file: string
  /** The owner created or adopted the resource, and did not only find it. */
  isMade: boolean
  /** The file said `adopt: false`, so the resource is meant to outlast its entry. */
  mayStay?: true
  /** The file no longer describes the resource. The claim only serves to remind its owner, and yields to any other file. */
  isLeftOver?: true
  /** Other owners whose files tried to adopt this right. */
  wantedBy?: string[]
  /** The fields that the file named. */
  fields: string[]
  /** What the file said in the fields that hold emergency measures. Earlier versions of Cairn did not record it. */
  measures?: Record<string, unknown>
  /** Keyed hashes of the secrets that cannot be read back, by field. */
  fingerprints: Record<string, string>
  page: string
  /** The REST path that removes the resource, if it has no instance. */
  address?: string
}

type ClaimKey = Pick<ResourceClaim, 'section' | 'name' | 'instance'>

/** Only the active primary writes claims, so it reads them once. */
export class Claims {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #key: Uint8Array
  #known: Map<string, ResourceClaim> | undefined

  constructor(pool: Pick<pg.Pool, 'query'>, key: Uint8Array) {
    this.#pool = pool
    this.#key = key
  }

  /** The claims by `claimKey`. */
  async all(): Promise<ReadonlyMap<string, ResourceClaim>> {
    return new Map(await this.#load())
  }

  async where(isWanted: (claim: ResourceClaim) => boolean): Promise<ResourceClaim[]> {
    return [...(await this.#load()).values()].filter(isWanted)
  }

  async write(saved: readonly ResourceClaim[], dropped: readonly ResourceClaim[] = []): Promise<void> {
    if (saved.length + dropped.length === 0) return
    const known = await this.#load()
    const rows = new Map(saved.map((claim) => [sha256(claimKey(claim)), JSON.stringify(claim)]))
    const gone = dropped.map((claim) => sha256(claimKey(claim))).filter((id) => !rows.has(id))
    await this.#pool.query(
      `with gone as (delete from applied_resource where id = any($3))
       insert into applied_resource select * from unnest($1::text[], $2::text[])
       on conflict (id) do update set claim = excluded.claim`,
      [[...rows.keys()], [...rows.values()], gone],
    )
    for (const claim of dropped) known.delete(claimKey(claim))
    for (const claim of saved) known.set(claimKey(claim), claim)
  }

  /** Ends the claim on a resource that a request to this path has removed. */
  async release(path: string): Promise<void> {
    await this.write([], await this.where(({ address }) => address === path))
  }

  /** The key is not in the database, so a copy of that does not help to guess the secret. */
  fingerprint(resource: string, secret: string): string {
    return createHmac('sha256', this.#key).update(`applied\0${resource}\0${secret}`).digest('base64url')
  }

  async #load(): Promise<Map<string, ResourceClaim>> {
    if (this.#known) return this.#known
    const { rows } = await this.#pool.query<{ claim: string }>('select claim from applied_resource')
    const claims = rows.map(({ claim }): ResourceClaim => JSON.parse(claim))
    this.#known ??= new Map(claims.map((claim) => [claimKey(claim), claim]))
    return this.#known
  }
}

export function claimKey({ section, name, instance }: ClaimKey): string {
  return JSON.stringify([section, name, instance])
}

export function claimOn(
  claims: ReadonlyMap<string, ResourceClaim>,
  section: string,
  { name, instance }: Omit<ClaimKey, 'section'>,
): ResourceClaim | undefined {
  return claims.get(claimKey({ section, name, instance })) ?? claims.get(claimKey({ section, name, instance: null }))
}
