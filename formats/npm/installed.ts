/** Packages in `node_modules`, as npm, Yarn and pnpm lay them out, applications outside of it, and copies inside other packages. */
import type { InstalledFile, InstalledItems, ReportGap } from '../../protocol/format/installed.js'
import { personOf, textOr } from '../text/facts.js'
import { objectInFile, unnamed } from '../text/installed.js'
import { isObject } from '../text/json.js'

const INSTALLED = /(?:^|\/)node_modules\/(?:@[^/]+\/)?[^/]+\/package\.json$/i
const PACKED = /^package\/package\.json$/i
/** Tools such as Vite keep their caches in such folders. */
const OF_TOOL = /node_modules\/\.[^/]+\/package\.json$/i
const SAMPLES = /\/(?:_{0,2}(?:tests?|fixtures?)_{0,2}|examples?|benchmarks?|templates?)\//

const MANIFEST = { bytes: 1024 * 1024, isWhole: true, read: readManifest } as const

export const installed: readonly InstalledFile[] = [
  { path: /(?:^|\/)package\.json$/, ...MANIFEST },
  // The file systems of Windows and macOS ignore case. Elsewhere than in these places, such a file is rarely one of npm's.
  { path: INSTALLED, ...MANIFEST },
  { path: PACKED, ...MANIFEST },
]

function readManifest(content: Buffer, path: string, report: ReportGap): InstalledItems {
  const { name, version = '', license, licenses, author, private: isPrivate } = objectInFile(content)
  if (typeof name !== 'string' || name === '' || typeof version !== 'string')
    return INSTALLED.test(path) && !OF_TOOL.test(path) ? unnamed(path, report) : []
  // Old packages have objects, and lists of alternatives.
  const choices = [license ?? licenses].flat().flatMap((one) => textOr(isObject(one) ? one.type : one) ?? [])
  const found = { package: name, version, licences: [choices.join(' OR ')], supplier: personOf(author) }
  return [version === '' || isUnpublished(path, isPrivate === true) ? { ...found, isUnpublished: true } : found]
}

/** Inside an installed or packed package, such a file may belong to a test or an entry point. Others often publish malware under its name. */
function isUnpublished(path: string, isPrivate: boolean): boolean {
  if (INSTALLED.test(path) || PACKED.test(path)) return false
  const start = path.startsWith('package/') ? 0 : path.lastIndexOf('node_modules/')
  return start >= 0 && (isPrivate || SAMPLES.test(path.slice(start)))
}
