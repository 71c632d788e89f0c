/**
 * Finds the packages in one blob, which is a layer of an image or a file of a package, within a budget, and lets requests be served in
 * between. Anything that could not be read is reported as a gap, never skipped silently. image-inventory.ts combines the layers.
 */
import { isZero } from '../../../formats/archive/tar-header.js'
import { spanOf } from '../../../formats/contents/span.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { ArchiveWalk, isUnreadable, sampleOf } from './archives.js'
import { containerIn, FileKinds, isProgram } from './file-kinds.js'
import { costsOfLayer, type LayerCosts, layerBudget, TEXT, textCostOf } from './image-budget.js'
import { type LayerFile, LayerFileReader } from './layer-files.js'
import type { LayerLink } from './links.js'
import { type ImageSystem, osvRelease } from './system.js'

/** Stored as JSON. Older versions of Cairn read `deleted`, `files` and `release`. */
export interface LayerContents {
  /** Paths of lower layers that this one deletes or replaces. One that ends with a slash stands for what is in that folder. */
  deleted: string[]
  files: LayerFile[]
  /** The links whose targets the layer does not have. A lower layer may have them. */
  links?: readonly LayerLink[]
  /** The distribution, if the layer has its file `os-release`. */
  system?: ImageSystem
  /** The distribution's name in OSV. */
  release?: string | undefined
  /** Why the layer was not read to its end. */
  problem?: string
  /** The cost of reading the layer. */
  costs?: LayerCosts
}

/** How a blob is read. With neither field, it is a whole layer. */
export interface BlobRole {
  /** The blob is a file of a package or of an artifact, with this name. */
  name?: string | undefined
  /** Only the targets of these links of upper layers are read, under the paths of the links. */
  links?: readonly LayerLink[] | undefined
}

/** Raise it whenever a reader finds something different. Layers, images and packages are then read again. */
const REVISION = 7

/** Identifies the current set of layer readers. Results that another set has produced are outdated. */
export function readersOf(formats: readonly Format[]): string {
  return [REVISION, ...formats.filter(({ installed }) => installed).map(({ name }) => name)].join(' ')
}

/** A layer that is damaged or over a limit has a `problem`, and what was found before it. */
export async function readLayer(
  bytes: Bytes,
  formats: readonly Format[],
  signal: AbortSignal,
  role: BlobRole = {},
): Promise<LayerContents> {
  const budget = layerBudget()
  const files = new LayerFileReader(budget, signal)
  const walk = new ArchiveWalk({ kinds: new FileKinds(formats), budget, files, signal }, [])
  const contents: LayerContents = { deleted: walk.entries.deleted, files: [] }
  try {
    await walkBlob(walk, bytes, role, signal)
    for (const { path, target } of walk.unresolved) budget.spend(TEXT, textCostOf(path) + textCostOf(target))
    contents.links = walk.unresolved
  } catch (error) {
    if (!isUnreadable(error)) throw error
    contents.problem = error.message.replaceAll('\0', '')
  } finally {
    files.close()
    await walk.close()
  }
  const { system } = walk.entries
  if (system) Object.assign(contents, { system, release: osvRelease(system) })
  return { ...contents, files: walk.entries.files, costs: costsOfLayer(budget) }
}

async function walkBlob(walk: ArchiveWalk, bytes: Bytes, role: BlobRole, signal: AbortSignal): Promise<void> {
  const span = spanOf(bytes)
  if (role.name !== undefined && role.links) {
    // A single file is no file system, so it has none of the targets.
    walk.unresolved = [...role.links]
    return
  }
  if (role.name === undefined) {
    const sample = await sampleOf(span, signal)
    const kind = containerIn(sample)
    if (kind && kind !== 'zip' && kind !== 'members' && kind !== 'foreign')
      return walk.addPacked(span, kind, 'layer', role.links)
    walk.unresolved = [...(role.links ?? [])]
    if (role.links) return
    // Tools such as oras push any file as a layer.
    if (!kind && !isProgram(sample) && !(await isEmptyArchive(bytes, signal)))
      throw new RegistryError('invalid', 'It is no archive')
  }
  await walk.addFile(role.name ?? 'layer', span)
  await walk.finish()
}

async function isEmptyArchive(bytes: Bytes, signal: AbortSignal): Promise<boolean> {
  for await (const chunk of bytes.read(undefined, signal)) if (!isZero(chunk)) return false
  return true
}
