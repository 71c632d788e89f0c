/**
 * All addresses at which this node may find its primary, in the order in which it prefers them. The pin decides who is the primary, so an
 * address is only a hint, and a new one adds to the others instead of replacing them:
 *
 *  1. CAIRN_FLEET_URL, unless the primary has named that address once and has given it up since
 *  2. the address at which the node has joined, as long as it works and the primary has never changed its own
 *  3. the address that the primary has named last
 *  4. what neighbours have heard from the primary, and the join token among the settings; either may be newer or older
 *  5. the primary's former addresses, and the one at which the node has joined
 *
 * What the primary has named is kept in `<data>/primary-address.json`.
 */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import {
  addressIn,
  type PrimaryAddress,
  primaryAddressSchema,
  signedAddressSchema,
} from '../../protocol/contract/wire/primary-address.js'
import { type Diagnosis, warning } from '../../protocol/process/doctor/examine.js'
import type { AddressProblem } from '../../protocol/process/doctor/moved-primary.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { Way } from './ways.js'

export interface GivenAddresses {
  /** The port for nodes at which this node has joined. */
  joined: string
  /** CAIRN_FLEET_URL, as a URL. */
  setting?: string | undefined
  token?: PrimaryAddress | undefined
  /** A sentence that says why the join token among the settings is of no use. */
  ignored?: string
}

const FILE = 'primary-address.json'
const MOST_FORMER = 3
const MOST_HEARD = 3
const keptSchema = z.object({ named: signedAddressSchema.optional(), former: z.array(primaryAddressSchema) })
type KeptPrimaryAddresses = z.infer<typeof keptSchema>

export class PrimaryAddresses {
  readonly #path: string
  readonly #given: GivenAddresses
  #kept: KeptPrimaryAddresses
  #isSaved = true
  #heard: PrimaryAddress[] = []
  /** Called when the addresses may have changed. */
  onChange: () => void = () => undefined

  private constructor(path: string, given: GivenAddresses, kept: KeptPrimaryAddresses) {
    this.#path = path
    this.#given = given
    this.#kept = kept
  }

  static async open(dir: string, given: GivenAddresses): Promise<PrimaryAddresses> {
    const path = join(dir, FILE)
    const text = await readFile(path, 'utf8').catch(() => '')
    return new PrimaryAddresses(path, given, keptSchema.safeParse(jsonIn(text)).data ?? { former: [] })
  }

  /** What the primary has named last, with its signature. */
  get signed(): SignedJson | undefined {
    return this.#kept.named
  }

  /** What the doctor says about the settings. */
  get diagnoses(): Diagnosis[] {
    const { ignored } = this.#given
    return ignored === undefined
      ? []
      : [warning(ignored, 'Remove CAIRN_JOIN; to change the fleet, start with an empty data folder')]
  }

  /** The ports for nodes, and the addresses for tunnels. `used`: the way that worked last. */
  all(used?: Way): { ports: string[]; tunnels: string[] } {
    const { joined, setting, token } = this.#given
    const known = [this.#named ?? [], this.#heard, token ?? [], this.#kept.former].flat()
    const ports = [
      this.#validSetting ?? [],
      used && this.#staysAt(used) ? joined : [],
      known.map(({ url }) => url),
      joined,
      setting ?? [],
    ].flat()
    return { ports: [...new Set(ports.map(originOf))], tunnels: [...new Set(known.flatMap(({ tunnels }) => tunnels))] }
  }

  /** Judges the way that is in use. */
  problemOf(used: Way): AddressProblem | undefined {
    const { tunnel, port = originOf(this.#given.joined) } = used
    const [named, setting] = [this.#named, this.#validSetting]
    if (tunnel !== undefined) {
      const isFormer = this.#kept.former.some(({ tunnels }) => tunnels.includes(tunnel))
      return isFormer && !named?.tunnels.includes(tunnel) ? 'former' : undefined
    }
    if (setting !== undefined) return port === originOf(setting) ? undefined : 'setting'
    return named === undefined || this.#staysAt(used) || port === originOf(named.url) ? undefined : 'former'
  }

  /** Call this after each heartbeat, with the address in its reply. If the disk refuses the write, the next call tries again. */
  async learn(signed: SignedJson | undefined): Promise<void> {
    const address = signed && addressIn(signed)
    if (address && signed.signature !== this.#kept.named?.signature) {
      const former = withFirst(this.#named, this.#kept.former).filter((one) => !isDeepStrictEqual(one, address))
      this.#kept = { named: signed, former: former.slice(0, MOST_FORMER) }
      this.#heard = []
      this.#isSaved = false
      this.onChange()
    }
    if (!this.#isSaved)
      this.#isSaved = await machineDisk.replace(this.#path, JSON.stringify(this.#kept)).then(() => true, ifRefused)
  }

  /** Takes a verified address from a neighbour. */
  hear(address: PrimaryAddress): void {
    if ([this.#named, ...this.#heard].some((one) => isDeepStrictEqual(one, address))) return
    this.#heard = withFirst(address, this.#heard).slice(0, MOST_HEARD)
    this.onChange()
  }

  #staysAt({ tunnel, port }: Way): boolean {
    return tunnel === undefined && port === undefined && this.#kept.former.length === 0
  }

  get #named(): PrimaryAddress | undefined {
    return this.#kept.named && addressIn(this.#kept.named)
  }

  get #validSetting(): string | undefined {
    const { setting } = this.#given
    const isAt = (address: PrimaryAddress | undefined) =>
      address !== undefined && setting !== undefined && originOf(address.url) === originOf(setting)
    return this.#kept.former.some(isAt) && !isAt(this.#named) ? undefined : setting
  }
}

function withFirst(first: PrimaryAddress | undefined, others: readonly PrimaryAddress[]): PrimaryAddress[] {
  return first ? [first, ...others] : [...others]
}

function originOf(url: string): string {
  return new URL(url).origin
}
