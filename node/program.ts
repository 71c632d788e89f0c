/** What the program that starts a node tells it, besides its settings. */

import type { DestinationStream } from '../protocol/process/observe/log.js'
import type { SystemClock } from './replica/knowledge.js'
import type { BuildStepWatch } from './serving/build-step.js'

export interface NodeProgram {
  version: string
  /** Default: the machine's clock. */
  clock?: SystemClock
  /** Default: standard output. */
  logTo?: DestinationStream
  /** Set if the node serves one step of a build. */
  buildStep?: BuildStepWatch | undefined
  /** The node serves a single command. In a large fleet it reads the records of packages at the primary, and never loads them all. */
  onlyBorrows?: boolean
  /** Length of the log from which a fleet counts as large. Default: 10,000 changes. */
  far?: number
}
