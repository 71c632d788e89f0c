/** The node's copy of the primary's records, and the keys and the time that follow from the signed log. */

import { join } from 'node:path'
import type { Rows } from '../../protocol/contract/records/rows.js'
import type { Keyring } from '../../protocol/contract/trust/certificate.js'
import { publicKeyObject } from '../../protocol/contract/trust/raw-key.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import { Prover } from '../../protocol/stores/proofs/prover.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'
import { BorrowedRows } from './borrowed-rows.js'
import { Replica } from './replica.js'

interface ReplicaNeeds extends NodeProcessParts {
  link: PrimaryLink
  /** Lays the publishes that wait for the primary over the replica's rows. */
  pending: { over(rows: Rows): Rows }
}

export interface ReplicaParts {
  replica: Replica
  state: MetadataState
  borrowed: BorrowedRows
  prover: Prover
  logTime: () => Date
  /** The primary's keys that are valid at the log's time. */
  keyring: Keyring
}

/** A few changes are always on their way; a node that is behind by more than this is not ready. */
const MAX_BEHIND = 1000

export const replicaFeature = nodeFeature({
  open: openReplica,
  start: ({ replica }) => replica.start(),
  observe: ({ replica }, metrics) => {
    metrics.gauge('cairn_log_number', 'Number of the newest change that was applied.', () => replica.head.number)
    metrics.gauge(
      'cairn_records_borrowed',
      '1 until a new node has loaded all records and can serve without the primary.',
      () => Number(replica.isBorrowing),
    )
    metrics.gauge('cairn_knowledge_age_seconds', 'Since there were news of the primary.', () => replica.ageMs / 1000)
    metrics.gauge('cairn_disk_refuses_writes', '1 while the disk takes no writes, and nothing new is taken in.', () =>
      Number(replica.refusal !== undefined),
    )
    metrics.gauge('cairn_log_contradiction', '1 once the primary signed what contradicts itself.', () =>
      Number(replica.contradiction !== undefined),
    )
  },
  health: ({ replica, state }) => ({
    number: state.head.number,
    records: replica.isComplete ? (replica.isBorrowing ? 'borrowed' : 'complete') : 'arriving',
    log_number: replica.highest?.number ?? null,
    log_time: replica.highest ? replica.logTime.toISOString() : null,
    alarm: replica.contradiction?.sentence ?? null,
    disk: replica.refusal ?? null,
    stopped: Object.keys(replica.stopped).map((scope) => state.scope(scope)?.key ?? scope),
  }),
  unready: ({ replica, link }) => missingRecords(replica, link.reachable),
  status: ({ replica }) => ({
    position: replica.head,
    isBorrowing: replica.isBorrowing || undefined,
    refusesWrites: replica.refusal !== undefined || undefined,
    contradiction: replica.contradiction,
  }),
})

async function openReplica({
  settings,
  program,
  self,
  link,
  pending,
  alarm,
  life,
}: ReplicaNeeds): Promise<ReplicaParts> {
  const { clock } = program
  const borrowed = new BorrowedRows({ fleet: self.fleet, link, replica: () => replica })
  const replica: Replica = await Replica.open({
    dir: join(settings.data, 'replica'),
    fleet: self.fleet,
    publicKey: Buffer.from(self.logKey, 'base64url'),
    onAlarm: alarm,
    ...(clock ? { clock } : {}),
    wrapRows: (rows) => pending.over(rows),
    borrowed,
  })
  life.onClose(() => replica.close())
  const { state } = replica
  const prover = new Prover({ log: replica.heldLog, metadata: state, keys: replica.keys })
  const logTime = () => replica.logTime
  const keyring: Keyring = {
    fleet: self.fleet,
    get keys() {
      return replica.keys.at(logTime()).map(publicKeyObject)
    },
  }
  return { replica, state, borrowed, prover, logTime, keyring }
}

/** Why the records do not suffice to serve clients yet. A node that is cut off serves what it has. */
function missingRecords({ highest, isComplete, isBorrowing, state }: Replica, reachable: boolean): string | undefined {
  if (highest === undefined) return 'this node has not heard of its fleet yet'
  if (!isComplete) return 'this node is still fetching its records'
  if (isBorrowing && !reachable) return 'this node has not loaded all records, and cannot reach the primary'
  const behind = highest.number - state.head.number
  return reachable && behind > MAX_BEHIND ? `this node is ${behind} changes behind` : undefined
}
