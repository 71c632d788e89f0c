/**
 * Makes the record of an upstream's build safe to pass on, since one bad record makes clients refuse its whole shard or index. The checks
 * are plain functions, because they run for each of a million records. Unknown fields pass as they are.
 */
import { isObject, type JsonObject } from '../text/json.js'

type FieldChecks = ReadonlyMap<string, (value: unknown) => boolean>

const isText = (value: unknown): value is string => typeof value === 'string'
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText)
const isWords = (value: unknown): boolean => isText(value) || isTexts(value)
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0
const isTime = (value: unknown): boolean => isCount(value) && value <= Date.UTC(9999, 0)
const isHex = (value: unknown, digits: number): boolean =>
  isText(value) && value.length === digits && /^[\da-fA-F]+$/.test(value)

/** Solving, verifying or installing depends on these fields, so a build with a bad one is left out. */
const ESSENTIAL: FieldChecks = new Map(
  Object.entries<(value: unknown) => boolean>({
    build: isText,
    build_number: isCount,
    depends: isTexts,
    constrains: isTexts,
    extra_depends: (value) => isObject(value) && Object.values(value).every(isTexts),
    flags: isTexts,
    features: isWords,
    track_features: isWords,
    noarch: (value) => value === 'python' || value === 'generic' || typeof value === 'boolean',
    python_site_packages_path: isText,
    sha256: (value) => isHex(value, 64),
    md5: (value) => isHex(value, 32),
  }),
)

/** A build can be used without these fields, so only a bad field is left out. */
const DESCRIPTIVE: FieldChecks = new Map(
  Object.entries<(value: unknown) => boolean>({
    license: isText,
    license_family: isText,
    subdir: isText,
    arch: isText,
    platform: isText,
    purls: isTexts,
    size: isCount,
    legacy_bz2_size: isCount,
    legacy_bz2_md5: (value) => isHex(value, 32),
    timestamp: isTime,
    indexed_timestamp: isTime,
  }),
)

/** These fields would lead clients past Cairn. */
const ADDRESSES: ReadonlySet<string> = new Set(['url', 'urls', 'channel', 'fn'])
/** An escaped backslash, a pair of surrogates, or a lone surrogate. */
const ESCAPE = /\\(?:\\|ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|(ud[89a-f][\da-f]{2}))/gi

/** Changes the record in place. `build` comes from the name of the file. Returns false if the build must be left out. */
export function cleanRecord(record: JsonObject, build: string): boolean {
  for (const field in record) {
    const value = record[field]
    // Clients copy an empty licence into their lock files, and fail for other empty texts.
    const isEmpty = value === null || (value === '' && !field.startsWith('license'))
    if (isEmpty || ADDRESSES.has(field) || DESCRIPTIVE.get(field)?.(value) === false) delete record[field]
    else if (ESSENTIAL.get(field)?.(value) === false) return false
  }
  if (Array.isArray(record.features)) record.features = record.features.join(' ')
  record.build ??= build
  record.build_number ??= 0
  record.depends ??= []
  return true
}

/** UTF-8 cannot encode a lone surrogate, so it becomes the replacement character, as invalid bytes do. */
export function withoutLoneSurrogates(json: string): string {
  return json.includes('\\u') ? json.replace(ESCAPE, (whole, lone?: string) => (lone ? '\ufffd' : whole)) : json
}
