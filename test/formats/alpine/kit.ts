import type { FormatKit } from '../kit.js'
import { alpineScript } from './script.js'

export const alpineKit: FormatKit = {
  format: 'alpine',
  script: alpineScript,
}
