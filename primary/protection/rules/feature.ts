/** The rules of the whole registry, and the list of what rules withhold. Nodes apply rules too, so their logic is in protocol/rules/. */

import { feature } from '../../feature.js'
import { safeguardEndpoints } from './safeguards.endpoints.js'
import { withheldEndpoint } from './withheld.endpoints.js'

export const rulesFeature = feature({ endpoints: [safeguardEndpoints, withheldEndpoint] })
