/** REST endpoints for the signature policy of a repository. After a change, the stored versions are verified again. */
import type { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { SignaturePolicy, TrustedSigner } from '../../../protocol/contract/records/signature-policy.js'
import type { Format } from '../../../protocol/format/format.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { signaturePolicyShape, signatureSettingsShape } from '../../../protocol/rest/shapes/signatures.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import { VERIFY_JOB } from './job.js'
import { checkPolicy, offerFor } from './policy.js'
import { keyNamesOf, parseSigners, warningsOf } from './signers.js'

export interface SignaturePolicyParts {
  repositories: Pick<Repositories, 'update'>
  metadata: Pick<Metadata, 'access'>
  formats: readonly Format[]
  jobs: Jobs
  nowMs: () => number
}

const PATH = `${API}/repositories/{key}/signature-policy` as const

export function signaturePolicyEndpoints(parts: SignaturePolicyParts) {
  const { repositories, formats, jobs } = parts
  const change = async ({ key }: RepositoryRecord, signatures: SignaturePolicy | null, by: string) => {
    const changed = await repositories.update(key, { signatures }, by)
    await jobs.add(VERIFY_JOB, { repository: key }, by)
    return changed
  }
  return [
    endpoint({
      name: 'signature_policy.get',
      method: 'GET',
      path: PATH,
      summary: 'Returns who must have signed the versions of a repository',
      access: { repository: 'audit' },
      reply: signatureSettingsShape,
      handle: ({ repository }) => settingsJson(repository, parts),
    }),
    endpoint({
      name: 'signature_policy.set',
      method: 'PUT',
      path: PATH,
      summary:
        'Replaces the signature policy. Stored versions get new verdicts; those that may be used stay so, and quarantined ones that pass are approved',
      access: { repository: 'admin' },
      body: signaturePolicyShape,
      reply: signatureSettingsShape,
      handle: async ({ repository, body, principal, note }) => {
        const policy = await policyFor(repository, body, formats)
        const named = parseSigners(policy.signers).map((one) =>
          [one.issuer, one.source, one.builder, ...keyNamesOf(one)].filter(Boolean).join(' '),
        )
        Object.assign(note, {
          mode: policy.mode,
          signers: named.join('; ').slice(0, 1000),
          exempt: policy.exempt.join(' ').slice(0, 1000),
        })
        return settingsJson(await change(repository, policy, principal.name), parts)
      },
    }),
    endpoint({
      name: 'signature_policy.remove',
      method: 'DELETE',
      path: PATH,
      summary: 'Removes the signature policy, and approves the versions that only it has quarantined',
      access: { repository: 'admin' },
      reply: 'empty',
      handle: async ({ repository, principal }) => {
        if (repository.signatures) await change(repository, null, principal.name)
      },
    }),
  ]
}

/** Throws `invalid` if the policy cannot work in the repository. */
export async function policyFor(
  repository: RepositoryRecord,
  { mode, needs_provenance: needsProvenance, signers, exempt }: z.output<typeof signaturePolicyShape>,
  formats: readonly Format[],
): Promise<SignaturePolicy> {
  const policy = {
    mode,
    needsProvenance,
    exempt,
    signers: signers.map(({ key_names: _, ...signer }): TrustedSigner => signer),
  }
  checkPolicy(
    policy,
    await offerFor(
      repository,
      formats.find(({ name }) => name === repository.format),
    ),
  )
  return policy
}

async function settingsJson(
  repository: RepositoryRecord,
  { formats, metadata, nowMs }: SignaturePolicyParts,
): Promise<z.input<typeof signatureSettingsShape>> {
  const { signatures: policy, format } = repository
  const { schemes, whyNot = null } = await offerFor(
    repository,
    formats.find(({ name }) => name === format),
  )
  const parsed = parseSigners(policy?.signers ?? [])
  const keyNames = parsed.map(keyNamesOf)
  return {
    policy: policy
      ? {
          ...signaturePolicyJson(policy),
          signers: policy.signers.map((one, i) => ({ ...one, key_names: keyNames[i] ?? [] })),
        }
      : null,
    warnings: [...new Set(parsed.flatMap((one) => warningsOf(one, nowMs())))],
    schemes,
    why_not: whyNot,
    has_trust_root: metadata.access('trustRoot', 'sigstore') !== undefined,
  }
}

export function signaturePolicyJson({
  needsProvenance,
  ...same
}: SignaturePolicy): z.output<typeof signaturePolicyShape> {
  return { ...same, needs_provenance: needsProvenance }
}
