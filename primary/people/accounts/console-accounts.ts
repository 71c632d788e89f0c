/** Implements the console's port to the accounts. Every log-in, logout and refusal is recorded in the audit trail. */
import type { ConsoleAccounts } from '../../../admin/console-accounts.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { IdentityProviders } from '../identity/providers.js'
import type { PrimaryAccounts } from './accounts.js'
import type { Audit } from './audit.js'

export interface ConsoleAccountsParts {
  accounts: PrimaryAccounts
  audit: Audit
  metadata: Pick<Metadata, 'access'>
  providers: Pick<IdentityProviders, 'loginLinks' | 'logoutPath' | 'handle'>
}

export function consoleAccounts({ accounts, audit, metadata, providers }: ConsoleAccountsParts): ConsoleAccounts {
  const { consoleSessions: sessions, secondFactorPolicy, passkeys } = accounts
  const audited = async <T>(who: string, action: string, request: HttpRequest, work: () => Promise<T>): Promise<T> => {
    const record = (outcome: string) =>
      audit.record({
        who,
        action,
        subject: request.path,
        outcome,
        requestId: request.id,
        remote: request.remote,
        detail: {},
      })
    let result: T
    try {
      result = await work()
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'throttled'))
        await record(error instanceof RegistryError ? error.code : 'internal')
      throw error
    }
    await record('ok')
    return result
  }
  return {
    revisit: (request) => sessions.find(request, false),
    providers: () => providers.loginLinks(),
    providerLogin: (request) => providers.handle(request),
    // Logs only existing names, because people sometimes type their password into the user name field.
    logIn: ({ username, password }, request, next) =>
      audited(metadata.access('user', username)?.name ?? 'anonymous', 'console.login', request, () =>
        accounts.logInToConsole(username, password, request, next),
      ),
    logOut: (request, { principal, session }) =>
      audited(principal.name, 'console.logout', request, async () => {
        const origin = session && (await sessions.originOf(principal.name, session.id))
        const left = await sessions.logOut(request)
        const onward = origin && providers.logoutPath(origin)
        return onward === undefined ? left : { ...left, headers: { ...left.headers, location: onward } }
      }),
    confirmLogin: (ticket, code, request) =>
      audited(accounts.consoleLogin.userOf(ticket) ?? 'anonymous', 'console.second_factor', request, () =>
        accounts.consoleLogin.withCode(ticket, code, request),
      ),
    demandOwn: (request, visitor, token) => sessions.demandOwn(request, visitor, token),
    demandFresh: (visitor) => sessions.demandFresh(visitor),
    confirmationWays: async ({ principal: { name }, session }) => {
      const method = session && (await sessions.originOf(name, session.id))?.method
      if (method !== 'password' && method !== 'passkey')
        return { provider: providers.loginLinks().find(({ key }) => key === method) }
      const passkey = await passkeys.has(name)
      return { passkey, code: passkey || (await secondFactorPolicy.factor.has(name)) }
    },
    confirm: (request, visitor, { password, code, passkey }) =>
      audited(visitor.principal.name, 'console.confirm', request, async () => {
        const { name } = visitor.principal
        if (passkey === undefined) await accounts.confirmPassword(name, password ?? '', request.remote, code)
        else await passkeys.confirm(name, request.origin, passkey)
        await sessions.renew(visitor)
      }),
    userOfLink: (ticket) => accounts.passwordLinks.userOf(ticket),
    setPasswordByLink: async (request, ticket, password) =>
      audited(await accounts.passwordLinks.userOf(ticket), 'password_links.use', request, () =>
        accounts.passwordLinks.use(ticket, password),
      ),
    hasPassword: (user) => passkeys.hasPassword(user),
    sessions: (user) => sessions.list(user),
    hasSecondFactor: (user) => secondFactorPolicy.factor.has(user),
    beginSecondFactor: (_, { principal }) => secondFactorPolicy.factor.begin(principal.name),
    confirmSecondFactor: (request, { principal }, code) =>
      audited(principal.name, 'second_factor.set_up', request, () =>
        accounts.confirmSecondFactor(userOf(principal), code, request.remote),
      ),
    removeSecondFactor: (request, { principal }, code) =>
      audited(principal.name, 'second_factor.remove', request, () =>
        secondFactorPolicy.remove(userOf(principal), code, request.remote),
      ),
    passkeys: (user) => passkeys.list(user),
    passkeyOptions: async ({ origin }, visitor) => {
      if (!visitor) return passkeys.loginOptions(origin)
      await sessions.demandFresh(visitor)
      return passkeys.registrationOptions(userOf(visitor.principal), origin)
    },
    addPasskey: (request, visitor, response, name) =>
      audited(visitor.principal.name, 'passkey.add', request, async () => {
        await sessions.demandFresh(visitor)
        return passkeys.add(userOf(visitor.principal), request.origin, response, name)
      }),
    removePasskey: (request, visitor, id) =>
      audited(visitor.principal.name, 'passkey.remove', request, async () => {
        await sessions.demandFresh(visitor)
        return passkeys.remove(visitor.principal.name, id)
      }),
    logInByPasskey: async (request, response, next) =>
      audited((await passkeys.claimedUser(response)) ?? 'anonymous', 'console.login', request, () =>
        passkeys.logIn(request, response, next),
      ),
    endSession: (request, { principal }, id) =>
      audited(principal.name, 'console.end_session', request, () => sessions.end(principal.name, id)),
  }
}

function userOf({ user }: Principal): UserRecord {
  if (!user) throw new RegistryError('unauthenticated', 'Only a user has a second factor')
  return user
}
