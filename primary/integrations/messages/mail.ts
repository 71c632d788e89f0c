/**
 * Sends a message as plain text through the operator's SMTP server. A password is sent only over TLS, unless the operator says otherwise.
 * Errors are sentences that never contain the credentials.
 */
import { once } from 'node:events'
import { connect, isIP, type Socket } from 'node:net'
import { rootCertificates } from 'node:tls'
import type { Transporter } from 'nodemailer'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { bareHost } from '../../../protocol/runtime/outbound/no-proxy.js'
import { forbidden, guardedLookup } from '../../network/connect.js'
import type { Guard } from '../../network/guard.js'
import { causeLines, inert, linkTo, type MessageFailure, NOTIFICATIONS_PAGE, type OutgoingMessage } from './message.js'

export interface MailServer {
  /** In the form of CAIRN_SMTP_URL. */
  url: string
  from: string
  /** Certificates in PEM form that are trusted besides the built-in ones. */
  ca?: string | undefined
  /** undefined: the operator chose the server, so it may have any address. */
  guard?: Guard
}

export const NO_MAIL_SERVER =
  'No mail server is set; an administrator sets one under Settings, Mail, or with CAIRN_SMTP_URL'

const DEADLINE_MS = 60_000
const TRIAL_MS = 20_000
const CONNECT_MS = 10_000

/** Never throws. undefined: the server accepted the mail. `site`: the address of the console. */
export async function sendMail(
  server: MailServer,
  { to, message, site }: { to: string; message: OutgoingMessage; site: string },
  signal: AbortSignal,
): Promise<MessageFailure | undefined> {
  const lines = message.lines(inert)
  const stop = site + NOTIFICATIONS_PAGE
  const paragraphs = [
    ...lines.map(({ text, page }) => `${text}\n${linkTo(site, page)}`),
    ['-- ', ...causeLines(message, inert), `To stop these messages: ${stop}`].join('\n'),
  ]
  const mail = {
    from: { name: 'Cairn', address: server.from },
    // An address that is given as a text may be a list.
    to: { name: '', address: to },
    subject: `[Cairn] ${(lines.length === 1 && lines[0]?.text) || message.title}`,
    text: `${paragraphs.join('\n\n')}\n`,
    messageId: `<${message.id}@${server.from.split('@').at(-1)}>`,
    headers: { 'Auto-Submitted': 'auto-generated', 'X-Auto-Response-Suppress': 'All' },
    list: { unsubscribe: stop },
    signal: deadline(DEADLINE_MS, signal),
  }
  return await withTransport(server, mail.signal, (transport) => transport.sendMail(mail))
}

/** Connects and logs in without sending a mail. Never throws. undefined: both worked. */
export function tryMailServer(server: MailServer, signal: AbortSignal): Promise<MessageFailure | undefined> {
  return withTransport(server, deadline(TRIAL_MS, signal), (transport) => transport.verify())
}

async function withTransport(
  server: MailServer,
  signal: AbortSignal,
  use: (transport: Transporter) => Promise<unknown>,
): Promise<MessageFailure | undefined> {
  let connection: Socket | undefined
  try {
    const { createTransport } = await import('nodemailer')
    const options = connectionTo(server)
    // The mailer would resolve the name by itself, past the guard.
    connection = server.guard && guardedSocket(options, server.guard)
    if (connection) await once(connection, 'connect', { signal: deadline(CONNECT_MS, signal) })
    await abortable(use(createTransport({ ...options, ...(connection && { connection }) })), signal)
    return undefined
  } catch (error) {
    return { error: failureSentence(error) }
  } finally {
    connection?.destroy()
  }
}

function guardedSocket({ host, port }: { host: string; port: number }, guard: Guard): Socket {
  if (isIP(host) !== 0 && !guard.allows(host, host)) throw forbidden(host)
  // An error before the mailer listens must not end the process.
  return connect({ host, port, lookup: guardedLookup(guard) }).on('error', () => undefined)
}

export function connectionTo({ url, ca }: MailServer) {
  const { protocol, hostname, port, username, password, searchParams } = new URL(url)
  const secure = protocol === 'smtps:'
  const starttls = searchParams.get('starttls') ?? (username === '' ? 'if offered' : 'always')
  return {
    host: bareHost(hostname),
    port: Number(port) || (secure ? 465 : 587),
    secure,
    requireTLS: starttls === 'always',
    ignoreTLS: starttls === 'never',
    ...(username === '' ? {} : { auth: { user: decodeURIComponent(username), pass: decodeURIComponent(password) } }),
    tls: ca === undefined ? {} : { ca: [...rootCertificates, ca] },
    connectionTimeout: CONNECT_MS,
  }
}

function failureSentence(error: unknown): string {
  if (error instanceof RegistryError) return error.message
  const { name, message = '', code, command, response } = error as Partial<Record<string, string>>
  if (code === 'EAUTH') return 'The mail server refuses the user name or the password'
  if (command === 'STARTTLS' && response) return 'The mail server offers no STARTTLS, so nothing was sent to it'
  if (response) return `The mail server refuses ${REFUSED[command ?? ''] ?? 'the connection'}: ${inert(response)}`
  if (/certificate/i.test(message))
    return 'The certificate of the mail server is not valid for it, or its authority is missing from CAIRN_UPSTREAM_CA'
  if (code === 'ETLS' || /SSL routines/.test(message))
    return 'TLS with the mail server failed; port 465 usually takes TLS (smtps://), and port 587 STARTTLS (smtp://)'
  if (code === 'ETIMEDOUT' || name === 'AbortError' || name === 'TimeoutError')
    return 'The mail server did not answer in time'
  return 'The mail server cannot be reached'
}

const REFUSED: Readonly<Record<string, string>> = {
  'MAIL FROM': 'the sender',
  'RCPT TO': 'the address',
  DATA: 'the message',
}
