/** Makes sure that a session has a token for the clients: it logs in if necessary, and lets the login give and renew the machine's tokens. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, PRIMARY_TOO_OLD } from '../client.js'
import { type Credential, loginToken, updateMachine } from '../credentials.js'
import { logIn } from '../login/log-in.js'
import { knownMachine, publishingRights, renew, setClientTokens, thisMachine } from '../login/machine.js'
import type { Terminal } from '../terminal.js'
import { type FleetSession, type SessionFlags, withLogin } from './session.js'

export interface ConnectSession extends FleetSession {
  /** A client with the machine's login. undefined: its tokens cannot be changed at present, or it has none. */
  asLogin?: Client | undefined
}

export async function loggedIn(
  session: FleetSession,
  flags: SessionFlags,
  terminal: Terminal,
): Promise<ConnectSession> {
  const isAsked = flags.username !== undefined || flags.oidcTokenFile !== undefined || flags.passwordStdin
  if (!isAsked) {
    if (flags.anonymous || session.source === 'variable') return session
    const usable = session.login ? await renewed(session, session.login, terminal) : await accepted(session)
    if (usable) return usable
    if (!canAsk(flags, terminal)) {
      if (session.token === undefined) return session
      throw new RegistryError('unauthenticated', 'The stored token is not valid any more; run `cairn login`')
    }
  }
  return newlyLoggedIn(session, flags, terminal)
}

export function canAsk({ browser }: SessionFlags, { interactive }: Terminal): boolean {
  return interactive || browser === true
}

export async function newlyLoggedIn(
  session: FleetSession,
  flags: SessionFlags,
  terminal: Terminal,
): Promise<ConnectSession> {
  const { client, health, named, isTrusted } = session
  const instead = 'put a token into CAIRN_TOKEN, or use --anonymous'
  if (health.primary === 'unreachable')
    throw new RegistryError(
      'unavailable',
      `${client.url} is cut off from the primary, which alone can log you in; ${instead}`,
    )
  if (!isTrusted)
    throw new RegistryError(
      'unavailable',
      `There is no reply from ${named}; --url ${client.url} logs you in through that node`,
    )
  const login = await logIn(client.url, { ...flags, json: false }, { ...terminal, out: terminal.err }, session.registry)
  const asLogin = login.machine && new Client({ url: client.url, token: await loginToken(login, terminal) })
  return { ...(await withLogin(session, login, terminal)), asLogin }
}

/** undefined: the login is not valid any more. */
async function renewed(
  session: FleetSession,
  stored: Credential,
  terminal: Terminal,
): Promise<ConnectSession | undefined> {
  if (stored.isWorkload || !session.isTrusted || session.health.primary === 'unreachable') return accepted(session)
  try {
    const asLogin = new Client({ url: session.client.url, token: await loginToken(stored, terminal) })
    let login = stored.machine ? await renew(asLogin, stored, terminal) : await adopted(asLogin, stored, terminal)
    // Somebody may have revoked the token that reads.
    if (!(await accepted(await withLogin(session, login, terminal))) || login.machine?.tokens.length === 0)
      login = await setClientTokens(asLogin, login, await stillAllowed(asLogin, login), terminal)
    return { ...(await withLogin(session, login, terminal)), asLogin }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    const isRefused = error.kind === 'unauthenticated' || (error.kind === 'forbidden' && stored.machine !== undefined)
    if (isRefused && error.code !== 'keychain') return undefined
    const isPassing =
      ['unavailable', 'forbidden'].includes(error.kind) || ['keychain', PRIMARY_TOO_OLD].includes(error.code)
    if (!isPassing) throw error
    return accepted(session)
  }
}

/** The login of an earlier release becomes that of a machine. */
async function adopted(asLogin: Client, login: Credential, terminal: Terminal): Promise<Credential> {
  const reply = await asLogin.call('POST /auth/machines', { body: thisMachine(terminal) })
  return updateMachine(login, knownMachine(reply, terminal), terminal)
}

async function stillAllowed(asLogin: Client, login: Credential) {
  const { items } = await asLogin.call('GET /auth/publishing')
  return publishingRights(login).filter(({ keys }) => keys.every((key) => items.some((one) => one.key === key)))
}

async function accepted(session: FleetSession): Promise<FleetSession | undefined> {
  if (session.token === undefined) return undefined
  try {
    await session.client.call('GET /auth/me')
    return session
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unauthenticated') return undefined
    throw error
  }
}
