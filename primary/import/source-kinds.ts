/** Every kind of source, in the order in which a place is tried: products first, then bare protocols, and a plain folder last. */
import type { SourceKind } from './source.js'

export const sourceKinds: readonly SourceKind[] = [
  // Products with an API or a folder of their own.
  //
  // Registries that list themselves by the protocol of a format.
  //
  // Bundles and folders.
]
