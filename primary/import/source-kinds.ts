/** Every kind of source, in the order in which a place is tried: products first, then bare protocols, and a plain folder last. */

import { formats } from '../../formats/index.js'
import type { SourceKind } from './source.js'
import { artifactory } from './sources/artifactory.js'
import { bundle } from './sources/bundle.js'
import { folder } from './sources/folder.js'
import { gitea } from './sources/gitea.js'
import { harbor } from './sources/harbor.js'
import { nexus } from './sources/nexus.js'
import { ownProtocolKinds } from './sources/own-protocol.js'
import { verdaccio } from './sources/verdaccio.js'

export const sourceKinds: readonly SourceKind[] = [
  // Products with an API or a folder of their own.
  bundle,
  nexus,
  artifactory,
  harbor,
  gitea,
  verdaccio,
  // Registries that list themselves by the protocol of a format.
  ...ownProtocolKinds(formats),
  folder,
]
