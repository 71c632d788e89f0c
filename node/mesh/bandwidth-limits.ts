/** Bandwidth limits for blob bytes to and from peers and the primary: for the whole node, and for each link. */
import type { Bandwidth } from '../../protocol/process/settings.js'
import { RateLimiter } from './rate-limiter.js'

export interface BandwidthLimitsOptions {
  /** undefined: unlimited. */
  upload?: Bandwidth | undefined
  download?: Bandwidth | undefined
  /** Per link and direction. */
  link?: Bandwidth | undefined
}

interface LinkLimits {
  upload: RateLimiter
  download: RateLimiter
}

export class BandwidthLimits {
  readonly #options: BandwidthLimitsOptions
  readonly #now: () => number
  readonly #upload: RateLimiter | undefined
  readonly #download: RateLimiter | undefined
  readonly #links = new Map<string, LinkLimits>()

  constructor(options: BandwidthLimitsOptions, now: () => number) {
    this.#options = options
    this.#now = now
    this.#upload = options.upload && new RateLimiter(options.upload, now)
    this.#download = options.download && new RateLimiter(options.download, now)
  }

  async upload(peer: string, bytes: number, signal: AbortSignal): Promise<void> {
    await this.#upload?.take(bytes, signal)
    await this.#link(peer)?.upload.take(bytes, signal)
  }

  /** `waiting` is called from time to time while the bytes are delayed. */
  async download(peer: string, bytes: number, signal: AbortSignal, waiting?: () => void): Promise<void> {
    await this.#download?.take(bytes, signal, waiting)
    await this.#link(peer)?.download.take(bytes, signal, waiting)
  }

  /** Call this when the peer has disconnected. */
  forget(peer: string): void {
    this.#links.delete(peer)
  }

  #link(peer: string): LinkLimits | undefined {
    const { link } = this.#options
    if (!link) return undefined
    const known = this.#links.get(peer) ?? {
      upload: new RateLimiter(link, this.#now),
      download: new RateLimiter(link, this.#now),
    }
    this.#links.set(peer, known)
    return known
  }
}
