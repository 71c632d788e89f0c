import type { FormatKit } from '../kit.js'
import { conanScript } from './script.js'

export const conanKit: FormatKit = {
  format: 'conan',
  script: conanScript,
}
