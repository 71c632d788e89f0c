/**
 * Decides where the clients may publish: to the repositories that the user has asked for, now or earlier, and wherever a token could that
 * connecting takes out of their files.
 */

import { isTokenText, tokenHash, tokenId } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import type { PublishingRight } from '../credentials.js'
import { usageError } from '../exit-code.js'
import { publishingRights } from '../login/machine.js'
import type { ItemOf } from '../routes.js'
import { isRunner, type Terminal } from '../terminal.js'
import type { ClientAssignment } from './assignments.js'
import type { ConnectFlags } from './flags.js'
import { type ConnectSession, canAsk, newlyLoggedIn } from './logging-in.js'
import { type FilePlan, plannedText } from './plan.js'
import { tokensIn } from './secrets.js'

export interface PublishingChoice {
  /** The session has changed if the user had to approve more rights. */
  session: ConnectSession
  rights: PublishingRight[]
  /** The repositories to remember for the next time. */
  keys: string[]
  notes: string[]
}

interface PublishingQuestion {
  assigned: readonly ClientAssignment[]
  address: string
  /** The changes if the clients get only the token that reads. */
  plan: FilePlan
}

type Publishable = ItemOf<'GET /auth/publishing'>

export async function choosePublishing(
  given: ConnectSession,
  question: PublishingQuestion,
  flags: ConnectFlags,
  terminal: Terminal,
): Promise<PublishingChoice> {
  if (!given.asLogin) return withoutLogin(given, question, flags)
  const asked = flags.publish || []
  const { keys: had, notes } = await formerRights(given, given.asLogin, question, flags, terminal)
  let session = given
  let keys = flags.publish === false ? [] : [...new Set([...(given.login?.machine?.publishes ?? []), ...asked, ...had])]
  let allowed = await publishable(given.asLogin)
  const lacking = (all: readonly string[]) => all.filter((key) => !allowed.some((one) => one.key === key))
  const needsApproval = lacking([...asked, ...(flags.publish === false ? [] : had)]).length > 0
  if (needsApproval && canAsk(flags, terminal) && !flags.dryRun && !(await hasAllRights(given.asLogin))) {
    session = await newlyLoggedIn(given, { ...flags, publish: keys }, terminal)
    keys = [...new Set([...keys, ...(session.login?.machine?.publishes ?? [])])]
    allowed = session.asLogin ? await publishable(session.asLogin) : []
  }
  if (lacking(asked).length > 0) {
    const remedy =
      session.asLogin && (await hasAllRights(session.asLogin))
        ? ''
        : ' with this log-in; `cairn login --publish KEY` asks for that'
    throw new RegistryError('forbidden', `You may not publish to ${lacking(asked).join(', ')}${remedy}`)
  }
  if (lacking(keys).length > 0)
    notes.push(`The clients can no longer publish to ${lacking(keys).join(', ')}; --publish KEY asks for that.`)
  const chosen = allowed.filter(({ key }) => keys.includes(key))
  const rights = rightsFor(chosen, allowed, question)
  const unused = chosen.filter(({ key }) => asked.includes(key) && !rights.some((one) => one.keys.includes(key)))
  if (unused.length > 0)
    notes.push(`No connected client can be set up to publish to ${unused.map(({ key }) => key).join(', ')}.`)
  return { session, rights, keys: chosen.map(({ key }) => key), notes }
}

/** A client that publishes where it reads also needs the token for a virtual repository that hands its publishes on. */
function rightsFor(
  chosen: readonly Publishable[],
  allowed: readonly Publishable[],
  { assigned, address }: PublishingQuestion,
): PublishingRight[] {
  const publishers = assigned.filter(({ client }) => client.setup.publishes)
  const read = allowed.filter(({ key }) => publishers.some(({ repository }) => repository.key === key))
  const all = [...chosen, ...read.filter(({ stored_in }) => chosen.some((one) => one.stored_in === stored_in))]
  return [...new Set(publishers.map(({ client }) => client.format))].flatMap((format) => {
    const keys = [...new Set(all.filter((one) => one.format === format).map(({ key }) => key))].sort()
    return keys.length > 0 ? { format, keys, address } : []
  })
}

/** A token that publishes never moves to another address, and a new one needs the login and the primary. */
function withoutLogin(session: ConnectSession, { address }: PublishingQuestion, flags: ConnectFlags): PublishingChoice {
  const { login, source, named } = session
  if (flags.publish !== undefined && source !== 'machine')
    throw usageError('--publish and --no-publish need a log-in of this machine; the clients would get a token as it is')
  if (flags.publish !== undefined)
    throw new RegistryError(
      'unavailable',
      `Changing where the clients publish needs your log-in, and the primary through ${named}`,
    )
  const all = login && source === 'machine' ? publishingRights(login) : []
  const rights = all.filter((one) => one.address === address)
  const notes =
    rights.length < all.length
      ? ['The clients cannot publish until you connect again while the primary can be reached.']
      : []
  return { session, rights, keys: login?.machine?.publishes ?? [], notes }
}

/** Only the ids of the replaced tokens are sent, since a token in a user's file may belong to another registry. */
async function formerRights(
  { login }: ConnectSession,
  asLogin: Client,
  { assigned, plan }: PublishingQuestion,
  flags: ConnectFlags,
  terminal: Terminal,
): Promise<{ keys: string[]; notes: string[] }> {
  const own = login?.machine?.tokens.map(({ id }) => id) ?? []
  const replaced = replacedTokens(plan).filter((id) => !own.includes(id))
  // A job that logs in with a password has always been able to publish afterwards.
  const isJob = isRunner(terminal) && flags.passwordStdin === true && flags.publish === undefined
  const formats = assigned.flatMap(({ client }) => (client.setup.publishes === 'as-it-reads' ? client.format : []))
  const had = await Promise.all([...replaced, ...(isJob ? [undefined] : [])].map((id) => publishable(asLogin, id)))
  const stores = had.flat().filter(({ key, format, stored_in }) => key === stored_in && formats.includes(format))
  const keys = [...new Set(stores.map(({ key }) => key))]
  if (replaced.length === 0) return { keys, notes: [] }
  const kept = keys.length > 0 && flags.publish !== false
  const notes = [
    `The clients' former token is replaced. With the new ones they can ${kept ? 'read and publish' : 'only read'}, but not remove, administer or make tokens.`,
    replaced.includes(login?.id ?? '')
      ? 'The former token is your log-in, which other programs may have read; `cairn login` replaces it.'
      : 'The former token stays valid until it expires or you revoke it.',
  ]
  return { keys, notes }
}

/** The ids of the tokens that the plan takes out of files. */
function replacedTokens({ files }: FilePlan): string[] {
  const gone = files.flatMap((planned) => {
    const staying = tokensIn(plannedText(planned) ?? '')
    return tokensIn(planned.file.text ?? '').filter((token) => isTokenText(token) && !staying.includes(token))
  })
  return [...new Set(gone)].map((token) => tokenId(tokenHash(token)))
}

/** `token`: the id of another token of the user. One that was revoked, or is somebody else's, may publish nowhere. */
async function publishable(asLogin: Client, token?: string): Promise<Publishable[]> {
  const { items = [] } = await asLogin.call('GET /auth/publishing', { query: { token }, accept: token ? [404] : [] })
  return items
}

async function hasAllRights(asLogin: Client): Promise<boolean> {
  return (await asLogin.call('GET /auth/me')).token?.scopes.includes('*') === true
}
