import type { FormatKit } from '../kit.js'
import { npmScript } from './script.js'

export const npmKit: FormatKit = {
  format: 'npm',
  script: npmScript,
}
