/**
 * Checks which entries of a lock file are recorded with the same hashes, and returns proofs that the primary published them. The client
 * verifies the proofs against the lock file itself; everything else in the reply relies on trusting this machine.
 */
import { z } from 'zod'
import { includedShape } from '../../contract/log/proof.js'
import type { Digest } from '../../contract/records/files.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type LockedVersion, matchesHashes, type NeededFile } from '../../format/lock-file.js'
import { eachLocked } from '../../registry/lock-files/batch.js'
import {
  differingFile,
  hashesMatch,
  inspectFiles,
  type LockedFileState,
  type LockedResult,
  type LockFileContext,
} from '../../registry/lock-files/holding.js'
import type { ProofBundle } from '../../stores/proofs/bundle.js'
import type { Prover } from '../../stores/proofs/prover.js'
import { endpoint } from './endpoint.js'
import { holdingOf, type LocksOptions, lockBody } from './locks.js'

/** Returns the scope that has a path, with this digest if one is given: the repository itself, or a member that the principal may read. */
export type ScopeOf = (
  repository: RepositoryRecord,
  principal: Principal,
  path: string,
  digest?: Digest,
) => Promise<string | undefined>

/** Maximum size of the proofs in one reply, in characters. The client requests the rest again. */
const MAX_PROOFS = 8 * 1024 * 1024

const number = z.int().positive()
const fileShape = z.object({
  name: z.string(),
  path: z.string().optional(),
  sums: z.array(z.string()).optional().meta({ description: 'Hashes of the lock file that are about this file' }),
  state: z.enum(['recorded', 'missing', 'differs']),
  reason: z.string().optional(),
  entries: z
    .object({ file: number, repository: number })
    .optional()
    .meta({ description: 'Numbers of the changes that recorded the file and named the repository' }),
})
export const lockedProofShape = z.object({
  package: z.string(),
  version: z.string(),
  files: z.array(fileShape),
  reason: z.string().optional(),
})
export const lockProofsShape = z
  .object({
    checkpoint: z.string().max(4096),
    entries: z.array(includedShape),
    items: z
      .array(lockedProofShape)
      .meta({ description: 'May be fewer than were asked for: ask again for the others' }),
  })
  .meta({ id: 'LockProofs' })

type LockedFileProof = z.infer<typeof fileShape>

export function lockProofEndpoint(options: LocksOptions & { prover: Prover }, scopeOf: ScopeOf) {
  return endpoint({
    name: 'locks.prove',
    method: 'POST',
    path: '/api/v1/repositories/{key}/prove',
    summary: 'What of a lock file is recorded with these hashes, and proofs that it was published',
    access: { repository: 'read' },
    asks: true,
    body: lockBody.extend({
      cosigned: z.boolean().optional().meta({ description: 'Proofs are to lead to what witnesses cosigned' }),
      length: number
        .optional()
        .meta({ description: 'The log length of the checkpoint that the proofs must lead to. Default: the newest' }),
    }),
    reply: lockProofsShape,
    handle: async (ask) => {
      const { repository, principal, body } = ask
      const bundle = await options.prover.bundle(body)
      const holding = holdingOf(options, ask)
      const held = { ...holding, repository: holding.repository.held() }
      const scope = (path: string, digest: Digest) => scopeOf(repository, principal, path, digest)
      const items: LockedResult<LockedFileProof>[] = []
      for await (const found of eachLocked(held, body.items, (one, locked) =>
        inquire(one, locked, { scope, bundle }),
      )) {
        items.push(found)
        if (bundle.size > MAX_PROOFS) break
      }
      return { checkpoint: bundle.note, entries: await bundle.entries(), items }
    },
  })
}

interface ProofContext {
  scope: (path: string, digest: Digest) => Promise<string | undefined>
  bundle: ProofBundle
}

async function inquire(
  holding: LockFileContext,
  locked: LockedVersion,
  proving: ProofContext,
): Promise<LockedResult<LockedFileProof>> {
  const { files, ...found } = await inspectFiles(holding, locked, (needed, path) =>
    recorded(holding, needed, path, proving),
  )
  return { ...found, files: files.map(proofOf) }
}

async function recorded(
  holding: LockFileContext,
  { name, sums }: NeededFile,
  path: string,
  { scope: scopeOf, bundle }: ProofContext,
): Promise<LockedFileProof> {
  const file = await holding.repository.file(path)
  const scope = file && (await scopeOf(path, file.digest))
  if (!file || scope === undefined)
    return { name, path, sums, state: 'missing', reason: `There is no record of it in ${holding.repository.key}` }
  const entries = await bundle.add(scope, path)
  const said = { name, path, sums, ...(entries === undefined ? {} : { entries }) }
  const isRight = matchesHashes(file, sums) ?? (await hashesMatch(holding, file, sums))
  return isRight
    ? { ...said, state: 'recorded' }
    : { ...said, state: 'differs', ...reasonOf(differingFile(name, file)) }
}

function proofOf(file: LockedFileProof | LockedFileState): LockedFileProof {
  if ('path' in file) return file
  return { name: file.name, state: 'missing', ...reasonOf(file) }
}

function reasonOf({ reason }: { reason?: string | undefined }): { reason?: string } {
  return reason === undefined ? {} : { reason }
}
