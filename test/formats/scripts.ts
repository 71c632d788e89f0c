/** The scripts of all formats, for the matrix tests. */
import { formats } from '../../formats/index.js'
import { kits } from './kits.js'
import type { Script } from './script.js'

export const scripts: readonly Script[] = kits.map(({ script }) => script)

/** The scripts of the formats whose repositories can belong to stages. */
export const stagedScripts: readonly Script[] = scripts.filter(
  ({ format }) => !formats.some(({ name, isPermanent }) => name === format && isPermanent),
)
