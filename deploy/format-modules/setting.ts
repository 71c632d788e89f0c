/** Acts on the setting CAIRN_FORMATS. While it is empty, no other file of this folder is loaded. */
import { resolveSettings } from '../config/resolve.js'
import type { SettingValues } from '../config/table.js'
import type { Terminal } from '../terminal.js'

/** To be called before anything uses the formats. Throws `invalid` for a module that cannot be used. */
export async function loadFormats({ formats: files }: Pick<SettingValues, 'formats'>): Promise<void> {
  if (files.length > 0) await (await import('./load.js')).loadModules(files)
}

/** Client commands run in folders that others wrote, so a configuration file there must not make them run code. */
export async function loadClientFormats({ environment, folder }: Terminal): Promise<void> {
  await loadFormats(resolveSettings('client', { options: {}, environment, folder, file: undefined }).values)
}
