import type { FormatKit } from '../kit.js'
import { helmScript } from './script.js'

export const helmKit: FormatKit = {
  format: 'helm',
  script: helmScript,
}
