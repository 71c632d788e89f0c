/** Chooses which files of a version are opened. A data set may have tens of thousands, and each costs a query even when it was read before. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import {
  type FiledVersion,
  type FilesOfVersion,
  type VersionFile,
  type VersionFilesParts,
  versionFiles,
} from '../../packages/repositories/version-files.js'
import { FileKinds, isData } from './file-kinds.js'
import type { PackageInImage } from './image-inventory.js'

export interface ChosenFiles {
  files: VersionFile[]
  /** A sentence for each reason why files that may hold packages are left out. */
  gaps: string[]
}

export const NO_FILE = 'No file of the version is stored here, so its contents are not known'

/** In a version with more files than this, those that are named like data are left alone, as they are inside an archive. */
const FEW_FILES = 1000
const MOST_FILES = 5000
const MOST_NAMED = 3
/** Weights of models and the records of data sets. */
const BULK = /\.(?:safetensors|gguf|onnx|h5|tflite|parquet|arrow|jsonl|ndjson|jpeg|webp|tiff?|wav|mp3|flac|ogg|mp4)$/i

/** A version without any stored file has a gap, since its record alone does not tell that it is empty. */
export async function chooseFiles(
  parts: VersionFilesParts & { formats: readonly Format[] },
  repository: RepositoryRecord,
  format: Format,
  version: FiledVersion,
): Promise<ChosenFiles> {
  const [found] = await versionFiles(parts, { repository, format }, [version])
  return chosenAmong(parts.formats, found)
}

/** Whether versions of the format have files that their own records do not name. */
export function hasFilesElsewhere({ versionFolder, parts }: Format): boolean {
  return versionFolder !== undefined || parts?.composition?.treeOf !== undefined
}

export function inFolder(folder: string, packages: PackageInImage[]): PackageInImage[] {
  return folder === '' ? packages : packages.map((one) => ({ ...one, place: folder + one.place }))
}

export async function chosenAmong(formats: readonly Format[], found: FilesOfVersion | undefined): Promise<ChosenFiles> {
  if (!found || found.stored.length === 0) return { files: [], gaps: [NO_FILE] }
  const { stored, absent } = found
  if (stored.length <= FEW_FILES && absent.length === 0) return { files: stored, gaps: [] }
  const kinds = new FileKinds(formats)
  const missing = await filtered(absent, (name) => kinds.suggestsPackages(name))
  const gaps = missing.length > 0 ? [`These files are not stored here: ${someOf(missing, MOST_NAMED)}`] : []
  if (stored.length <= FEW_FILES) return { files: stored, gaps }
  const likely = new Set(await filtered(stored, ({ name }) => kinds.suggestsPackages(name)))
  const files = [
    ...likely,
    ...(await filtered(stored, (one) => !likely.has(one) && !isData(one.name) && !BULK.test(one.name.slice(-24)))),
  ]
  if (files.length > MOST_FILES)
    gaps.push(`Only ${MOST_FILES} of the ${files.length} files that may hold packages are read`)
  return { files: files.slice(0, MOST_FILES), gaps }
}

async function filtered<T>(items: readonly T[], keeps: (item: T) => boolean): Promise<T[]> {
  const kept: T[] = []
  for (const item of items) {
    if (pace.isDue) await pace.rest()
    if (keeps(item)) kept.push(item)
  }
  return kept
}
