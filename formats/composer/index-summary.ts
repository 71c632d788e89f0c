/**
 * What Cairn keeps in memory of an upstream's packages.json, or of a file that it includes. The first line has the fields that tell where
 * things are. Each further line has one name, so that a name is found among a hundred thousand without parsing them. The line of a
 * package has its entries, too: as JSON, or deflated and in base64 if they are long.
 */

import { promisify } from 'node:util'
import { deflateRawSync, inflateRaw } from 'node:zlib'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn, stringsIn } from '../text/json.js'
import { listedPackages } from './listed-packages.js'
import { isName } from './path.js'

/** The fields that list names. */
type NameList = 'packages' | 'providers' | 'available-packages'

export const INDEX = "The upstream's list of packages"
const FIELDS =
  `metadata-url providers-lazy-url providers-url providers-api search security-advisories filter mirrors includes
  provider-includes available-package-patterns minified`.split(/\s+/)
const MOST_IN_FIELDS = 512 * 1024
const MOST_IN_NAMES = 16 * 1024 * 1024
const MOST_UNPACKED = 4096

/** Throws `invalid` and `too_large`. */
export function summarize(index: unknown, withEntries: boolean): Buffer {
  if (!isObject(index)) throw new RegistryError('invalid', `${INDEX} is no object`)
  const { packages, providers } = index
  const listed = [...listedPackages(index)].filter(([name]) => isName(name))
  const available = stringsIn(index['available-packages'])
  const fields = JSON.stringify({
    ...Object.fromEntries(FIELDS.map((key) => [key, index[key]])),
    packages: Boolean(packages) || listed.length > 0,
    'available-packages': available.length > 0,
  })
  const lineOf = (list: NameList, name: string, hash = '') =>
    isName(name.toLowerCase()) ? `${prefixOf(list, name.toLowerCase())}${/^\w{1,128}$/.test(hash) ? hash : ''}` : ''
  const names = [
    ...available.map((name) => lineOf('available-packages', name)),
    ...Object.entries(isObject(providers) ? providers : {}).map(([name, about]) =>
      lineOf('providers', name, hashIn(about, 'sha256')),
    ),
  ].join('')
  if (fields.length > MOST_IN_FIELDS) throw pastLimit(INDEX, MOST_IN_FIELDS, 'characters in addresses')
  if (listed.reduce((sum, [name]) => sum + name.length, names.length) > MOST_IN_NAMES)
    throw pastLimit(INDEX, MOST_IN_NAMES, 'characters in names')
  const own = listed.map(([name, entries]) => prefixOf('packages', name) + (withEntries ? packed(entries) : ''))
  return Buffer.from(`${fields}${names}${own.join('')}\n`)
}

function packed(entries: readonly JsonObject[]): string {
  const text = JSON.stringify(entries)
  return text.length > MOST_UNPACKED ? deflateRawSync(text, { level: 1 }).toString('base64') : text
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

  /** The index as a document without other packages. */
  async excerpt(name: string): Promise<Buffer> {
    const line = this.find('packages', name) || '[]'
    const entries = line.startsWith('[') ? Buffer.from(line) : await promisify(inflateRaw)(Buffer.from(line, 'base64'))
    const fields = JSON.stringify({ ...this.fields, packages: undefined }).slice(0, -1)
    return Buffer.concat([Buffer.from(`${fields},"packages":{${JSON.stringify(name)}:`), entries, Buffer.from('}}')])
  }

  /** The rest of the name's line: its hash in `providers`, or its entries in `packages`. undefined: the list lacks the name. */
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
