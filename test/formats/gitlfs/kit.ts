import type { FormatKit } from '../kit.js'
import { gitlfsScript } from './script.js'

export const gitlfsKit: FormatKit = {
  format: 'gitlfs',
  script: gitlfsScript,
}
