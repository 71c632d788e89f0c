/** CI jobs exchange their platform's token for one of Cairn's. The rules are opened with the accounts, which depend on them (../open.ts). */

import { feature } from '../../feature.js'
import { trustEndpoints } from './trust.endpoints.js'

export const ciFeature = feature({
  endpoints: [trustEndpoints],
  state: {
    tables: {
      trust_rule: { is: 'carried', parcel: 'trust', by: 'key' },
    },
  },
})
