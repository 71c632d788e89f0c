/**
 * The complete REST interface of the primary: the read endpoints that nodes serve too, the write endpoints, and the OpenAPI
 * document.
 */

import type pg from 'pg'
import { doctorEndpoint, thoroughDoctorEndpoint } from '../protocol/api/doctor.js'
import type { ApiEndpoint } from '../protocol/api/endpoint.js'
import { openApiEndpoint } from '../protocol/api/openapi.js'
import { proofEndpoints } from '../protocol/api/proofs.js'
import type { ReadOptions } from '../protocol/api/read-options.js'
import { readEndpoints } from '../protocol/api/reads.js'
import { type Api, serveApi } from '../protocol/api/serve.js'
import { backupEndpoints } from './backups/backups.endpoints.js'
import { recoveryEndpoints } from './backups/rescue/recovery.endpoints.js'
import { logKeyEndpoints, signingKeyEndpoints } from './backups/rescue/signing-keys.endpoints.js'
import { holdersIn } from './database/postgres/holders.js'
import { buildEndpoints } from './delivery/builds/builds.endpoints.js'
import { releaseEndpoints } from './delivery/releases/releases.endpoints.js'
import { stageEndpoints } from './delivery/releases/stages.endpoints.js'
import { copiesEndpoint } from './fleet/copies.endpoints.js'
import { leaseEndpoints } from './fleet/leases.endpoints.js'
import { lockSurveyEndpoints } from './fleet/lock-surveys.endpoints.js'
import { meshEndpoints } from './fleet/mesh.endpoints.js'
import { nodeEndpoints } from './fleet/nodes.endpoints.js'
import { overviewEndpoint } from './fleet/overview.endpoints.js'
import { exportEndpoint } from './import/export/export.endpoints.js'
import { importEndpoints } from './import/imports.endpoints.js'
import { subscriptionEndpoints } from './integrations/messages/subscriptions.endpoints.js'
import { pluginFactsEndpoint } from './integrations/plugins/plugin-facts.endpoints.js'
import { pluginEndpoints } from './integrations/plugins/plugins.endpoints.js'
import { webhookEndpoints } from './integrations/webhooks/webhooks.endpoints.js'
import { jobEndpoints } from './jobs/jobs.endpoints.js'
import { quarantineEndpoints } from './packages/admission/quarantine.endpoints.js'
import { packageHistoryEndpoint } from './packages/history/package-history.endpoints.js'
import { artifactEndpoints } from './packages/repositories/artifacts.endpoints.js'
import { removedEndpoint } from './packages/repositories/removed.endpoints.js'
import { repositoryEndpoints } from './packages/repositories/repositories.endpoints.js'
import { uploadEndpoints } from './packages/repositories/uploads.endpoints.js'
import { retentionEndpoints } from './packages/retention/retention.endpoints.js'
import { snapshotEndpoints } from './packages/snapshots/snapshots.endpoints.js'
import { upstreamEndpoints } from './packages/upstream/upstreams.endpoints.js'
import { auditEndpoints } from './people/accounts/audit.endpoints.js'
import { authEndpoints } from './people/accounts/auth.endpoints.js'
import { expiringEndpoints } from './people/accounts/expiring.endpoints.js'
import { grantEndpoints } from './people/accounts/grants.endpoints.js'
import { groupEndpoints, roleEndpoints } from './people/accounts/groups.endpoints.js'
import { nameEndpoint } from './people/accounts/names.endpoints.js'
import { passwordLinkEndpoints } from './people/accounts/password-links.endpoints.js'
import { projectEndpoints } from './people/accounts/projects.endpoints.js'
import { userEndpoints } from './people/accounts/users.endpoints.js'
import { trustEndpoints } from './people/ci/trust.endpoints.js'
import { providerEndpoints } from './people/identity/providers.endpoints.js'
import { tokenEndpoints } from './people/tokens.endpoints.js'
import { advisoryEndpoints } from './protection/advisories/advisories.endpoints.js'
import { advisoryExceptionEndpoints, advisoryPolicyEndpoints } from './protection/advisories/policy.endpoints.js'
import { advisorySourceEndpoints } from './protection/advisories/sources.endpoints.js'
import { safeguardEndpoints } from './protection/rules/safeguards.endpoints.js'
import { withheldEndpoint } from './protection/rules/withheld.endpoints.js'
import { sbomEndpoints } from './protection/sbom/sbom.endpoints.js'
import { signaturePolicyEndpoints } from './protection/signatures/policy.endpoints.js'
import { trustRootEndpoints } from './protection/signatures/trust-root.endpoints.js'
import { signatureVerdictEndpoints } from './protection/signatures/verdicts.endpoints.js'
import { whoUsesEndpoints } from './protection/who-uses/who-uses.endpoints.js'
import { activityEndpoints } from './storage/usage/activity.endpoints.js'
import { diskEndpoint } from './storage/usage/disk.endpoints.js'
import { usageEndpoints } from './storage/usage/usage.endpoints.js'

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
  quarantineEndpoints,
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
