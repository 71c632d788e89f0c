/** Decides whether a client can use a source: by the node's health, by the client's own credential, and by a request of the client itself. */
import { type AskClient, authorizationIn, type ClientSource } from '../../../protocol/format/client-setup.js'
import { Client } from '../../client.js'
import type { Home } from '../../platform/home.js'
import type { MachineClient } from '../installed.js'
import { type ProbeResult, probe } from '../probe.js'
import { type OfferedRepository, offeredRepositories } from '../repositories.js'
import { accessProblem, type ClientAccess, RECONNECT } from './access.js'
import { frontVerdict } from './front.js'
import { trialVerdict } from './trial.js'
import { unaskedVerdict } from './unasked.js'
import type { SourceVerdict } from './verdict.js'

const CUT_OFF = 'The node is cut off from the primary, so files that it has not fetched yet may be missing'

export interface KnownFleet {
  id?: string
  sites: readonly string[]
  /** The address that the clients were given. */
  connected?: string
  /** A token that was written for that address. */
  token?: string | undefined
  /** The clients that were connected, and the keys of the repositories that they got. */
  chosen?: { clients: readonly string[]; repositories: readonly string[] }
  /** A sentence that says why the fleet may have further addresses. */
  whyIncomplete?: string
}

/** The fleet's address below which a URL lies. */
export function siteOf(address: string, { sites }: KnownFleet): string | undefined {
  if (!URL.canParse(address)) return undefined
  const { origin, pathname } = new URL(address)
  return sites.find((url) => `${origin}${pathname}/`.startsWith(`${url}/`))
}

export class SourceJudge {
  readonly fleet: KnownFleet
  readonly #home: Home
  readonly #probes = new Map<string, Promise<ProbeResult>>()
  #known: Promise<OfferedRepository[]> | undefined

  constructor(fleet: KnownFleet, home: Home) {
    this.fleet = fleet
    this.#home = home
  }

  async verdictOn(
    source: ClientSource,
    { name, format, setup }: Omit<MachineClient, 'path'>,
    ask: AskClient,
  ): Promise<SourceVerdict> {
    if (source.problem !== undefined) return { state: 'unusable', detail: source.problem }
    const site = siteOf(source.address, this.fleet)
    if (site === undefined) return this.#outside(source)
    const ofNode = await this.verdictOnNode(site)
    if (ofNode.state !== 'ok') return ofNode
    const { detail: _, ...node } = ofNode
    if (source.file === undefined && site !== (this.fleet.connected ?? site)) return { ...node, state: 'elsewhere' }
    const { chosen } = this.fleet
    const keys = source.file === undefined && chosen?.clients.includes(name) ? chosen.repositories : undefined
    const access = { site, format, chosen: keys, known: await this.#knownRepositories(site) }
    return {
      ...ofNode,
      ...(await failureAt(access, { ...source, downloadEnding: setup.downloadEnding }, ask, this.#home)),
    }
  }

  /** No credential goes to an address before this has found it ok. */
  async verdictOnNode(site: string): Promise<SourceVerdict> {
    const probing = this.#probes.get(site) ?? probe(site)
    this.#probes.set(site, probing)
    const { health, problem } = await probing
    if (!health) return { state: 'unusable', detail: problem }
    if (health.fleet !== this.fleet.id) return { state: 'unusable', detail: 'Another registry answers there' }
    const node = { node: health.node ?? 'primary' }
    if (problem !== undefined)
      return {
        ...node,
        state: 'unusable',
        detail: `The node is not ready (${problem}); ${RECONNECT} to choose another`,
      }
    return {
      ...node,
      state: 'ok',
      ...(health.primary === 'unreachable' && { detail: CUT_OFF }),
    }
  }

  /** The repositories that `cairn connect` would choose from. If the node does not name them, the clients' own rows say why. */
  async offered(): Promise<OfferedRepository[]> {
    const { connected, token } = this.fleet
    if (connected === undefined || (await this.verdictOnNode(connected)).state !== 'ok') return []
    this.#known ??= offeredRepositories(new Client({ url: connected, token }), []).catch(() => [])
    return this.#known
  }

  /** The repositories as the token of `cairn connect` sees them, if it is still valid. */
  async #knownRepositories(site: string): Promise<OfferedRepository[]> {
    const { connected, token } = this.fleet
    return site === connected && token !== undefined ? this.offered() : []
  }

  #outside({ address, file, remedy }: ClientSource): SourceVerdict {
    if (remedy !== undefined && !URL.canParse(address)) return { state: 'elsewhere', detail: remedy }
    const { whyIncomplete } = this.fleet
    if (whyIncomplete !== undefined && URL.canParse(address))
      return { state: 'unknown', detail: `The addresses of the fleet are not known. ${whyIncomplete}` }
    return { state: 'elsewhere', ...(file && { detail: 'If that is a new node, run `cairn connect` again' }) }
  }
}

async function failureAt(
  access: Omit<ClientAccess, 'key' | 'authorization'>,
  source: ClientSource & { downloadEnding: string | undefined },
  ask: AskClient,
  home: Home,
): Promise<SourceVerdict | undefined> {
  const { site, format } = access
  const { address, trial, remedy, authorization = authorizationIn(address) } = source
  const [first, second] = `${new URL(address).origin}${new URL(address).pathname}`.slice(site.length + 1).split('/')
  const isPrefixed = first === 'repository' || first === format
  // Images have the key directly after the host.
  const key = isPrefixed ? second : second === undefined ? first : undefined
  const ofFront =
    isPrefixed && key ? await frontVerdict(site, `${site}/${first}/${key}`, source.downloadEnding) : undefined
  if (ofFront) return ofFront
  const found = await accessProblem({ ...access, key: key || undefined, authorization: authorization ?? undefined })
  if (found?.isOfNode) return { state: 'unusable', detail: found.detail }
  const problem = found?.detail
  if (problem !== undefined && authorization !== undefined)
    return { state: 'unusable', detail: authorization ? problem : (remedy ?? problem) }
  const tried = trial && (await trialVerdict(trial, ask, authorization ? undefined : (remedy ?? problem)))
  if (tried) return tried
  if (problem !== undefined) return { state: 'unknown', detail: 'It is not known with which credentials it logs in' }
  if (source.trust) return unaskedVerdict(site, source.trust, home)
  if (trial || site.startsWith('http:')) return undefined
  return {
    state: 'unknown',
    detail: 'Its access is in order, but it cannot be asked whether it trusts the certificate',
  }
}
