/** Go has no protocol for a remote cache. This is the one of `cairn cache go`: the output of an action under the action's id. */

import { type BuildTool, DURATION_HEADER } from '../../protocol/format/build-tool.js'

export const go: BuildTool = {
  name: 'go',
  entryAt: (path) => (/^[0-9a-f]{64}$/.test(path) ? { key: path } : undefined),
  keptHeaders: [DURATION_HEADER, 'x-go-output-id', 'x-go-time'],
  acceptsRefusedWrites: true,
}
