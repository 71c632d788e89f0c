/**
 * The repositories that a search covers. To find them, the gate is asked about every repository, which takes longer than the search itself
 * where there are thousands. The answers are therefore remembered for each principal, until the configuration changes. They only tell where
 * to look: the gate is asked again about everything that is found.
 */
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { Memo } from '../../runtime/memo.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Gate } from '../access/gate.js'

/** In bytes: a slot in a list and one in a map. */
const RECORD_BYTES = 48

interface SearchedParts {
  gate: Gate
  formats: readonly Format[]
}

export class SearchedRepositories {
  /** Local and remote repositories. */
  readonly records: readonly RepositoryRecord[]
  /** The repositories in which the principal is shown the catalogue's lines as they are, or none. By scope. */
  readonly plain = new Map<string, RepositoryRecord>()
  /** The repositories with other lines, too: packages are described again from the versions that may be seen, or an upstream's index lists more. */
  readonly others: RepositoryRecord[] = []
  /** Whether some are too old to be served, which changes with time and not with the configuration. */
  readonly hasStale: boolean = false

  constructor({ gate, formats }: SearchedParts, principal: Principal, records: readonly RepositoryRecord[]) {
    this.records = records
    const offering = new Set(formats.filter(({ upstream }) => upstream?.indexSets?.offers).map(({ name }) => name))
    for (const record of records) {
      const isStale = gate.stale(record) !== undefined
      const isPartial = gate.maySeeMetadataBelow(principal, record, '') === undefined
      this.hasStale ||= isStale
      if (isStale || isPartial || (record.type === 'remote' && offering.has(record.format))) this.others.push(record)
      else this.plain.set(record.scope, record)
    }
  }
}

export class SearchedMemo {
  readonly #known = new Memo<{ principal: Principal; configured: number; searched: SearchedRepositories }>(
    ({ searched }) => searched.records.length * RECORD_BYTES,
  )

  /** `find` must give the same repositories for the same principal and `question`, as long as the configuration is the same. */
  get(
    parts: SearchedParts & { metadata: Pick<Metadata, 'configured'> },
    principal: Principal,
    question: string,
    find: () => RepositoryRecord[],
  ): SearchedRepositories {
    const { configured } = parts.metadata
    const key = [principal.name, principal.token?.id, question].join('\0')
    const known = this.#known.get(key)
    if (known?.principal === principal && known.configured === configured) return known.searched
    const searched = new SearchedRepositories(parts, principal, find())
    if (!searched.hasStale) this.#known.set(key, { principal, configured, searched })
    return searched
  }
}
