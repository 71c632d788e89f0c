/** Reads an upstream's answer to a question that not every upstream supports. */

import type { UpstreamAnswer } from '../../protocol/format/consult.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { FairQueue } from '../../protocol/runtime/fair-queue.js'
import { isOverBudget } from '../../protocol/runtime/reading/budget.js'
import { parseLongJson } from './json.js'

/** The status codes with which registries refuse an unknown route. */
const NOT_OFFERED = new Set([404, 405, 410, 501])
const MOST_VALUES = 500_000
/** In bytes. An answer takes several times its size in memory until the reply is written, so larger ones are parsed one after another. */
const LARGE = 2 * 1024 * 1024
const turns = new FairQueue(1)

/**
 * Returns undefined when the upstream does not support the question. Throws `upstream` for any other refusal, and for a body that is not
 * JSON.
 */
export async function parseAnswer({ status, body }: UpstreamAnswer): Promise<unknown> {
  if (NOT_OFFERED.has(status)) return undefined
  if (status < 200 || status > 299)
    throw new RegistryError('upstream', `The upstream refused the question with status ${status}`)
  const parse = () => parseLongJson(body, "The upstream's answer", MOST_VALUES)
  try {
    return await (body.length > LARGE ? turns.run('upstreams', parse) : parse())
  } catch (cause) {
    if (isOverBudget(cause)) throw new RegistryError('upstream', cause.message, { cause })
    throw new RegistryError('upstream', 'The upstream answered with something that is not JSON', { cause })
  }
}
