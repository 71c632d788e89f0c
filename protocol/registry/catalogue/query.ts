/**
 * Parses what people type into a search box:
 *
 *     left-pad 1.2.3      left-pad@1.2.3     @scope/name      group:artifact      team/image
 *     licence:MIT         depends:left-pad   keyword:cli      property:stage=qa
 *     left-pad-1.2.3.tgz                     sha1:5b8a3a…, or any checksum alone
 */
import type { ClientSearch } from '../../format/client-search.js'

export interface CatalogueQuery {
  /** In lowercase. Each must occur in the name, the description or the keywords. */
  words: readonly string[]
  /** The version as people write it; undefined: the newest one. */
  version: string | undefined
  /** Globs, in lowercase. */
  licences: readonly string[]
  /** In lowercase. */
  keywords: readonly string[]
  /** Names of packages. */
  depends: readonly string[]
  /** `name` or `name=value`, in lowercase. */
  properties: readonly string[]
  /** Name of a file, without its folder. */
  file: string | undefined
  /** In lowercase hexadecimal: MD5, SHA-1, SHA-256 or SHA-512. */
  checksum: string | undefined
}

/** With what only the searches of package clients ask. */
export type EntryQuery = CatalogueQuery & Pick<ClientSearch, 'labelled' | 'accepts' | 'texts'>

const FIELD = /^(licen[cs]e|depends|keyword|property|file|version|name|sha1|sha256|sha512|md5|checksum):(.+)$/is
const CHECKSUM = /^(?:[0-9a-f]{32}|[0-9a-f]{40}|[0-9a-f]{64}|[0-9a-f]{128})$/i
const VERSION = /^v?\d+\.[\dA-Za-z][\w.+~-]*$/
/** A name, a version that begins with a digit, and an ending. */
const FILE = /^([\w.+-]+?)[-_.]v?(\d[^/]{0,255})\.(?:[a-z]{1,5}\d?|tar\.\w+)$/i
const MAX_TERMS = 20

export function parseQuery(text: string): CatalogueQuery {
  const terms = text.split(/\s+/).filter(Boolean).slice(0, MAX_TERMS)
  const fields = terms.map((term) => {
    const [, field, value = ''] = FIELD.exec(term) ?? []
    return {
      field: field?.toLowerCase().replace('license', 'licence') ?? '',
      value: field === undefined ? term : value,
    }
  })
  const valuesOf = (name: string) => fields.flatMap(({ field, value }) => (field === name ? [value] : []))
  const lower = (name: string) => valuesOf(name).map(lowercase)
  const words: string[] = []
  let [version] = valuesOf('version')
  let [file] = valuesOf('file')
  let [checksum] = ['checksum', 'sha256', 'sha1', 'sha512', 'md5'].flatMap(lower)
  for (const term of [...valuesOf('name'), ...valuesOf('')]) {
    const at = term.lastIndexOf('@')
    if (CHECKSUM.test(term)) checksum = term.toLowerCase()
    else if (VERSION.test(term) && words.length > 0) version = term
    else if (FILE.test(term)) file = term
    else if (at > 0 && at < term.length - 1) {
      words.push(lowercase(term.slice(0, at)))
      version = term.slice(at + 1)
    } else words.push(lowercase(term))
  }
  return {
    words: words.map(composed),
    version,
    licences: lower('licence'),
    keywords: lower('keyword').map(composed),
    depends: valuesOf('depends'),
    properties: lower('property'),
    file,
    checksum,
  }
}

/** Every character keeps its position. Only İ has a longer lowercase form, so it becomes a plain i. */
export function lowercase(text: string): string {
  return text.replaceAll('İ', 'i').toLowerCase()
}

/** A letter and its accent can be one character or two. Entries and queries have the first form. */
export function composed(text: string): string {
  return text.normalize('NFC')
}

/** What the name of a file says about the package that it belongs to, in lowercase. undefined: nothing. */
export function nameInFile(file: string): string | undefined {
  return FILE.exec(file)?.[1]?.toLowerCase()
}
