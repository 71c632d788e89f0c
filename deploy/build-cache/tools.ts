/** Describes the build tools for a cache at a machine of the fleet. */
import { realpathSync } from 'node:fs'
import { buildTools } from '../../formats/build-tools/clients.js'
import { clientRepository } from '../../protocol/format/client-settings.js'
import type { Home } from '../platform/home.js'
import { findProgram } from '../platform/programs.js'
import { built } from '../root.js'

export interface CacheTarget {
  site: string
  key: string
  token: string | undefined
  mayWrite: boolean
}

/** `folder`: that of the temporary files, or the user's home. */
export function toolsFor({ mayWrite, ...target }: CacheTarget, folder: string, home: Home) {
  const base = `${target.site}/cache/${target.key}`
  const reached = clientRepository({ ...target, base, isPublic: false, folder, platform: home.platform })
  return buildTools({ ...reached, mayWrite, program: [lastingNode(home), built('deploy/cairn.js')] })
}

/** Package managers keep Node.js in a folder for each version, but the link on the PATH outlives an upgrade. */
function lastingNode(home: Home): string {
  const found = findProgram('node', home)
  return found !== undefined && realpathSync(found) === process.execPath ? found : process.execPath
}
