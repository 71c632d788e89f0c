/**
 * Finds when blocks were added to a repository's rules, and when they were lifted. Each change of the settings repeats all blocks, so the
 * differences are computed once and cached.
 */
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { BlockRule, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { enforcedBlocks } from '../../../protocol/registry/rules/review.js'
import { lru } from '../../../protocol/runtime/lru.js'

export interface BlockChange {
  /** Log number of the change to the settings. */
  number: number
  added: readonly BlockRule[]
  lifted: readonly BlockRule[]
}

interface ReadSettings {
  number: number
  blocks: readonly BlockRule[]
  changes: readonly BlockChange[]
}

const REPOSITORIES = 200
const ROWS_AT_ONCE = 50

export class BlockChanges {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #read = lru<ReadSettings>(REPOSITORIES)

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  /** The oldest first. */
  async of({ key, scope }: RepositoryRecord): Promise<readonly BlockChange[]> {
    let read = this.#read.get(scope) ?? { number: 0, blocks: [], changes: [] }
    for (let isCut = true; isCut;) {
      const { rows } = await this.#pool.query<{ since: string; value: string }>(
        `(select since, value from record where kind = 'repository' and scope = $1 and name = $2 and sub = '' and until is null and since > $3)
         union all
         (select since, value from record where kind = 'repository' and scope = $1 and name = $2 and sub = '' and until is not null and since > $3
          order by since limit $4)
         order by since limit $4`,
        [FLEET, key, read.number, ROWS_AT_ONCE],
      )
      for (const { since, value } of rows) {
        const record = JSON.parse(value) as RepositoryRecord
        // A repository that was removed may have had the same key.
        read = advanced(read, Number(since), record.scope === scope ? enforcedBlocks(record.rules) : [])
      }
      isCut = rows.length === ROWS_AT_ONCE
    }
    this.#read.set(scope, read)
    return read.changes
  }
}

function advanced(before: ReadSettings, number: number, blocks: readonly BlockRule[]): ReadSettings {
  const [added, lifted] = [without(blocks, before.blocks), without(before.blocks, blocks)]
  const changes = added.length + lifted.length === 0 ? before.changes : [...before.changes, { number, added, lifted }]
  return { number, blocks, changes }
}

/** A block whose reason was reworded is still the same block. */
function without(blocks: readonly BlockRule[], others: readonly BlockRule[]): BlockRule[] {
  const keyOf = ({ name, versions, digest, licence }: BlockRule) => JSON.stringify([name, versions, digest, licence])
  const known = new Set(others.map(keyOf))
  return blocks.filter((block) => !known.has(keyOf(block)))
}
