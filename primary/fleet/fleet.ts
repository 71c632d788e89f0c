/**
 * The endpoints for nodes, on the primary's TLS port below /fleet/v1/. All but `keys`, `join` and `time` need the signature of a member, and
 * a node gets only what belongs to the repositories in its record. Every other request on that port is a client's that a node forwards
 * (listening.ts).
 *
 *     GET  keys                                            -> {logKey, tlsPin, proof}: self-joined.ts
 *     POST join          {secret, name, peer, publicKey}   -> {node, certificate, fleet, logKey, successions}
 *     POST renew                                           -> {certificate}
 *     POST heartbeat     {position, addresses, cache, …}   -> {address?, peers?, everyMs, policies, cosign?, …}
 *     GET  client, client/{digest}                         -> the offer of the small client (wire/client-offer.ts), and a package
 *     GET  feed?hub                                        -> frames without end; hub: the node passes notices on to others
 *     GET  log?after&limit                                 -> frames: entries, then a checkpoint that covers them
 *     POST range                                           wire/range.ts
 *     GET  snapshot                                        -> the parts of the newest baseline that the node may see: log/baseline.ts
 *     GET  start, POST rows                                   for a node that has not loaded a baseline: wire/borrowed-rows.ts
 *     GET  blobs/{digest}?scope                            -> bytes, with ranges
 *     POST bundle                                             small blobs together: wire/swarm.ts
 *     POST base, POST patch                                   a blob as its difference from another: wire/patch.ts
 *     GET  leaves/{digest}?scope                           -> 32 bytes for each 64 KiB
 *     GET  listing?scope&package&reference&anew&holds      -> {known, stale, age, epoch, number}: recorded at that position of the log;
 *                                                             then the listing, unless the node holds it: listings.ts
 *     GET  packed?scope&package&holds                      -> only that listing
 *     GET  draft?scope&guess&…                                a listing or file that is not recorded yet: wire/draft.ts
 *     POST, PUT builds?scope                                  wire/builds.ts
 *     GET  indexes?scope                                   -> {listed, epoch, number}: waits for the index sets that are due
 *     GET  arriving?scope&path&…                              bytes that are arriving from an upstream: wire/arriving.ts
 *     PUT, POST leases/…                                      lease-returns.ts
 *     PUT  pieces/{digest}?scope, a piece with its proof   -> 204; 404: not requested, or wrong
 *     PUT  holdings/{id}?site, digests                     -> 204; 404: no survey waits for it
 *     GET  locks/{id}                                      -> the question of a survey: wire/lock-survey.ts
 *     PUT  locks/{id}, a report                            -> {}
 *     POST, PUT caches/…                                      delivery/build-caches/exchange.ts
 *     POST authenticate  {authorization}                   -> {user}
 *
 * `listing`, `blobs`, `leaves` and `bundle` take `guess`, which says that no client has asked yet (kinds/guessing.ts). A guess that fails gets 409.
 */

import { z } from 'zod'
import { encodeParts } from '../../protocol/contract/log/baseline.js'
import type { LogKeys } from '../../protocol/contract/log/keys.js'
import { LEAF_BYTES } from '../../protocol/contract/log/merkle.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import { peerIdOf } from '../../protocol/contract/trust/peer-id.js'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import type { AddressBook } from '../../protocol/contract/wire/address-book.js'
import { MAX_QUESTIONS_BYTES } from '../../protocol/contract/wire/borrowed-rows.js'
import { capabilityOf } from '../../protocol/contract/wire/capability.js'
import { decodeHoldings, MAX_ANSWER_BYTES } from '../../protocol/contract/wire/holdings.js'
import { type LockQuestion, lockReportShape, MAX_REPORT_BYTES } from '../../protocol/contract/wire/lock-survey.js'
import { baseAskShape, patchAskShape } from '../../protocol/contract/wire/patch.js'
import { addressTag } from '../../protocol/contract/wire/primary-address.js'
import { decodeRangeAsk } from '../../protocol/contract/wire/range.js'
import { decodeBundleAsk, decodePieceAnswer } from '../../protocol/contract/wire/swarm.js'
import { policyFor } from '../../protocol/contract/wire/sync-policy.js'
import { MOST_WANTED_LEAVES } from '../../protocol/contract/wire/wanted.js'
import { withheldDocument } from '../../protocol/contract/wire/withheld.js'
import { readJson } from '../../protocol/http/body.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import { isOutage } from '../../protocol/registry/kinds/checks.js'
import type { IndexProgress } from '../../protocol/registry/serving/index-progress.js'
import type { ClientPackages } from '../../protocol/rest/api/client-package.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { RangeAnswerer, shownTo } from '../../protocol/stores/proofs/ranges.js'
import type { BaselinePublisher } from '../database/log/baselines.js'
import { readLog, readLogPage } from '../database/log/entries.js'
import { rangeLog } from '../database/log/postgres-log.js'
import type { Signer } from '../database/log/signer.js'
import type { PieceRequests } from '../storage/content/piece-requests.js'
import { FleetBlobs, type FleetBlobsParts } from './blobs.js'
import { answerBuilds, type FleetBuildsParts } from './builds.js'
import { encodeBatch, feed } from './feed.js'
import { type FleetMembers, type Heartbeat, heartbeatSchema, MAX_HEARTBEAT_BYTES } from './heartbeat.js'
import type { HoldingsSurvey } from './holdings-survey.js'
import type { LeaseReturns } from './lease-returns.js'
import { FleetListings } from './listings.js'
import type { LockSurveys } from './lock-surveys.js'
import { NodeAuthenticator } from './node-authenticator.js'
import type { FleetPatches, PermittedBlob } from './patches.js'
import type { RowLender } from './row-lender.js'
import type { SelfJoinedNodes } from './self-joined.js'
import { FleetUpstreams, type FleetUpstreamsParts } from './upstreams.js'
import type { Witnesses } from './witnesses.js'

