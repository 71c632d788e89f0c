import type { FormatKit } from '../kit.js'
import { huggingfaceScript } from './script.js'

export const huggingfaceKit: FormatKit = {
  format: 'huggingface',
  script: huggingfaceScript,
}
