/** Finds the lines that differ between two texts. */
import { structuredPatch } from 'diff'
import { reader } from '../protocol/runtime/reading/reader.js'

/** `…` stands for lines that are the same in both texts. */
export interface ChangedLine {
  mark: '+' | '-' | ' ' | '…'
  /** In the old text for a removed line, otherwise in the new one. */
  number: number
  text: string
}

const AROUND = 3
const TIMEOUT_MS = 1000
const MAX_EDITS = 3000
/** Each level is indented further, so a deep value would grow a thousandfold. */
const MOST_LEVELS = 32

/** The input is the old text and then the new one. Of each line, `lineLength` characters are kept. undefined: they differ too much. */
export const readChangedLines = reader({
  module: new URL('./changed-lines.reader.js', import.meta.url),
  what: 'The pair of texts',
  mostBytes: 8 * 1024 * 1024,
  inPlaceBytes: 2048,
  read(bytes: Buffer, { oldBytes, lineLength }: { oldBytes: number; lineLength: number }): ChangedLine[] | undefined {
    const lines = changedLines(
      readable(bytes.toString('utf8', 0, oldBytes)),
      readable(bytes.toString('utf8', oldBytes)),
    )
    return lines?.map((line) => ({ ...line, text: line.text.slice(0, lineLength) }))
  },
})

/** JSON on a single line, such as the configuration of an image, gets a line for each value. */
function readable(text: string): string {
  if (!/^\s*[{[]/.test(text) || text.trimEnd().includes('\n')) return text
  try {
    const value: unknown = JSON.parse(text)
    return isDeeperThan(value, MOST_LEVELS) ? text : JSON.stringify(value, undefined, 2)
  } catch {
    return text
  }
}

function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(inner, levels - 1))
}

function changedLines(old: string, recent: string): ChangedLine[] | undefined {
  const options = { context: AROUND, timeout: TIMEOUT_MS, maxEditLength: MAX_EDITS, stripTrailingCr: true }
  const patch = structuredPatch('', '', old, recent, undefined, undefined, options)
  return patch?.hunks.flatMap(({ oldStart, newStart, lines }, i) => {
    const found: ChangedLine[] = i === 0 && newStart <= 1 ? [] : [{ mark: '…', number: 0, text: '' }]
    let [before, after] = [oldStart, newStart]
    for (const line of lines) {
      const [mark, text] = [line[0], line.slice(1)]
      if (mark === '+' || mark === ' ') found.push({ mark, number: after, text })
      if (mark === '-') found.push({ mark, number: before, text })
      if (mark === '+' || mark === ' ') after++
      if (mark === '-' || mark === ' ') before++
    }
    return found
  })
}
