/**
 * Whether an administrator has removed this node from the fleet. Such a node hears of no more changes, so it would decide by frozen rights;
 * it serves nothing instead, also after a restart. Only the primary's explicit refusal or the signed log says so. An outage does not, nor
 * does a restored or rescued primary that does not know the node. The removal ends when a primary takes the node's heartbeat again.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'

/** Holds the id of the node while it is removed. */
const FILE = 'removed'
const SENTENCE =
  'This node was removed from the fleet and serves nothing. To use it again, start it with a new join token and an empty data folder'

export class NodeRemoval {
  readonly #path: string
  readonly #node: string
  readonly #metadata: Pick<Metadata, 'access' | 'configured'>
  #isRefused = false
  #isSaved = true
  #logged = { configured: -1, isRevoked: false }

  private constructor(path: string, node: string, metadata: Pick<Metadata, 'access' | 'configured'>) {
    this.#path = path
    this.#node = node
    this.#metadata = metadata
  }

  static async open(
    dir: string,
    node: string,
    metadata: Pick<Metadata, 'access' | 'configured'>,
  ): Promise<NodeRemoval> {
    const removal = new NodeRemoval(join(dir, FILE), node, metadata)
    removal.#isRefused = (await readFile(removal.#path, 'utf8').catch(() => undefined)) === node
    return removal
  }

  /** Why the node serves nothing; undefined: it is a member, as far as it knows. */
  get reason(): string | undefined {
    const { configured } = this.#metadata
    // A request to a virtual repository asks this for each member.
    if (configured !== this.#logged.configured)
      this.#logged = { configured, isRevoked: this.#metadata.access('node', this.#node)?.revoked === true }
    return this.#isRefused || this.#logged.isRevoked ? SENTENCE : undefined
  }

  /** Throws `unavailable` if the node was removed, so that clients try another one. */
  refuse(): undefined {
    if (this.reason !== undefined) throw new RegistryError('unavailable', SENTENCE, { code: 'node_removed' })
  }

  /** Notes the primary's answer to a heartbeat. If the disk refuses the write, the next heartbeat tries again. */
  async note(isRefused: boolean): Promise<void> {
    if (isRefused === this.#isRefused && this.#isSaved) return
    this.#isRefused = isRefused
    this.#isSaved = await machineDisk.replace(this.#path, isRefused ? this.#node : '').then(() => true, ifRefused)
  }
}
