/** The state that all features have declared (feature-state.ts), and the loops over it. */
import type pg from 'pg'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type {
  BlobKeeper,
  CarriedTable,
  DeclaredTable,
  FeatureState,
  KeeperLimits,
  KeeperMetadata,
  KeepingMetadata,
  KeptBlob,
  KeptBlobsOptions,
} from './feature-state.js'
import { LONG_QUERY } from './postgres/pool.js'

type Queryable = Pick<pg.Pool, 'query'>

export class DeclaredState {
  /** In the order of the features. */
  readonly tables = new Map<string, DeclaredTable>()
  readonly #keepers: readonly BlobKeeper[]

  constructor(features: readonly FeatureState[]) {
    for (const [name, table] of features.flatMap(({ tables = {} }) => Object.entries(tables))) {
      if (this.tables.has(name)) throw new Error(`Two features declare the table ${name}`)
      this.tables.set(name, table)
    }
    this.#keepers = features.flatMap(({ blobs }) => blobs ?? [])
  }

  get derivedTables(): string[] {
    return this.#names((table) => table.is === 'derived')
  }

  get placeTables(): string[] {
    return this.#names((table) => table.isPlace === true)
  }

  get carriedTables(): (CarriedTable & { name: string })[] {
    return [...this.tables].flatMap(([name, table]) => (table.is === 'carried' ? { name, ...table } : []))
  }

  /** What a rescue loses, in words. */
  get losses(): string[] {
    return [...new Set([...this.tables.values()].flatMap((table) => (table.is === 'lost' ? table.as : [])))]
  }

  async forgetUser(database: Queryable, name: string): Promise<void> {
    const tables = this.#names((table) => table.user === 'deleted')
    await deleteFrom(database, tables, 'user_name', name)
  }

  async forgetRepository(database: Queryable, scope: string): Promise<void> {
    const tables = this.#names((table) => table.repository === 'deleted')
    await deleteFrom(database, tables, 'scope', scope)
  }

  /** Hands a restored repository the rows of its earlier scopes. A row that it has got since wins, so repeating this does no harm. */
  async adoptRows(database: Queryable, { scope, formerScopes = [] }: RepositoryRecord): Promise<void> {
    for (const former of formerScopes.toReversed())
      for (const [name, { repository }] of this.tables) {
        if (typeof repository !== 'object') continue
        const same = repository.adopted.map((column) => ` and own.${column} = former.${column}`).join('')
        const isFree = same === '' ? 'true' : `not exists (select from ${name} own where own.scope = $1${same})`
        await database.query({
          text: `update ${name} former set scope = $1 where scope = $2 and ${isFree}`,
          values: [scope, former],
          ...LONG_QUERY,
        })
      }
  }

  firstBlobs(metadata: KeepingMetadata): KeptBlob[] {
    return this.#keepers.flatMap(({ first }) => first?.(metadata) ?? [])
  }

  /** The blobs that features need besides `firstBlobs` and those of current records. */
  async *otherBlobs(
    database: Queryable,
    metadata: KeepingMetadata,
    options: KeptBlobsOptions,
  ): AsyncGenerator<KeptBlob, void, undefined> {
    for (const { others } of this.#keepers) if (others) yield* others.list(database, metadata, options)
  }

  /** Returns a function that says whether any feature needs a blob that records of files may no longer name. */
  async keeper(
    database: Queryable,
    metadata: KeeperMetadata,
    within: KeeperLimits = {},
  ): Promise<(digest: Digest) => boolean> {
    const keepers: ((digest: Digest) => boolean)[] = []
    for (const { others } of this.#keepers) if (others) keepers.push(await others.keeper(database, metadata, within))
    return (digest) => keepers.some((keeps) => keeps(digest))
  }

  /** The blobs that a backup needs besides those of the records after the position `after`. */
  async blobsForBackup(database: Queryable, after: number): Promise<KeptBlob[]> {
    const blobs: KeptBlob[][] = []
    for (const { others } of this.#keepers) if (others) blobs.push(await others.forBackup(database, after))
    return blobs.flat()
  }

  #names(matches: (table: DeclaredTable) => boolean): string[] {
    return [...this.tables].flatMap(([name, table]) => (matches(table) ? name : []))
  }
}

/** One statement deletes from all tables, so that a crash cannot leave the rows of some behind. */
async function deleteFrom(
  database: Queryable,
  tables: readonly string[],
  column: string,
  value: string,
): Promise<void> {
  if (tables.length === 0) return
  const deletions = tables.map((name) => `from_${name} as (delete from ${name} where ${column} = $1)`)
  await database.query({ text: `with ${deletions.join(', ')} select`, values: [value], ...LONG_QUERY })
}
