import type { FormatKit } from '../kit.js'
import { composerScript } from './script.js'

export const composerKit: FormatKit = {
  format: 'composer',
  script: composerScript,
}
