import type { FormatKit } from '../kit.js'
import { cargoScript } from './script.js'

export const cargoKit: FormatKit = {
  format: 'cargo',
  script: cargoScript,
}
