/**
 * Password log-in to the console, in the steps that the account needs: first the password, then a code if there is a second
 * factor, or its set-up if one is required. Between two steps the browser holds a ticket that this process remembers for ten
 * minutes. The ticket becomes invalid when the account changes.
 */
import { randomBytes } from 'node:crypto'
import type { LoginStep, OpenedSession } from '../../../admin/console-accounts.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import type { ConsoleSessions } from './console-sessions.js'
import type { Directory } from './directory.js'
import type { SecondFactorPolicy } from './second-factor-policy.js'

interface Pending {
  user: UserRecord
  next: string
  /** Whether the user is setting up the second factor. */
  enrols: boolean
}

const TICKET_BYTES = 24
const TICKET_MS = 10 * 60_000
const PENDING = 10_000

export class ConsoleLogin {
  readonly #sessions: ConsoleSessions
  readonly #steps: SecondFactorPolicy
  readonly #directory: Directory
  readonly #pending = lru<Pending>(PENDING, TICKET_MS)

  constructor(sessions: ConsoleSessions, steps: SecondFactorPolicy, directory: Directory) {
    this.#sessions = sessions
    this.#steps = steps
    this.#directory = directory
  }

  /** Continues after the password was accepted. Call it inside `directory.turn`. */
  async afterPassword(user: UserRecord, request: HttpRequest, next: string): Promise<LoginStep> {
    const step = await this.#steps.next(user)
    if (step === 'none') return { reply: await this.#sessions.open(user, request, { method: 'password', next }) }
    const ticket = randomBytes(TICKET_BYTES).toString('base64url')
    this.#pending.set(ticket, { user, next, enrols: step === 'enrol' })
    return step === 'code' ? { ticket } : { ticket, enrol: await this.#steps.factor.begin(user.name) }
  }

  /** Throws `unauthenticated` for a wrong code or an expired ticket. */
  async withCode(ticket: string, code: string, request: HttpRequest): Promise<OpenedSession> {
    const pending = this.#pending.get(ticket)
    const user = pending && this.#directory.user(pending.user.name)
    if (!pending || user !== pending.user)
      throw new RegistryError('unauthenticated', 'That took too long; log in again')
    return this.#directory.turn.run(async () => {
      const codes = pending.enrols
        ? await this.#steps.activate(user, code, request.remote)
        : await this.#steps.demandCode(user, code, request.remote)
      this.#pending.delete(ticket)
      const current = this.#directory.user(user.name) ?? user
      const reply = await this.#sessions.open(current, request, { method: 'password', next: pending.next })
      return codes ? { reply, codes } : { reply }
    })
  }

  /** The user whose log-in the ticket belongs to. */
  userOf(ticket: string): string | undefined {
    return this.#pending.get(ticket)?.user.name
  }
}
