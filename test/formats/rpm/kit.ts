import type { FormatKit } from '../kit.js'
import { rpmScript } from './script.js'

export const rpmKit: FormatKit = {
  format: 'rpm',
  script: rpmScript,
}
