/** What the console's pages are made from. */

import type { Format } from '../protocol/format/format.js'
import type { Gate } from '../protocol/registry/access/gate.js'
import type { Api } from '../protocol/rest/api/serve.js'
import type { Metadata } from '../protocol/stores/metadata/metadata.js'
import type { ConsoleAccounts } from './console-accounts.js'

/** The parts that both the primary and a node have. */
export interface PageSource {
  metadata: Metadata
  gate: Gate
  formats: readonly Format[]
  nowMs: () => number
  /** The REST interface of this process, which is the pages' only access to data. */
  rest: Api
}

/** The primary also has accounts and sessions. */
export interface ConsoleSiteSource extends PageSource {
  console: ConsoleAccounts
  /** Aborted when the process ends. */
  ending: AbortSignal
  /** Whether this process itself serves https. If so, browsers are told to use https only (HSTS). */
  secure: boolean
}
