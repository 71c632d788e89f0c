/** The mail server: its settings, and a test mail. */
import { mailServerResource, type ShownMailServer } from '../../../protocol/rest/resources/mail-server.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { properties } from '../../table.js'
import { secretField, sendWithSecret } from '../kept-secrets.js'
import type { AdminPage, PageContext } from '../page.js'
import { processSettingsNote } from '../process-settings.js'
import { controlsOf, valuesIn } from '../resource-form.js'
import { handlerOf } from '../resource-pages.js'

const PATH = '/admin/mail-server'
const SECRET = { form: 'mail server', field: 'password' }
const { fields, shape, operations } = mailServerResource

export const mailServerPages: readonly AdminPage[] = [
  {
    path: PATH,
    link: { text: 'Mail', for: 'auditor' },
    show: async (context) => {
      const { rest, forms, administers } = context
      const server = await rest.get(api`/mail-server`, shape)
      const isSet = server.host !== null
      const mayChange = administers && !server.from_process.includes('CAIRN_SMTP_URL')
      const test = () =>
        forms.form('test', { button: 'Send a test mail' }, (builder) =>
          Object.values(controlsOf(builder, operations.test.fields)),
        )
      return {
        title: 'Mail',
        content: [
          html`<p>Cairn mails notifications, and warns the users of a version that has turned bad.${!isSet && ' No mail server is set, so no mail is sent.'}</p>`,
          processSettingsNote(server.from_process),
          mayChange ? serverForm(server, context) : isSet && summary(server),
          administers && isSet && html`<section><h2>Test</h2>${test()}</section>`,
          mayChange && isSet && forms.form('remove', { button: 'Remove the mail server', danger: 'Stop sending mail' }),
        ],
      }
    },
    handlers: {
      save: async (submission) => {
        const { rest, form } = submission
        await sendWithSecret(submission, SECRET, (secret) => {
          const values = valuesIn(form, fields)
          // A password that was kept from a refused form cannot be emptied.
          const password = values.username || form.get(SECRET.field) ? secret : undefined
          return rest.send('PUT', api`/mail-server`, { ...values, password })
        })
        return { redirect: PATH, notice: 'The mail server answers, and is saved.' }
      },
      test: handlerOf(mailServerResource, 'test', { notice: 'The server has accepted a mail to {to}.' }),
      remove: handlerOf(mailServerResource, 'delete', { notice: 'Removed the mail server.' }),
    },
  },
]

function serverForm(server: ShownMailServer, context: PageContext): Content {
  const hint = server.username === null ? 'It is never shown again' : fields.password.hint
  return context.forms.form('save', { button: 'Try and save' }, (builder) => [
    Object.values(controlsOf(builder, fields, server)),
    secretField(builder, context, { ...SECRET, name: 'save', label: 'Password' }, { hint }),
  ])
}

function summary({ host, port, security, from }: ShownMailServer): Content {
  return properties(
    ['Server', host ?? ''],
    ['Port', String(port ?? fields.port.empty)],
    ['Encryption', security],
    ['Sender', from ?? fields.from.empty],
  )
}
