import type { FormatKit } from '../kit.js'
import { debianScript } from './script.js'

export const debianKit: FormatKit = {
  format: 'debian',
  script: debianScript,
}
