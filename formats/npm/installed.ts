/** Packages in `node_modules`, as npm, Yarn and pnpm lay them out, applications outside of it, and copies inside other packages. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { personOf, textOr } from '../text/facts.js'
import { objectInFile, unnamed } from '../text/installed.js'
import { isObject } from '../text/json.js'

const INSTALLED = /(?:^|\/)node_modules\/(?:@[^/]+\/)?[^/]+\/package\.json$/
/** Tools such as Vite keep their caches in such folders. */
const OF_TOOL = /node_modules\/\.[^/]+\/package\.json$/
const SAMPLES = /\/(?:_{0,2}(?:tests?|fixtures?)_{0,2}|examples?|benchmarks?|templates?)\//

export const installed: readonly InstalledFile[] = [
  {
    path: /(?:^|\/)package\.json$/,
    bytes: 1024 * 1024,
    isWhole: true,
    read: (content, path, report) => {
      const { name, version = '', license, licenses, author, private: isPrivate } = objectInFile(content)
      if (typeof name !== 'string' || name === '' || typeof version !== 'string')
        return INSTALLED.test(path) && !OF_TOOL.test(path) ? unnamed(path, report) : []
      // Old packages have objects, and lists of alternatives.
      const choices = [license ?? licenses].flat().flatMap((one) => textOr(isObject(one) ? one.type : one) ?? [])
      const found = { package: name, version, licences: [choices.join(' OR ')], supplier: personOf(author) }
      return [version === '' || isUnpublished(path, isPrivate === true) ? { ...found, isUnpublished: true } : found]
    },
  },
]

/** Inside an installed or packed package, such a file may belong to a test or an entry point. Others often publish malware under its name. */
function isUnpublished(path: string, isPrivate: boolean): boolean {
  if (INSTALLED.test(path) || path === 'package/package.json') return false
  const start = path.startsWith('package/') ? 0 : path.lastIndexOf('node_modules/')
  return start >= 0 && (isPrivate || SAMPLES.test(path.slice(start)))
}
