/** A real SMTP server on this machine. A test says which addresses it refuses, and sees what arrived. */
import type { AddressInfo } from 'node:net'
import { SMTPServer, type SMTPServerOptions } from 'smtp-server'

export interface ReceivedMail {
  to: string[]
  isSecure: boolean
  user: unknown
  /** The decoded headers, by their names in lowercase. */
  headers: Record<string, string>
  /** Decoded, with line feeds. */
  text: string
}

export interface TestMailServer {
  port: number
  /** In order of arrival. */
  received: ReceivedMail[]
  /** Addresses that are answered with 550. */
  unknown: Set<string>
  /** While it is set, connections are answered with 421. */
  isAway: boolean
  mailsTo(address: string): ReceivedMail[]
  close(): Promise<void>
}

/** Without options, it offers neither TLS nor a log-in. */
export async function openMailServer(options?: SMTPServerOptions): Promise<TestMailServer> {
  const refusal = (responseCode: number, text: string) => Object.assign(new Error(text), { responseCode })
  const server = new SMTPServer({
    ...(options ?? { disabledCommands: ['STARTTLS', 'AUTH'] }),
    disableReverseLookup: true,
    closeTimeout: 1,
    onConnect: (_, done) => done(mails.isAway ? refusal(421, 'Closed for repairs') : undefined),
    onRcptTo: ({ address }, _, done) => done(mails.unknown.has(address) ? refusal(550, 'No such user') : undefined),
    onData: async (stream, { envelope, secure, user }, done) => {
      const raw = Buffer.concat(await stream.toArray()).toString()
      mails.received.push({ to: envelope.rcptTo.map(({ address }) => address), isSecure: secure, user, ...parsed(raw) })
      done()
    },
  })
  // Clients that reject the certificate hang up.
  server.on('error', () => undefined)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const mails: TestMailServer = {
    port: (server.server.address() as AddressInfo).port,
    received: [],
    unknown: new Set(),
    isAway: false,
    mailsTo: (address) => mails.received.filter(({ to }) => to.includes(address)),
    close: () => new Promise((resolve) => server.close(resolve)),
  }
  return mails
}

function parsed(raw: string): Pick<ReceivedMail, 'headers' | 'text'> {
  const end = raw.indexOf('\r\n\r\n')
  const headers: Record<string, string> = {}
  for (const line of raw.slice(0, end).split(/\r\n(?![ \t])/)) {
    const [, name = '', value = ''] = /^([^:]+):\s*(.*)$/.exec(line.replaceAll('\r\n', '')) ?? []
    headers[name.toLowerCase()] = value.replace(/=\?UTF-8\?Q\?(.*?)\?= ?/g, (_, word: string) =>
      unquoted(word.replaceAll('_', ' ')),
    )
  }
  const body = raw.slice(end + 4)
  const encoding = headers['content-transfer-encoding']
  const text =
    encoding === 'base64' ? Buffer.from(body, 'base64').toString() : encoding === '7bit' ? body : unquoted(body)
  return { headers, text: text.replaceAll('\r\n', '\n') }
}

function unquoted(text: string): string {
  return text
    .replaceAll('=\r\n', '')
    .replace(/(=[0-9A-F]{2})+/g, (run) => Buffer.from(run.replaceAll('=', ''), 'hex').toString())
}