const BYTES = { 'content-type': 'application/octet-stream' }
const MAX_BODY_BYTES = 256 * 1024
const MAX_LOG_PAGE = 5000
const MAX_SITE = 256
/** A piece with its proof. */
const MAX_PIECE_BYTES = MOST_WANTED_LEAVES * LEAF_BYTES + 4096

export interface FleetOptions extends FleetBlobsParts, FleetUpstreamsParts {
  keys: LogKeys
  metadata: Metadata
  /** undefined: the primary does not look ahead. `blobs`: the content store itself, in which reading is no use. */
  guessing: (FleetUpstreamsParts['guessing'] & FleetBuildsParts & Pick<FleetBlobsParts, 'blobs'>) | undefined
  gate: Pick<Gate, 'node' | 'decide'>
  signer: Signer
  listed: IndexProgress['listed']
  pieceRequests: PieceRequests
  holdings: HoldingsSurvey
  lockSurveys: LockSurveys
  members: FleetMembers
  addressBook: () => Promise<AddressBook>
  /** Where nodes reach this primary. */
  address: () => SignedJson
  /** undefined: every node needs a join token. */
  selfJoined?: Pick<SelfJoinedNodes, 'keys' | 'admit'> | undefined
  clientPackages: ClientPackages
  witnesses: Witnesses
  baselines: BaselinePublisher
  rowLender: RowLender
  patches: FleetPatches
  /** Takes in what nodes published under their leases. */
  leaseReturns: Pick<LeaseReturns, 'handle'>
  /** Makes a certificate for a node. */
  issue: (node: NodeRecord) => Promise<string>
  /** Checks an Authorization header, and returns the name of the user. */
  authenticate: (authorization: string, remote: string) => Promise<string>
  nowMs: () => number
}

type NodeEndpoint = (node: NodeRecord, request: HttpRequest) => Promise<Reply>

export class Fleet {
  readonly #options: FleetOptions
  readonly #authenticator: NodeAuthenticator
  readonly #ranges: RangeAnswerer
  readonly #blobs: FleetBlobs
  readonly #guessedBlobs: FleetBlobs
  readonly #listings: FleetListings
  readonly #upstreams: FleetUpstreams
  readonly #further = new Map<string, NodeEndpoint>()
  readonly #stop = new AbortController()

  constructor(options: FleetOptions) {
    this.#options = options
    this.#ranges = new RangeAnswerer(rangeLog(options.pool, options.signer))
    this.#authenticator = new NodeAuthenticator(options)
    this.#blobs = new FleetBlobs(options)
    this.#guessedBlobs = new FleetBlobs({ ...options, blobs: options.guessing?.blobs ?? options.blobs })
    this.#listings = new FleetListings(options)
    this.#upstreams = new FleetUpstreams(options)
  }

  /** Lets a later feature answer members below /fleet/v1/VERB. */
  extend(verb: string, endpoint: NodeEndpoint): void {
    this.#further.set(verb, endpoint)
  }

  /** Ends the feeds. */
  async close(): Promise<void> {
    this.#stop.abort()
  }

