/** The requests of a tunnel, which README.md explains. Each is a POST to one path, and one header says what it is for. */

export const TUNNEL_PATH = '/fleet/v1/tunnel'
/** In a request: its step. In a reply: the tunnel's id, which also shows that no proxy has answered in the primary's place. */
export const TUNNEL_HEADER = 'x-cairn-tunnel'

/** The largest body of a request. nginx takes 1 MiB unless it is told otherwise. */
export const MAX_PIECE_BYTES = 256 * 1024
/** No reply takes longer, so a proxy's limits on idle connections and on the duration of a request never apply. */
export const REPLY_MS = 9_000
/** The reply to `open` ends this long after its first bytes, unless the node has shown that it can read a reply before its end. */
export const FIRST_REPLY_MS = 1_000

/** The primary has not taken the whole piece yet, so it must be sent again. */
export const SEND_AGAIN = 409
export const CLOSED = 410

export type TunnelStep =
  | { verb: 'open' }
  /** `offset`: the number of bytes that came before in this direction. `poll` is `receive` with a reply that ends once it has bytes. */
  | { verb: 'send' | 'receive' | 'poll'; id: string; offset: number }

export function stepText(step: TunnelStep): string {
  return step.verb === 'open' ? step.verb : `${step.verb} ${step.id} ${step.offset}`
}

export function parseStep(text: string): TunnelStep | undefined {
  if (text === 'open') return { verb: text }
  const [, verb, id = '', offset] = /^(\w+) ([\w-]{22}) (\d{1,15})$/.exec(text) ?? []
  return verb === 'send' || verb === 'receive' || verb === 'poll' ? { verb, id, offset: Number(offset) } : undefined
}
