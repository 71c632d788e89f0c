/**
 * Divides the index.yaml of another repository into its charts and their versions, with pauses. An index may have tens of megabytes, and a
 * YAML parser manages two a second, so the text is cut by its indentation: YAML demands that the inside of a value is indented more deeply
 * than its beginning. The cuts are looked for in Latin-1, which needs no decoding and has one character for each byte.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isOverBudget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject, parseLongJson } from '../text/json.js'
import type { YamlValue } from '../text/yaml.js'
import { readListedVersion, readWholeIndex } from './chart.reader.js'

const [BRACKET] = Buffer.from('[')
const READING = { client: 'indexes of charts' }
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/
/** An alias, or a list of entries in flow style. */
const UNCUTTABLE = /[:-] \*[\w-]+\r?$|: \[\s?\{/m

/** Each part is a JSON list, or the lines below the name. Throws `invalid`. */
export async function* chartsIn(index: Uint8Array): AsyncGenerator<readonly [name: string, part: Uint8Array]> {
  const head = bufferOf(index).toString('latin1', 0, 100)
  if (BYTE_ORDER_MARK.test(head)) return yield* chartsIn(index.subarray(3))
  if (head.trimStart().startsWith('{')) return yield* chartsInJson(index)
  const whole = bufferOf(index)
  const text = whole.toString('latin1')
  const start = /^entries:[^\S\n]*(?:\{\}[^\S\n]*)?(?:#.*)?\r?\n/m.exec(text)
  // Other tools than Helm write YAML that has to be read whole. If it is too large for that, each entry that can be cut out still counts.
  const json =
    (!start || UNCUTTABLE.test(text)) && (await readWholeIndex(index, undefined, READING).catch(nullIfUnreadable))
  if (json) return yield* chartsInJson(Buffer.from(json))
  if (!start) throw noIndex()
  const offset = start.index + start[0].length
  const [bytes, rest] = [whole.subarray(offset), text.slice(offset)]
  const [, indent] = /^(?:[^\s#]|( +)(?=[^\s#-]))/m.exec(rest) ?? []
  if (indent === undefined) return
  // A line without indentation ends the entries.
  const heads = new RegExp(`^(?:[^\\s#]| {${indent.length}}(?=[^\\s#-])(.+?):(?=\\s).*\\r?\\n?)`, 'gm')
  for (let head = heads.exec(rest); head?.[1] !== undefined;) {
    const [name, from] = [Buffer.from(head[1], 'latin1').toString(), heads.lastIndex]
    if (pace.isDue) await pace.rest()
    head = heads.exec(rest)
    yield [name.replace(/^(['"])(.*)\1$/, '$2'), bytes.subarray(from, head?.index)]
  }
}

async function* chartsInJson(index: Uint8Array): AsyncGenerator<readonly [name: string, part: Uint8Array]> {
  const document = await parseLongJson(index, 'The index')
  // Helm takes an index without entries for an empty one.
  const entries = isObject(document) ? (document.entries ?? (document.apiVersion === 'v1' && {})) : undefined
  if (!isObject(entries)) throw noIndex()
  for (const [name, versions] of Object.entries(entries)) {
    const texts: string[] = []
    for (const version of Array.isArray(versions) ? versions : []) {
      if (pace.isDue) await pace.rest()
      texts.push(JSON.stringify(version))
    }
    yield [name, Buffer.from(`[${texts.join()}]`)]
  }
}

/** The versions in the part of a chart. One that cannot be read is null, and Helm skips those. */
export async function* versionsIn(part: Uint8Array): AsyncGenerator<YamlValue> {
  if (part[0] === BRACKET) {
    const versions = await parseLongJson(part, 'The index')
    for (const version of Array.isArray(versions) ? versions : []) {
      if (pace.isDue) await pace.rest()
      yield asTexts(version)
    }
    return
  }
  const text = bufferOf(part).toString('latin1')
  const [dash] = /^ *-(?=\s)/m.exec(text) ?? []
  if (dash === undefined) return
  const dashes = new RegExp(`^ {${dash.length - 1}}-(?=\\s)`, 'gm')
  for (let item = dashes.exec(text); item;) {
    const from = dashes.lastIndex
    item = dashes.exec(text)
    const version = Buffer.concat([Buffer.alloc(dash.length, ' '), part.subarray(from, item?.index)])
    yield await readListedVersion(version, undefined, READING).catch(nullIfUnreadable)
  }
}

function nullIfUnreadable(error: unknown): null {
  if (isOverBudget(error) || (error instanceof RegistryError && error.kind === 'invalid')) return null
  throw error
}

function asTexts(value: unknown): YamlValue {
  if (Array.isArray(value)) return value.map(asTexts)
  if (isObject(value)) return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, asTexts(each)]))
  return value === null || value === undefined ? null : String(value)
}

function bufferOf({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength)
}

function noIndex(): RegistryError {
  return new RegistryError('invalid', 'The document is no index of charts')
}
