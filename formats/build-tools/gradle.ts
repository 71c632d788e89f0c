/** Gradle's HTTP build cache. After one refused write, Gradle stops using the cache for the rest of the build. */

import type { BuildTool } from '../../protocol/format/build-tool.js'

export const gradle: BuildTool = {
  name: 'gradle',
  entryAt: (path) => (/^[0-9a-f]{32,128}$/.test(path) ? { key: path } : undefined),
}
