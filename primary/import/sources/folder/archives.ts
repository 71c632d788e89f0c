/** Tells the format of an archive whose ending several ecosystems use, by the names of the files in it (`FolderSupport.signs`). */
import { posix } from 'node:path'
import type { TgzLimits } from '../../../../formats/archive/gunzip.js'
import { readTarFiles } from '../../../../formats/archive/tar-files.js'
import { readDirectory, type ZipLimits } from '../../../../formats/archive/zip.js'
import type { Bytes } from '../../../../protocol/runtime/bytes.js'
import type { FormatWithImports } from '../known-formats.js'

export interface RecognizedArchive {
  format: string
  /** The path that the format needs. Default: the file's own. */
  path?: string
}

/** Only names are read, so these limits are as wide as those of the formats with the largest archives. */
const TAR_LIMITS: TgzLimits = {
  inflate: { bytes: 1024 ** 4, ratio: 1000, ratioFrom: 1024 ** 3 },
  tar: { entries: 100_000, name: 4096, links: 'inside' },
}
const ZIP_LIMITS: ZipLimits = {
  directory: 32 * 1024 * 1024,
  entries: 200_000,
  name: 4096,
  bytes: Number.POSITIVE_INFINITY,
  ratio: Number.POSITIVE_INFINITY,
  ratioFrom: Number.POSITIVE_INFINITY,
  irregular: true,
}

/** undefined: the file is no archive. */
export function archiveKind(name: string): 'tar' | 'zip' | undefined {
  if (/\.(?:tar|tar\.gz|tgz)$/.test(name)) return 'tar'
  return /\.(?:zip|[jwea]ar)$/.test(name) ? 'zip' : undefined
}

/** Throws `invalid` for a broken archive. */
export async function recognizeArchive(
  known: readonly FormatWithImports[],
  kind: 'tar' | 'zip',
  { name, bytes }: { name: string; bytes: Bytes },
): Promise<RecognizedArchive | undefined> {
  const signs = known
    .flatMap(({ format, imports }) =>
      (imports.folders?.signs ?? []).map((sign) => ({ doubt: 0, ...sign, format: format.name })),
    )
    .filter((sign) => sign.in.includes(kind) && name.endsWith(sign.ending ?? ''))
  if (kind === 'tar') return bySigns(signs, namesInTar(bytes))
  const names = (await readDirectory(bytes, ZIP_LIMITS)).map((entry) => entry.name)
  for (const { format, imports } of known) {
    const path = imports.folders?.pathOfZip?.(names)
    if (path !== undefined) return { format: format.name, path }
  }
  return bySigns(signs, names)
}

/** Stops reading at the first sign that is certain. */
async function bySigns(
  signs: readonly { name: RegExp; doubt: number; format: string }[],
  names: Iterable<string> | AsyncIterable<string>,
): Promise<RecognizedArchive | undefined> {
  let best: (typeof signs)[number] | undefined
  for await (const name of names) {
    for (const sign of signs) if ((!best || sign.doubt < best.doubt) && sign.name.test(name)) best = sign
    if (best?.doubt === 0) break
  }
  return best && { format: best.format }
}

async function* namesInTar(bytes: Bytes): AsyncIterable<string> {
  for await (const { path } of readTarFiles(bytes, TAR_LIMITS)) yield posix.normalize(path)
}
