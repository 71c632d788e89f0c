/** The interfaces for people and their tools: REST, the console, and SCIM for directories that provision accounts. */

import { join } from 'node:path'
import { type ConsoleSite, openConsoleSite } from '../admin/site.js'
import { archiveReader } from '../formats/contents.js'
import { formats } from '../formats/index.js'
import type { Doctor } from '../protocol/api/doctor.js'
import type { Api } from '../protocol/api/serve.js'
import type { AppHandler } from '../protocol/app/app.js'
import { openCatalogue } from '../protocol/catalogue/open.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { Prover } from '../protocol/log/prover.js'
import { errorFields, type Logger } from '../protocol/observe/log.js'
import type { Principal } from '../protocol/ports.js'
import type { Lifetime } from '../protocol/runtime/lifetime.js'
import type { PrimarySettings } from '../protocol/settings.js'
import type { BackupWatch } from './backups/jobs.js'
import type { RepositoryRestores } from './backups/repository/job.js'
import type { Escrow } from './backups/rescue/escrow.js'
import { provableLog } from './database/log/postgres-log.js'
import type { OpenBuilds } from './delivery/builds/open.js'
import type { OpenReleases } from './delivery/releases/open.js'
import type { OpenFleet } from './fleet/open.js'
import type { LoadImports } from './import/open.js'
import type { LoadSubscriptions } from './integrations/messages/open.js'
import type { OpenPlugins } from './integrations/plugins/open.js'
import type { Webhooks } from './integrations/webhooks/webhooks.js'
import type { Jobs } from './jobs/jobs.js'
import type { OpenRepositories } from './packages/repositories/open.js'
import type { Retentions } from './packages/retention/retentions.js'
import type { PrimaryUpstreams } from './packages/upstream/open.js'
import { consoleAccounts } from './people/accounts/console-accounts.js'
import type { ExpiringCredentials } from './people/accounts/expiring.js'
import type { AccessControl } from './people/open.js'
import { openScim } from './people/scim/scim.js'
import type { Advisories } from './protection/advisories/advisories.js'
import type { WhoUses } from './protection/who-uses/open.js'
import { primaryApi } from './rest.js'
import type { PrimaryStorage } from './storage/open.js'
import { diskForecast } from './storage/usage/disk-forecast.js'
import { packagesOf } from './storage/usage/known-packages.js'
import { packageUses } from './storage/usage/package-uses.js'
import { UsageReports } from './storage/usage/usage-reports.js'

export interface Interfaces {
  /** Below `/api/v1/`. */
  api: Api
  site: ConsoleSite
  scim: AppHandler
  /** Identifies the sender of a request by its Authorization header alone. */
  signedIn: (request: HttpRequest) => Principal | Promise<Principal>
}

export interface InterfacesParts {
  storage: PrimaryStorage
  access: AccessControl
  upstreams: PrimaryUpstreams
  repositories: OpenRepositories
  fleet: OpenFleet
  expiring: ExpiringCredentials
  escrow: Escrow
  jobs: Jobs
  backups: BackupWatch
  repositoryRestores: RepositoryRestores
  retentions: Retentions
  releases: OpenReleases
  advisories: Advisories
  whoUses: WhoUses
  builds: OpenBuilds
  webhooks: Webhooks
  plugins: OpenPlugins
  subscriptions: LoadSubscriptions
  imports: LoadImports
  doctor: Doctor
  version: string
  startedAtMs: number
  /** Aborted when the process ends. */
  ending: AbortSignal
  log: Logger
  life: Lifetime
}

export async function openInterfaces(settings: PrimarySettings, parts: InterfacesParts): Promise<Interfaces> {
  const { storage, access, repositories, fleet, ending, log, life } = parts
  const { pool, state, ledger, blobs, keys, signing, signer } = storage
  const { accounts, audit, gate, providers, federation, provisionedAccounts } = access
  const { registry } = repositories

  const prover = new Prover({
    log: provableLog(pool, signer),
    metadata: state,
    keys: signing.publicKeys,
    witnessed: () => fleet.witnesses.newest,
  })
  const catalogue = await openCatalogue({
    folder: join(settings.data, 'catalogue'),
    state,
    registry,
    formats,
    log,
    life,
  })
  const api = primaryApi({
    ...parts,
    ...access,
    ...fleet,
    ...repositories,
    pool,
    ledger,
    blobs,
    signing,
    prover,
    catalogue,
    formats,
    metadata: state,
    knownAdvisories: parts.advisories.known,
    keys: signing.publicKeys,
    fleet: keys.fleet,
    isOpen: settings.anonymous,
    restoreDays: settings.restoreDays,
    packageUses: packageUses(pool, storage.usage),
    disk: () => diskForecast(pool, settings.data, Date.now()),
    packageOf: packagesOf(state),
    reports: new UsageReports({
      pool,
      metadata: state,
      stored: storage.usage,
      formats,
      open: repositories.open,
      nowMs: Date.now,
    }),
    open: (record, principal) => registry.repository(record, principal),
    members: (record) => registry.members(record),
    merges: (record, name) => registry.merges(record, name),
    contents: archiveReader(),
    file: (...asked) => registry.file(...asked),
    formatRoute: (request) => registry.handle(request),
    handleFor: (principal, request) => registry.handleFor(principal, request),
  })

  const site = await openConsoleSite({
    metadata: state,
    gate,
    formats,
    nowMs: Date.now,
    secure: settings.tls !== undefined,
    ending,
    rest: api,
    console: consoleAccounts({ accounts, audit, metadata: state, providers }),
  })

  const signedIn = (request: HttpRequest) => {
    const credentials = request.headers.get('authorization')
    return credentials === undefined ? gate.anonymous : gate.authenticate(credentials, request.remote)
  }
  const scim = openScim({
    pool,
    metadata: state,
    gate,
    directory: accounts.directory,
    federation,
    providers,
    provisionedAccounts,
    audit: (entry) => audit.record(entry),
    authenticate: signedIn,
    onError: (error, request) => log.error({ id: request.id, ...errorFields(error) }, 'request failed'),
    nowMs: Date.now,
  })
  return { api, site, scim, signedIn }
}
