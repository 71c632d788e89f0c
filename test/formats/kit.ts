/** A kit holds what the shared tests need to know about one format. It lies in test/formats/NAME/kit.ts, and kits.ts lists it. */
import type { Script } from './script.js'

export interface FormatKit {
  /** The `name` of the format. */
  format: string
  /** The requests of the format's clients. They run in every kind of repository, at the primary and at nodes. */
  script: Script
}
