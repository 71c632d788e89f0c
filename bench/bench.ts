/**
 * The interface of a bench and of its results. A figure that misses its target is a valid result; an error means that something could not
 * be measured.
 */
import type { Rig } from './rig/rig.js'

export interface Bench {
  /** A single word, as typed after `npm run bench`. */
  name: string
  /** One sentence for the list of benches. */
  title: string
  run(context: Context): Promise<Row[]>
}

export interface Context {
  /** Closes everything that the bench starts. */
  rig: Rig
  /** Run shorter and with fewer pairs, to check that the bench works. */
  quick: boolean
  /** Include parts that take many minutes. */
  full: boolean
  /** Reports progress on the error stream. */
  say(sentence: string): void
}

export type Row = (Measured | Skipped) & {
  /** The part of a bench that can run alone. Published results have a paragraph for each. */
  section?: string
}

export interface Measured {
  what: string
  value: number
  unit: Unit
  /** The target; omitted if the figure is only informative. */
  must?: { be: 'at least' | 'at most' | 'below'; value: number }
  /** Raw figures by name, as measured. `ratio` has one figure for each pair, if the value is their median. */
  raw: Record<string, number[]>
  /** Notes for the reader, one sentence each. */
  notes: string[]
}

export interface Skipped {
  what: string
  skipped: string
}

export type Unit = 'x' | 'kB' | 'kB/s' | 'MiB' | 'ms' | 's' | '% of a core' | '/s'

export type RowVerdict = 'reached' | 'missed' | 'inconclusive' | 'shown' | 'skipped'

/** A result is inconclusive if this share of its pairs is on the other side of the aim. */
const DISSENT = 0.4

export function verdict(row: Row): RowVerdict {
  if ('skipped' in row) return 'skipped'
  if (!row.must) return 'shown'
  const { be, value: aim } = row.must
  const reaches = (value: number) => (be === 'at least' ? value >= aim : be === 'at most' ? value <= aim : value < aim)
  const reached = reaches(row.value)
  const { ratio: ratios = [] } = row.raw
  const dissenting = ratios.filter((ratio) => reaches(ratio) !== reached).length
  if (dissenting > 0 && dissenting >= DISSENT * ratios.length) return 'inconclusive'
  return reached ? 'reached' : 'missed'
}
