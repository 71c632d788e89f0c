import type { FormatKit } from '../kit.js'
import { nugetScript } from './script.js'

export const nugetKit: FormatKit = {
  format: 'nuget',
  script: nugetScript,
}
