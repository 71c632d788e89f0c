/**
 * Rebuilds the files of one repository that an export carries as patches, or leaves out because their bytes have crossed before. They wait
 * in the content store without names until their versions are published. A base comes from the same repository, here or in the export.
 */

import type { Bytes } from '../../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { PatchInput } from '../../../../protocol/stores/deltas/patches.js'
import {
  BY_DIGEST,
  type ExportedFile,
  type ExportHead,
  patchPlace,
} from '../../../../protocol/stores/export/manifest.js'
import { rebuiltFile } from '../../../../protocol/stores/export/rebuilt-file.js'
import type { RebuildStore } from '../../source.js'
import type { Tree } from '../folder/tree.js'
import type { SignedManifest } from './signed-manifest.js'

export interface RebuildParts {
  tree: Tree
  manifest: SignedManifest
  repository: string
  store: RebuildStore
  /** Opens a file that the export carries whole. */
  whole: (file: ExportedFile) => Promise<Bytes>
  signal: AbortSignal
}

export interface RebuiltFiles {
  byDigest: Map<string, Bytes>
  /** Why packages cannot be imported, by name. A package waits as a whole, so that no image appears without one of its layers. */
  heldBack: Map<string, string>
}

/** A file travels whole if its patch saved too little. An administrator may also bring it later, under its digest. */
export async function needsBase(tree: Tree, { base, sha256 }: ExportedFile): Promise<boolean> {
  if (!base || (await tree.file(`${BY_DIGEST}/${sha256}`))) return false
  return base.sha256 === sha256 || (await tree.file(patchPlace(base.sha256, sha256))) !== undefined
}

/** Throws `corrupt` if a patch does not give the signed bytes. */
export async function rebuildFiles(parts: RebuildParts): Promise<RebuiltFiles> {
  const { byDigest, heldBack }: RebuiltFiles = { byDigest: new Map(), heldBack: new Map() }
  const bases = new Set<string>()
  for await (const { file } of filesOf(parts)) if (file.base) bases.add(file.base.sha256)
  for await (const { file, owner } of filesOf(parts)) {
    try {
      if (file.base && (await needsBase(parts.tree, file)))
        byDigest.set(file.sha256, await rebuild(parts, file, file.base, byDigest))
      else if (bases.has(file.sha256)) byDigest.set(file.sha256, await parts.whole(file))
    } catch (error) {
      parts.signal.throwIfAborted()
      if (!(error instanceof RegistryError)) throw error
      const reason = `${parts.repository}/${file.path} cannot be rebuilt. ${error.message}. ${remedy(parts.manifest.head, file)}`
      if (error.kind === 'corrupt')
        throw new RegistryError('corrupt', `The export is refused: ${reason}`, { code: 'export_invalid' })
      // A whole file would not help against a quota or a limit.
      const lacksBytes = error.kind === 'missing' || error.kind === 'unavailable'
      if (!heldBack.has(owner)) heldBack.set(owner, lacksBytes ? reason : `${file.path}: ${error.message}`)
    }
  }
  return { byDigest, heldBack }
}

async function rebuild(
  { tree, store, signal }: RebuildParts,
  file: ExportedFile,
  base: NonNullable<ExportedFile['base']>,
  earlier: ReadonlyMap<string, Bytes>,
): Promise<Bytes> {
  const present = earlier.get(file.sha256) ?? (await store.find(file.sha256))
  if (present) return present
  const bytes = earlier.get(base.sha256) ?? (await store.find(base.sha256))
  if (!bytes) throw new RegistryError('missing', `Its base ${base.path} is not in the repository here`)
  return store.keep(
    rebuiltFile(file, asBase(bytes, base.path), tree.read(patchPlace(base.sha256, file.sha256)), signal),
    file.size,
  )
}

/** Damage to a base is no fault of the export, so it counts as a missing base. */
function asBase(bytes: Bytes, path: string): PatchInput {
  return {
    size: bytes.size,
    async *read(range, signal) {
      try {
        yield* bytes.read(range, signal)
      } catch (cause) {
        throw new RegistryError('missing', `Its base ${path} cannot be read here`, { cause })
      }
    },
  }
}

function remedy({ since }: ExportHead, { sha256 }: ExportedFile): string {
  const again = `Export again with --no-deltas${since ? ` and the same --since (${since.at})` : ''}`
  return `${again}, or put the whole file into this export as ${BY_DIGEST}/${sha256} and start another round`
}

async function* filesOf({ manifest, repository }: RebuildParts): AsyncIterable<{ file: ExportedFile; owner: string }> {
  for await (const line of manifest.linesOf(repository))
    if (line.kind === 'version') for (const file of line.files) yield { file, owner: line.part_of ?? line.package }
}
