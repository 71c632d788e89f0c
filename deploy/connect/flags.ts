/** The options of `cairn connect`, as its parts read them. */
import type { SessionFlags } from './session.js'

export interface ConnectFlags extends SessionFlags {
  repository?: string[]
  /** false: `--no-cache`. */
  cache?: string | false
  client?: string[]
  node?: string
  dryRun?: boolean
  yes?: boolean
  refresh?: boolean
  auto?: boolean
}
