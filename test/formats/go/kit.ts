import type { FormatKit } from '../kit.js'
import { goScript } from './script.js'

export const goKit: FormatKit = {
  format: 'go',
  script: goScript,
}
