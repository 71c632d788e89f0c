/** The right that a caller needs for an endpoint. serve.ts asks the gate before it reads the request. */
import type { Action } from '../../contract/records/people.js'

/**
 * The access requirement of an endpoint. `anyone`; `authenticated`: a user; `administrator`: a system administrator; `auditor`: anybody who
 * may see the system's configuration; `configuration_reader`: an administrator, also by a token with only the scope `configuration`;
 * `provisioner`: an identity provider's own token, or an administrator. Otherwise an action on the
 * repository or project that the path's `{key}` names (below the path in `{path*}`, if there is one); `look` means read or audit,
 * `publish` means write somewhere in the repository. Objects that the client may not see answer 404.
 */
export type AccessRequirement =
  | 'anyone'
  | 'authenticated'
  | 'auditor'
  | 'administrator'
  | 'configuration_reader'
  | 'provisioner'
  | {
      readonly repository: Action | 'see' | 'look' | 'publish'
      /** For uploads: the member that takes a virtual repository's publishes stands in for it, in the check and in the handler. */
      readonly isHandedOn?: true
      /** For questions about rights: the key may also be that of a build cache. */
      readonly mayBeCache?: true
    }
  | { readonly project: 'see' | 'manage' }
