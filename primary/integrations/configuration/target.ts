/** What a configuration is applied to: the registry itself, or a rehearsal, which is a copy of its configuration that is thrown away. */
import type pg from 'pg'
import type { Format } from '../../../protocol/format/format.js'
import { Gate } from '../../../protocol/registry/access/gate.js'
import type { ApiEndpoint } from '../../../protocol/rest/api/endpoint.js'
import type { ApiOptions } from '../../../protocol/rest/api/serve.js'
import { changeOf, type Ledger } from '../../../protocol/stores/metadata/ledger.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import type { FeatureConfiguration, ProcessParts } from '../../feature.js'
import type { AccessControl } from '../../people/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { BoundSection, type StoredResource } from './bound-section.js'
import type { StoredState } from './entries.js'
import { type Applicant, Operations } from './operations.js'

/** The loops over all features that applying needs. Their functions take the parts of all features. */
export interface ConfigurableFeatures {
  configurations(): Promise<FeatureConfiguration<unknown>[]>
  endpoints(parts: object): ApiEndpoint[]
}

export interface TargetParts extends ProcessParts, Pick<AccessControl, 'gate' | 'audit' | 'accounts'> {
  features: ConfigurableFeatures
  storage: PrimaryStorage
  metadata: MetadataState
  formats: readonly Format[]
  /** The rehearsal is for a token that may only read. It compares no secrets, and its handlers ask no other machine. */
  isConfined?: boolean
}

export interface ApplyTarget {
  /** In the order in which they are applied. */
  sections: BoundSection[]
  operations: Operations
}

export function liveTarget(parts: TargetParts, applicant: Applicant, owner = ''): Promise<ApplyTarget> {
  return targetOf(parts, applicant, {
    audit: (entry) => parts.audit.record({ ...entry, detail: { ...entry.detail, configuration: owner } }),
  })
}

/** Runs `work` with the real handlers over records in memory and temporary tables. No other table is visible to them, or locked. */
export async function rehearsing<T>(
  real: TargetParts,
  applicant: Applicant,
  work: (target: ApplyTarget) => Promise<T>,
): Promise<T> {
  const { storage, features, accounts, formats, now } = real
  const configurations = await features.configurations()
  const metadata = await MetadataState.open(storage.rows, storage.state.head)
  const ledger: Ledger = {
    usage: async () => 0,
    commit: async (proposal) => {
      const { epoch, number } = metadata.head
      const changes = proposal.steps.map((step, i) => ({
        change: changeOf(step, proposal, now()),
        number: number + i + 1,
      }))
      metadata.note(changes, { epoch, number: number + changes.length })
      return metadata.head
    },
  }
  return inTransaction(storage.pool, async (pool) => {
    await copyTables(pool, new Set(configurations.flatMap(({ tables = [] }) => tables)), real)
    const gate = new Gate(metadata, accounts, { anonymousReads: false, formats })
    const parts = { ...real, metadata, ledger, pool, gate }
    for (const { rehearse } of configurations) Object.assign(parts, await rehearse?.(parts))
    return work(await targetOf(parts, applicant, {}))
  })
}

export async function readState({ sections }: Pick<ApplyTarget, 'sections'>): Promise<StoredState> {
  const state = new Map<BoundSection, StoredResource[]>()
  for (const section of sections) state.set(section, await section.read())
  return state
}

async function targetOf(
  parts: TargetParts,
  applicant: Applicant,
  options: Pick<ApiOptions, 'audit'>,
): Promise<ApplyTarget> {
  const { features, metadata, gate } = parts
  const operations = new Operations(features.endpoints(parts), { metadata, gate, ...options }, applicant)
  const declared = (await features.configurations()).flatMap(({ sections }) => sections(parts))
  const attachedTo = (name: string) => declared.filter((one) => 'to' in one).filter(({ to }) => to === name)
  const sections = declared.flatMap((one) =>
    'to' in one ? [] : new BoundSection(one, attachedTo(one.name), operations, parts.isConfined === true),
  )
  return { sections, operations }
}

/** The tables that a rescue carries hold configuration. The others, such as those of sessions, begin empty. */
async function copyTables(client: pg.PoolClient, names: ReadonlySet<string>, { declared }: TargetParts): Promise<void> {
  const statements = [...declared.tables]
    .filter(([name]) => names.has(name))
    .flatMap(([name, { is }]) => [
      `create temporary table copy_of_${name} (like ${name} including all) on commit drop`,
      ...(is === 'carried' ? [`insert into copy_of_${name} select * from ${name}`] : []),
      `alter table copy_of_${name} rename to ${name}`,
    ])
  await client.query([...statements, 'set local search_path = pg_temp'].join(';'))
}
