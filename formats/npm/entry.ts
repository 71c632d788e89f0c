/**
 * The stored form of a version's manifest. The order of its fields lets a packument be joined from text without parsing it: the
 * abbreviated form is a prefix of the full one, and URLs are completed by inserting the base URL.
 *
 *     {"dist":{"tarball":"name/-/name-1.0.0.tgz",          <- the base URL is inserted before the path
 *      "attestations":{"url":"-/npm/v1/attestations/…",…}, <- here as well, if there are attestations
 *      …},"name":…,"version":…,"dependencies":…,           <- the fields of the abbreviated form
 *      "_id":"name@1.0.0",                                 <- the abbreviated form ends before this field
 *      …}                                                  <- all other fields, as published
 */
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'

/** Fields that the registry sets itself, replacing those of the client. */
export interface Facts {
  /** Path, relative to the repository. */
  tarball: string
  shasum: string
  integrity: string
  fileCount: number
  unpackedSize: number
  /** The path is relative to the repository. `predicateType` is that of the first attestation. */
  attestations?: { path: string; predicateType: string }
}

/** The field of `dist` with the upstream's own name for the tarball, if other-paths.ts leads from that name to the tarball's path. */
export const SPELLED = '_file'

const MOST_FIELDS = 2000
/** Every node applies an entry, and every packument and page of the package reads it. */
export const ENTRY_BYTES = 256 * 1024

/** For objects from outside that are copied field by field, which takes seconds for very many. Throws `too_large`. */
export function checkFields(what: string, ...values: unknown[]): void {
  if (values.some((value) => isObject(value) && Object.keys(value).length > MOST_FIELDS))
    throw pastLimit(what, MOST_FIELDS, 'fields')
}

/**
 * Returns the manifest as it is stored. Its name and version must have been checked. Signatures of another registry are left out.
 * Throws `too_large`.
 */
export function writeEntry(entry: JsonObject, facts: Facts): string {
  const { tarball, shasum, integrity, fileCount, unpackedSize, attestations } = facts
  const sent = isObject(entry.dist) ? entry.dist : {}
  const { signatures: _s, 'npm-signature': _n, attestations: _a, tarball: _t, ...kept } = sent
  const dist = {
    tarball,
    ...(attestations && {
      attestations: { url: attestations.path, provenance: { predicateType: attestations.predicateType } },
    }),
    ...kept,
    shasum,
    integrity,
    fileCount,
    unpackedSize,
  }
  return orderEntry(withoutBulk({ ...entry, dist }))
}

/**
 * Leaves out the largest fields until the entry fits. The `exports` of a package of icons can have megabytes, and installers read them from
 * the tarball. Throws `too_large`.
 */
export function withoutBulk(entry: JsonObject): JsonObject {
  if (JSON.stringify(entry).length < ENTRY_BYTES / 2) return entry
  const sizes = Object.keys(entry).map((field) => ({ field, size: JSON.stringify([field, entry[field]]).length }))
  let total = sizes.reduce((sum, { size }) => sum + size, 0)
  const kept = { ...entry }
  for (const { field, size } of sizes.sort((a, b) => b.size - a.size)) {
    if (total <= ENTRY_BYTES) break
    if (NEEDED.has(field) || size < 1024) continue
    delete kept[field]
    total -= size
  }
  if (total > ENTRY_BYTES) throw pastLimit('The manifest of the version', ENTRY_BYTES, 'bytes')
  return kept
}

