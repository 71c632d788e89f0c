/**
 * Decides whether a password alone is enough: whether the account needs a second factor, and whether a given code satisfies
 * it.
 */

import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { SecondFactorDemand } from '../../../protocol/process/settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Directory } from './directory.js'
import type { Passkeys } from './passkeys.js'
import type { SecondFactor } from './second-factor.js'
import { Throttle } from './throttle.js'

/** At this rate, an attacker who knows the password needs a year to guess one of three valid codes among a million. */
const GUESSES = { burst: 5, refillMs: 60_000 }

export interface SecondFactorPolicyParts {
  factor: SecondFactor
  passkeys: Pick<Passkeys, 'has'>
  demanded: SecondFactorDemand
  directory: Directory
  nowMs: () => number
}

export class SecondFactorPolicy {
  readonly factor: SecondFactor
  readonly #passkeys: Pick<Passkeys, 'has'>
  readonly #demanded: SecondFactorDemand
  readonly #directory: Directory
  readonly #throttle: Throttle

  constructor({ factor, passkeys, demanded, directory, nowMs }: SecondFactorPolicyParts) {
    this.factor = factor
    this.#passkeys = passkeys
    this.#demanded = demanded
    this.#directory = directory
    this.#throttle = new Throttle(nowMs, { pair: GUESSES, address: GUESSES, account: GUESSES })
  }

  /** The step that must follow the password. The console accepts a passkey instead of a code. */
  async next(user: UserRecord): Promise<'none' | 'code' | 'enrol'> {
    if ((await this.factor.has(user.name)) || (await this.#passkeys.has(user.name))) return 'code'
    const demanded = this.#demanded === 'everyone' || (this.#demanded === 'administrators' && user.admin)
    return demanded ? 'enrol' : 'none'
  }

  /** Throws `unauthenticated` if the account needs a code and this is not a valid one. The error's code tells why. */
  async demandCode(user: UserRecord, code: string | undefined, remote: string | undefined): Promise<undefined> {
    const step = await this.next(user)
    if (step === 'none') return
    if (step === 'enrol')
      throw new RegistryError(
        'unauthenticated',
        'A second factor is demanded: set one up by logging in to the console',
        {
          code: 'second_factor_missing',
        },
      )
    if (code === undefined)
      throw new RegistryError(
        'unauthenticated',
        'This account has a second factor: a code is needed, and programs use an API token instead of the password',
        { code: 'second_factor_needed' },
      )
    await this.#tried(user, remote, async () => ((await this.factor.use(user.name, code)) ? true : undefined))
  }

  /**
   * Activates a second factor. Returns its recovery codes; throws `unauthenticated` for a wrong code. Call it inside
   * `directory.turn`.
   */
  async activate(user: UserRecord, code: string, remote: string | undefined): Promise<string[]> {
    const codes = await this.#tried(user, remote, () => this.factor.confirm(user.name, code))
    await this.#directory.touch(user)
    return codes
  }

  /** Turns the second factor off. Requires a code. */
  remove(user: UserRecord, code: string, remote: string | undefined): Promise<void> {
    return this.#directory.turn.run(async () => {
      await this.demandCode(user, code, remote)
      await this.factor.remove(user.name)
      await this.#directory.touch(user)
    })
  }

  async #tried<T>(user: UserRecord, remote: string | undefined, work: () => Promise<T | undefined>): Promise<T> {
    const succeeded = this.#throttle.attempt(user.name, remote)
    const done = await work()
    if (done === undefined) throw new RegistryError('unauthenticated', 'The code is wrong', { code: 'code_wrong' })
    succeeded()
    return done
  }
}
