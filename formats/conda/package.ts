/**
 * Reads what a package says about itself. A `.conda` is a zip archive with `info-*.tar.zst` and `pkg-*.tar.zst` in any order, and a
 * `.tar.bz2` has the folder `info/` among its files. Fields are checked strictly, because one bad record makes clients refuse a whole index.
 */
import { z } from 'zod'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { unpackStream } from '../../protocol/registry/kinds/unpack-list.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { checked } from '../../protocol/runtime/reading/checked.js'
import { type TarFile, TarReader } from '../archive/tar.js'
import { brokenArchive } from '../archive/tar-header.js'
import { readDirectory } from '../archive/zip.js'
import { readEntry, unpackOne } from '../archive/zip-content.js'
import { unpackZstd } from '../archive/zstd.js'
import { factsOf, fieldsIn, linksOf, textOr, textsIn } from '../text/facts.js'
import { isObject, parseJson } from '../text/json.js'
import { hasHugeNumber, isVersion } from './version.js'

const [INDEX, ABOUT] = ['info/index.json', 'info/about.json']
const [KIB, MIB] = [1024, 1024 * 1024]
const DOCUMENT_BYTES = 64 * KIB
/** An archive is unpacked to its end, or until it has given this much and its index. */
const CHECKED_BYTES = 16 * MIB
const MOST_UNPACKED_BYTES = 2048 * MIB
/** A thread takes longer to start than such an archive takes to unpack. */
const IN_PLACE = { packed: 128 * KIB, unpacked: MIB }
const ZIP_LIMITS = { directory: 64 * KIB, entries: 100, name: 1024, bytes: MIB * MIB, ratio: 100, ratioFrom: MIB }
const TAR_LIMITS = { entries: 1_000_000, name: 4096, isOnlyRead: true }

const text = z
  .string()
  .max(2000)
  .refine((value) => !/\p{Surrogate}/u.test(value), 'is not valid Unicode')
const texts = z.array(text.min(1)).max(2000)
const words = z.union([text, texts.transform((all) => all.join(' '))])
export const indexShape = z.object({
  name: text.regex(/^[a-z\d_][a-z\d_.-]*$/, 'must consist of small letters, digits, "_", "." and "-"'),
  version: text
    .refine(isVersion, 'is no version of conda')
    .refine((version) => !hasHugeNumber(version), 'has a number of more than 19 digits'),
  build: text,
  build_number: z.int().nonnegative().default(0),
  subdir: text.optional(),
  depends: texts.default([]),
  constrains: texts.optional(),
  extra_depends: z.record(text, texts).optional(),
  flags: texts.optional(),
  noarch: z.union([z.enum(['python', 'generic']), z.boolean()]).optional(),
  python_site_packages_path: text.optional(),
  features: words.optional(),
  track_features: words.optional(),
  license: text.optional(),
  license_family: text.optional(),
  timestamp: z.int().nonnegative().max(Date.UTC(9999, 0)).optional(),
})

export interface CondaPackage {
  index: z.output<typeof indexShape>
  about: VersionFacts
}

/** Throws `invalid` and `too_large`. */
export async function readPackage(file: string, bytes: Bytes, signal?: AbortSignal): Promise<CondaPackage> {
  const tar = file.endsWith('.conda') ? infoOf(bytes, signal) : unpackStream(file, bytes.read(undefined, signal))
  const documents = await documentsIn(tar, signal)
  const document = documents.get(INDEX)
  if (!document) throw brokenArchive(`has no ${INDEX}`)
  const fields = parseJson(document, INDEX)
  const given = Object.entries(isObject(fields) ? fields : {}).filter(([, value]) => value !== null && value !== '')
  const { data: index, problems } = checked(indexShape, Object.fromEntries(given))
  if (problems) throw new RegistryError('invalid', `${INDEX} is not valid: ${problems.join('; ')}`)
  const about = fieldsIn(documents.get(ABOUT)?.toString() ?? '')
  return {
    index,
    about: factsOf({
      description: textOr(about.summary) ?? textOr(about.description),
      authors: isObject(about.extra) ? textsIn(about.extra['recipe-maintainers']) : undefined,
      links: linksOf({ homepage: about.home, source: about.dev_url, documentation: about.doc_url }),
    }),
  }
}

/** Calls `visit` with the path of each file that the package installs. Throws `invalid` and `too_large`. */
export async function visitInstalled(
  file: string,
  bytes: Bytes,
  signal: AbortSignal,
  visit: (path: string) => void,
): Promise<void> {
  const entries = file.endsWith('.conda') ? await readDirectory(bytes, ZIP_LIMITS, signal) : undefined
  const [part, another] = entries?.filter(({ name }) => name.startsWith('pkg-') && name.endsWith('.tar.zst')) ?? []
  if (entries && (!part || another)) throw brokenArchive('must have one pkg-*.tar.zst')
  const packed = part ? unpackOne(bytes, part, signal) : bytes.read(undefined, signal)
  const reader = new TarReader({ file: ({ path }) => void visit(path), content: () => undefined }, TAR_LIMITS)
  let size = 0
  for await (const chunk of unpackStream(part?.name ?? file, packed)) {
    signal.throwIfAborted()
    reader.write(chunk)
    size += chunk.length
    if (size > MOST_UNPACKED_BYTES) throw pastLimit('The archive', MOST_UNPACKED_BYTES, 'unpacked bytes')
  }
  reader.end()
}

async function* infoOf(bytes: Bytes, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array, void, undefined> {
  const entries = await readDirectory(bytes, ZIP_LIMITS, signal)
  const named = (prefix: string) => entries.filter(({ name }) => name.startsWith(prefix) && name.endsWith('.tar.zst'))
  const [info, another] = named('info-')
  if (!info || another || named('pkg-').length !== 1)
    throw brokenArchive('must have one info-*.tar.zst and one pkg-*.tar.zst')
  const small = info.size <= IN_PLACE.packed ? await readEntry(bytes, info, info.size, signal) : undefined
  const whole = small && (await unpackZstd(small, IN_PLACE.unpacked).catch(() => undefined))
  yield* whole ? [whole] : unpackStream(info.name, unpackOne(bytes, info, signal))
}

async function documentsIn(
  tar: AsyncIterable<Uint8Array>,
  signal: AbortSignal | undefined,
): Promise<Map<string, Buffer>> {
  const documents = new Map<string, Buffer>()
  const pathOf = ({ path }: TarFile) => path.replace(/^\.\//, '')
  const wanted = (file: TarFile): number | undefined => {
    if (pathOf(file) !== INDEX) return pathOf(file) === ABOUT ? DOCUMENT_BYTES : undefined
    if (documents.has(INDEX)) throw brokenArchive(`has ${INDEX} twice`)
    if (file.size > DOCUMENT_BYTES) throw pastLimit(INDEX, DOCUMENT_BYTES, 'bytes')
    return file.size
  }
  const reader = new TarReader(
    { file: wanted, content: (file, bytes) => documents.set(pathOf(file), bytes) },
    TAR_LIMITS,
  )
  let size = 0
  for await (const chunk of tar) {
    signal?.throwIfAborted()
    reader.write(chunk)
    size += chunk.length
    if (size > CHECKED_BYTES && documents.has(INDEX)) return documents
    if (size > MOST_UNPACKED_BYTES)
      throw pastLimit(`The archive before ${INDEX}`, MOST_UNPACKED_BYTES, 'unpacked bytes')
  }
  reader.end()
  return documents
}
