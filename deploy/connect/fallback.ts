/**
 * Finds an address of the fleet that answers, when a laptop has left the network of the one that it knows. On a foreign network, only a
 * certificate shows who answers, so addresses that are not in use yet need https.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import type { LastConnection } from './journal.js'
import { type ProbedHealth, probe } from './probe.js'

interface AnsweringAddress {
  url: string
  health: ProbedHealth
}

const AT_ONCE = 32

/** The order is: the named address, the primary, the node in use, any other. A machine that is not ready is the last resort. */
export async function firstAnswering(
  named: string,
  last: LastConnection,
  isSafe: (from: string, to: string) => boolean,
): Promise<AnsweringAddress> {
  const first = await probe(named)
  if (first.problem !== undefined && last) {
    const verifiable = (urls: readonly string[]) => urls.filter((url) => url !== named && isVerifiable(url))
    const others = verifiable(last.addresses).filter((url) => url !== last.url && !last.primaries.includes(url))
    const inUse = last.url !== named && isSafe(named, last.url) ? [last.url] : []
    for (const urls of [verifiable(last.primaries), inUse, others]) {
      const found = await anyReady(urls, last.fleet)
      if (found) return found
    }
  }
  if (first.health) return { url: named, health: first.health }
  const hint = last ? 'No other address of the fleet answers with https' : '--url may name the primary or any node'
  throw new RegistryError('unavailable', `${first.problem}. ${hint}`)
}

export function isVerifiable(url: string): boolean {
  return url.startsWith('https:') && process.env.NODE_TLS_REJECT_UNAUTHORIZED !== '0'
}

async function anyReady(urls: readonly string[], fleet: string): Promise<AnsweringAddress | undefined> {
  const queue = new ParallelQueue(AT_ONCE)
  let found: AnsweringAddress | undefined
  const attempt = async (url: string): Promise<AnsweringAddress> => {
    const { health, problem } = found ? {} : await probe(url)
    if (health?.fleet !== fleet || problem !== undefined) throw new Error(problem)
    found = { url, health }
    return found
  }
  return Promise.any(urls.map((url) => queue.run(() => attempt(url)))).catch(() => undefined)
}
