import type { FormatKit } from '../kit.js'
import { condaScript } from './script.js'

export const condaKit: FormatKit = {
  format: 'conda',
  script: condaScript,
}
