/**
 * Tells an upstream that refuses one name from one that refuses everything, as after its token has expired. The first means that the name
 * is absent. If the second were taken for that, a virtual repository would get private names from a public upstream. Cairn therefore asks
 * again for what the upstream has served, without downloading it. It cannot tell for an upstream that has never served anything.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { REFUSALS } from './reply.js'
import type { ServedAddress, ServedAddresses } from './served-addresses.js'

export interface LockoutParts {
  served: Pick<ServedAddresses, 'of'>
  hasCredentials: (repository: RepositoryRecord, base: URL) => Promise<boolean>
  /** Sends a request, drops the body of its reply, and returns the status. */
  statusOf: (repository: RepositoryRecord, request: ServedAddress & { method?: 'HEAD' }) => Promise<number>
  nowMs: () => number
}

/** All refusals of an upstream share a check while it runs, and for some time after its end. */
interface LockoutCheck {
  isLockedOut: Promise<boolean>
  end?: { atMs: number; lastsMs: number }
}

const UPSTREAMS = 10_000
/** A healthy upstream is asked seldom, and one that has failed is given its next chance soon. */
const [ADMITTED_MS, FAILED_MS] = [10_000, 2000]
const FIRST_BYTE = { range: 'bytes=0-0', 'accept-encoding': 'identity' }

export class UpstreamLockouts {
  readonly #parts: LockoutParts
  readonly #checks = lru<LockoutCheck>(UPSTREAMS)

  constructor(parts: LockoutParts) {
    this.#parts = parts
  }

  /** Called for a refusal of `subject`. Throws `upstream` if the upstream also refuses what it has served before. */
  async requireAdmitted(repository: RepositoryRecord, base: URL, subject: string): Promise<void> {
    const served = await this.#parts.served.of(repository, base)
    if (served.length === 0) return
    // An upstream may have withdrawn the only package that it has served. That is assumed only if no credentials can have expired.
    if (served.every((one) => one.subject === subject) && !(await this.#parts.hasCredentials(repository, base))) return
    if (!(await this.#check(repository, served).isLockedOut)) return
    const sentence = `The upstream ${base.host} also refuses what it has served before; check the credentials of this repository`
    throw new RegistryError('upstream', sentence, { code: 'upstream_credentials' })
  }

  #check(repository: RepositoryRecord, served: readonly ServedAddress[]): LockoutCheck {
    const { nowMs } = this.#parts
    const key = `${repository.scope} ${repository.upstream}`
    const known = this.#checks.get(key)
    if (known && (!known.end || Math.abs(nowMs() - known.end.atMs) < known.end.lastsMs)) return known
    const check: LockoutCheck = { isLockedOut: this.#areAllRefused(repository, served) }
    const end = (hasFailed: boolean): void => {
      check.end = { atMs: nowMs(), lastsMs: hasFailed ? FAILED_MS : ADMITTED_MS }
    }
    check.isLockedOut.then(end, () => end(true))
    this.#checks.set(key, check)
    return check
  }

  /** Registries count no HEAD against their quotas. Only its success is believed, since signed addresses and some servers allow only GET. */
  async #areAllRefused(repository: RepositoryRecord, served: readonly ServedAddress[]): Promise<boolean> {
    const { statusOf } = this.#parts
    for (const address of served) {
      if ((await statusOf(repository, { ...address, method: 'HEAD' })) === 200) return false
      const headers = { ...address.headers, ...FIRST_BYTE }
      if (!REFUSALS.has(await statusOf(repository, { ...address, headers }))) return false
    }
    return true
  }
}
