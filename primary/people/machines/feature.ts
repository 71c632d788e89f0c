/** People's machines: logging them in through a browser, the tokens of their package clients, and revoking them. They live in token records. */
import { clientUrls } from '../../../protocol/http/origin.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { AccessControl } from '../open.js'
import { browserLoginEndpoints } from './browser-logins.endpoints.js'
import { BrowserLogins } from './browser-logins.js'
import { machineEndpoints } from './machines.endpoints.js'
import { Machines } from './machines.js'
import { PublishRights } from './publishing.js'

export const machinesFeature = feature({
  open: async ({ settings, storage, access }: ProcessParts & { storage: PrimaryStorage; access: AccessControl }) => {
    const { accounts, audit, gate } = access
    const { nowMs } = storage.clock
    const publishing = new PublishRights(storage.state, gate)
    const machines = new Machines({ accounts, publishing, lifetime: settings.tokens, nowMs })
    const [primaryUrl = ''] = clientUrls({ ...settings, scheme: settings.tls ? 'https' : 'http' })
    return {
      machines,
      publishing,
      browserLogins: new BrowserLogins({ machines, publishing, audit, primaryUrl, nowMs }),
    }
  },
  endpoints: [machineEndpoints, browserLoginEndpoints],
})
