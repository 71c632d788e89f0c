/** Settings files in YAML or JSON. The YAML parser reads both, and tells where each entry stands. */
import { isMap, isNode, isScalar, parseDocument, type YAMLMap } from 'yaml'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import {
  type EntrySpan,
  inserted,
  lineEndOf,
  malformed,
  type SettingsSyntax,
  startOfLine,
  withLine,
  without,
} from './syntax.js'

export const yaml: SettingsSyntax = { find, insert, remove }

export const json: SettingsSyntax = {
  ...yaml,
  find: (text, key) => {
    if (text.trim() !== '' && jsonIn(text) === undefined) throw malformed('JSON')
    return find(text, key)
  },
}

function find(text: string, key: readonly string[]): EntrySpan | undefined {
  const map = enclosing(text, key)
  if (key.length === 0) return spanOf(text, map, map)
  const pair = map?.items.find((one) => isScalar(one.key) && one.key.value === key.at(-1))
  return spanOf(text, pair?.key, pair?.value)
}

function insert(text: string, key: readonly string[], entry: string): string {
  const map = enclosing(text, key)
  const span = spanOf(text, map, map)
  if (!map || !span) return withLine(text, entry)
  if (!map.flow) return withLine(text, startOfLine(text, span.start) + entry, span.end)
  const first = spanOf(text, map.items[0]?.key, map)
  if (!first) return inserted(text, span.start + 1, entry)
  const indent = startOfLine(text, first.start)
  return inserted(text, first.start, `${entry},${indent.trim() === '' ? lineEndOf(text) + indent : ''}`)
}

/** Between braces, one of the commas next to the entry goes with it. */
function remove(text: string, { start, end }: EntrySpan): string {
  const comma = /^\s*,/.exec(text.slice(end))?.[0]
  if (comma) return without(text, { start, end: end + comma.length })
  const before = text.slice(0, start).trimEnd()
  const isLast = before.endsWith(',') && text.slice(end).trimStart().startsWith('}')
  return without(text, { start: isLast ? before.length - 1 : start, end })
}

function enclosing(text: string, key: readonly string[]): YAMLMap | undefined {
  const document = parseDocument(text)
  if (document.errors.length > 0) throw malformed('YAML or JSON')
  const node = document.getIn(key.slice(0, -1), true)
  return isMap(node) ? node : undefined
}

function spanOf(text: string, first: unknown, last: unknown): EntrySpan | undefined {
  if (!isNode(first) || !isNode(last) || !first.range || !last.range) return undefined
  return { start: first.range[0], end: text.slice(0, last.range[1]).trimEnd().length }
}
