/**
 * Configuration of gossipsub: one topic; messages without sender or signature, identified by their SHA-256 (the primary's signature inside
 * counts, and the connection tells which peer relayed the message); small limits; and scores that exclude peers that send invalid messages.
 */
import { createHash } from 'node:crypto'
import { type GossipSub, type GossipsubOpts, type Message, TopicValidatorResult } from '@libp2p/gossipsub'
import type { RPC } from '@libp2p/gossipsub/message'
import type { PeerId } from '@libp2p/interface'

export const MAX_GOSSIP_BYTES = 131_072

/** The handler's decision about a message; `reject` counts against the sender's reputation. */
export type GossipVerdict = 'accept' | 'ignore' | 'reject'
export type GossipHandler = (bytes: Uint8Array, peer: string) => GossipVerdict | Promise<GossipVerdict>

/** Limit on one frame: a message and gossipsub's envelope. Several messages are never combined beyond this. */
const MAX_RPC_BYTES = 4 * MAX_GOSSIP_BYTES

export function logTopic(fleet: string): string {
  return `cairn/${fleet}/log/1`
}

/**
 * `points`: how badly a peer behaves elsewhere; 0 is good. `flood`: the node's own messages are sent to all connected peers. A hub, which
 * may have a thousand of them, leaves that to the others.
 */
export function gossipOptions(topic: string, points: (peer: string) => number, flood: boolean): Partial<GossipsubOpts> {
  return {
    globalSignaturePolicy: 'StrictNoSign',
    msgIdFn: (message: Message) => createHash('sha256').update(message.data).digest(),
    allowedTopics: [topic],
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    fallbackToFloodsub: false,
    floodPublish: flood,
    doPX: false,
    // Each message is announced three times to peers outside the mesh, who nearly always have it. Nodes also ask for what they missed.
    Dlazy: 2,
    gossipFactor: 0.05,
    // Nodes suppress messages that are already known (rebroadcast.ts). Announcing each one to every peer would cost more than the few
    // duplicates.
    idontwantMinDataSize: MAX_RPC_BYTES,
    maxInboundStreams: 2,
    maxOutboundStreams: 2,
    maxInboundDataLength: MAX_RPC_BYTES,
    maxOutboundBufferSize: 16 * MAX_RPC_BYTES,
    maxTopicBytesPerPeer: 16_384,
    decodeRpcLimits: {
      maxSubscriptions: 16,
      maxMessages: 64,
      maxIhaveMessageIDs: 1000,
      maxIwantMessageIDs: 1000,
      maxIdontwantMessageIDs: 512,
      maxControlMessages: 32,
      maxPeerInfos: 0,
    },
    scoreParams: {
      // The default of a second wakes an idle node for nothing. The factors apply once in each interval.
      decayInterval: 10_000,
      behaviourPenaltyDecay: 0.01,
      // A whole office may share one IP address.
      IPColocationFactorWeight: 0,
      appSpecificWeight: 1,
      appSpecificScore: (peer: string) => -points(peer),
      topics: { [topic]: TOPIC_SCORE },
    },
  }
}

/** A public method that is missing from the package's own type. */
interface Receiving {
  handleReceivedRpc(from: PeerId, rpc: RPC): Promise<void>
}

/**
 * Limits how much gossip each peer may send: gossipsub remembers every message for two minutes, however many there are, and accepts any
 * number of empty ones. `allows` decides about an RPC with this many entries.
 */
export function limitGossip(gossip: GossipSub, allows: (peer: string, words: number) => boolean): void {
  const receiving = gossip as GossipSub & Receiving
  const handle = receiving.handleReceivedRpc.bind(gossip)
  receiving.handleReceivedRpc = async (from, rpc) => {
    if (allows(from.toString(), wordsOf(rpc))) await handle(from, rpc)
  }
}

function wordsOf({ messages, subscriptions, control }: RPC): number {
  const { ihave = [], iwant = [], idontwant = [], graft = [], prune = [] } = control ?? {}
  const ids = [...ihave, ...iwant, ...idontwant].reduce((sum, { messageIDs }) => sum + messageIDs.length, 0)
  return 1 + messages.length + subscriptions.length + graft.length + prune.length + ids
}

/**
 * Deliveries (P3) are not scored: a quiet fleet is a healthy one. Three invalid messages put a peer below the graylist threshold of -80.
 */
const TOPIC_SCORE = {
  topicWeight: 1,
  timeInMeshWeight: 0.01,
  timeInMeshQuantum: 60_000,
  timeInMeshCap: 100,
  firstMessageDeliveriesWeight: 0,
  firstMessageDeliveriesDecay: 0.5,
  firstMessageDeliveriesCap: 100,
  meshMessageDeliveriesWeight: 0,
  meshMessageDeliveriesDecay: 0.5,
  meshMessageDeliveriesCap: 100,
  meshMessageDeliveriesThreshold: 1,
  meshMessageDeliveriesWindow: 100,
  meshMessageDeliveriesActivation: 60_000,
  meshFailurePenaltyWeight: 0,
  meshFailurePenaltyDecay: 0.5,
  invalidMessageDeliveriesWeight: -10,
  invalidMessageDeliveriesDecay: 0.98,
}

export interface ValidatorOptions {
  handler: GossipHandler
  /** The peer sent something that no honest peer sends. */
  blame: (peer: string) => void
  onFault: ((sentence: string, error: unknown) => void) | undefined
}

const JUDGED_AT_ONCE = 16
const VALIDATION = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
}

/**
 * Creates gossipsub's message validator. The number of messages checked at once is limited per peer, because news from the primary itself
 * waits behind them.
 */
export function validator({ handler, blame, onFault }: ValidatorOptions) {
  const judging = new Map<string, number>()
  const judge = async (bytes: Uint8Array, peer: string): Promise<GossipVerdict> => {
    const others = judging.get(peer) ?? 0
    if (others >= JUDGED_AT_ONCE) return 'ignore'
    if (bytes.length > MAX_GOSSIP_BYTES) return 'reject'
    judging.set(peer, others + 1)
    try {
      return await handler(bytes, peer)
    } catch (error) {
      // A failing handler says nothing about the sender.
      onFault?.('A gossip message could not be judged', error)
      return 'ignore'
    } finally {
      const left = (judging.get(peer) ?? 1) - 1
      if (left > 0) judging.set(peer, left)
      else judging.delete(peer)
    }
  }
  return async (id: PeerId, { data }: Message): Promise<TopicValidatorResult> => {
    const peer = id.toString()
    const verdict = await judge(data, peer)
    if (verdict === 'reject') blame(peer)
    return VALIDATION[verdict]
  }
}
