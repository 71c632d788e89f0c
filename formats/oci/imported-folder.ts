/** Lists an OCI image layout that lies unpacked in a folder, as skopeo and oras write it, and as zot stores each image. */

import { posix } from 'node:path'
import {
  type FolderSupport,
  findingsIn,
  type ImportedTree,
  type TreeFolder,
} from '../../protocol/format/imported-folder.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { isObject, parseJson, stringIn } from '../text/json.js'
import { servedTree } from '../text/served-tree.js'
import { splitReference } from './bare-file.js'
import { isDigest } from './digest.js'
import { CONTAINERD_NAME, REF_NAME } from './image-archive.js'
import { imageFiles } from './image-inventory.js'
import { MANIFEST_LIMIT } from './manifest.js'
import { isName, manifestPath } from './name.js'

const LAYOUT_FILES = ['oci-layout', 'index.json']

export const folders: FolderSupport = {
  signs: [
    { in: ['tar'], name: /^(?:oci-layout|blobs\/sha256\/[0-9a-f]{64}|[0-9a-f]{64}(?:\/layer\.tar|\.json|\.tar))$/ },
  ],
  reader: (tree) => ({
    async *layout(folder) {
      if (!LAYOUT_FILES.every((wanted) => folder.files.some(({ name }) => name === wanted))) return
      yield* findingsIn(folder, layoutItems(tree, folder))
      folder.files = folder.files.filter(({ name }) => !LAYOUT_FILES.includes(name))
      folder.folders = folder.folders.filter((name) => name !== 'blobs')
    },
  }),
}

/** An image that the index does not name is called like its folder. Throws `invalid`. */
async function* layoutItems(tree: ImportedTree, { path }: TreeFolder): AsyncIterable<InventoryFile> {
  const own = (path.slice(0, -1) || tree.top).toLowerCase()
  const images = imagesIn(
    await tree.whole(`${path}index.json`, MANIFEST_LIMIT),
    isName(own) ? own : posix.basename(own),
  )
  const registry = servedTree(tree, (requested) => {
    const [, algorithm, hex] = /\/(?:blobs|manifests)\/(\w+):(\w+)$/.exec(requested) ?? []
    return hex === undefined ? undefined : `${path}blobs/${algorithm}/${hex}`
  })
  for (const [name, tags] of images) {
    const tagsAt = new Map([...tags].map(([digest, named]) => [manifestPath(name, digest), named]))
    for await (const file of imageFiles(registry, { name, as: name, references: [...tags.keys()] }))
      yield { ...file, location: file.location && registry.locate(file.location), tags: tagsAt.get(file.path) }
  }
}

/** The tags of each digest of each image. */
function imagesIn(index: Uint8Array, own: string): Map<string, Map<string, string[]>> {
  const document = parseJson(index, 'index.json')
  const listed = isObject(document) && Array.isArray(document.manifests) ? document.manifests.filter(isObject) : []
  const entries = listed.map(({ digest, annotations }) => {
    const said = isObject(annotations) ? stringIn(annotations[CONTAINERD_NAME] ?? annotations[REF_NAME]) : ''
    const { name, tag } = /[:/]/.test(said) ? splitReference(said) : { name: undefined, tag: said }
    return { digest: stringIn(digest), name, tag }
  })
  const names = new Set(entries.flatMap(({ name }) => name ?? []))
  const [usual = own] = names.size === 1 ? names : []
  const images = new Map<string, Map<string, string[]>>()
  for (const { digest, name = usual, tag } of entries.filter(({ digest }) => isDigest(digest))) {
    const tags = images.get(name) ?? new Map<string, string[]>()
    images.set(name, tags.set(digest, [...(tags.get(digest) ?? []), ...(tag ? [tag] : [])]))
  }
  return images
}
