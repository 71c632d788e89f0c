/** The vertical axis of a chart: what its values measure, and the round number at which it ends. */
import { bytes, grouped, milliseconds, percent } from '../units.js'

export interface ChartUnit {
  text: (value: number) => string
  /** Returns the top of an axis that holds this value. Half of it is a round number, too. */
  top: (most: number) => number
}

export const BYTES: ChartUnit = {
  text: (value) => bytes(Math.round(value)),
  top: (most) => {
    const unit = 1024 ** Math.floor(Math.log2(Math.max(1, most)) / 10)
    return unit * Math.min(1024, roundUp(most / unit))
  },
}
export const COUNTS: ChartUnit = { text: (value) => grouped(Math.round(value)), top: roundUp }
export const MILLISECONDS: ChartUnit = { text: milliseconds, top: roundUp }
/** Values from 0 to 1. */
export const SHARES: ChartUnit = { text: percent, top: () => 1 }

function roundUp(most: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, most)))
  const steps = power === 1 ? [2, 4, 6, 8] : [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8]
  return power * (steps.find((step) => step * power >= most) ?? 10)
}
