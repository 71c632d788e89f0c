/**
 * The symbols of one stretch as edits of the base: insert some symbols, jump, copy some, and so on. Values of one kind compress best among
 * themselves, so each kind has a column. The lengths of the deflated columns come first, and then the columns.
 */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib'
import type { BasePage, BasePages } from './base-pages.js'
import { ColumnReader, ColumnWriter } from './column.js'
import type { SymbolMatch } from './long-matches.js'
import { damagedPatch, LENGTH, MOST_SYMBOLS } from './symbols.js'

/**
 * `pages` names the pages of the base that are used. An inserted symbol has its high byte in `kinds` and its low one in `literals`,
 * `lengths` or `others`; behind a length, it is a distance, with its high byte in `distances`. A single symbol that replaces one of the base
 * is in `changes`, as the difference, because many neighbours change by the same amount.
 */
const COLUMNS = [
  'pages',
  'inserts',
  'jumps',
  'copies',
  'changes',
  'kinds',
  'literals',
  'lengths',
  'distances',
  'others',
] as const
type EditColumns<Column> = Record<(typeof COLUMNS)[number], Column>

/** An honest patch needs far fewer pages for one stretch. */
const MOST_MISSES = 1024

export function encodeEdits(symbols: Uint16Array, matches: readonly SymbolMatch[], pages: BasePages): Uint8Array {
  const columns = columnsOf(() => new ColumnWriter())
  const used = new Set<BasePage>()
  let [done, shift] = [0, 0]
  for (const { at, from, length } of matches) {
    const isChange = at - done === 1 && from - at === shift
    columns.inserts.number(at - done)
    columns.jumps.signed(from - at - shift)
    columns.copies.number(length)
    if (isChange) columns.changes.signed((symbols[done] ?? 0) - pages.symbolAt(from - 1))
    else writeSymbols(columns, symbols, done, at)
    for (let end = from + length; end > from - Number(isChange);) {
      const page = pages.pageOf(end - 1)
      used.add(page)
      end = page.start
    }
    done = at + length
    shift = from - at
  }
  columns.inserts.number(symbols.length - done)
  writeSymbols(columns, symbols, done, symbols.length)
  for (const { start, mark } of [...used].sort((a, b) => a.start - b.start)) {
    columns.pages.number(start)
    columns.pages.number(mark)
  }
  const packed = COLUMNS.map((name) =>
    deflateRawSync(columns[name].bytes, { level: 4, strategy: constants.Z_FILTERED }),
  )
  const head = new ColumnWriter()
  for (const { length } of packed) head.number(length)
  return Buffer.concat([head.bytes, ...packed])
}

/** Returns the beginning of `into`, filled with the symbols. Throws `corrupt`. */
export function decodeEdits(edits: Uint8Array, pages: BasePages, into: Uint16Array): Uint16Array {
  const all = new ColumnReader(edits)
  const lengths = columnsOf(() => all.number())
  const columns = columnsOf((name) => new ColumnReader(inflated(all.take(lengths[name]))))
  const mostMisses = pages.misses + MOST_MISSES
  pages.known = []
  while (columns.pages.hasMore && pages.known.length < MOST_MISSES)
    pages.known.push({ start: columns.pages.number(), mark: columns.pages.number() })
  for (let done = 0, shift = 0; ;) {
    const at = done + columns.inserts.number()
    const length = columns.copies.hasMore ? columns.copies.number() : 0
    if (at + length > into.length || pages.misses > mostMisses) throw damagedPatch('a stretch takes too much work')
    const jump = length > 0 ? columns.jumps.signed() : undefined
    if (at - done === 1 && jump === 0) into[done] = pages.symbolAt(done + shift) + columns.changes.signed()
    else readSymbols(columns, into, done, at)
    if (jump === undefined) return into.subarray(0, at)
    shift += jump
    done = at + length
    pages.copy(at + shift, into, at, done)
  }
}

function writeSymbols(columns: EditColumns<ColumnWriter>, symbols: Uint16Array, start: number, end: number): void {
  for (let at = start; at < end; at++) {
    const symbol = symbols[at] ?? 0
    highColumn(columns, symbols, at).byte(symbol >> 8)
    lowColumn(columns, symbol >> 8).byte(symbol & 255)
  }
}

function readSymbols(columns: EditColumns<ColumnReader>, symbols: Uint16Array, start: number, end: number): void {
  for (let at = start; at < end; at++) {
    const high = highColumn(columns, symbols, at).byte()
    symbols[at] = (high << 8) | lowColumn(columns, high).byte()
  }
}

function highColumn<Column>(columns: EditColumns<Column>, symbols: Uint16Array, at: number): Column {
  return at > 0 && (symbols[at - 1] ?? 0) >> 8 === LENGTH >> 8 ? columns.distances : columns.kinds
}

function lowColumn<Column>(columns: EditColumns<Column>, high: number): Column {
  if (high === 0) return columns.literals
  return high === LENGTH >> 8 ? columns.lengths : columns.others
}

function columnsOf<Column>(make: (name: (typeof COLUMNS)[number]) => Column): EditColumns<Column> {
  return Object.fromEntries(COLUMNS.map((name) => [name, make(name)])) as EditColumns<Column>
}

function inflated(bytes: Uint8Array): Uint8Array {
  try {
    return inflateRawSync(bytes, { maxOutputLength: 2 * MOST_SYMBOLS })
  } catch {
    throw damagedPatch('a column cannot be unpacked')
  }
}
