/** The user and the token behind a request. */
import type { TokenRecord, UserRecord } from './people.js'

/** The sender of a request. Anonymous clients have a principal too. */
export interface Principal {
  /** A user name, 'anonymous', or `node:<id>`. */
  readonly name: string
  readonly user: UserRecord | undefined
  readonly token: TokenRecord | undefined
  /** Id of the step of `cairn run` that the request came through (wire/build-step.ts). It gives no rights. */
  readonly buildStep?: string
}
