/** REST for the settings of backups. */
import { backupSettingsResource } from '../../../protocol/rest/resources/backup-settings.js'
import { endpointsOf } from '../../../protocol/rest/resources/endpoints.js'
import type { BackupWatch } from '../jobs.js'
import type { BackupSetup } from './setup.js'

export function backupSettingsEndpoints(parts: { backupSetup: BackupSetup; backups: Pick<BackupWatch, 'refresh'> }) {
  const { backupSetup, backups } = parts
  // The change is saved by then. The next regular look reports a place that cannot be read.
  const look = () => backups.refresh().catch(() => undefined)
  return endpointsOf(backupSettingsResource, {
    get: async () => backupSetup.shown,
    set: async ({ body, note }) => {
      await backupSetup.set(body)
      note.place = body.place
      await look()
      return backupSetup.shown
    },
    delete: async () => {
      await backupSetup.remove()
      await look()
    },
  })
}
