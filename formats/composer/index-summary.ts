/**
 * What Cairn keeps in memory of an upstream's packages.json, or of a file that it includes. The first line has the fields that tell where
 * things are. Each further line has one name, so that a name is found among a hundred thousand without parsing them.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn, stringsIn } from '../text/json.js'
import { listedPackages } from './listed-packages.js'
import { isName } from './path.js'

/** The fields that list names. */
type NameList = 'packages' | 'providers' | 'available-packages'

export const INDEX = "The upstream's list of packages"
const FIELDS = `metadata-url providers-lazy-url providers-url search security-advisories filter mirrors includes
  provider-includes available-package-patterns`.split(/\s+/)
const MOST_IN_FIELDS = 512 * 1024
const MOST_IN_NAMES = 16 * 1024 * 1024

/** Throws `invalid` and `too_large`. */
export function summarize(index: unknown): Buffer {
  if (!isObject(index)) throw new RegistryError('invalid', `${INDEX} is no object`)
  const { packages, providers } = index
  const listed = [...listedPackages(index).keys()]
  const available = stringsIn(index['available-packages'])
  const fields = JSON.stringify({
    ...Object.fromEntries(FIELDS.map((key) => [key, index[key]])),
    packages: Boolean(packages) || listed.length > 0,
    'available-packages': available.length > 0,
  })
  const lineOf = (list: NameList, name: string, hash = '') =>
    isName(name.toLowerCase()) ? `${prefixOf(list, name.toLowerCase())}${/^\w{1,128}$/.test(hash) ? hash : ''}` : ''
  const names = [
    ...listed.map((name) => lineOf('packages', name)),
    ...available.map((name) => lineOf('available-packages', name)),
    ...Object.entries(isObject(providers) ? providers : {}).map(([name, about]) =>
      lineOf('providers', name, hashIn(about, 'sha256')),
    ),
  ].join('')
  if (fields.length > MOST_IN_FIELDS) throw pastLimit(INDEX, MOST_IN_FIELDS, 'characters in addresses')
  if (names.length > MOST_IN_NAMES) throw pastLimit(INDEX, MOST_IN_NAMES, 'characters in names')
  return Buffer.from(`${fields}${names}\n`)
}

export function hashIn(about: unknown, hash: 'sha1' | 'sha256'): string {
  return stringIn(isObject(about) && about[hash])
}

export class IndexSummary {
  /** `packages` and `available-packages` only tell whether the index has them. */
  readonly fields: JsonObject
  readonly #bytes: Buffer

  constructor(summary: Uint8Array) {
    this.#bytes = Buffer.from(summary.buffer, summary.byteOffset, summary.byteLength)
    this.fields = fieldsIn(this.#lineFrom(0))
  }

  /** The hash that `providers` has for the name, or else ''. undefined: the list lacks the name. */
  find(list: NameList, name: string): string | undefined {
    const prefix = prefixOf(list, name)
    const at = this.#bytes.indexOf(prefix)
    return at < 0 ? undefined : this.#lineFrom(at + prefix.length)
  }

  /** The names in all lists. */
  names(): Set<string> {
    return new Set(this.#bytes.toString('latin1').match(/(?<=\n\w\w )\S+/g))
  }

  #lineFrom(start: number): string {
    return this.#bytes.toString('utf8', start, this.#bytes.indexOf('\n', start))
  }
}

function prefixOf(list: NameList, name: string): string {
  return `\n${list.slice(0, 2)} ${name} `
}
