/** Packages in `node_modules`, as npm, Yarn and pnpm lay them out. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { fieldsIn } from '../text/facts.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /(?:^|\/)node_modules\/(?:@[^/]+\/)?[^/]+\/package\.json$/,
    bytes: 1024 * 1024,
    read: (content) => {
      const { name, version } = fieldsIn(content.toString().replace(/^\uFEFF/, ''))
      return typeof name === 'string' && typeof version === 'string' ? [{ package: name, version }] : []
    },
  },
]
