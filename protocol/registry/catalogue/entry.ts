/**
 * What the catalogue knows about a package: the texts that a search looks at, from its newest version. They are kept as a line of fields
 * between tabs; what the package needs is a line of its own, which only searches for dependents read.
 */

import { readProperties } from '../../contract/records/properties.js'
import type { SearchedTexts } from '../../format/client-search.js'
import type { Format } from '../../format/format.js'
import { shownLicence } from '../../runtime/licences/normal.js'
import { newestOf } from './newest.js'
import { composed } from './query.js'
import type { ReadPackage } from './reader.js'

export interface CatalogueEntry extends SearchedTexts {
  /** The newest version, as people write it; '' if this machine does not know the versions. */
  version: string
  versions: number
  /** ISO 8601. Time of the last change. */
  modified: string
  /** ISO 8601; '' if it is not known. When the newest version was published. */
  published: string
  /** The name as its author wrote it, if that is another spelling. */
  written?: string | undefined
}

/** What the newest version of a package depends on. */
export interface CatalogueNeeds {
  name: string
  version: string
  needs: readonly (readonly [name: string, range: string])[]
}

/** Searches look at more of a description than lists show. */
const MAX_DESCRIPTION = 4000
const SHOWN_DESCRIPTION = 300
const MAX_WORD = 100
const MAX_WORDS = 50
/** In characters, all together. */
const MAX_LABELS = 8000
const MAX_NEEDS = 500

/** Lines of the catalogue. */
export interface DescribedPackage {
  texts: string
  needs: string | undefined
}

/** Returns undefined if the package has no versions to show. */
export function describePackage(
  { entry, versions }: ReadPackage,
  format: Format | undefined,
): DescribedPackage | undefined {
  const newest = newestOf(versions, format?.grammar)
  if (!newest) return undefined
  const facts = format?.facts?.(newest.record, entry) ?? {}
  const properties = new Set(
    versions.flatMap(({ record }) => Object.entries(readProperties(record.meta)).map((one) => one.join('='))),
  )
  const { name } = entry
  const needs = (facts.dependencies ?? []).filter(({ kind }) => kind !== 'development').slice(0, MAX_NEEDS)
  return {
    texts: writeEntry({
      name,
      version: newest.label,
      versions: versions.length,
      modified: lastPublish(entry.modified, versions),
      published: newest.record.publishedAt,
      licence: shownLicence(facts.licence ?? '').slice(0, MAX_WORD),
      keywords: (facts.keywords ?? []).slice(0, MAX_WORDS).map(composed),
      properties: [...properties].slice(0, MAX_WORDS),
      description: composed((facts.description ?? '').slice(0, MAX_DESCRIPTION)),
      labels: facts.labels ?? [],
      written: facts.name,
    }),
    needs:
      needs.length === 0
        ? undefined
        : [name, newest.label, ...needs.flatMap((one) => [one.name, one.range])].map(plain).join('\t'),
  }
}

/** The listing of an upstream changes for other reasons, too, or does not tell when. Its versions tell when they were published. */
function lastPublish(modified: string, versions: ReadPackage['versions']): string {
  const isListed = versions.every(({ record }) => record.files.every((file) => 'offered' in file))
  if (!isListed && Date.parse(modified) > 0) return modified
  const newestMs = versions.reduce((ms, { record }) => Math.max(ms, Date.parse(record.publishedAt) || 0), 0)
  return newestMs > 0 ? new Date(newestMs).toISOString() : ''
}

/** A package of which only the name is known. */
export function unknownEntry(name: string): CatalogueEntry {
  const nothing = { version: '', modified: '', published: '', licence: '', description: '' }
  return { name, versions: 0, keywords: [], properties: [], labels: [], ...nothing }
}

export function writeEntry(entry: CatalogueEntry): string {
  const { name, version, versions, modified, published, licence, keywords, properties, description, labels } = entry
  const words = (list: readonly string[], most = MAX_WORD) =>
    list.map((one) => one.slice(0, most).replaceAll(',', ' ')).join()
  const times = [writeTime(modified), writeTime(published)]
  return [
    name,
    version,
    String(versions),
    ...times,
    licence,
    words(keywords),
    words(properties),
    description,
    words(labels, MAX_LABELS).slice(0, MAX_LABELS),
    ...(entry.written && entry.written !== name ? [entry.written] : []),
  ]
    .map(plain)
    .join('\t')
}

/** The texts of an entry that a search compares, without the work for the others. */
export function readTexts(line: string): SearchedTexts {
  const [name = '', , , , , licence = '', keywords, properties, description = '', labels] = line.split('\t')
  return {
    name,
    licence,
    keywords: wordsIn(keywords),
    properties: wordsIn(properties),
    description,
    labels: wordsIn(labels),
  }
}

export function readEntry(line: string): CatalogueEntry {
  const [name = '', version = '', versions, modified, published, , , , , , written] = line.split('\t')
  const texts = readTexts(line)
  return {
    ...texts,
    name,
    version,
    versions: Number(versions),
    modified: readTime(modified) || readTime(published),
    published: readTime(published),
    description: texts.description.slice(0, SHOWN_DESCRIPTION),
    ...(written && { written }),
  }
}

/** When the package of an entry last changed. */
export function modifiedMs(line: string): number {
  return Number.parseInt(fieldOf(line, 3), 36) || 0
}

export function licenceOf(line: string): string {
  return fieldOf(line, 5)
}

/** Reads one field without taking the whole entry apart. */
function fieldOf(line: string, position: number): string {
  let at = 0
  for (let i = 0; i < position; i++) at = line.indexOf('\t', at) + 1
  return line.slice(at, line.indexOf('\t', at))
}

export function readNeeds(line: string): CatalogueNeeds {
  const [name = '', version = '', ...fields] = line.split('\t')
  const needs: [string, string][] = []
  for (let i = 0; i < fields.length; i += 2) needs.push([fields[i] ?? '', fields[i + 1] ?? ''])
  return { name, version, needs }
}

function wordsIn(field: string | undefined): string[] {
  return field ? field.split(',') : []
}

/** Milliseconds in base 36: short, because every search reads them. */
function writeTime(time: string): string {
  const ms = Date.parse(time)
  return Number.isNaN(ms) ? '' : ms.toString(36)
}

/** Formats write the beginning of 1970 for a time that they do not know. */
function readTime(text: string | undefined): string {
  return text && text !== '0' ? new Date(Number.parseInt(text, 36)).toISOString() : ''
}

/** Replaces tabs, line breaks and other control characters by spaces. */
function plain(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
  return /[\0-\x1f]/.test(text) ? text.replace(/[\0-\x1f]+/g, ' ') : text
}
