/**
 * This node's copy of the primary's small client. It is fetched as soon as a heartbeat names a new one, and kept on disk, so that laptops can
 * install it while the primary is away. A node of the primary's own build makes the package from its program, and downloads nothing.
 */
import { join } from 'node:path'
import { type ClientOffer, clientOfferSchema, MAX_CLIENT_BYTES } from '../../protocol/contract/wire/client-offer.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { ClientPackages } from '../../protocol/rest/api/client-package.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { packageRoot } from '../../protocol/runtime/package-root.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { builtClient, ClientShelf, withPin } from '../../protocol/stores/client-shelf.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { NodeProcessParts } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'

const RETRY_MS = 30_000
const FETCH_MS = 15 * 60_000

export type KeptClientNeeds = Pick<NodeProcessParts, 'settings' | 'life' | 'log'> & { link: PrimaryLink }

export class KeptClient implements ClientPackages {
  readonly #parts: KeptClientNeeds
  readonly #shelf: ClientShelf
  readonly #path: string
  /** Downloads in progress, by digest. */
  readonly #downloads = new Map<string, Promise<Buffer | undefined>>()
  #offer: ClientOffer | undefined
  /** The digest of the package that this process has seen on the disk, together with its offer. */
  #saved = ''
  #renewing: Promise<void> | undefined
  #failedMs = Number.NEGATIVE_INFINITY

  constructor(parts: KeptClientNeeds) {
    this.#parts = parts
    this.#shelf = new ClientShelf(parts.settings.data)
    this.#path = join(parts.settings.data, 'client.json')
  }

  async load(): Promise<void> {
    this.#offer = clientOfferSchema.safeParse(jsonIn((await machineDisk.read(this.#path)) ?? '')).data
  }

  /** `tag`: the beginning of the digest of the package that the primary offers. */
  hear(tag: string): void {
    if (!this.#saved.startsWith(tag)) void this.#renew()
  }

  known(): ClientOffer | undefined {
    return this.#offer
  }

  async offer(): Promise<ClientOffer | undefined> {
    if (!this.#offer) await this.#renew()
    return this.#offer
  }

  /** A line may name a package from before this node has joined, or one that it has not heard of yet. */
  async bytes(digest: string): Promise<Buffer | undefined> {
    const kept = await this.#shelf.read(digest)
    if (kept || !this.#parts.link.reachable || !/^[0-9a-f]{64}$/.test(digest)) return kept
    return this.#download(digest)
  }

  async idle(): Promise<void> {
    await Promise.allSettled([this.#renewing, ...this.#downloads.values()])
  }

  async #renew(): Promise<void> {
    const { link, life, log } = this.#parts
    if (!link.reachable || life.ending.aborted || performance.now() - this.#failedMs < RETRY_MS) return
    this.#renewing ??= this.#fetchOffer()
      .catch((error: unknown) => {
        if (!link.reachable || life.ending.aborted) return
        this.#failedMs = performance.now()
        log.warn(errorFields(error), 'the small client was not kept')
      })
      .finally(() => {
        this.#renewing = undefined
      })
    await this.#renewing
  }

  async #fetchOffer(): Promise<void> {
    const { link, life } = this.#parts
    const reply = await link.json('GET', '/fleet/v1/client', undefined, deadline(FETCH_MS, life.ending))
    const offer = clientOfferSchema.parse(reply)
    const bytes = (await this.#shelf.stored(offer.sha256)) ?? (await ownCopy(offer)) ?? (await this.bytes(offer.sha256))
    if (!bytes) throw new RegistryError('upstream', 'The primary lacks the small client that it offers')
    try {
      if (!(await this.#shelf.stored(offer.sha256))) await this.#shelf.add(bytes)
    } finally {
      this.#offer = offer
    }
    await machineDisk.replace(this.#path, JSON.stringify(offer))
    this.#saved = offer.sha256
  }

  #download(digest: string): Promise<Buffer | undefined> {
    const download =
      this.#downloads.get(digest) ?? this.#fetchBytes(digest).finally(() => this.#downloads.delete(digest))
    this.#downloads.set(digest, download)
    return download
  }

  async #fetchBytes(digest: string): Promise<Buffer | undefined> {
    const { link, life } = this.#parts
    const reply = await link.request('GET', `/fleet/v1/client/${digest}`, { signal: deadline(FETCH_MS, life.ending) })
    const bytes = await collect(reply.body, MAX_CLIENT_BYTES)
    if (reply.status === 404) return undefined
    if (sha256(bytes) !== digest)
      throw new RegistryError('upstream', `The primary has not sent the small client (${reply.status})`)
    // A disk that refuses this is reported with the next offer.
    await this.#shelf.add(bytes, this.#offer?.sha256).catch(() => undefined)
    return bytes
  }
}

async function ownCopy(offer: ClientOffer): Promise<Buffer | undefined> {
  const built = await builtClient(packageRoot())
  const bytes = built && withPin(built.bytes, offer)
  return bytes && sha256(bytes) === offer.sha256 ? bytes : undefined
}
