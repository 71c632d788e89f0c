/** All pages by the area that they belong to. This order is that of the navigation. */

import { advisoryPages } from './advisories/advisories.js'
import { advisorySettingsPages } from './advisories/settings.js'
import { joinPages } from './nodes/join.js'
import { leasePages } from './nodes/leases.js'
import { lockFilePages } from './nodes/lock-files.js'
import { meshPages } from './nodes/mesh.js'
import { nodePages } from './nodes/nodes.js'
import { sitePages } from './nodes/sites.js'
import { auditPages } from './operations/audit.js'
import { backupPages } from './operations/backups.js'
import { doctorPages } from './operations/doctor.js'
import { expiringPages } from './operations/expiring.js'
import { importPages } from './operations/imports.js'
import { jobPages } from './operations/jobs.js'
import { overviewPages } from './operations/overview.js'
import { storagePages } from './operations/storage.js'
import { buildPages } from './packages/builds.js'
import { changesPages } from './packages/changes.js'
import { comparePages } from './packages/compare.js'
import { contentsPages } from './packages/contents.js'
import { copiesPages } from './packages/copies.js'
import { homePages } from './packages/home.js'
import { packagePages } from './packages/package.js'
import { sbomPages } from './packages/sbom.js'
import { searchPages } from './packages/search.js'
import { whoUsesPages } from './packages/who-uses.js'
import { whyPages } from './packages/why.js'
import type { AdminPage } from './page.js'
import { grantPages } from './people/grants.js'
import { groupPages } from './people/groups.js'
import { machineApprovalPages } from './people/machine-approval.js'
import { machinePages } from './people/machines.js'
import { notificationPages } from './people/notifications.js'
import { repositoryAccessPages } from './people/repository-access.js'
import { rightPages } from './people/rights.js'
import { rolePages } from './people/roles.js'
import { tokenPages } from './people/tokens.js'
import { userPages } from './people/users.js'
import { blockPages } from './protection/block.js'
import { inboxPages } from './protection/inbox.js'
import { protectionPages } from './protection/overview.js'
import { severityPages } from './protection/severities.js'
import { startPages } from './protection/start.js'
import { unreadPages } from './protection/unread.js'
import { releaseListPages } from './releases/list.js'
import { releasePages } from './releases/release.js'
import { stagePages } from './releases/stages.js'
import { cachePages } from './repositories/caches.js'
import { connectPages } from './repositories/connect.js'
import { filePages } from './repositories/files.js'
import { repositoryListPages } from './repositories/list.js'
import { newRepositoryPages } from './repositories/new-repository.js'
import { repositoryPages } from './repositories/packages.js'
import { projectPages } from './repositories/projects.js'
import { quarantinePages } from './repositories/quarantine.js'
import { removedPages } from './repositories/removed.js'
import { retentionPages } from './repositories/retention.js'
import { rulePages } from './repositories/rules.js'
import { settingsPages } from './repositories/settings.js'
import { signaturePages } from './repositories/signatures.js'
import { snapshotPages } from './repositories/snapshots.js'
import { spacePages } from './repositories/space.js'
import { uploadPages } from './repositories/upload.js'
import { upstreamPages } from './repositories/upstreams.js'
import { configurationPages } from './settings/configuration.js'
import { mailServerPages } from './settings/mail-server.js'
import { newProviderPages } from './settings/new-provider.js'
import { pluginPages } from './settings/plugins.js'
import { providerPages } from './settings/providers.js'
import { safeguardPages } from './settings/safeguards.js'
import { trustPages } from './settings/trust.js'
import { trustRootPages } from './settings/trust-root.js'
import { webhookPages } from './settings/webhooks.js'

export interface Area {
  title: string
  pages: readonly AdminPage[]
}

export const areas: readonly Area[] = [
  {
    title: 'Packages',
    pages: [
      ...homePages,
      ...searchPages,
      ...packagePages,
      ...contentsPages,
      ...comparePages,
      ...changesPages,
      ...whyPages,
      ...copiesPages,
      ...sbomPages,
      ...releaseListPages,
      ...releasePages,
      ...buildPages,
    ],
  },
  {
    title: 'Repositories',
    pages: [
      ...repositoryListPages,
      ...newRepositoryPages,
      ...repositoryPages,
      ...filePages,
      ...connectPages,
      ...uploadPages,
      ...quarantinePages,
      ...removedPages,
      ...rulePages,
      ...signaturePages,
      ...retentionPages,
      ...snapshotPages,
      ...spacePages,
      ...repositoryAccessPages,
      ...settingsPages,
      ...projectPages,
      ...stagePages,
      ...upstreamPages,
      ...cachePages,
      ...importPages,
    ],
  },
  {
    title: 'Protection',
    pages: [
      ...protectionPages,
      ...startPages,
      ...unreadPages,
      ...severityPages,
      ...blockPages,
      ...advisoryPages,
      ...inboxPages,
      ...whoUsesPages,
      ...safeguardPages,
      ...advisorySettingsPages,
      ...trustRootPages,
      ...pluginPages,
    ],
  },
  { title: 'Nodes', pages: [...sitePages, ...nodePages, ...joinPages, ...meshPages, ...lockFilePages, ...leasePages] },
  { title: 'People and access', pages: [...grantPages, ...userPages, ...groupPages, ...rolePages] },
  {
    title: 'Operations',
    pages: [
      ...overviewPages,
      ...doctorPages,
      ...jobPages,
      ...storagePages,
      ...backupPages,
      ...auditPages,
      ...expiringPages,
    ],
  },
  {
    title: 'Settings',
    pages: [
      ...providerPages,
      ...newProviderPages,
      ...trustPages,
      ...webhookPages,
      ...configurationPages,
      ...mailServerPages,
    ],
  },
]

/** These pages are opened by clicking the visitor's name, not from the navigation. */
export const account: Area = {
  title: 'Your account',
  pages: [...machinePages, ...machineApprovalPages, ...tokenPages, ...rightPages, ...notificationPages],
}

export const pages: readonly AdminPage[] = [...areas, account].flatMap((area) => area.pages)
