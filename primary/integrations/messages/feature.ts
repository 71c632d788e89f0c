/** Messages that people subscribe to, by e-mail or in a chat. */

import { warning } from '../../../protocol/process/doctor/examine.js'
import { feature, type ProcessParts } from '../../feature.js'
import { mailServerEndpoints } from './mail-server.endpoints.js'
import { MailSetup } from './mail-setup.js'
import { type OpenMessagesParts, openMessages } from './open.js'
import { subscriptionEndpoints } from './subscriptions.endpoints.js'

const UNSENT = { is: 'lost', as: 'events and messages that were not sent yet, and which warnings were' } as const

export const messagesFeature = feature({
  open: async (parts: ProcessParts & Omit<OpenMessagesParts, 'mail'>) => {
    const mailSetup = new MailSetup(parts)
    await mailSetup.load()
    return { mailSetup, subscriptions: await openMessages(parts.settings, { ...parts, mail: () => mailSetup.server }) }
  },
  endpoints: [subscriptionEndpoints, mailServerEndpoints],
  configuration: () => import('./configuration.js'),
  checks: ({ storage, subscriptions }, { principal }) => ({
    notifications: async () => {
      const { user } = principal
      // The code for notifications is loaded only where somebody has subscribed.
      if (!user || (await storage.pool.query('select from subscription limit 1')).rowCount === 0) return []
      const all = await (await subscriptions()).list({ ...principal, user }, true)
      const failing = all.find((one) => one.needsAttention)
      if (!failing) return []
      const remedy = 'Check the mail server under Settings, Mail, or the address of the channel'
      return [warning(`Notifications fail: ${failing.problem}`, remedy, '/admin/notifications?show=failing')]
    },
  }),
  state: {
    tables: {
      subscription: { is: 'carried', parcel: 'subscription', by: 'id' },
      mail_server: { is: 'carried', parcel: 'mail', by: 'is_only::text' },
      message_cursor: UNSENT,
      message_event: UNSENT,
      message_recipient: UNSENT,
    },
  },
})
