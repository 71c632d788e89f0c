/** The identity that this node has at the moment. It changes when the certificate is renewed, and is saved once the disk allows it. */
import type { NodeSettings } from '../../protocol/process/settings.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { PrimaryLink } from '../link/link.js'
import { PrimaryAddresses } from '../link/primary-addresses.js'
import type { WayFinder } from '../link/way-finder.js'
import { givenAddresses } from './given-addresses.js'
import { identity, type NodeIdentity, saveIdentity } from './identity.js'
import { type CertificateRenewalParts, renewed } from './renewal.js'

export class OwnIdentity {
  readonly primaryAddresses: PrimaryAddresses
  readonly #dir: string
  #current: NodeIdentity
  #isSaved = true
  /** The circumstances under which the certificate was last found good. Its signature need not be verified at every heartbeat. */
  #checked = ''

  private constructor(dir: string, current: NodeIdentity, primaryAddresses: PrimaryAddresses) {
    this.primaryAddresses = primaryAddresses
    this.#dir = dir
    this.#current = current
  }

  /** Joins the fleet if the node has no identity yet. */
  static async open(settings: NodeSettings): Promise<OwnIdentity> {
    const { data, join, name, sharedJoin, connection, fleetUrl } = settings
    const self = await identity(data, join, name, sharedJoin, connection, fleetUrl)
    return new OwnIdentity(data, self, await PrimaryAddresses.open(data, givenAddresses(settings, self)))
  }

  get current(): NodeIdentity {
    return this.#current
  }

  /** Creates the link to the primary, on which this node authenticates itself. */
  link(ways: WayFinder): PrimaryLink {
    const { url, pin, key, node, fleet, ephemeral } = this.#current
    const certificate = ephemeral ? { certificate: () => this.#current.certificate } : {}
    return new PrimaryLink({ url, pin, identity: { key, node, fleet, ...certificate }, now: Date.now, ways })
  }

  /** Replaces the certificate if necessary. `repositories` are those that it should name. */
  async renew(
    repositories: string[],
    { onRenewed, ...parts }: CertificateRenewalParts & { onRenewed: () => Promise<void> },
  ): Promise<void> {
    const minute = Math.floor(parts.logTime().getTime() / 60_000)
    const circumstances = [minute, parts.logKey, repositories].join(' ')
    const next = circumstances === this.#checked ? undefined : await renewed(this.#current, repositories, parts)
    this.#checked = next ? '' : circumstances
    if (next) {
      this.#current = next
      this.#isSaved = false
      await onRenewed()
    }
    if (!this.#isSaved) this.#isSaved = await saveIdentity(this.#dir, this.#current).then(() => true, ifRefused)
  }
}
