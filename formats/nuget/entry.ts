/**
 * The record (`meta`) of a version: the fields of its catalog entry in the registration documents, without URLs of this registry. The same
 * form is used for versions that were published here and for those of an upstream.
 */
import { isObject, type JsonObject, parseJson, stringIn, stringsIn } from '../text/json.js'
import { versionsIn } from './range.js'
import { isPrerelease, needsSemver2, type ParsedVersion, parseVersion } from './version.js'

export interface DependencyGroup {
  /** Absent: for every framework. */
  targetFramework?: string
  dependencies: { id: string; range: string }[]
}

export interface EntryFields extends JsonObject {
  tags: string[]
  packageTypes: { name: string }[]
  dependencyGroups: DependencyGroup[]
}

export interface PackageEntry extends EntryFields {
  /** The author's spelling. */
  id: string
  /** With build metadata. It is normalised, unless an upstream spells it otherwise. */
  version: string
  /** Unlisted versions can be restored, and are not shown in searches. */
  listed: boolean
  /** An upstream of version 2 calls a lower version its latest one. */
  isPassedOver?: boolean
  passedProperties?: PassedProperties
}

/** What an upstream of version 2 says beyond the fields of version 3, such as the state of Chocolatey's moderation. Feeds pass it on. */
export type PassedProperties = Record<string, { type: string; value: string }>

/** What a client can read and wants to see. */
export interface ClientView {
  prerelease: boolean
  semver2: boolean
}

/** Leaves out the fields that JSON-LD needs ('@id', '@type'), at any depth: they are URLs of the registry that an entry came from. */
export function writeEntry(entry: PackageEntry): string {
  return JSON.stringify(entry, (key, value: unknown) => (key.startsWith('@') ? undefined : value))
}

export function readEntry(meta: string): PackageEntry {
  const kept = parseJson(meta, 'A stored entry')
  const fields = isObject(kept) ? kept : {}
  return {
    ...readFields(fields),
    id: stringIn(fields.id),
    version: stringIn(fields.version),
    listed: fields.listed !== false,
  }
}

/** Copies the fields, with those that are read here in their right form. */
export function readFields(fields: JsonObject): EntryFields {
  return {
    ...fields,
    tags: typeof fields.tags === 'string' ? fields.tags.split(/\s+/).filter(Boolean) : stringsIn(fields.tags),
    packageTypes: objects(fields.packageTypes).map(({ name }) => ({ name: stringIn(name) })),
    dependencyGroups: objects(fields.dependencyGroups).map(({ targetFramework, dependencies }) => ({
      ...(typeof targetFramework === 'string' && targetFramework !== '' ? { targetFramework } : {}),
      dependencies: objects(dependencies).map(({ id, range }) => ({ id: stringIn(id), range: stringIn(range) })),
    })),
  }
}

export function isVisible({ listed, ...entry }: PackageEntry, view: ClientView): boolean {
  return listed && sees(view, kindOf(entry))
}

/** Which clients can use a version: 'stable', 'prerelease', and the same with '2' for those that need semantic versioning 2. */
export type VersionKind = 'stable' | 'prerelease' | 'stable2' | 'prerelease2'

const KINDS: readonly string[] = ['stable', 'prerelease', 'stable2', 'prerelease2'] satisfies VersionKind[]

export function isKind(text: string): text is VersionKind {
  return KINDS.includes(text)
}

export function sees({ prerelease, semver2 }: ClientView, kind: VersionKind): boolean {
  return (prerelease || !kind.startsWith('prerelease')) && (semver2 || !kind.endsWith('2'))
}

export function kindOf({ version, dependencyGroups }: Pick<PackageEntry, 'version' | 'dependencyGroups'>): VersionKind {
  const own = parseVersion(version)
  const wanted = dependencyGroups.flatMap(({ dependencies }) => dependencies.flatMap(({ range }) => versionsIn(range)))
  const all: ParsedVersion[] = own ? [own, ...wanted] : wanted
  const stability = own && isPrerelease(own) ? 'prerelease' : 'stable'
  return all.some(needsSemver2) ? `${stability}2` : stability
}

/** The licence as an SPDX expression, or the URL of its text. */
export function licenceOf(meta: string): string {
  return meta === '' ? '' : licenceIn(readEntry(meta))
}

export function licenceIn({ licenseExpression, licenseUrl }: JsonObject): string {
  const url = stringIn(licenseUrl)
  const expression = SPDX.exec(url)?.[1]
  if (stringIn(licenseExpression) !== '' || DEPRECATED.test(url)) return stringIn(licenseExpression)
  return expression === undefined ? url : decodeURIComponent(expression)
}

/** Packages with a licence file have this URL, for older clients. */
const DEPRECATED = /^https:\/\/aka\.ms\/deprecateLicenseUrl$/i
/** Packages with a licence expression have such a URL, for older clients. */
const SPDX = /^https:\/\/licenses\.[a-z.]+\/((?:[\w.+()-]|%[2-7][\da-f])+)$/i

function objects(value: unknown): JsonObject[] {
  return Array.isArray(value) ? value.filter(isObject) : []
}
