/**
 * A model of the expected answers. It knows rights as sentences and shares no code with the gate, so if the program differs from it, one
 * of the two is wrong.
 */
import type { Action } from '../../protocol/contract/records/people.js'

/** Allows or forbids something on all paths that begin with `below`; '' means every path. */
export interface Sentence {
  /** `anonymous`, or the name of a user, group, project role or token. */
  who: string
  not?: true
  does: readonly Action[]
  /** `*` means every repository. */
  where: string
  below?: string
  /** The sentence says nothing about the paths that begin with one of these. */
  except?: readonly string[]
}

/** `invalid`: the credentials are not valid (any more). */
export interface Asker {
  name: string
  is: 'anonymous' | 'invalid' | 'user' | 'administrator' | 'node'
  /** Names in sentences that apply to the visitor. */
  as: readonly string[]
  /** Scopes of the token, if it has restricted ones. */
  scopes?: readonly Pick<Sentence, 'does' | 'where' | 'below'>[] | undefined
}

export interface Place {
  key: string
  public?: boolean
  /** The data on this machine is too old for the repository. */
  stale?: boolean
}

/** All sentences, and one path prefix covered by each of them. */
export interface World {
  sentences: readonly Sentence[]
  paths: readonly string[]
}

export function may({ sentences }: World, asker: Asker, action: Action, place: Place, path?: string): boolean {
  const covers = ({ below = '', except = [] }: Pick<Sentence, 'below' | 'except'>) =>
    path === undefined
      ? below === '' && except.length === 0
      : path.startsWith(below) && !except.some((one) => path.startsWith(one))
  const isHere = ({ where }: { where: string }) => where === '*' || where === place.key
  const fits = (one: Pick<Sentence, 'does' | 'where'>) =>
    isHere(one) && (one.does.includes(action) || one.does.includes('admin'))
  const said = sentences.filter((one) => isHere(one) && asker.as.includes(one.who))
  const denied = said.some(
    (one) =>
      one.not &&
      one.does.includes(action) &&
      (one.who !== 'anonymous' || asker.is === 'anonymous') &&
      (path === undefined || covers(one)),
  )
  if (asker.is === 'administrator' && asker.scopes === undefined) return true
  if (denied) return false
  const allowed = said.filter((one) => !one.not && fits(one) && covers(one))
  if ((place.public && action === 'read' && asker.is !== 'node') || allowed.some(({ who }) => who === 'anonymous'))
    return true
  if (asker.scopes?.some((scope) => fits(scope) && covers(scope)) === false) return false
  return asker.is === 'administrator' || allowed.length > 0
}

export function sees(world: World, asker: Asker, place: Place): boolean {
  const actions: Action[] = ['read', 'write', 'delete', 'admin', 'audit']
  return world.paths.some((path) => actions.some((action) => may(world, asker, action, place, path)))
}

/**
 * `login`: everybody, because invalid credentials next to a password are ignored; `anyone`: everybody except with invalid credentials;
 * `account`: everybody with valid credentials; `user`: a known user who may read; `see`: whoever may know of the repository;
 * `look`: whoever may read or audit; `list`: whoever may do so
 * on any path; `publish`: whoever may write on any path; `listing user`: a known user who may read any path.
 */
export type Need =
  Action | 'login' | 'anyone' | 'account' | 'user' | 'see' | 'look' | 'list' | 'listing user' | 'publish'

export interface Question {
  need: Need
  place: Place
  path: string | undefined
  /** Only the primary can do this, and it is unreachable. */
  unreachable?: boolean
  /** The protocol's clients send credentials only after a challenge. */
  challenges?: boolean
}

/** `hidden`: the same reply as for a repository that does not exist. */
export type Answer = 'answered' | 'challenged' | 'forbidden' | 'hidden' | 'unavailable'

export function expected(world: World, asker: Asker, question: Question): Answer {
  const { need, place, path, unreachable, challenges } = question
  const isAnonymous = asker.is === 'anonymous'
  if (need === 'login') return unreachable ? 'unavailable' : 'answered'
  if (need === 'account' && unreachable) return 'unavailable'
  if (asker.is === 'invalid') return 'challenged'
  if (need === 'account') return isAnonymous ? 'challenged' : 'answered'
  if (need !== 'anyone' && !sees(world, asker, place)) return isAnonymous && challenges ? 'challenged' : 'hidden'
  if (unreachable) return 'unavailable'
  if (need === 'anyone' || need === 'see') return 'answered'
  const needsUser = need === 'user' || need === 'listing user'
  const isList = need === 'list' || need === 'listing user'
  const isPublish = need === 'publish'
  const actions: Action[] =
    need === 'look' ? ['read', 'audit'] : isPublish ? ['write'] : needsUser || isList ? ['read'] : [need]
  const paths = isList || isPublish ? world.paths : [path]
  const allowed = paths.some((one) => actions.some((action) => may(world, asker, action, place, one)))
  if (allowed && place.stale) return 'unavailable'
  if (allowed && !(needsUser && isAnonymous)) return 'answered'
  return isAnonymous ? 'challenged' : 'forbidden'
}

/** Requirements of requests that do not concern a repository. */
export type Standing = 'anyone' | 'authenticated' | 'auditor' | 'provisioner' | 'administrator'

export function stands(world: World, asker: Asker, standing: Standing): Answer {
  if (asker.is === 'invalid') return 'challenged'
  const isUser = asker.is === 'user' || asker.is === 'administrator'
  const administers = asker.is === 'administrator' && may(world, asker, 'admin', EVERYWHERE)
  const stood = {
    anyone: true,
    authenticated: isUser,
    auditor: isUser && (administers || may(world, asker, 'audit', EVERYWHERE)),
    provisioner: administers || asker.as.includes(PROVISIONER),
    administrator: administers,
  }
  if (stood[standing]) return 'answered'
  return asker.is === 'anonymous' ? 'challenged' : 'forbidden'
}

/** The account behind an identity provider's own token. */
export const PROVISIONER = 'provider:corp'
const EVERYWHERE: Place = { key: '*' }
