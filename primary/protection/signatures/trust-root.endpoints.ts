/** The trust root of Sigstore that the whole registry verifies keyless signatures with. Cairn never fetches or updates one by itself. */
import type { z } from 'zod'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { TrustRootRecord } from '../../../protocol/contract/records/signature-policy.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { trustRootShape } from '../../../protocol/rest/shapes/signatures.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { decodeSavedText } from '../../../protocol/runtime/saved-text.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Jobs } from '../../jobs/jobs.js'
import { VERIFY_JOB } from './job.js'
import { NO_TRUST_ROOT } from './verdict.js'

export interface TrustRootParts {
  metadata: Pick<Metadata, 'access' | 'repositories'>
  ledger: Pick<Ledger, 'commit'>
  jobs: Jobs
  nowMs: () => number
}

const PATH = `${API}/trust-root` as const
const MAX_BYTES = 256 * 1024

export function trustRootEndpoints({ metadata, ledger, jobs, nowMs }: TrustRootParts) {
  const pin = async (record: TrustRootRecord | null, by: string) => {
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'trustRoot', id: 'sigstore', record }], by })
    for (const { key, signatures } of metadata.repositories())
      if (signatures) await jobs.add(VERIFY_JOB, { repository: key }, by)
  }
  return [
    endpoint({
      name: 'trust_root.get',
      method: 'GET',
      path: PATH,
      summary: 'Describes the pinned trust root of Sigstore',
      access: 'auditor',
      reply: trustRootShape,
      handle: async () => {
        const record = metadata.access('trustRoot', 'sigstore')
        if (!record) throw new RegistryError('missing', NO_TRUST_ROOT, { code: 'trust_root_missing' })
        return rootJson(record)
      },
    }),
    endpoint({
      name: 'trust_root.set',
      method: 'PUT',
      path: PATH,
      summary:
        'Pins a trust root. The body is its trusted_root.json. Repositories with a signature policy are verified again',
      access: 'administrator',
      body: 'stream',
      reply: trustRootShape,
      handle: async ({ request, principal: { name: by }, note }) => {
        const document = decodeSavedText(await collect(request.body, MAX_BYTES), 'The trust root')
        const record: TrustRootRecord = { id: 'sigstore', document, at: new Date(nowMs()).toISOString(), by }
        const { fault } = (await import('./trust-root.js')).parseTrustRoot(document)
        if (fault) throw new RegistryError('invalid', fault, { code: 'trust_root_invalid' })
        const described = await rootJson(record)
        await pin(record, by)
        note.sha256 = described.sha256
        return described
      },
    }),
    endpoint({
      name: 'trust_root.remove',
      method: 'DELETE',
      path: PATH,
      summary: 'Removes the trust root. No keyless signature can be verified then',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ principal }) => {
        if (metadata.access('trustRoot', 'sigstore')) await pin(null, principal.name)
      },
    }),
  ]
}

/** Throws `invalid` for a document that is no trust root. */
async function rootJson({ document, at, by }: TrustRootRecord): Promise<z.input<typeof trustRootShape>> {
  const { services } = (await import('./trust-root.js')).parseTrustRoot(document)
  return {
    sha256: sha256(document),
    pinned_at: at,
    pinned_by: by,
    certificate_authorities: services.authorities,
    transparency_logs: services.logs,
    certificate_logs: services.certificateLogs,
    timestamp_authorities: services.timestampAuthorities,
  }
}
