/** The SMTP server through which the primary sends mail. There is only one such resource. */
import { z } from 'zod'
import type { ResourceFields, ValuesOf } from './field.js'
import type { Resource } from './resource.js'

const address = z
  .string()
  .max(254)
  .regex(/^[\w.+'-]+@[\w.-]+$/, 'must be an e-mail address such as cairn@example.com')
const line = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,1024}$/u, 'must be one line of up to 1024 characters')
const isHost = (text: string) => /^\w[\w.-]*$/.test(text) || z.ipv6().safeParse(text).success

const fields = {
  host: {
    type: z.string().max(253).refine(isHost, 'must be a name or an address without a port, such as mail.example.com'),
    label: 'Server',
    hint: 'A private address must be allowed by CAIRN_UPSTREAM_ALLOW',
  },
  port: { type: z.int().min(1).max(65_535).nullable().default(null), label: 'Port', empty: '587, or 465 with TLS' },
  security: {
    type: z.enum(['starttls', 'tls', 'none']).default('starttls'),
    label: 'Encryption',
    choices: { starttls: 'STARTTLS', tls: 'TLS', none: 'None, not even for the password' },
  },
  from: { type: address.nullable().default(null), label: 'Sender', empty: 'cairn@ and the public host' },
  username: { type: line.nullable().default(null), label: 'User name', empty: 'the server needs no log-in' },
  password: {
    type: line.optional(),
    hint: 'It is never shown. Leave it out to keep the saved one, for the same server, port, encryption and user',
  },
} as const satisfies ResourceFields

const shape = z
  .object({
    host: z.string().nullable().meta({ description: 'Null: no mail is sent' }),
    port: z.number().nullable(),
    security: z.string().meta({ description: 'starttls, tls or none. CAIRN_SMTP_URL can also make it optional' }),
    username: z.string().nullable(),
    from: z.string().nullable(),
    from_process: z
      .array(z.string())
      .meta({ description: 'Settings of the process that take precedence, such as CAIRN_SMTP_URL' }),
  })
  .meta({ id: 'MailServer' })

export type WantedMailServer = ValuesOf<typeof fields>
export type ShownMailServer = z.output<typeof shape>

export const mailServerResource = {
  name: 'mail_server',
  noun: 'mail server',
  path: '/mail-server',
  key: 'host',
  fields,
  shape,
  list: shape,
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    get: { summary: 'Returns the mail server that is in use', route: 'GET /mail-server' },
    set: {
      summary: 'Sets the mail server. The connection and the log-in are tried before it is saved',
      route: 'PUT /mail-server',
      fields,
      audit: 'change the mail server',
    },
    delete: { summary: 'Removes the mail server', route: 'DELETE /mail-server', audit: 'remove the mail server' },
    test: {
      summary: 'Sends a test mail',
      route: 'POST /mail-server/test',
      fields: { to: { type: address, label: 'Recipient' } },
      reply: 'empty',
      audit: 'test the mail server',
    },
  },
} as const satisfies Resource
