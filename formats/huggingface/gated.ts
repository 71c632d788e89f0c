/** The hub grants gated and private models to one account. A mirror would pass them to all its readers, so an administrator must choose that. */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { FormatSetting } from '../../protocol/format/format.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { JsonObject } from '../text/json.js'

export const SETTINGS: Readonly<Record<string, FormatSetting>> = {
  gated_models: {
    description:
      "Whether a remote repository shares its upstream's gated and private models with all its readers; refuse if not chosen",
    values: ['refuse', 'share'],
    isForAllTypes: true,
  },
}

export function isGated(info: JsonObject): boolean {
  return Boolean(info.gated || info.private)
}

export function requireSharing({ key, settings }: Pick<RepositoryRecord, 'key' | 'settings'>, name: string): void {
  if (settings?.gated_models !== 'share')
    throw gatedError(name, `An administrator can set gated_models of ${key} to share`)
}

export function notGranted(name: string): RegistryError {
  return gatedError(name, 'The account whose token this mirror uses has not been granted access')
}

function gatedError(name: string, advice: string): RegistryError {
  return new RegistryError('forbidden', `${name} is gated or private at the upstream. ${advice}`, { code: 'gated' })
}
