/** Logs a machine in through the console, so that every identity provider and second factor works for commands and package clients, too. */
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { BegunLogin, ClientBrowserLogins } from '../../../protocol/format/accounts.js'
import { isLocalOrigin } from '../../../protocol/http/origin.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Audit } from '../accounts/audit.js'
import type { MadeToken } from '../accounts/tokens.js'
import { MAX_NAME_CHARACTERS, type Machines } from './machines.js'
import type { PublishRights } from './publishing.js'
import { type LoginRequest, type PendingLogin, WAIT_SECONDS, WaitingLogins } from './waiting-logins.js'

export interface BrowserLoginParts {
  machines: Machines
  publishing: PublishRights
  audit: Pick<Audit, 'record'>
  /** The primary's own address, for machines that ask through a node. */
  primaryUrl: string
  nowMs: () => number
}

const PAGE = '/admin/connect'
const INTERVAL_SECONDS = 1

export class BrowserLogins {
  readonly #parts: BrowserLoginParts
  readonly #waiting: WaitingLogins

  constructor(parts: BrowserLoginParts) {
    this.#parts = parts
    this.#waiting = new WaitingLogins(parts.nowMs)
  }

  /** Throws `invalid` with the code `insecure` if browsers cannot log in to the console. */
  begin(request: HttpRequest, asked: Omit<LoginRequest, 'remote'>): BegunLogin {
    const site = request.host === undefined ? this.#parts.primaryUrl : siteUrl(request)
    if (!site.startsWith('https:') && !(isLocalOrigin(site) && isLoopback(request.remote)))
      throw new RegistryError('invalid', 'Logging in with a browser needs a primary with https', { code: 'insecure' })
    this.#parts.machines.lifetimeOf(asked.machine)
    const { code, secret } = this.#waiting.add({ ...asked, remote: request.remote })
    return { pageUrl: site + PAGE, code, secret, expiresInSeconds: WAIT_SECONDS, intervalSeconds: INTERVAL_SECONDS }
  }

  /** The waiting log-in, and the repositories to which the person can let it publish. */
  find(person: Principal, code: string): { login: PendingLogin; mayPublish: string[] } {
    // A token could otherwise give itself a longer life or wider scopes.
    if (person.token && person.token.use !== 'session')
      throw new RegistryError('forbidden', 'A token cannot approve a log-in; use the console')
    const login = this.#waiting.find(code, person.name)
    const offered = this.#parts.publishing
      .repositories(person)
      .filter(({ record: { format } }) => format === (login.format ?? format))
      .filter(({ record: { key }, storedIn }) => key === storedIn || login.publishes.includes(key))
    return { login, mayPublish: offered.map(({ record }) => record.key).sort() }
  }

  approve(person: Principal, code: string, given: { everything: boolean; publishes: string[] }): PendingLogin {
    const { login } = this.find(person, code)
    if (given.everything && !login.asksEverything)
      throw new RegistryError('invalid', 'The machine has not asked for everything')
    const scopes = this.#parts.publishing.scopes(person, given.publishes)
    login.decision = { person, scopes: given.everything ? ['*'] : scopes, publishes: given.publishes }
    return login
  }

  deny(person: Principal, code: string): PendingLogin {
    const { login } = this.find(person, code)
    login.decision = 'denied'
    return login
  }

  /** Makes the token only now, so that none exists for a machine that has stopped waiting. undefined: nobody has decided yet. */
  async collect(
    secret: string,
    role: LoginRequest['role'],
  ): Promise<(MadeToken & { publishes: string[] }) | undefined> {
    const login = this.#waiting.collect(secret, role)
    if (!login) return undefined
    const { person, scopes, publishes } = login.decision
    return { ...(await this.#parts.machines.logIn(person, login.machine, { scopes, role })), publishes }
  }

  /** For the log-in routes of formats. REST writes its own rows into the audit trail, and these routes do not. */
  readonly forClients: ClientBrowserLogins = {
    begin: (request, { program, format, hostname, sentWith }) => {
      const known = sentWith?.machine
      const host = known?.name.replace(`${program} on `, '') ?? (hostname?.replace(/[^\w.-]/g, '') || request.remote)
      const machine = { id: known?.id, name: `${program} on ${host}`.slice(0, MAX_NAME_CHARACTERS), system: '' }
      return this.begin(request, { machine, role: 'client', format, asksEverything: false, publishes: [] })
    },
    collect: async (secret, { id: requestId, path: subject, remote }) => {
      const made = await this.collect(secret, 'client')
      if (!made) return undefined
      const { id, user: who, name } = made.token
      const detail = { machine: name, token: id }
      await this.#parts.audit.record({
        who,
        action: 'browser_logins.collect',
        subject,
        outcome: 'ok',
        requestId,
        remote,
        detail,
      })
      return made.value
    },
  }
}

function isLoopback(address: string): boolean {
  return address === '::1' || address.startsWith('127.')
}
