import type { FormatKit } from '../kit.js'
import { genericScript } from './script.js'

export const genericKit: FormatKit = {
  format: 'generic',
  script: genericScript,
}
