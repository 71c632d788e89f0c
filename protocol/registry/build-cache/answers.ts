/**
 * Answers the requests of build tools at `/cache/KEY/TOOL/…`, in the same way at the primary and at a node. A cache only saves time, so its
 * troubles never fail a build: while this machine cannot store entries or judge rights, a read is a miss, and a write is acknowledged and
 * dropped. The header `x-cairn-cache-note` says why.
 */

import type { BuildCacheRecord } from '../../contract/records/build-cache.js'
import type { Principal } from '../../contract/records/principal.js'
import { PROTECTED_SPACE } from '../../contract/wire/cache-entries.js'
import type { BuildTool, ToolEntry } from '../../format/build-tool.js'
import { reasonPhrase } from '../../http/reason.js'
import { empty, json, type Reply } from '../../http/reply.js'
import { type HttpRequest, isRead } from '../../http/request.js'
import { errorHeaders, notAllowed, problem, statusOf } from '../../http/status.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { cacheAsRepository } from '../access/cache-rights.js'
import type { Gate } from '../access/gate.js'
import { accessRefused, refuseCrossSite, staleDataError } from '../access/refusal.js'
import { isTokenText } from '../access/token.js'
import type { CacheKeeper } from './keeper.js'
import { type CallerSpaces, spacesOf } from './spaces.js'
import { type CacheHit, type CacheNeighbours, CacheVisit } from './visit.js'

export interface CacheAnswersParts {
  metadata: Pick<Metadata, 'access' | 'accessAll'>
  gate: Gate
  tools: readonly BuildTool[]
  nowMs: () => number
  keeper: Pick<CacheKeeper, 'opened' | 'budget'>
  neighbours?: CacheNeighbours
  /** Whether the request's host belongs to a repository, which then has the paths that no cache has. */
  isForRepository: (request: HttpRequest) => boolean
  /** At a node: throws `unavailable` if the records may lack a restriction. It may wait a moment first. */
  requireCurrent?: (request: HttpRequest) => Promise<void>
  /** At a node: whether it may hold the cache. */
  holds?: (cache: BuildCacheRecord) => boolean
}

interface CacheCaller {
  cache: BuildCacheRecord
  principal: Principal
  spaces: CallerSpaces
}

/** The same address has other entries for other callers, so no proxy may keep a reply. */
const UNKEPT = { 'cache-control': 'no-store' }

export class CacheAnswers {
  readonly #parts: CacheAnswersParts
  /** The spaces of callers, for as long as the gate keeps their principal and the cache has the same record. */
  readonly #callers = new WeakMap<Principal, CacheCaller & { mayWrite: boolean }>()

  constructor(parts: CacheAnswersParts) {
    this.#parts = parts
  }

  /** undefined: the path is not that of a cache. */
  handle(request: HttpRequest): Promise<Reply> | Reply | undefined {
    if (!request.path.startsWith('/cache/')) return undefined
    // With a slash at the end of their address, some tools send two.
    const [, key, toolName = '', ...rest] = request.path.split('/').filter(Boolean)
    const { metadata, tools, isForRepository } = this.#parts
    const tool = tools.find(({ name }) => name === toolName)
    // A repository has no spaces, so the tools of a deleted or mistyped cache must not end up in one.
    const isOurs = (cache: string) =>
      metadata.access('buildCache', cache) || !isForRepository(request) || (tool && metadata.accessAll('buildCache')[0])
    if (key === undefined || !isOurs(key)) return undefined
    if (toolName === '')
      return isRead(request) ? this.#describe(request, key) : notAllowed(request.method, ['GET'], request)
    if (!tool) return problem(unknownTool(tools), request)
    const path = rest.join('/')
    const fixed = tool.fixedReply?.(request, path)
    if (fixed) return fixed
    return this.#answer(request, key, tool, path).catch((error: unknown) => refusal(error, request, tool))
  }

