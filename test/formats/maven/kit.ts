import type { FormatKit } from '../kit.js'
import { mavenScript } from './script.js'

export const mavenKit: FormatKit = {
  format: 'maven',
  script: mavenScript,
}
