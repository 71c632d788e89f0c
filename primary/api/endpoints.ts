/**
 * The complete REST interface of the primary: the read endpoints that nodes serve too, the write endpoints, and the OpenAPI
 * document.
 */

import type pg from 'pg'
import { doctorEndpoint, thoroughDoctorEndpoint } from '../../protocol/api/doctor.js'
import type { ApiEndpoint } from '../../protocol/api/endpoint.js'
import { openApiEndpoint } from '../../protocol/api/openapi.js'
import { proofEndpoints } from '../../protocol/api/proofs.js'
import { type ReadOptions, readEndpoints } from '../../protocol/api/reads.js'
import { type Api, serveApi } from '../../protocol/api/serve.js'
import { holdersIn } from '../database/postgres/holders.js'
import { activityEndpoints } from './activity.js'
import { advisoryEndpoints } from './advisories.js'
import { advisoryExceptionEndpoints, advisoryPolicyEndpoints } from './advisory-policy.js'
import { advisorySourceEndpoints } from './advisory-sources.js'
import { artifactEndpoints } from './artifacts.js'
import { auditEndpoints } from './audit.js'
import { authEndpoints } from './auth.js'
import { backupEndpoints } from './backups.js'
import { buildEndpoints } from './builds.js'
import { copiesEndpoint } from './copies.js'
import { diskEndpoint } from './disk.js'
import { expiringEndpoints } from './expiring.js'
import { exportEndpoint } from './export.js'
import { grantEndpoints } from './grants.js'
import { groupEndpoints, roleEndpoints } from './groups.js'
import { heldEndpoints } from './held.js'
import { importEndpoints } from './imports.js'
import { jobEndpoints } from './jobs.js'
import { leaseEndpoints } from './leases.js'
import { lockSurveyEndpoints } from './lock-surveys.js'
import { meshEndpoints } from './mesh.js'
import { nameEndpoint } from './names.js'
import { nodeEndpoints } from './nodes.js'
import { overviewEndpoint } from './overview.js'
import { packageHistoryEndpoint } from './package-history.js'
import { passwordLinkEndpoints } from './password-links.js'
import { pluginFactsEndpoint } from './plugin-facts.js'
import { pluginEndpoints } from './plugins.js'
import { projectEndpoints } from './projects.js'
import { providerEndpoints } from './providers.js'
import { recoveryEndpoints } from './recovery.js'
import { releaseEndpoints } from './releases.js'
import { removedEndpoint } from './removed.js'
import { repositoryEndpoints } from './repositories.js'
import { retentionEndpoints } from './retention.js'
import { safeguardEndpoints } from './safeguards.js'
import { sbomEndpoints } from './sbom.js'
import { signaturePolicyEndpoints } from './signature-policy.js'
import { signatureVerdictEndpoints } from './signature-verdicts.js'
import { logKeyEndpoints, signingKeyEndpoints } from './signing-keys.js'
import { snapshotEndpoints } from './snapshots.js'
import { stageEndpoints } from './stages.js'
import { subscriptionEndpoints } from './subscriptions.js'
import { tokenEndpoints } from './tokens.js'
import { trustEndpoints } from './trust.js'
import { trustRootEndpoints } from './trust-root.js'
import { uploadEndpoints } from './uploads.js'
import { upstreamEndpoints } from './upstreams.js'
import { usageEndpoints } from './usage.js'
import { userEndpoints } from './users.js'
import { webhookEndpoints } from './webhooks.js'
import { whoUsesEndpoints } from './who-uses.js'
import { withheldEndpoint } from './withheld.js'

/** Endpoints that only the primary has. Each function takes the parts that it needs by their names. */
const PRIMARY_ENDPOINTS = [
  proofEndpoints,
  authEndpoints,
  tokenEndpoints,
  userEndpoints,
  passwordLinkEndpoints,
  repositoryEndpoints,
  snapshotEndpoints,
  signingKeyEndpoints,
  artifactEndpoints,
  removedEndpoint,
  packageHistoryEndpoint,
  uploadEndpoints,
  grantEndpoints,
  groupEndpoints,
  roleEndpoints,
  projectEndpoints,
  nameEndpoint,
  nodeEndpoints,
  copiesEndpoint,
  meshEndpoints,
  lockSurveyEndpoints,
  leaseEndpoints,
  providerEndpoints,
  expiringEndpoints,
  trustEndpoints,
  auditEndpoints,
  jobEndpoints,
  webhookEndpoints,
  pluginEndpoints,
  pluginFactsEndpoint,
  subscriptionEndpoints,
  backupEndpoints,
  importEndpoints,
  exportEndpoint,
  activityEndpoints,
  usageEndpoints,
  diskEndpoint,
  doctorEndpoint,
  thoroughDoctorEndpoint,
  retentionEndpoints,
  upstreamEndpoints,
  withheldEndpoint,
  whoUsesEndpoints,
  sbomEndpoints,
  buildEndpoints,
  safeguardEndpoints,
  heldEndpoints,
  signaturePolicyEndpoints,
  signatureVerdictEndpoints,
  trustRootEndpoints,
  stageEndpoints,
  releaseEndpoints,
  advisoryEndpoints,
  advisorySourceEndpoints,
  advisoryPolicyEndpoints,
  advisoryExceptionEndpoints,
  recoveryEndpoints,
  logKeyEndpoints,
  overviewEndpoint,
]

/** The parts that any of the functions takes. */
type PartsOf<F> = [F] extends [(parts: infer P) => unknown] ? P : never
type EndpointParts = PartsOf<(typeof PRIMARY_ENDPOINTS)[number]>

export type PrimaryApiOptions = Omit<ReadOptions, 'usage' | 'downloads' | 'holders' | 'authorOf'> &
  Omit<EndpointParts, 'usage' | 'holders' | 'authorOf' | 'projects' | 'nowMs'> & {
    pool: Pick<pg.Pool, 'query'>
    nowMs?: () => number
  }

export function primaryApi(options: PrimaryApiOptions): Api {
  const { metadata, gate, audit } = options
  return serveApi(primaryEndpoints(options), { metadata, gate, audit: (entry) => audit.record(entry) })
}

export function primaryEndpoints(options: PrimaryApiOptions): ApiEndpoint[] {
  const { ledger, accounts, downloads, prover, version, nowMs = Date.now } = options
  const parts = {
    ...options,
    usage: (...scopes: string[]) => ledger.usage(...scopes),
    holders: holdersIn(options.pool),
    authorOf: (number: number) => prover.authorOf(number),
    projects: accounts.projects,
    nowMs,
  }
  const endpoints = [
    ...readEndpoints({ ...parts, downloads: (scope, path) => downloads.total(scope, path) }),
    ...PRIMARY_ENDPOINTS.flatMap((make) => make(parts)),
  ]
  const document: ApiEndpoint = openApiEndpoint(() => ({ version, endpoints: [...endpoints, document] }))
  return [...endpoints, document]
}
