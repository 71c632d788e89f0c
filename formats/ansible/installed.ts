/** Installed collections, as in the image of an execution environment, and packed ones. Each has its MANIFEST.json at its top. */
import type { InstalledFile, InstalledItems, InstalledPackage } from '../../protocol/format/installed.js'
import { textsIn } from '../text/facts.js'
import { objectInFile, unnamed } from '../text/installed.js'
import { isObject, stringIn } from '../text/json.js'
import { MANIFEST_BYTES } from './manifest.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /(?:^|\/)ansible_collections\/[^/]{1,200}\/[^/]{1,200}\/MANIFEST\.json$/,
    bytes: MANIFEST_BYTES,
    isWhole: true,
    read: (content, path, report) => {
      const found = collectionIn(content)
      return found ? [found] : unnamed(path, report)
    },
  },
  { path: /^MANIFEST\.json$/, within: /\.tar\.gz$/, bytes: MANIFEST_BYTES, isWhole: true, read: readPacked },
]

/** Other archives may have a file of the same name. */
function readPacked(content: Buffer): InstalledItems {
  const found = content.includes('"collection_info"') ? collectionIn(content) : undefined
  return found ? [{ ...found, isOfArchive: true }] : []
}

function collectionIn(manifest: Buffer): InstalledPackage | undefined {
  const { collection_info: info } = objectInFile(manifest)
  if (!isObject(info) || typeof info.namespace !== 'string' || typeof info.name !== 'string') return undefined
  const name = `${info.namespace}.${info.name}`
  return { package: name, version: stringIn(info.version), licences: textsIn(info.license) }
}
