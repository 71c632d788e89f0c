import type { FormatKit } from '../kit.js'
import { terraformScript } from './script.js'

export const terraformKit: FormatKit = {
  format: 'terraform',
  script: terraformScript,
}
