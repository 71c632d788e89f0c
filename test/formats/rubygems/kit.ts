import type { FormatKit } from '../kit.js'
import { rubygemsScript } from './script.js'

export const rubygemsKit: FormatKit = {
  format: 'rubygems',
  script: rubygemsScript,
}
