/** An evil member as a process of its own: what its parent sends it, {id, order, values}, it does, and says {id, answer} or {id, error}. */
import { encodeFrame } from '../../../protocol/contract/wire/feed.js'
import { bareNode } from '../../node/mesh/raw.js'
import { floods } from './floods.js'
import type { manners } from './manners.js'
import { type Asked, EvilMember } from './member.js'

let member: EvilMember | undefined

const orders = {
  /** As somebody new each time. Returns its peer id and those of the others. */
  join: async (token: string, others: number): Promise<{ self: string; peers: string[] }> => {
    member = await EvilMember.join(token)
    return { self: member.mesh.self, peers: await member.meet(others) }
  },
  leave: async (): Promise<void> => {
    await member?.close()
    member = undefined
  },
  preload: (digest: string, repository: string) => evil().preload(digest, repository),
  behave: (manner: keyof typeof manners): void => evil().behave(manner),
  learn: () => evil().learn(),
  ask: (name: string, payload: string): Promise<Asked[]> => evil().ask(name, payload),
  scopeOf: (repository: string): string => evil().scopeOf(repository),
  /** Gossips a checkpoint, each time in other words, until everybody has had enough or it was sent so often. */
  gossip: async (note: 'old' | 'forged', times: number): Promise<void> => {
    const checkpoint = encodeFrame({ type: 'checkpoint', note: note === 'old' ? evil().oldNote : evil().forgedNote() })
    for (let at = 0; at < times && evil().mesh.members().length > 0; at++)
      await evil().mesh.publish(Buffer.concat([encodeFrame({ type: 'notice', notice: { at } }), checkpoint]))
  },
  /** Floods one peer. Returns why that peer takes nothing more, or undefined if it still does. */
  flood: async (what: keyof typeof floods): Promise<string | undefined> => {
    const { self, oldNote, others, mesh } = evil()
    const target = others.find(({ peer }) => mesh.member(peer))
    if (!target) throw new Error('No peer is connected')
    const node = await bareNode(Buffer.from(self.seed, 'base64url'), self.certificate)
    try {
      await floods[what](node, { ...target, fleet: self.fleet, note: oldNote })
      return undefined
    } catch (error) {
      return String(error)
    } finally {
      await node.stop()
    }
  },
}
export type Orders = typeof orders

function evil(): EvilMember {
  if (!member) throw new Error('It has not joined')
  return member
}

interface Message {
  id: number
  order: keyof Orders
  values: never[]
}

process.on('message', async ({ id, order, values }: Message) => {
  try {
    process.send?.({ id, answer: await (orders[order] as (...values: never[]) => unknown)(...values) })
  } catch (error) {
    process.send?.({ id, error: String((error as Error).stack) })
  }
})
for (const end of ['SIGTERM', 'disconnect'] as const)
  process.once(end, async () => {
    await member?.close()
    process.exit(0)
  })
