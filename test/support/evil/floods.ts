/** Too much of something, or what nobody can read, sent past all that keeps an honest node's own sending in bounds. */
import { randomBytes } from 'node:crypto'
import { RPC } from '@libp2p/gossipsub/message'
import type { Libp2p, Stream } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { logTopic } from '../../../node/mesh/connections/gossip.js'
import { encodeFrame } from '../../../protocol/contract/wire/feed.js'
import { EXCHANGE, encodePeerFrame } from '../../../protocol/contract/wire/peer.js'

export interface Target {
  addresses: string[]
  fleet: string
  /** A checkpoint that everybody knows. */
  note: string
}

type Flood = (node: Libp2p, target: Target) => Promise<void>

const GOSSIP = '/meshsub/1.1.0'
/** What is sent before a flood gives up: an honest node must have had enough long before. */
const MOST_SENDS = 50_000
const MOST_CONNECTIONS = 1000
/** Sends between which it hears what the other side says to that. */
const HEARD_EVERY = 512

export const floods = {
  'requests by the thousand': (node, target) =>
    pour(node, target, EXCHANGE, (at) =>
      Buffer.concat(encodePeerFrame({ type: 'ask', id: at + 1, name: 'about', payload: Buffer.of() })),
    ),
  'frames that are none': (node, target) => pour(node, target, EXCHANGE, () => randomBytes(100)),
  'a frame of 64 MiB': (node, target) =>
    pour(node, target, EXCHANGE, () => Buffer.from('0400000010000000010000', 'hex')),
  'old news in ever new words': (node, target) => {
    const note = encodeFrame({ type: 'checkpoint', note: target.note })
    return pour(node, target, GOSSIP, () => {
      const data = (): Buffer =>
        Buffer.concat([encodeFrame({ type: 'notice', notice: { word: randomBytes(6).toString('hex') } }), note])
      return rpc({ messages: Array.from({ length: 64 }, () => ({ data: data(), topic: logTopic(target.fleet) })) })
    })
  },
  'gossip that nobody signed': (node, target) =>
    pour(node, target, GOSSIP, () => rpc({ messages: [{ data: randomBytes(1000), topic: logTopic(target.fleet) }] })),
  /** More than is read of one exchange. */
  '350,000 subscriptions at once': (node, target) => {
    const bytes = Buffer.alloc(350_000 * 12, Buffer.from('0a0a0801120674000000000000', 'hex').subarray(0, 12))
    for (let at = 0; at < 350_000; at++) bytes.writeUInt32BE(at, at * 12 + 7)
    return pour(node, target, GOSSIP, () => Buffer.concat([varint(bytes.length), bytes]), 5)
  },
  'gossip that cannot be read': (node, target) =>
    pour(node, target, GOSSIP, () => Buffer.concat([varint(100), Buffer.alloc(100, 0xff)]), 5000),
  'subscriptions to everything': (node, target) =>
    pour(node, target, GOSSIP, () =>
      rpc({
        subscriptions: Array.from({ length: 16 }, () => ({ subscribe: true, topic: randomBytes(500).toString('hex') })),
      }),
    ),
  'messages that it says it has, wants, and joins for': (node, target) => {
    const topicID = logTopic(target.fleet)
    const ids = (): Buffer[] => Array.from({ length: 500 }, () => randomBytes(32))
    return pour(node, target, GOSSIP, () =>
      rpc({
        control: {
          ihave: [{ topicID, messageIDs: ids() }],
          iwant: [{ messageIDs: ids() }],
          graft: [{ topicID }],
          prune: [{ topicID, peers: [], backoff: Number.MAX_SAFE_INTEGER }],
          idontwant: [{ messageIDs: ids() }],
        },
      }),
    )
  },
  'connections that come and go': async (node, target) => {
    for (let at = 0; at < MOST_CONNECTIONS; at++) {
      await connect(node, target)
      await Promise.all(node.getConnections().map((connection) => connection.close()))
    }
  },
} satisfies Record<string, Flood>

async function connect(node: Libp2p, { addresses }: Target): Promise<void> {
  await node.dial(
    addresses.map((address) => multiaddr(address)),
    { force: true },
  )
}

/** Goes on, on new streams too, until the other side takes no more. Throws when it refuses the connection. */
async function pour(
  node: Libp2p,
  target: Target,
  protocol: string,
  next: (at: number) => Uint8Array,
  times = MOST_SENDS,
): Promise<void> {
  await connect(node, target)
  for (let at = 0; at < times;) {
    const connection = node.getConnections().find(({ status }) => status === 'open')
    if (!connection) return connect(node, target)
    const stream = await connection.newStream(protocol).catch(() => undefined)
    while (stream?.status === 'open' && at < times)
      if (!stream.send(next(at++))) await drained(stream)
      else if (at % HEARD_EVERY === 0) await turn()
    await turn()
  }
}

function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

function drained(stream: Stream): Promise<void> {
  return new Promise((resolve) => {
    for (const event of ['drain', 'close'] as const) stream.addEventListener(event, () => resolve(), { once: true })
    if (stream.status !== 'open') resolve()
  })
}

/** With its length before it. */
function rpc(draft: Parameters<typeof RPC.encode>[0]): Uint8Array {
  const bytes = RPC.encode(draft)
  return Buffer.concat([varint(bytes.length), bytes])
}

function varint(value: number): Uint8Array {
  const bytes: number[] = []
  for (let rest = value; ; rest >>>= 7) {
    bytes.push(rest > 127 ? (rest & 127) | 128 : rest)
    if (rest <= 127) return Buffer.from(bytes)
  }
}
