/** Keeps the clients of `cairn run` from sending their requests for its node on loopback to a company's proxy. */
import type { Variables } from '../../protocol/runtime/outbound/proxy.js'

const LOOPBACK = '127.0.0.1'

/** Programs disagree about which spelling comes first, so each gets the address. */
export function pastProxy(inherited: Variables): Record<string, string> {
  if (!Object.entries(inherited).some(([name, value]) => value && /^(?:https?|all)_proxy$/i.test(name))) return {}
  const { no_proxy: lower, NO_PROXY: upper } = inherited
  // A star counts only if it stands alone.
  const extended = (hosts: string | undefined) => (hosts === '*' ? hosts : hosts ? `${hosts},${LOOPBACK}` : LOOPBACK)
  return { no_proxy: extended(lower || upper), NO_PROXY: extended(upper || lower) }
}
