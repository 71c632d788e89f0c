/** People and rights as a source gives them, under their names there. A source lists no right that is wider than the one it has read. */
import type { Action } from '../../../protocol/contract/records/people.js'

export interface SourcePeople {
  users: SourceUser[]
  groups: SourceGroup[]
  rights: SourceRight[]
  /** One sentence for each right that is narrowed or is not imported. It names the holder, so that a further loss is a new sentence. */
  losses: string[]
  /** Advice that does not stop the last round. */
  notes?: string[]
  /** What the source could not read, and so has not withdrawn. `losses` says why. */
  unread?: Record<'users' | 'rights', boolean>
}

export interface SourceUser {
  name: string
  /** Distinguishes the account from an earlier one of the same name. */
  id?: number | undefined
  /** `external`: logs in through a directory or an identity provider. */
  kind: 'person' | 'robot' | 'external'
  email?: string | undefined
  admin?: boolean | undefined
  disabled?: boolean | undefined
  /** Without those that a provider assigns. */
  groups: string[]
  /** In a form that people/accounts/foreign/hash.ts may know. It never enters a plan. */
  passwordHash?: string | undefined
}

export interface SourceGroup {
  name: string
  description?: string | undefined
  /** A provider says who its members are. */
  isExternal?: boolean | undefined
}

/** `users`: everybody who has an account at the source. `everybody` needs none. */
export type RightHolder = { kind: 'user' | 'group'; name: string } | { kind: 'users' | 'everybody' }

export interface SourceRight {
  holder: RightHolder
  repository: string
  actions: Action[]
  /** Default: all paths. */
  paths?: RightPath[] | undefined
  /** Paths that this right leaves out. Another right may cover them. */
  except?: RightPath[] | undefined
  /** The source's name for the right, for use in messages: `the role devs`. */
  origin: string
}

/** The fields mean the same as in `GrantCoverage`. */
export interface RightPath {
  path: string
  exact?: true
}
