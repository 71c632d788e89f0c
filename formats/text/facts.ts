/** Helpers for `Format.facts`: they read fields of any type without throwing, and leave out what a version does not say. */
import type {
  Layer,
  VersionDependency,
  VersionDependencyKind,
  VersionFacts,
  VersionLinks,
} from '../../protocol/format/facts.js'
import { isObject, type JsonObject, parseJson } from './json.js'

const MAX_TEXT = 10_000
const MAX_README = 256 * 1024
const MAX_LIST = 5000

/** The object in an entry; empty for anything else. */
export function fieldsIn(meta: string): JsonObject {
  try {
    const entry = meta === '' ? undefined : parseJson(meta)
    return isObject(entry) ? entry : {}
  } catch {
    return {}
  }
}

/** The trimmed text, or undefined for an empty one and for other types. */
export function textOr(value: unknown, most = MAX_TEXT): string | undefined {
  const text = typeof value === 'string' ? value.slice(0, most).trim() : ''
  return text === '' ? undefined : text
}

/** `VersionFacts.name`: the written name, unless it is the recorded one. */
export function spellingOf(written: unknown, recorded: string): string | undefined {
  return written === recorded ? undefined : textOr(written, 1024)
}

export function readmeOr(value: unknown): string | undefined {
  return textOr(value, MAX_README)
}

export function textsIn(value: unknown): string[] {
  const list = Array.isArray(value) ? value.slice(0, MAX_LIST) : []
  return list.map((one) => textOr(one)).filter((one) => one !== undefined)
}

export function objectsIn(value: unknown): JsonObject[] {
  return Array.isArray(value) ? value.slice(0, MAX_LIST).filter(isObject) : []
}

/** `Name <address>`, or the name or the address alone. */
export function personOf(value: unknown): string | undefined {
  if (!isObject(value)) return textOr(value)
  const [name, email] = [textOr(value.name), textOr(value.email)]
  return name !== undefined && email !== undefined ? `${name} <${email}>` : (name ?? email)
}

/**
 * An address that a browser can open, also for the notations that version control systems use (`git+https://…`, `git@host:path`,
 * `github:owner/name`). undefined: there is none.
 */
function linkOf(value: unknown): string | undefined {
  const text = textOr(value, 2000)
  if (text === undefined) return undefined
  const [, service, path] = /^(github|gitlab|bitbucket):([\w.-]+\/[\w.-]+)$/.exec(text) ?? []
  const [, host, place] = /^(?:git\+)?(?:ssh:\/\/)?\w+@([\w.-]+)[:/](.+)$/.exec(text) ?? []
  if (service !== undefined) return `https://${service}.${service === 'bitbucket' ? 'org' : 'com'}/${path}`
  const address =
    host === undefined
      ? text.replace(/^(?:scm:)?(?:git[+:])?(?:git|ssh|(https?)):\/\//, asWeb)
      : `https://${host}/${place}`
  const isGit = address !== text || address.endsWith('.git')
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (!url || !/^https?:$/.test(url.protocol) || url.username !== '' || url.password !== '') return undefined
  return isGit ? address.replace(/\.git(?=$|#)/, '') : address
}

function asWeb(_: string, scheme = 'https'): string {
  return `${scheme}://`
}

/** Leaves out what is undefined or empty. */
export function factsOf(facts: { [K in keyof VersionFacts]: VersionFacts[K] | undefined }): VersionFacts {
  const given = Object.entries(facts).filter(
    ([, value]) => value !== undefined && !(Array.isArray(value) && value.length === 0),
  )
  return Object.fromEntries(given)
}

/** undefined if there is no link at all. */
export function linksOf(links: { [K in keyof VersionLinks]: unknown }): VersionLinks | undefined {
  const given = Object.entries(links).flatMap(([name, value]) => {
    const link = linkOf(value)
    return link === undefined ? [] : [[name, link]]
  })
  return given.length === 0 ? undefined : Object.fromEntries(given)
}

const KEPT_TEXT = 2000
const KEPT_WORDS = 50
export const KEPT_DEPENDENCIES = 1000
export const KEPT_LAYERS = 1000

/**
 * The field of a version's entry that stores facts, for formats that read them from a file of the package. `decodeFacts` reads it. Long
 * texts and lists are cut, because every machine keeps the entry. The field is absent if there are no facts.
 */
export function encodeFacts(facts: VersionFacts): { about?: VersionFacts } {
  const { readme: _, description, keywords = [], authors = [], dependencies = [], layers = [], ...others } = facts
  const about = factsOf({
    ...others,
    description: description?.slice(0, KEPT_TEXT),
    keywords: keywords.slice(0, KEPT_WORDS),
    authors: authors.slice(0, KEPT_WORDS),
    dependencies: dependencies.slice(0, KEPT_DEPENDENCIES),
    layers: layers.slice(0, KEPT_LAYERS),
  })
  return Object.keys(about).length === 0 ? {} : { about }
}

const KINDS: ReadonlySet<unknown> = new Set<VersionDependencyKind>([
  'runtime',
  'development',
  'build',
  'optional',
  'peer',
])

/** Reads the facts that `encodeFacts` stored in an entry. */
export function decodeFacts(entry: JsonObject): VersionFacts {
  const about = isObject(entry.about) ? entry.about : {}
  return factsOf({
    name: textOr(about.name),
    description: textOr(about.description),
    licence: textOr(about.licence),
    keywords: textsIn(about.keywords),
    authors: textsIn(about.authors),
    links: isObject(about.links) ? linksOf(about.links) : undefined,
    dependencies: objectsIn(about.dependencies).filter(isDependency),
    platforms: textsIn(about.platforms),
    layers: objectsIn(about.layers).filter(isLayer),
  })
}

function isDependency(value: JsonObject): value is JsonObject & VersionDependency {
  const { name, range, kind } = value
  return typeof name === 'string' && typeof range === 'string' && KINDS.has(kind)
}

function isLayer(value: JsonObject): value is JsonObject & Layer {
  const { digest, size, mediaType } = value
  return typeof digest === 'string' && typeof size === 'number' && typeof mediaType === 'string'
}

/** For `Grammar.licence`: the licence that `encodeFacts` stored in an entry. */
export function storedLicence(meta: string): string | undefined {
  const { about } = fieldsIn(meta)
  return isObject(about) ? textOr(about.licence) : undefined
}
