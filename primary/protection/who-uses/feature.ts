/** The answer to "who uses this package?", and the warnings to people who use a bad version. */

import type { ProcessParts } from '../../feature.js'
import { feature } from '../../feature.js'
import type { WhoUsesParts } from './open.js'
import { openWhoUses } from './open.js'
import { whoUsesEndpoints } from './who-uses.endpoints.js'

export const whoUsesFeature = feature({
  open: (parts: ProcessParts & WhoUsesParts) => ({ whoUses: openWhoUses(parts.settings, parts) }),
  endpoints: [whoUsesEndpoints],
})
