/**
 * The mail server in use: that of CAIRN_SMTP_URL, or else the one that an administrator has saved. The latter passes the address guard,
 * like a webhook, and its password is sealed.
 */
import { randomUUID } from 'node:crypto'
import { isIPv6 } from 'node:net'
import { hostname } from 'node:os'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { ShownMailServer, WantedMailServer } from '../../../protocol/rest/resources/mail-server.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { seal, unseal } from '../../database/sealing.js'
import type { UpstreamClientOptions } from '../../packages/upstream/client.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { connectionTo, type MailServer, NO_MAIL_SERVER, sendMail, tryMailServer } from './mail.js'
import type { OutgoingMessage } from './message.js'
import { siteOf } from './open.js'

export interface MailSetupParts {
  settings: PrimarySettings
  storage: Pick<PrimaryStorage, 'pool' | 'sealingKey'>
  outside: UpstreamClientOptions
  life: Lifetime
  /** Set in a rehearsal of `cairn apply` that must not try the server. */
  isConfined?: boolean
}

const SCOPE = 'mail server'
const NO_SERVER = { host: null, port: null, security: 'starttls', username: null, from: null }
/** A saved password is sent only the way that it was entered for. */
const WAY = ['host', 'port', 'security', 'username'] as const

export class MailSetup {
  readonly #parts: MailSetupParts
  readonly #changes = new SerialQueue()
  #saved: WantedMailServer | undefined

  constructor(parts: MailSetupParts) {
    this.#parts = parts
  }

  async load(): Promise<void> {
    const { pool, sealingKey } = this.#parts.storage
    const { rows } = await pool.query<WantedMailServer & { sealed: Buffer | null }>(
      'select host, port, security, username, sealed_password as sealed, sender as from from mail_server',
    )
    this.#saved = rows.map(({ sealed, ...plain }) => ({ ...plain, password: passwordIn(sealed, sealingKey) }))[0]
  }

  /** undefined: no mail is sent. */
  get server(): MailServer | undefined {
    const { settings, outside } = this.#parts
    if (settings.smtpUrl === undefined) return this.#saved && this.#serverOf(this.#saved)
    return { url: settings.smtpUrl, from: this.#sender(null), ca: outside.ca }
  }

  /** The saved server, with its password. */
  get saved(): WantedMailServer | undefined {
    return this.#saved
  }

  get shown(): ShownMailServer {
    const { smtpUrl, mailFrom } = this.#parts.settings
    const { host, port, security, username, from } = smtpUrl ? described(smtpUrl) : (this.#saved ?? NO_SERVER)
    const given = [...(smtpUrl ? ['CAIRN_SMTP_URL'] : []), ...(mailFrom ? ['CAIRN_MAIL_FROM'] : [])]
    return { host, port, security, username, from: mailFrom ?? from, from_process: given }
  }

  /** Throws `invalid` for a server that cannot be used, and `conflict` if the process names one. */
  set(wanted: WantedMailServer): Promise<void> {
    const { storage, life, isConfined } = this.#parts
    return this.#change(async () => {
      const password = this.#passwordFor(wanted)
      const failure = isConfined ? undefined : await tryMailServer(this.#serverOf({ ...wanted, password }), life.ending)
      if (failure) throw new RegistryError('invalid', failure.error, { code: 'mail_server_refused' })
      const sealed = password === undefined ? null : seal(storage.sealingKey, SCOPE, password)
      await storage.pool.query(
        `insert into mail_server values (true, $1, $2, $3, $4, $5, $6) on conflict (is_only)
         do update set host = $1, port = $2, security = $3, username = $4, sealed_password = $5, sender = $6`,
        [wanted.host, wanted.port, wanted.security, wanted.username, sealed, wanted.from],
      )
    })
  }

  remove(): Promise<void> {
    return this.#change(() => this.#parts.storage.pool.query('delete from mail_server'))
  }

  /** Throws `upstream` if the server does not accept the mail. `by`: the name of the user who asks for it. */
  async test(to: string, by: string): Promise<void> {
    const { settings, life } = this.#parts
    if (!this.server) throw new RegistryError('conflict', NO_MAIL_SERVER)
    const message: OutgoingMessage = {
      id: randomUUID(),
      title: 'Test message',
      lines: (mark) => [{ text: `${mark(by)} asked for this test message`, page: '/admin/mail-server' }],
      causes: [],
    }
    const failure = await sendMail(this.server, { to, message, site: siteOf(settings) }, life.ending)
    if (failure) throw new RegistryError('upstream', failure.error)
  }

  async #change(work: () => Promise<unknown>): Promise<void> {
    if (this.#parts.settings.smtpUrl !== undefined) {
      const sentence =
        'The primary was started with CAIRN_SMTP_URL, which takes precedence; change or remove that setting'
      throw new RegistryError('conflict', sentence, { code: 'set_by_process' })
    }
    await this.#changes.run(() => work().then(() => this.load()))
  }

  #passwordFor(wanted: WantedMailServer): string | undefined {
    const isSame = WAY.every((field) => wanted[field] === this.#saved?.[field])
    const password = wanted.password ?? (isSame ? this.#saved?.password : undefined)
    if (wanted.username === null && password !== undefined)
      throw new RegistryError('invalid', 'The password needs a user name')
    if (wanted.username !== null && password === undefined)
      throw new RegistryError('invalid', 'Enter the password: none is saved for this server, port, encryption and user')
    return password
  }

  #serverOf({ host, port, security, username, password = '', from }: WantedMailServer): MailServer {
    const { ca, guard } = this.#parts.outside
    const login = username === null ? '' : `${encodeURIComponent(username)}:${encodeURIComponent(password)}@`
    const address = `${login}${isIPv6(host) ? `[${host}]` : host}:${port ?? ''}`
    const starttls = security === 'none' ? 'never' : 'always'
    const url = security === 'tls' ? `smtps://${address}` : `smtp://${address}?starttls=${starttls}`
    return { url, from: this.#sender(from), ca, guard }
  }

  #sender(saved: string | null): string {
    const { settings } = this.#parts
    return (
      settings.mailFrom ?? saved ?? `cairn@${/^https?:\/\/([a-z][^:/]*)/.exec(siteOf(settings))?.[1] ?? hostname()}`
    )
  }
}

/** The user name is left out: the whole of CAIRN_SMTP_URL is a secret, and some services use a token as the name. */
function described(url: string): Omit<ShownMailServer, 'from_process'> {
  const { host, port, secure, requireTLS, ignoreTLS } = connectionTo({ url, from: '' })
  return {
    ...NO_SERVER,
    host,
    port,
    security: secure ? 'tls' : requireTLS ? 'starttls' : ignoreTLS ? 'none' : 'optional',
  }
}

/** undefined: there is no password, or the key that sealed it was lost. */
function passwordIn(sealed: Buffer | null, key: Uint8Array): string | undefined {
  try {
    return sealed ? unseal(key, SCOPE, sealed) : undefined
  } catch {
    return undefined
  }
}
