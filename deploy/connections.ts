/**
 * The command's connections: through HTTPS_PROXY or HTTP_PROXY, and with the system's certificate authorities. Many companies' proxies
 * lead only to the internet, and a laptop keeps its variables at home. So where the proxy fails and the registry answers directly, the
 * command goes on directly, and says so.
 */
import type { Dispatcher } from 'undici'
import { abortable } from '../protocol/runtime/abortable.js'
import { deadline } from '../protocol/runtime/deadline.js'
import { type OutboundProxy, ProxyError, proxyFor, proxyRefusal } from '../protocol/runtime/outbound/proxy.js'

const PROXY_TRIAL_MS = 30_000
/** After this long the direct way is tried, and for this long. Firewalls drop connections silently, and so does a home's network. */
const PATIENCE_MS = 3_000
/** Proxies answer with these in the registry's place. */
const PROXY_STATUSES = [403, 407, 502, 503, 504]

export class Connections {
  readonly #proxyFor: (url: URL) => OutboundProxy | undefined
  readonly #warn: (sentence: string) => void
  /** By origin. undefined: direct. */
  readonly #proxies = new Map<string, Promise<OutboundProxy | undefined>>()
  readonly #agents = new Map<string, Promise<Dispatcher>>()

  constructor(proxyFor: (url: URL) => OutboundProxy | undefined, warn: (sentence: string) => void) {
    this.#proxyFor = proxyFor
    this.#warn = warn
  }

  /** Like `fetch`. It throws a `ProxyError` if the proxy is the reason why there is no reply. */
  async send(address: string, init: RequestInit): Promise<Response> {
    const url = new URL(address)
    const choice = this.proxyTo(url)
    const proxy = await (init.signal ? abortable(choice, init.signal) : choice)
    if (!proxy && url.protocol === 'http:') return fetch(address, init)
    return (await import('./pool.js')).fetchWith(await this.#agent(url, proxy), address, init)
  }

  /** The proxy through which requests to this origin go. The choice is made once, unless it fails. */
  proxyTo(url: URL): Promise<OutboundProxy | undefined> {
    const choice = this.#proxies.get(url.origin) ?? this.#choose(url)
    this.#proxies.set(url.origin, choice)
    choice.catch(() => this.#proxies.delete(url.origin))
    return choice
  }

  async #choose(url: URL): Promise<OutboundProxy | undefined> {
    let proxy: OutboundProxy | undefined
    const tryProxy = async () => {
      proxy = this.#proxyFor(url)
      if (proxy) await this.#try(url, proxy, PROXY_TRIAL_MS)
      return proxy
    }
    const byProxy = tryProxy()
    try {
      return await abortable(byProxy, deadline(PATIENCE_MS))
    } catch (error) {
      const [direct] = await Promise.allSettled([this.#try(url, undefined, PATIENCE_MS)])
      if (direct.status === 'fulfilled') {
        const cause =
          error instanceof ProxyError ? error.message : `The proxy ${proxy?.url.host} does not lead to ${url.host}`
        this.#warn(
          `${cause}. This command connects directly instead; package clients need ${url.hostname} in NO_PROXY for that.`,
        )
        return undefined
      }
    }
    return byProxy.catch((error: unknown) => {
      // Another status than 407 may be the registry's own, or that of its reverse proxy, and concern only this path.
      if (error instanceof TrialAnswer) return proxy
      throw error
    })
  }

  /** The request has no credentials, and its connection serves the next one. A real request could not be repeated if it streams a body. */
  async #try(url: URL, proxy: OutboundProxy | undefined, ms: number): Promise<void> {
    const agent = await this.#agent(url, proxy)
    const signal = deadline(ms)
    const asked = agent.request({ origin: url.origin, path: '/health', method: 'GET', signal })
    const { statusCode, headers, body } = await abortable(asked, signal)
    await body.dump()
    if (proxy && statusCode === 407) throw proxyRefusal(proxy, url.host, 407, String(headers['proxy-authenticate']))
    if (PROXY_STATUSES.includes(statusCode)) throw new TrialAnswer()
  }

  #agent(url: URL, proxy: OutboundProxy | undefined): Promise<Dispatcher> {
    const key = `${url.origin} ${proxy?.url ?? ''}`
    const agent = this.#agents.get(key) ?? import('./pool.js').then(({ dispatcherTo }) => dispatcherTo(url, proxy))
    this.#agents.set(key, agent)
    return agent
  }
}

class TrialAnswer extends Error {}

/** The connections of this process. Like NODE_EXTRA_CA_CERTS, the proxy is a matter of the process's own environment. */
export const connections = new Connections(
  (url) => proxyFor(url, process.env),
  (sentence) => process.stderr.write(`cairn: ${sentence}\n`),
)