  async #describe(request: HttpRequest, key: string): Promise<Reply> {
    const { keeper } = this.#parts
    const { cache, spaces } = await this.#identify(request, key)
    if (keeper.budget === 0) throw new RegistryError('unavailable', 'This machine keeps no build caches')
    const { reads, writes } = spaces
    const isUnshared = writes === PROTECTED_SPACE && !(await keeper.opened()).entries.isFiller(cache)
    const reason = spaces.reason + (isUnshared ? ' This node is no filler, so the entries stay here.' : '')
    const fillers = writes === PROTECTED_SPACE ? cache.fillers : undefined
    return json({ key, reads: reads.map(shown), writes: writes ? shown(writes) : null, reason, fillers }, 200, UNKEPT)
  }

  async #answer(request: HttpRequest, key: string, tool: BuildTool, path: string): Promise<Reply> {
    const entry = tool.entryAt(path)
    if (!entry) throw new RegistryError('missing', `${tool.name} has no entry with such a path`)
    const { method } = request
    if (!isRead(request) && method !== 'PUT' && method !== 'DELETE')
      return notAllowed(method, ['GET', 'HEAD', 'PUT', 'DELETE'], request)
    const { keeper, neighbours, nowMs } = this.#parts
    const { cache, principal, spaces } = await this.#identify(request, key)
    const { entries, tally } = await keeper.opened()
    const visit = new CacheVisit({ entries, tally, neighbours, cache, tool, principal, spaces, nowMs })
    if (!isRead(request)) return change(request, visit, { spaces, tool, entry })
    const hit = await visit.read(entry, method === 'GET')
    return hit ? hitReply(hit, principal) : empty(404, UNKEPT)
  }

  /** Throws unless the caller may read the cache, or write it if the request does. */
  async #identify(request: HttpRequest, key: string): Promise<CacheCaller> {
    const { metadata, gate, requireCurrent, holds } = this.#parts
    await requireCurrent?.(request)
    const sent = request.headers.get('authorization')
    const known = sent === undefined ? undefined : gate.known(sent, request)
    const principal = known ?? (isEmpty(sent) ? gate.anonymous : await gate.authenticate(sent ?? '', request.remote))
    const cache = metadata.access('buildCache', key)
    const repository = cache && cacheAsRepository(cache)
    if (!repository || !gate.sees(principal, repository)) throw hidden(gate, principal, key)
    if (holds?.(cache) === false) throw new RegistryError('unavailable', `This node may not hold the cache ${key}`)
    const [reading, writing] = [gate.decide(principal, 'read', repository), gate.decide(principal, 'write', repository)]
    const decision = writing.allowed && !isRead(request) ? writing : reading
    if (!decision.allowed)
      throw decision.stale ? staleDataError(decision.reason) : accessRefused(gate, principal, decision.reason)
    const before = this.#callers.get(principal)
    if (before?.cache === cache && before.mayWrite === writing.allowed) return before
    const spaces = spacesOf(principal, cache, writing.allowed ? undefined : writing.reason)
    const caller = { cache, principal, spaces, mayWrite: writing.allowed }
    this.#callers.set(principal, caller)
    return caller
  }
}

async function change(
  request: HttpRequest,
  visit: CacheVisit,
  { spaces, tool, entry }: { spaces: CallerSpaces; tool: BuildTool; entry: ToolEntry },
): Promise<Reply> {
  refuseCrossSite(request)
  if (spaces.writes === undefined) {
    if (request.method === 'PUT') visit.refuse(entry)
    return harmless(request, spaces.reason, tool.acceptsRefusedWrites ? 403 : 200)
  }
  if (request.method === 'DELETE') return visit.remove(entry, spaces.writes).then(() => empty(200))
  if (request.headers.has('content-range') || (request.headers.get('content-encoding') ?? 'identity') !== 'identity')
    throw new RegistryError('invalid', 'An entry must be sent whole, and without a Content-Encoding')
  const isStored = await visit.write(entry, spaces.writes, request)
  return isStored ? empty(200) : empty(200, note('This machine has no room for the entry'))
}

/** Visitors without a log-in are not told the writer. */
function hitReply({ head, body }: CacheHit, { user }: Principal): Reply {
  const { account, token, job, node } = head.writer
  const headers = {
    ...head.headers,
    'content-type': 'application/octet-stream',
    ...UNKEPT,
    'x-cairn-cache-space': shown(head.space),
    ...(user && {
      'x-cairn-cache-writer': `account=${escaped(account)}&token=${escaped(token)}&job=${escaped(job)}&node=${escaped(node)}`,
    }),
  }
  return { status: 200, headers, body }
}

function refusal(error: unknown, request: HttpRequest, tool: BuildTool): Promise<Reply> | Reply {
  if (!(error instanceof RegistryError) || error.code === 'client_gone') throw error
  const status = statusOf(error)
  if (status >= 500 || error.kind === 'throttled' || tool.failsOnRefusal) return harmless(request, error.message)
  const own = tool.error?.(error, status)
  return own ? { ...own, headers: { ...own.headers, ...errorHeaders(error), ...UNKEPT } } : problem(error, request)
}

/** A miss, or the acknowledgement of a write that is ignored. Tools take a reply that comes while they are sending for a broken connection. */
async function harmless(request: HttpRequest, why: string, status = isRead(request) ? 404 : 200): Promise<Reply> {
  try {
    for await (const _ of request.body);
  } catch {
    // The body was read before, or the client has gone.
  }
  return empty(status, note(why))
}

function note(why: string): Record<string, string> {
  return { ...UNKEPT, 'x-cairn-cache-note': reasonPhrase(why) ?? '' }
}

function shown(space: string): 'protected' | 'own' {
  return space === PROTECTED_SPACE ? 'protected' : 'own'
}

function escaped(text: string): string {
  return encodeURIComponent(text.toWellFormed())
}

/** If the token's variable is empty, Nx sends only `Bearer`, and Gradle an empty password. */
function isEmpty(authorization: string | undefined): boolean {
  if (authorization === undefined || /^Bearer *$/i.test(authorization)) return true
  const pair = /^Basic /i.test(authorization) ? Buffer.from(authorization.slice(6), 'base64').toString() : ''
  return pair.indexOf(':') === pair.length - 1 && pair !== '' && !isTokenText(pair.slice(0, -1))
}

/** A cache that the caller may not see is refused like one that does not exist. */
function hidden(gate: Gate, principal: Principal, key: string): RegistryError {
  const sentence = `There is no cache ${key.slice(0, 64)} that you may see`
  return principal === gate.anonymous
    ? accessRefused(gate, principal, sentence)
    : new RegistryError('missing', sentence)
}

function unknownTool(tools: readonly BuildTool[]): RegistryError {
  const names = tools.map(({ name }) => name).join(', ')
  return new RegistryError('missing', `The address of a cache ends with the name of the tool, which is one of ${names}`)
}
