/**
 * Tells an upstream that refuses one name from one that refuses everything, as after its token has expired. The first means that the name
 * is absent. If the second were taken for that, a virtual repository would get private names from a public upstream. Cairn therefore asks
 * again for what the upstream has served last. It cannot tell before the upstream has served anything to this process.
 */
import { RegistryError } from '../../../protocol/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { REFUSALS } from './reply.js'

export interface ServedRequest {
  subject: string
  /** Sends the request again, and returns the status. */
  repeat(): Promise<number>
}

interface ServedLately {
  /** Newest first, each about another subject. */
  requests: readonly ServedRequest[]
  /** The result of the last check, which simultaneous refusals share. */
  check?: { isLockedOut: Promise<boolean>; untilMs: number }
}

const [UPSTREAMS, SUBJECTS, CHECK_MS] = [10_000, 3, 1000]

export class UpstreamLockouts {
  readonly #served = lru<ServedLately>(UPSTREAMS)

  /** `upstream` identifies the repository and its address. */
  noteServed(upstream: string, request: ServedRequest): void {
    const others = this.#served.get(upstream)?.requests.filter(({ subject }) => subject !== request.subject) ?? []
    this.#served.set(upstream, { requests: [request, ...others].slice(0, SUBJECTS) })
  }

  /** Called for a refusal of `subject`. Throws `upstream` if the upstream also refuses what it has served before. */
  async requireAdmitted(upstream: string, subject: string, host: string, nowMs: number): Promise<void> {
    const served = this.#served.get(upstream)
    const others = served?.requests.filter((one) => one.subject !== subject) ?? []
    if (!served || others.length === 0) return
    if (!served.check || served.check.untilMs <= nowMs)
      served.check = { isLockedOut: areAllRefused(others), untilMs: nowMs + CHECK_MS }
    if (!(await served.check.isLockedOut)) return
    const sentence = `The upstream ${host} also refuses what it has served before; check the credentials of this repository`
    throw new RegistryError('upstream', sentence, { code: 'upstream_credentials' })
  }
}

async function areAllRefused(requests: readonly ServedRequest[]): Promise<boolean> {
  for (const request of requests) if (!REFUSALS.has(await request.repeat())) return false
  return true
}
