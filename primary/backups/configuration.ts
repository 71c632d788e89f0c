/** The settings of backups in configuration files. Those that the process was started with are not part of it. */
import { backupSettingsResource } from '../../protocol/rest/resources/backup-settings.js'
import { type ConfigurationSection, settingsSectionOf } from '../../protocol/rest/resources/section.js'
import { BackupWatch, defineVaultJobs, type VaultJobsParts } from './jobs.js'
import { readSaved, secretOf } from './settings/saved.js'
import { BackupSetup, type BackupSetupParts } from './settings/setup.js'

export const tables = ['backup_settings']

export async function rehearse(parts: BackupSetupParts & VaultJobsParts): Promise<object> {
  const { settings, storage, nowMs } = parts
  const backups = new BackupWatch(settings, nowMs)
  const backupSetup = new BackupSetup({ ...parts, rehearsalOf: storage.pool }, (inForce) => {
    backups.change(inForce)
    defineVaultJobs(settings, backups, parts)
  })
  await backupSetup.load()
  return { backups, backupSetup }
}

export function sections({ pool, storage }: BackupSetupParts): ConfigurationSection[] {
  const read = async () => {
    const saved = await readSaved(pool)
    return saved ? [{ ...saved, secret_access_key: secretOf(saved, storage.sealingKey) }] : []
  }
  return [{ ...settingsSectionOf(backupSettingsResource, 'secret_access_key'), read, page: '/admin/backups' }]
}
