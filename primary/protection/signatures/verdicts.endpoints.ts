/** REST endpoints for signature verdicts: those of one version, those of a whole repository, and a preview for another policy. */
import type pg from 'pg'
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { membersOf, providersOf } from '../../../protocol/format/repository.js'
import { refuseStale } from '../../../protocol/registry/access/refusal.js'
import { inFull, type ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { noPackage } from '../../../protocol/rest/api/packages.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { after, firstPage, limit, packageName } from '../../../protocol/rest/shapes/page.js'
import {
  signaturePolicyShape,
  verdictList,
  verdictPage,
  verdictShape,
  verdictState,
} from '../../../protocol/rest/shapes/signatures.js'
import { cursorAt, placeOf } from '../../../protocol/runtime/cursor.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Admission } from '../../packages/admission/admission.js'
import { VERIFY_JOB } from './job.js'
import { policyFor } from './policy.endpoints.js'
import { previewPolicy } from './preview.js'
import { SignatureTables, type StoredVerdict } from './tables.js'
import { type SignatureVerdicts, summaryOf } from './verdicts.js'

export interface VerdictEndpointParts extends ViewParts {
  signatures: SignatureVerdicts
  admission: Pick<Admission, 'contextOf'>
  formats: readonly Format[]
  pool: Pick<pg.Pool, 'query'>
  jobs: Jobs
}

type ShownVerdict = Pick<StoredVerdict, 'package' | 'shown' | 'state' | 'sentence' | 'files'> & { checkedAt?: string }

const PATH = `${API}/repositories/{key}/signatures` as const
const text = z
  .string()
  .max(1024)
  .regex(/^[^\0]*$/)

export function signatureVerdictEndpoints(parts: VerdictEndpointParts) {
  return [versionEndpoint(parts), listEndpoint(parts), previewEndpoint(parts), verifyEndpoint(parts)]
}

function versionEndpoint(parts: VerdictEndpointParts) {
  return endpoint({
    name: 'signatures.version',
    method: 'GET',
    path: `${API}/repositories/{key}/version/signatures`,
    summary:
      'Says who has signed a version, from which source it was built, or why the signature policy does not accept it',
    access: { repository: 'see' },
    query: z.strictObject({ package: packageName, version: text.min(1).meta({ description: 'Or a tag' }) }),
    reply: verdictShape,
    handle: async ({ repository, principal, query }) => {
      refuseStale(parts.gate, repository)
      const view = CatalogueView.ofStored(parts, repository, principal)
      const name = view.format?.grammar?.name?.(query.package) ?? query.package
      const about = { package: name, shown: query.version, files: [] }
      if (!membersOf(view.repository).some(({ record }) => record.signatures))
        return verdictJson({ ...about, state: 'unchecked', sentence: `${repository.key} has no signature policy` })
      const { record, label } = await requireVersion(view, name, query.version)
      for (const member of await providersOf(view.repository, name)) {
        if (!(await parts.admission.contextOf(member.record).recorded.recorded(name, record.version))) continue
        const verdict = await parts.signatures.current(member.record, record)
        const files = verdict.files.filter(({ path }) => view.maySeeMetadata(path))
        return verdictJson({
          ...about,
          ...verdict,
          shown: label,
          ...(files.length < verdict.files.length && summaryOf(files)),
        })
      }
      return verdictJson({ ...about, state: 'unchecked', sentence: 'No file of it is stored here' })
    },
  })
}

/** Also finds a quarantined version, since its verdict explains the quarantine. */
async function requireVersion(view: CatalogueView, name: string, asked: string): Promise<ShownVersion> {
  const { versions = [], refused = [] } = (await view.knownPackage(name)) ?? {}
  const isMeant = ({ record, label, tags }: ShownVersion) => [record.version, label, ...tags].includes(asked)
  const found = versions.find(isMeant) ?? refused.find(isMeant) ?? (await view.version(name, asked))
  if (!found) throw noPackage(view.repository.record, `${name}@${asked}`)
  return inFull(view.repository, found)
}

function listEndpoint({ pool, jobs }: VerdictEndpointParts) {
  const tables = new SignatureTables(pool)
  return endpoint({
    name: 'signatures.list',
    method: 'GET',
    path: PATH,
    summary: 'Lists the stored verdicts of the signature policy, by package',
    access: { repository: 'audit' },
    query: z.strictObject({ state: verdictState.exclude(['unchecked']).optional(), limit, after }),
    reply: verdictList,
    handle: async ({ repository, query }) => {
      const [name, version] = query.after === undefined ? ['', ''] : placeOf(query.after, z.tuple([text, text]))
      const isVerifying = await hasJob(jobs, repository)
      const page = { state: query.state, after: { package: name, version }, limit: query.limit + 1 }
      const found = await tables.verdicts(repository.scope, page)
      const { items, next } = firstPage(found, query.limit, (last) => cursorAt([last.package, last.version]))
      return {
        items: items.map(verdictJson),
        next,
        counts: { verified: 0, missing: 0, failed: 0, ...Object.fromEntries(await tables.counts(repository.scope)) },
        is_verifying: isVerifying,
      }
    },
  })
}

function previewEndpoint({ signatures, admission, formats }: VerdictEndpointParts) {
  return endpoint({
    name: 'signatures.preview',
    method: 'POST',
    path: `${PATH}/preview`,
    summary: 'Lists what a signature policy would say about the stored versions. Quarantines and approves nothing',
    access: { repository: 'admin' },
    asks: true,
    body: z.strictObject({
      policy: signaturePolicyShape.optional().meta({ description: "Instead of the repository's own" }),
      after: z
        .string()
        .regex(/^\d{1,9}$/, 'must be the "next" of an earlier page')
        .optional(),
      limit: z.number().int().min(1).max(1000).default(100),
    }),
    reply: verdictPage,
    handle: async ({ repository, body, request }) => {
      const policy = body.policy ? await policyFor(repository, body.policy, formats) : requirePolicy(repository)
      const page = { skip: Number(body.after ?? 0), limit: body.limit, signal: request.signal }
      const { items, isLast } = await previewPolicy(signatures, admission.contextOf(repository), policy, page)
      return { items: items.map(verdictJson), next: isLast ? null : String(page.skip + page.limit) }
    },
  })
}

function verifyEndpoint({ jobs }: VerdictEndpointParts) {
  return endpoint({
    name: 'signatures.verify',
    method: 'POST',
    path: `${PATH}/verify`,
    summary:
      'Starts a job that verifies all stored versions again, asks an upstream for missing signatures, and approves quarantined versions that pass',
    access: { repository: 'admin' },
    reply: z.object({ job: z.string() }),
    status: 202,
    handle: async ({ repository, principal }) => {
      requirePolicy(repository)
      return { job: (await jobs.add(VERIFY_JOB, { repository: repository.key }, principal.name)).id }
    },
  })
}

function requirePolicy({ key, signatures }: RepositoryRecord): NonNullable<RepositoryRecord['signatures']> {
  if (signatures) return signatures
  throw new RegistryError('invalid', `${key} has no signature policy`, { code: 'policy_missing' })
}

/** A job goes from waiting to running, so the states are read in that order. */
async function hasJob(jobs: Jobs, { key }: RepositoryRecord): Promise<boolean> {
  for (const state of ['waiting', 'running'] as const)
    if ((await jobs.list({ kind: VERIFY_JOB, state, limit: 1000 })).some(({ input }) => input.repository === key))
      return true
  return false
}

function verdictJson({
  package: name,
  shown,
  state,
  sentence,
  checkedAt,
  files,
}: ShownVerdict): z.input<typeof verdictShape> {
  return {
    package: name,
    version: shown,
    state,
    sentence,
    checked_at: checkedAt ?? null,
    files: files.map(({ failedIn: _, signature, ...file }) => ({
      ...file,
      scheme: signature?.scheme ?? null,
      signer: signature?.signer ?? null,
      issuer: signature?.issuer ?? null,
      source: signature?.source ?? null,
      commit: signature?.commit ?? null,
      builder: signature?.builder ?? null,
      is_provenance: signature?.isProvenance ?? false,
      logged_at: signature?.loggedAt ?? null,
    })),
  }
}
