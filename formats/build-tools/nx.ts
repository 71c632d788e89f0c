/** The self-hosted remote cache of Nx. It fails a task on nearly every refusal, and on any other success than 200. */

import type { BuildTool } from '../../protocol/format/build-tool.js'

export const nx: BuildTool = {
  name: 'nx',
  entryAt(path) {
    const key = /^v1\/cache\/(\w{1,128})$/.exec(path)?.[1]
    return key === undefined ? undefined : { key, isNeverEmpty: true }
  },
  failsOnRefusal: true,
}