/** Returns a manifest as text, with its fields in the order for storage. */
export function orderEntry(entry: JsonObject): string {
  const { dist, name, version, _id: _, ...others } = entry
  const short: JsonObject = {}
  const rest: JsonObject = {}
  for (const field of SHORT) if (Object.hasOwn(others, field)) short[field] = others[field]
  for (const [field, value] of Object.entries(others)) if (!SHORT_SET.has(field)) rest[field] = value
  const id = `${String(name)}@${String(version)}`
  const first = fields(short)
  // A dependency named "_id" can look like the end of the abbreviated form. Such a manifest is stored in another order, by which readers
  // recognise that they have to parse it.
  // The same goes for a tarball that the upstream spells otherwise.
  const isParsed = first.includes(endMark(id)) || (isObject(dist) && SPELLED in dist)
  const head = isParsed ? { name, dist, version } : { dist, name, version }
  return `{${[fields(head), first, fields({ _id: id }), fields(rest)].filter((text) => text !== '').join(',')}}`
}

/** Omits the braces, so that objects can be joined as text. */
function fields(object: JsonObject): string {
  return JSON.stringify(object).slice(1, -1)
}

/** Returns functions that render stored manifests for a client that uses the repository at `base` (no trailing slash). */
export function entriesAt(base: string): {
  full: (meta: string) => string
  short: (meta: string, id: string) => string
} {
  const prefix = `${JSON.stringify(base).slice(1, -1)}/`
  const full = (meta: string): string => {
    if (!meta.startsWith(OPENING)) return JSON.stringify(complete(meta, base))
    const end = meta.indexOf('"', OPENING.length) + 1
    if (!meta.startsWith(ATTESTATIONS, end)) return OPENING + prefix + meta.slice(OPENING.length)
    const url = end + ATTESTATIONS.length
    return OPENING + prefix + meta.slice(OPENING.length, url) + prefix + meta.slice(url)
  }
  const short = (meta: string, id: string): string => {
    const end = meta.startsWith(OPENING) ? meta.indexOf(endMark(id)) : -1
    if (end > 0) return full(`${meta.slice(0, end)}}`)
    return JSON.stringify(abbreviate(complete(meta, base)))
  }
  return { full, short }
}

/** Parses a stored manifest. Its URLs are still relative paths. An unreadable manifest gives an empty object. */
export function readEntry(meta: string): JsonObject {
  const entry = parseJson(meta, 'A stored entry')
  return isObject(entry) ? entry : {}
}

/** The fields of npm's abbreviated form, and others that installers read, in the order in which they are stored. */
const SHORT = [
  'deprecated',
  'dependencies',
  'optionalDependencies',
  'devDependencies',
  'peerDependencies',
  'peerDependenciesMeta',
  'bundleDependencies',
  'bundledDependencies',
  'acceptDependencies',
  'bin',
  'directories',
  'engines',
  'os',
  'cpu',
  'libc',
  '_hasShrinkwrap',
  'hasInstallScript',
  'funding',
]
const SHORT_SET = new Set(SHORT)
/** What installers and the registry itself read. */
const NEEDED = new Set([...SHORT, 'dist', 'scripts', 'license', 'licenses', 'publishConfig'])
const OPENING = '{"dist":{"tarball":"'
const ATTESTATIONS = ',"attestations":{"url":"'

function endMark(id: string): string {
  return `,"_id":${JSON.stringify(id)}`
}

/**
 * Parses the manifest, for the rare case that it is stored in another order: because of a dependency named "_id", or because of numeric field
 * names in `dist`, which JavaScript always puts first.
 */
function complete(meta: string, base: string): JsonObject {
  const entry = readEntry(meta)
  const { [SPELLED]: file, ...dist } = isObject(entry.dist) ? entry.dist : {}
  const { attestations } = dist
  const path = String(dist.tarball)
  const shown = typeof file === 'string' ? path.slice(0, path.lastIndexOf('/') + 1) + file : path
  const completed: JsonObject = { ...dist, tarball: `${base}/${shown}` }
  if (isObject(attestations)) completed.attestations = { ...attestations, url: `${base}/${String(attestations.url)}` }
  return { ...entry, dist: completed }
}

function abbreviate(entry: JsonObject): JsonObject {
  const fields = ['dist', 'name', 'version', ...SHORT].filter((field) => Object.hasOwn(entry, field))
  return Object.fromEntries(fields.map((field) => [field, entry[field]]))
}
