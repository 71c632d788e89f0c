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

export type Row = Measured | Skipped

export interface Measured {
  what: string
  value: number
  unit: Unit
  /** The target; omitted if the figure is only informative. */
  must?: { be: 'at least' | 'at most' | 'below'; value: number }
  /** Raw figures by name, as measured. */
  raw: Record<string, number[]>
  /** Notes for the reader, one sentence each. */
  notes: string[]
}

export interface Skipped {
  what: string
  skipped: string
}

export type Unit = 'x' | 'kB' | 'MiB' | 'ms' | 's' | '% of a core' | '/s'

export type RowVerdict = 'reached' | 'missed' | 'shown' | 'skipped'

export function verdict(row: Row): RowVerdict {
  if ('skipped' in row) return 'skipped'
  if (!row.must) return 'shown'
  const { be, value } = row.must
  const reached = be === 'at least' ? row.value >= value : be === 'at most' ? row.value <= value : row.value < value
  return reached ? 'reached' : 'missed'
}
