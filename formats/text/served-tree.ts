/** Lets the inventory of a format read a part of a folder as if a web server served it. */
import type { ImportedTree } from '../../protocol/format/imported-folder.js'
import type { OtherRegistry } from '../../protocol/format/inventory.js'

const DOCUMENT_BYTES = 64 * 1024 * 1024

/** `pathOf`: the path in the tree for the decoded path of a request; undefined: there is none. */
export function servedTree(
  tree: ImportedTree,
  pathOf: (requested: string) => string | undefined,
  options: OtherRegistry['options'] = {},
): OtherRegistry & { locate(address: string | URL): string | undefined } {
  const url = new URL('file:///')
  const locate = (address: string | URL) => pathOf(decodeURIComponent(new URL(address, url).pathname.slice(1)))
  return {
    url,
    options,
    isNamed: true,
    requests: 1,
    locate,
    async document(address, request) {
      const path = locate(address)
      const file = path === undefined ? undefined : await tree.file(path)
      if (!file) return undefined
      const isHead = request?.method === 'HEAD'
      return {
        url: new URL(address, url),
        headers: new Map(isHead ? [['last-modified', file.modified]] : []),
        body: isHead ? Buffer.alloc(0) : await tree.whole(file.path, DOCUMENT_BYTES),
      }
    },
    stream: (address) => tree.read(locate(address) ?? ''),
  }
}
