/** Packages in `node_modules`, as npm, Yarn and pnpm lay them out, and applications outside of it. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { personOf, textOr } from '../text/facts.js'
import { objectInFile } from '../text/installed.js'
import { isObject } from '../text/json.js'

export const installed: readonly InstalledFile[] = [
  {
    // Deeper inside an installed package, such a file belongs to a test or an entry point.
    path: /(?:^|\/)node_modules\/(?:@[^/]+\/)?[^/]+\/package\.json$|^(?!(?:.*\/)?node_modules\/)(?:.*\/)?package\.json$/,
    bytes: 1024 * 1024,
    isWhole: true,
    read: (content) => {
      const { name, version, license, licenses, author } = objectInFile(content)
      if (typeof name !== 'string' || typeof version !== 'string') return []
      // Old packages have objects, and lists of alternatives.
      const choices = [license ?? licenses].flat().flatMap((one) => textOr(isObject(one) ? one.type : one) ?? [])
      return [{ package: name, version, licences: [choices.join(' OR ')], supplier: personOf(author) }]
    },
  },
]
