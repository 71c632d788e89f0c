/** What an identity provider reports about a user who has logged in there. */
export interface ExternalIdentity {
  /** Key of the provider. */
  provider: string
  /** The provider's immutable id for the person, never a name or an address, since those can be reassigned. */
  subject: string
  /** The name as the provider spells it. The account name is derived from it (account-name.ts). */
  name: string
  /** '' if the provider does not report it. */
  email: string
  emailVerified: boolean
  /** Group names at the provider; undefined if it does not report groups. */
  groups: string[] | undefined
  /** True if the user has too many groups for all to be listed. `groups` then means nothing. */
  hasUnlistedGroups?: boolean
  /** Undefined if the provider does not report it. */
  admin: boolean | undefined
}
