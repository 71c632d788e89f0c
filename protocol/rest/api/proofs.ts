/**
 * Serves proofs that a file was published, and the key and checkpoint to verify them with. The primary and every node give the same
 * answers.
 */
import { z } from 'zod'
import { proofShape } from '../../contract/log/proof.js'
import type { Digest } from '../../contract/records/files.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Gate } from '../../registry/access/gate.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Prover } from '../../stores/proofs/prover.js'
import { endpoint } from './endpoint.js'
import { lockProofEndpoint, type ScopeOf } from './lock-proofs.js'
import type { LocksOptions } from './locks.js'
import { API } from './reads.js'

export interface ProofOptions extends LocksOptions {
  metadata: Metadata
  gate: Gate
  prover: Prover
}

const length = z.coerce.number().int().min(1).max(Number.MAX_SAFE_INTEGER)

export function proofEndpoints(options: ProofOptions) {
  const { metadata, gate, prover } = options
  const scopeOf: ScopeOf = async (repository, principal, path, digest) =>
    gate.decide(principal, 'read', repository, path).allowed
      ? holder(metadata, members(metadata, gate, principal, repository, path), path, digest)
      : undefined
  return [
    endpoint({
      name: 'log.get',
      method: 'GET',
      path: `${API}/log`,
      summary: "The log's key, those before it, and the newest signed checkpoint",
      access: 'anyone',
      reply: z
        .object({
          fleet: z.string(),
          key: z.string(),
          checkpoint: z.string(),
          witnessed: z
            .string()
            .nullable()
            .meta({ description: 'The newest checkpoint that witnesses cosigned; at nodes null' }),
          witnesses: z.array(z.string()).meta({ description: "Keys of this fleet's witnesses" }),
          older: z
            .array(z.object({ key: z.string(), until: z.string() }))
            .meta({ description: 'Keys of before; each signs as well until then' }),
          successions: z.array(z.string()).meta({ description: 'How each key named the next one; signed by both' }),
        })
        .meta({ id: 'Log' }),
      handle: () => prover.believed(),
    }),
    endpoint({
      name: 'log.consistency',
      method: 'GET',
      path: `${API}/log/consistency`,
      summary:
        'Proves that the log of the newest checkpoint begins with the log of this length (RFC 9162, section 2.1.4)',
      access: 'anyone',
      query: z.object({ from: length, to: length.optional() }),
      reply: z.object({ checkpoint: z.string(), proof: z.base64().meta({ description: 'Hashes of 32 bytes' }) }),
      handle: ({ query }) => prover.consistency(query.from, query.to),
    }),
    endpoint({
      name: 'proofs.get',
      method: 'GET',
      path: `${API}/repositories/{key}/proof/{path*}`,
      summary:
        'Proves that the primary published this file: its change, and the path from there to a signed checkpoint',
      access: { repository: 'read' },
      reply: proofShape,
      handle: async ({ repository, principal, params: { path } }) => {
        const scope = await scopeOf(repository, principal, path)
        if (scope === undefined)
          throw new RegistryError('missing', `${repository.key} has no file ${path}`, { code: 'artifact_missing' })
        const proof = await prover.prove(scope, path)
        if (proof) return proof
        if (options.metadata.scope(scope)?.snapshot)
          throw new RegistryError('missing', `${path} is in a snapshot; the log records it for the snapshot's source`)
        throw new RegistryError('unavailable', `The change that recorded ${path} is not held here`, {
          code: 'proof_not_held',
        })
      },
    }),
    lockProofEndpoint(options, scopeOf),
  ]
}

/** The repository itself; for a virtual one, its members in order, as far as the principal may read this path in them. */
function members(
  metadata: Metadata,
  gate: Gate,
  principal: Principal,
  record: RepositoryRecord,
  path: string,
): RepositoryRecord[] {
  if (record.type !== 'virtual') return [record]
  return record.members.flatMap((key) => {
    const member = metadata.repository(key)
    if (!member || !gate.decide(principal, 'read', member, path).allowed) return []
    return members(metadata, gate, principal, member, path)
  })
}

async function holder(
  metadata: Metadata,
  records: RepositoryRecord[],
  path: string,
  digest: Digest | undefined,
): Promise<string | undefined> {
  for (const { scope } of records) {
    const file = await metadata.file(scope, path)
    if (file && (digest === undefined || file.digest === digest)) return scope
  }
  return undefined
}
