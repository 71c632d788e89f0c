/** Reads the composer.json of an archive. Fields that Composer cannot load are refused, since they would break updates to other versions, too. */
import { z } from 'zod'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checked } from '../../protocol/runtime/reading/checked.js'
import { readDirectory, type ZipLimits } from '../archive/zip.js'
import { checkHeaders, readEntry } from '../archive/zip-content.js'
import { checkLinks } from '../archive/zip-links.js'
import { parseJson } from '../text/json.js'
import { isConstraint } from './constraint.js'
import { bytesWithMarks } from './json-marks.js'

const LIMITS: ZipLimits = {
  directory: 32 * 1024 * 1024,
  entries: 60_000,
  name: 4096,
  bytes: 16 * 1024 ** 3,
  ratio: 100,
  ratioFrom: 256 * 1024 * 1024,
  irregular: true,
}
const MAX_MANIFEST = 128 * 1024
const MAX_DEPTH = 100

/** PHP writes an empty object as an empty list. */
const mapOf = (value: z.ZodType): z.ZodType =>
  z
    .preprocess((given) => (Array.isArray(given) && given.length === 0 ? {} : given), z.record(z.string(), value))
    .nullish()
const text = z.string().nullish()
const texts = z.array(z.string()).nullish()
const links = mapOf(z.string().refine(isConstraint, 'is no version constraint'))

const manifestShape = z.looseObject({
  name: z.string(),
  version: text,
  type: text,
  time: text,
  'target-dir': text,
  keywords: texts,
  'include-path': texts,
  license: texts.or(text),
  bin: texts.or(text),
  abandoned: text.or(z.boolean()),
  require: links,
  'require-dev': links,
  conflict: links,
  replace: links,
  provide: links,
  suggest: mapOf(z.string()),
  autoload: mapOf(z.unknown()),
  'autoload-dev': mapOf(z.unknown()),
  'php-ext': mapOf(z.unknown()),
  archive: z.looseObject({ name: text, exclude: texts }).or(z.tuple([])).nullish(),
  extra: z
    .looseObject({ 'branch-alias': mapOf(z.string()) })
    .or(z.array(z.unknown()))
    .nullish(),
})

export type ComposerManifest = z.output<typeof manifestShape>

/** Throws `invalid`. */
export async function readManifest(bytes: Bytes, signal?: AbortSignal): Promise<ComposerManifest> {
  const entries = await readDirectory(bytes, LIMITS, signal)
  await checkHeaders(bytes, entries, signal)
  // Composer strips a folder only if nothing else is at the top.
  const names = entries.map(({ name }) => name).filter((name) => name !== '.DS_Store')
  const folder = `${names[0]?.split('/', 1)[0]}/`
  const isStripped = names.every((name) => name.startsWith(folder))
  await checkLinks(bytes, entries, isStripped ? 1 : 0, signal)
  const path = `${isStripped ? folder : ''}composer.json`
  const entry = entries.find(({ name, isIrregular }) => name === path && !isIrregular)
  if (!entry) throw invalidPackage('The archive has no composer.json, neither at its top nor in a single top folder')
  const document = parseJson(
    bytesWithMarks(await readEntry(bytes, entry, MAX_MANIFEST, signal)),
    'composer.json',
    10_000,
  )
  checkDecodable(document)
  const { data, problems } = checked(manifestShape, document)
  if (problems) throw invalidPackage(`composer.json is not valid: ${problems.join('; ')}`)
  return data
}

/** PHP refuses a whole document for one lone surrogate, or for deep nesting. */
function checkDecodable(value: unknown, depth = 0): void {
  if (depth > MAX_DEPTH) throw invalidPackage(`composer.json is nested more than ${MAX_DEPTH} levels deep`)
  if (typeof value === 'string' && /\p{Cs}/u.test(value))
    throw invalidPackage('composer.json has text that is not valid Unicode')
  if (typeof value === 'object' && value !== null)
    for (const part of Object.entries(value).flat()) checkDecodable(part, depth + 1)
}

function invalidPackage(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_package' })
}
