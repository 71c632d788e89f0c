import type { FormatKit } from '../kit.js'
import { pypiScript } from './script.js'

export const pypiKit: FormatKit = {
  format: 'pypi',
  script: pypiScript,
}
