/** Users, groups, roles, projects, tokens and grants: the records from which the gate decides every access. */

import type { RetentionPolicy } from './repositories.js'
import type { Workload } from './workload.js'

/** `admin` includes the other actions. `audit` allows reading the configuration and the metadata of artifacts, but not their bytes. */
export type Action = 'read' | 'write' | 'delete' | 'admin' | 'audit'

export interface UserRecord {
  /** Same as `name`, which makes names unique. */
  id: string
  name: string
  email: string
  admin: boolean
  disabled: boolean
  /** Group names. A group needs no record of its own to have members, because identity providers name groups too. */
  groups: string[]
  /** Key of the project that owns the account. Such an account is a service account: it has tokens and no password. */
  project?: string
  /** Set if an import created the account. */
  imported?: ImportedUser
  /** How often the password was replaced. A signed URL that was made with a password ends when this changes. Default: 0. */
  passwordChanges?: number
  createdAt: string
}

export interface ImportedUser {
  /** Address or folder of the old registry. */
  source: string
  /** The name as the old registry spells it. */
  name: string
  /** Key of the identity provider whose user of that name gets the account at the first log-in. */
  provider?: string
  /** The account belongs to a program, so nobody is asked to choose a password for it. */
  robot?: true
}

/** Describes a group. Its members are listed in their own user records. */
export interface GroupRecord {
  name: string
  description: string
  createdAt: string
}

/** A custom set of actions, in addition to the built-in roles (access/roles.ts). */
export interface RoleRecord {
  name: string
  description: string
  actions: Action[]
  createdAt: string
}

/** Repositories that belong together, the members' roles in them, and their common quota. */
export interface ProjectRecord {
  key: string
  name: string
  description: string
  members: ProjectMember[]
  /** Maximum number of bytes in all of the project's repositories together; undefined: no limit. */
  quota?: number
  /** Applies to each of the project's repositories, besides their own. */
  retention?: RetentionPolicy
  createdAt: string
}

export interface ProjectMember {
  kind: 'user' | 'group'
  name: string
  role: string
}

export interface TokenRecord {
  /** The first 32 characters of `hash`, so that a token can be found by its text with one look-up. */
  id: string
  /** Lowercase hexadecimal SHA-256 of the token's text. */
  hash: string
  name: string
  /** Name of the user that the token acts for. */
  user: string
  /** `*`, `action`, `action:pattern` or `action:pattern/path` (access/scope.ts). */
  scopes: string[]
  createdAt: string
  /** ISO 8601; undefined: never. */
  expiresAt?: string
  /** Id of the token that replaced this one, which is valid for a while longer. */
  replacedBy?: string
  /**
   * The token comes from another registry (access/imported.ts). With `pbkdf2` (SHA-256, the key in hexadecimal) its text was never known
   * here, and `hash` matches nothing.
   */
  imported?: { pbkdf2?: { rounds: number; salt: string; key: string } }
  /**
   * How the token was created: by the user, by a log-in, or by exchanging a workload's token. Tokens of the last two kinds are short-lived
   * and are not listed.
   */
  use: 'api' | 'session' | 'exchanged'
  /** The job whose token was exchanged for this one, or for the one that created it. */
  workload?: Workload
  /** Id of the first of the user's tokens from which this one was made or rotated, directly or in several steps. */
  family?: string
  /** The person's machine that has this token. It is revoked with that machine. */
  machine?: TokenMachine
}

/** A machine has no record of its own: it consists of the tokens that have its id. */
export interface TokenMachine {
  id: string
  /** What the machine calls itself, and its operating system. Neither is verified. */
  name: string
  system: string
  /**
   * `login`: the token of `cairn login`. `client`: a token for package clients, which can neither make nor renew tokens. `made`: an
   * ordinary token that was created or replaced with a token of the machine.
   */
  role: 'login' | 'client' | 'made'
  /** The login may extend its own life, up to the longest one that the registry allows. */
  isRenewable?: true
  /** The package client has logged in by itself, so the machine's login neither replaces nor renews its token. */
  isClientsOwn?: true
}

export interface Subject {
  kind: 'user' | 'group' | 'token'
  name: string
}

/**
 * Allows or forbids a user, group or token to act on repositories whose key matches `repository` (a glob), on paths that begin with `path`
 * ('' means every path; `*` matches any run of characters). Whatever the user `anonymous` is allowed, everybody is allowed. For tokens,
 * only grants that forbid something have an effect.
 */
export interface GrantRecord {
  id: string
  subject: Subject
  repository: string
  path: string
  /**
   * The path names one file, folder or package, and no other whose name begins alike. An older replica takes it for a prefix. It therefore
   * ends with a slash if the grant allows, and without one if it denies, so that nobody gains rights there.
   */
  exact?: true
  /**
   * Paths that this grant leaves out; another grant may cover them. An older replica ignores them, and so denies more than is meant. So that
   * it does not allow more, a grant that allows keeps its path in `within`, and has a `path` that matches nothing (access/grant-paths.ts).
   */
  except?: string[]
  within?: string
  /**
   * The allowed actions. Empty if a role names them. Also empty in a deny, because an older replica that does not know `effect` would read
   * them as allowed.
   */
  actions: Action[]
  role?: string
  /** undefined: the grant allows. */
  effect?: 'deny'
  /** The actions that a deny without a role forbids. */
  denied?: Action[]
}
