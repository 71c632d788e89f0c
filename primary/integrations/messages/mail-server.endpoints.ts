/** REST for the mail server. */
import { endpointsOf } from '../../../protocol/rest/resources/endpoints.js'
import { mailServerResource } from '../../../protocol/rest/resources/mail-server.js'
import type { MailSetup } from './mail-setup.js'

export function mailServerEndpoints({ mailSetup }: { mailSetup: MailSetup }) {
  return endpointsOf(mailServerResource, {
    get: async () => mailSetup.shown,
    set: async ({ body, note }) => {
      note.host = body.host
      await mailSetup.set(body)
      return mailSetup.shown
    },
    delete: () => mailSetup.remove(),
    test: ({ body, principal, note }) => {
      note.to = body.to
      return mailSetup.test(body.to, principal.name)
    },
  })
}
