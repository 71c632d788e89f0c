import type { FormatKit } from '../kit.js'
import { ociScript } from './script.js'

export const ociKit: FormatKit = {
  format: 'oci',
  script: ociScript,
}