  /** The member that signed the request. Throws `unauthenticated`. */
  authenticate(request: HttpRequest): Promise<NodeRecord> {
    return this.#authenticator.authenticate(request)
  }

  async handle(request: HttpRequest): Promise<Reply> {
    const time = { 'x-cairn-time': String(this.#options.nowMs()), 'cache-control': 'no-store' }
    const reply = await this.#route(request).catch((error: unknown) => {
      // A guess that fails is no error of this server.
      if (isOutage(error) && new URLSearchParams(request.query).has('guess')) return empty(409)
      throw error
    })
    return { ...reply, headers: { ...reply.headers, ...time } }
  }

  async #route(request: HttpRequest): Promise<Reply> {
    const [, , , verb = '', argument = ''] = request.path.split('/')
    const query = new URLSearchParams(request.query)
    if (request.method === 'POST' && verb === 'join') return this.#join(request)
    if (verb === 'time') return empty()
    if (verb === 'keys' && this.#options.selfJoined) return json(this.#options.selfJoined.keys())
    const node = await this.authenticate(request)
    // Evaluated for each entry of a feed, so that a change of the node's rights takes effect while the feed is open.
    const principal = this.#options.gate.node(node.id)
    const sees = (scope: string) => this.#covers(principal, node.id, scope)
    const permitted: PermittedBlob = (digest, scope) => this.#blobs.permitted(digest, scope, sees)
    const blobs = query.has('guess') ? this.#guessedBlobs : this.#blobs
    switch (`${request.method} ${verb}`) {
      case 'POST renew':
        return json({ certificate: await this.#options.issue(node) })
      case 'POST heartbeat':
        return this.#heartbeat(node, request)
      case 'GET addresses':
        return json(await this.#options.addressBook())
      case 'GET client': {
        const { clientPackages } = this.#options
        if (argument === '') return json((await clientPackages.offer()) ?? {})
        const body = await clientPackages.bytes(argument)
        return body ? { status: 200, headers: BYTES, body } : empty(404)
      }
      case 'GET feed': {
        const parts = { ...this.#options, isHub: query.has('hub') }
        return {
          status: 200,
          headers: BYTES,
          body: feed(parts, sees, AbortSignal.any([request.signal, this.#stop.signal])),
        }
      }
      case 'GET log':
        return this.#log(query, sees)
      case 'POST range':
        return this.#range(request, sees)
      case 'GET snapshot':
        return { status: 200, headers: BYTES, body: encodeParts(this.#options.baselines.parts(sees)) }
      case 'GET start':
        return { status: 200, headers: BYTES, body: await this.#options.rowLender.start() }
      case 'POST rows':
        return this.#rows(request, sees)
      case 'HEAD blobs':
      case 'GET blobs': {
        const body = await blobs.open(argument, query.get('scope') ?? '', sees)
        return { status: 200, headers: { ...BYTES, etag: `"${argument}"` }, body }
      }
      case 'GET leaves':
        return {
          status: 200,
          headers: BYTES,
          body: await blobs.leaves(argument, query.get('scope') ?? '', sees),
        }
      case 'POST bundle': {
        const ask = decodeBundleAsk(await collect(request.body, MAX_BODY_BYTES))
        return { status: 200, headers: BYTES, body: await blobs.bundle(ask, sees) }
      }
      case 'POST base': {
        const ask = await readJson(request, baseAskShape, MAX_BODY_BYTES)
        return json(await this.#options.patches.base(ask, permitted))
      }
      case 'POST patch': {
        const ask = await readJson(request, patchAskShape, MAX_BODY_BYTES)
        return { status: 200, headers: BYTES, body: await this.#options.patches.open(ask, permitted, request.signal) }
      }
      case 'PUT pieces':
        return this.#piece(argument, query.get('scope') ?? '', request, sees)
      case 'PUT holdings':
        return this.#holdings(node, argument, query.get('site') ?? undefined, request)
      case 'GET locks':
        return json(this.#lockQuestion(node, argument, sees))
      case 'PUT locks': {
        const { lockSurveys } = this.#options
        const limit = lockSurveys.isFollowed(argument) ? MAX_REPORT_BYTES : MAX_BODY_BYTES
        lockSurveys.report(node.id, argument, await readJson(request, lockReportShape, limit))
        return json({})
      }
      case 'GET listing':
        return this.#listings.enclose(await this.#upstreams.listing(query, sees), query, permitted)
      case 'GET packed':
        return this.#packed(query, sees, permitted)
      case 'GET draft':
        return this.#upstreams.draft(query, sees)
      case 'POST builds':
      case 'PUT builds':
        return this.#builds(query.get('scope') ?? '', request, sees)
      case 'GET dates':
        return this.#upstreams.dates(query, sees)
      case 'GET silence':
        return this.#upstreams.silence(query, sees)
      case 'GET indexes':
        return this.#indexes(query.get('scope') ?? '', sees)
      case 'GET arriving':
        return this.#upstreams.arriving(query, sees).catch((error: unknown) => json(withheldDocument(error), 403))
      case 'PUT leases':
      case 'POST leases':
        return this.#options.leaseReturns.handle(node, request.path.split('/').slice(4), request)
      case 'POST authenticate': {
        const { authorization, remote } = await readJson(
          request,
          z.object({ authorization: z.string().max(8192), remote: z.string().max(64) }),
          MAX_BODY_BYTES,
        )
        return json({ user: await this.#options.authenticate(authorization, remote) })
      }
      default:
        return this.#further.get(verb)?.(node, request) ?? noEndpoint()
    }
  }

  #packed(query: URLSearchParams, sees: (scope: string) => boolean, permitted: PermittedBlob): Promise<Reply> {
    if (!sees(query.get('scope') ?? '')) throw new RegistryError('missing', 'There is no such scope')
    return this.#listings.enclose({}, query, permitted)
  }

  #builds(scope: string, request: HttpRequest, sees: (scope: string) => boolean): Promise<Reply> {
    const { guessing, metadata } = this.#options
    if (!guessing) throw new RegistryError('missing', 'This primary does not look ahead')
    return answerBuilds(guessing, metadata.scope(scope), request, sees)
  }

  async #rows(request: HttpRequest, sees: (scope: string) => boolean): Promise<Reply> {
    const questions = await collect(request.body, MAX_QUESTIONS_BYTES)
    const body = await this.#options.rowLender.answer(questions, sees, (...asked) => this.#blobs.recordedIn(...asked))
    return { status: 200, headers: BYTES, body }
  }

  async #indexes(scope: string, sees: (scope: string) => boolean): Promise<Reply> {
    const { metadata, listed } = this.#options
    const record = metadata.scope(scope)
    if (!record || !sees(scope)) throw new RegistryError('missing', 'There is no such scope')
    return json({ listed: await listed(record), ...metadata.head })
  }

  async #piece(digest: string, scope: string, request: HttpRequest, sees: (scope: string) => boolean): Promise<Reply> {
    if (!sees(scope)) throw new RegistryError('missing', 'There is no such scope')
    const { first, ...piece } = decodePieceAnswer([await collect(request.body, MAX_PIECE_BYTES)])
    const right = this.#options.pieceRequests.receive({ digest: digest as Digest, first }, piece)
    if (!right) throw new RegistryError('missing', 'This piece was not requested, or its proof is wrong')
    return empty()
  }

  /** A node learns nothing of repositories that it may not hold. */
  #lockQuestion(node: NodeRecord, id: string, sees: (scope: string) => boolean): LockQuestion {
    const question = this.#options.lockSurveys.questionFor(node.id, id)
    const repository = this.#options.metadata.repository(question.repository)
    if (!repository || !sees(repository.scope)) throw new RegistryError('missing', 'There is no such repository')
    return question
  }

  async #holdings(node: NodeRecord, id: string, site: string | undefined, request: HttpRequest): Promise<Reply> {
    const digests = new Set(decodeHoldings(await collect(request.body, MAX_ANSWER_BYTES)))
    const isWaitedFor = this.#options.holdings.answer(id, node.peer, { node, site: site?.slice(0, MAX_SITE), digests })
    if (!isWaitedFor) throw new RegistryError('missing', 'Nobody waits for this')
    return empty()
  }

  async #join(request: HttpRequest): Promise<Reply> {
    const schema = z.object({
      secret: z.string().min(32).max(128),
      name: z.string().min(1).max(64),
      peer: z.string().max(128),
      publicKey: z.string().length(43),
    })
    const { secret, ...draft } = await readJson(request, schema, MAX_BODY_BYTES)
    // Otherwise a node could make peers take it for another one.
    if (draft.peer !== peerIdOf(Buffer.from(draft.publicKey, 'base64url')))
      throw new RegistryError('invalid', 'The peer id is not that of the key')
    const { selfJoined, members, keys, issue } = this.#options
    const node = await (selfJoined?.admit(secret, draft) ?? members.redeem(secret, draft))
    this.#options.rowLender.prepare()
    const { fleet, newest, successions } = keys
    const logKey = Buffer.from(newest).toString('base64url')
    return json({
      node,
      certificate: await issue(node),
      fleet,
      logKey,
      successions: successions.map(({ note }) => note),
    })
  }

  async #heartbeat(node: NodeRecord, request: HttpRequest): Promise<Reply> {
    const { members, witnesses, metadata } = this.#options
    const status = await readJson(request, heartbeatSchema, MAX_HEARTBEAT_BYTES)
    const { cosignature, peersTag: knownTag, addressTag: knownAddress, ...told } = this.#substantiated(status)
    if (cosignature !== undefined) witnesses.receive(node, cosignature)
    await members.heartbeat(node, told, { remote: request.remote })
    const peers = await members.peers(node.id, status)
    const { policies, syncRequestedAt } = await members.syncOrders(node.id)
    const peersTag = sha256(JSON.stringify(peers)).slice(0, 32)
    const address = this.#options.address()
    return json({
      address: knownAddress === undefined || knownAddress === addressTag(address) ? undefined : address,
      peers: peersTag === knownTag ? undefined : peers,
      peersTag,
      clientTag: this.#options.clientPackages.known()?.sha256.slice(0, 16),
      seenAt: request.remote,
      logNumber: status.position.number < metadata.head.number ? metadata.head.number : undefined,
      everyMs: members.pauseMs(status),
      policies: policies.map((policy) => policyFor(capabilityOf(status), policy)),
      syncRequestedAt,
      repositories: node.repositories,
      cosign: witnesses.proposal(node),
    })
  }

  /** The heartbeat without an accusation whose notes this primary has not signed. */
  #substantiated(status: Heartbeat): Heartbeat {
    const { keys } = this.#options
    try {
      // Nodes of earlier versions have not kept the first note, and send ''.
      for (const note of status.contradiction?.notes ?? []) if (note !== '') keys.verify(note)
      return status
    } catch {
      return { ...status, contradiction: undefined }
    }
  }

  async #log(query: URLSearchParams, sees: (scope: string) => boolean): Promise<Reply> {
    const after = naturalNumber(query.get('after'))
    const limit = Math.min(Math.max(naturalNumber(query.get('limit')), 1), MAX_LOG_PAGE)
    const { signer, metadata } = this.#options
    const { beginnings } = signer
    const newest = (): Reply => ({
      status: 200,
      headers: {},
      body: encodeBatch({ items: [], note: signer.latest.note, beginnings }, sees),
    })
    // Nodes ask this before they serve, so the answer must not depend on the database.
    if (after > metadata.head.number) return newest()
    const { items: page } = await readLogPage(this.#options.pool, after, limit)
    const end = await this.#checkpoint(after, page.length)
    if (!end) return newest()
    const beyond = end.number - after - page.length
    const items =
      beyond > 0
        ? page.concat(await readLog(this.#options.pool, after + page.length, beyond))
        : page.slice(0, end.number - after)
    return {
      status: 200,
      headers: BYTES,
      body: encodeBatch({ items, note: end.note, beginnings }, sees),
    }
  }

  async #range(request: HttpRequest, sees: (scope: string) => boolean): Promise<Reply> {
    const ask = decodeRangeAsk(await collect(request.body, MAX_BODY_BYTES))
    const body = await this.#ranges.answer(ask, (item, scope) => shownTo(item, sees, scope))
    return { status: 200, headers: BYTES, body }
  }

  /** The last checkpoint within the page, or else the first one after it. */
  async #checkpoint(after: number, limit: number): Promise<{ number: number; note: string } | undefined> {
    const { rows } = await this.#options.pool.query<{ number: string; note: string }>(
      `(select number, note from checkpoint where number > $1 and number <= $1 + $2 order by epoch desc, number desc limit 1)
       union all (select number, note from checkpoint where number > $1 + $2 order by epoch desc, number limit 1) limit 1`,
      [after, limit],
    )
    return rows[0] && { number: Number(rows[0].number), note: rows[0].note }
  }

  #covers(principal: Principal, id: string, scope: string): boolean {
    const { metadata, gate } = this.#options
    if (scope === FLEET) return metadata.access('node', id)?.revoked === false
    const repository = metadata.scope(scope)
    return repository !== undefined && gate.decide(principal, 'read', repository).allowed
  }
}

function naturalNumber(text: string | null): number {
  const value = Number(text ?? 0)
  return Number.isSafeInteger(value) && value >= 0 ? value : 0
}

export function noEndpoint(): never {
  throw new RegistryError('missing', 'There is no such fleet endpoint')
}
