/**
 * Waits for the first index of a remote member of a virtual repository. A time limit cannot tell an upstream that hangs from one with a large
 * index, which may take minutes to arrive and be read. So the wait ends only when the upstream is silent: it has not even begun a reply.
 */

import { AWAY } from '../../format/freshness.js'
import type { SingleRepository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { unlessLate } from './checks.js'

/** An upstream is silent when a request has waited this long for the head of its reply. */
export const SILENT_MS = 5_000
const LOOK_MS = 250
const CODE = 'upstream_silent'
/** The message of a wait that has ended while the request to the upstream goes on. */
export const UNANSWERED = 'The upstream has not answered yet'

/** Throws `unavailable` once the member's upstream is silent about the index `name`. The request goes on. */
export async function unlessSilent<T>({ upstream }: SingleRepository, name: string, answer: Promise<T>): Promise<T> {
  if (!upstream) return answer
  for (;;) {
    const first = await unlessLate(answer, LOOK_MS)
    if (first !== AWAY) return first
    if (await Promise.race([answer.then(() => false), upstream.isSilent(name)]))
      throw new RegistryError('unavailable', UNANSWERED, { retryAfter: 2, code: CODE })
  }
}

/** Compares the message, because a node does not take over the codes of the primary's errors. */
export function isUnanswered(error: unknown): boolean {
  return error instanceof RegistryError && error.kind === 'unavailable' && error.message === UNANSWERED
}

export function isSilence(error: RegistryError | undefined): boolean {
  return error?.code === CODE
}
