/**
 * Decides which part of a process answers a request: first its own paths (health, readiness, metrics), then the given pages and APIs, then
 * the repositories. The primary and the nodes share this.
 */

import { CLIENT_HEADER, type ClientRelease, offerHeader } from '../../contract/wire/client-offer.js'
import type { AccessLogEntry, HotHandler } from '../../http/dispatcher.js'
import type { ServeOptions } from '../../http/engine/server.js'
import type { Engine } from '../../http/engine.js'
import { withPathPrefix } from '../../http/path.js'
import { json, type Reply } from '../../http/reply.js'
import { type HttpRequest, isBrowser, isRead } from '../../http/request.js'
import { problem, statusOf } from '../../http/status.js'
import { RegistryError } from '../../runtime/errors.js'
import { isManualPath } from '../../runtime/manual.js'
import { errorFields, type Logger, logRequest } from '../observe/log.js'
import type { Metrics } from '../observe/metrics.js'
import type { PartSettings } from '../settings.js'

export type AppHandler = (request: HttpRequest) => Promise<Reply> | Reply | undefined

/** Answers the requests for repositories (serving/registry.ts). */
interface RepositoryHandler {
  /** A reply that was given before and is still right. */
  hot: HotHandler
  /** Whether the request is for a repository, although another handler has such a path. */
  precedes(request: HttpRequest): boolean
  /** undefined: the path is that of no repository. */
  handle(request: HttpRequest): Promise<Reply> | Reply | undefined
}

export interface AppOptions {
  /** Tried in order before the repositories. A handler returns undefined if the path is not its own. */
  handlers: AppHandler[]
  registry: RepositoryHandler
  /** Answers at addresses that nothing else knows, except those of APIs: with the manual, or with a page that tells browsers so. */
  unknown?: AppHandler
  metrics: Metrics
  /** Whether the sender of a request is an auditor, who gets more metrics. Default: no. */
  isAuditor?: (request: HttpRequest) => Promise<boolean>
  log: Logger
  clientOffer?: () => ClientRelease | undefined
  health: () => Record<string, unknown>
  /** undefined: ready. Otherwise a sentence about what is missing. */
  ready: () => Promise<string | undefined>
  /** A sentence about functions that are temporarily not available although the process is ready. */
  impaired?: () => Promise<string | undefined> | string | undefined
}

export function createApp(options: AppOptions): (request: HttpRequest) => Promise<Reply> | Reply {
  const answer = answering(options)
  const finish = (request: HttpRequest, reply: Reply) => withOffer(request, withPathPrefix(request, reply), options)
  return (request) => {
    const reply = answer(request)
    return reply instanceof Promise ? reply.then((made) => finish(request, made)) : finish(request, reply)
  }
}

/** Tells the small client which version it should have. */
function withOffer(request: HttpRequest, reply: Reply, { clientOffer }: AppOptions): Reply {
  const offer = request.headers.has(CLIENT_HEADER) ? clientOffer?.() : undefined
  return offer ? { ...reply, headers: { ...reply.headers, [CLIENT_HEADER]: offerHeader(offer) } } : reply
}

function answering(options: AppOptions): (request: HttpRequest) => Promise<Reply> | Reply {
  const handlers = [ownPaths(options), ...options.handlers]
  return (request) => {
    try {
      for (const handler of options.registry.precedes(request) ? [] : handlers) {
        const reply = handler(request)
        if (reply) return reply instanceof Promise ? reply.catch((error) => fail(error, request, options.log)) : reply
      }
      const isApi = request.path.startsWith('/api/')
      const reply = fromRepository(request, options) ?? (isApi ? undefined : options.unknown?.(request))
      if (reply instanceof Promise) return reply.catch((error) => fail(error, request, options.log))
      return reply ?? fail(new RegistryError('missing', 'There is nothing at this address'), request, options.log)
    } catch (error) {
      return fail(error, request, options.log)
    }
  }
}

/**
 * A repository that has the root of a host also has the paths of the manual there. A browser gets a page of the manual only where that
 * repository refuses the request.
 */
function fromRepository(request: HttpRequest, { registry, unknown }: AppOptions): ReturnType<AppHandler> {
  const reply = registry.handle(request)
  if (!reply || !isManualPath(request.path) || !isRead(request) || !isBrowser(request)) return reply
  return Promise.resolve(reply).then(async (own) => {
    const page = own.status >= 400 ? await unknown?.(request) : undefined
    return page?.status === 200 ? page : own
  })
}

function fail(error: unknown, request: HttpRequest, log: Logger): Reply {
  if (statusOf(error) >= 500 && !request.signal.aborted)
    log.error({ id: request.id, ...errorFields(error) }, 'request failed')
  return problem(error, request)
}

/** Answers `/health`, `/ready`, `/metrics`, and the question for Artifactory's version. */
export function ownPaths(
  options: Pick<AppOptions, 'metrics' | 'isAuditor' | 'health' | 'ready' | 'impaired'>,
): AppHandler {
  const reply = (body: unknown, status = 200) => json(body, status, { 'cache-control': 'no-store' })
  return (request) => {
    if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
    switch (request.path) {
      case '/health':
        return reply({ status: 'ok', ...options.health() })
      case '/ready':
        return options
          .ready()
          .then(async (missing) =>
            missing === undefined
              ? reply({ status: 'ready', detail: await options.impaired?.() })
              : reply({ status: 'not ready', detail: missing }, 503),
          )
      case '/metrics':
        return Promise.resolve(options.isAuditor?.(request))
          .then((isAuditor) => options.metrics.text(isAuditor))
          .then((body) => ({ status: 200, headers: { 'content-type': options.metrics.contentType }, body }))
      // JFrog's clients ask before or after they send their build-info. They expect little of an old version, and this is the
      // oldest one to which `jf go-publish` sends anything.
      case '/artifactory/api/system/version':
        return reply({ version: '6.10.0', product: 'Cairn' })
      default:
        return undefined
    }
  }
}

/**
 * Options of the port for clients, from the settings of a part. Its requests are counted and logged. The primary and the nodes share this.
 */
export function clientPort(
  { host, port, tls, publicUrls, trustedProxies, rates }: PartSettings,
  {
    engine,
    metrics,
    log,
    hot,
  }: { engine: Engine; metrics: Metrics; log: Logger; hot: NonNullable<ServeOptions['hot']> },
): ServeOptions & { log: (entry: AccessLogEntry) => void } {
  return {
    host,
    port,
    engine,
    tls,
    onTlsFault: (error) => log.warn(errorFields(error), 'the certificate was not renewed'),
    publicUrls,
    trustedProxies,
    // A client that limits its rate reads megabytes from its buffers, and seems idle for minutes.
    patience: { downloadIdleMs: 300_000 },
    // Cached replies skip the handler, which enforces the limit for downloads.
    ...(rates.downloads === 0 && { hot }),
    log: (entry) => {
      metrics.request(entry.method, entry.status, entry.ms)
      logRequest(log, entry)
    },
  }
}
