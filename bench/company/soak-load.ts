/**
 * The load of soak.ts at one machine: the reads of memory.ts, questions about names that do not exist, and churn. Everything that the churn
 * makes, it removes again, so the registry that clients see keeps its size. It counts requests and not time, so it is the same on every machine.
 */
import { Agent, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { PackageMaker } from '../load/npm-package.js'
import { pause } from '../rig/until.js'
import { type Random, seeded } from '../simulation/random.js'
import type { Company } from './company.js'
import { IMAGE_MANIFEST } from './formats/oci.js'
import { readPath } from './memory.js'
import { tokenText } from './people.js'
import { EVERYBODY } from './plan.js'

interface SoakRequest {
  method?: 'PUT' | 'POST' | 'DELETE'
  path: string
  authorization: string
  accept?: string
  body?: Buffer
  /** The status that is expected instead of a success. */
  refusal?: number
}

const CLIENTS = 8
/** Of so many turns of a client, one is of this kind. */
const ONE_IN = { unknownName: 100, newConnection: 100, version: 200, token: 2000, repository: 10_000 }
/** A version is removed after so many later publishes. They go to `NAMES` packages. */
const [KEPT_VERSIONS, NAMES] = [100, 50]
/** A node learns of a change a moment after the primary, and a machine that stalls can be unavailable. */
const [TRIES, RETRY_MS] = [600, 100]
const DEADLINE_MS = 120_000

export class SoakLoad {
  requests = 0
  /** The requests that had another status than the expected one at first, and were repeated. */
  repeated = 0
  readonly #company: Company
  readonly #url: string
  /** Makes the names that this load creates differ from those of other loads and earlier runs. */
  readonly #label: string
  readonly #random: Random = seeded(1)
  readonly #maker = new PackageMaker(1000)
  readonly #agent = new Agent({ keepAlive: true })
  /** The paths by which the versions that are still there can be removed, oldest first. */
  readonly #published: string[] = []
  #turns = 0

  constructor(company: Company, name: string, url: string) {
    this.#company = company
    this.#url = url
    this.#label = `${name}-${Date.now().toString(36)}`
  }

  /** Goes on until so many requests were answered since the beginning. No connection is open afterwards. */
  async sendUpTo(requests: number): Promise<void> {
    const client = async () => {
      while (this.requests < requests) await this.#takeTurn(++this.#turns)
    }
    await Promise.all(Array.from({ length: CLIENTS }, client)).finally(() => this.#agent.destroy())
  }

  #takeTurn(turn: number): Promise<unknown> {
    if (turn % ONE_IN.repository === 0) return this.#churnRepository(turn)
    if (turn % ONE_IN.token === 0) return this.#churnToken(turn)
    if (turn % ONE_IN.version === 0) return this.#churnVersion(turn)
    if (turn % ONE_IN.unknownName !== 1) return this.#read()
    const path = `/repository/${this.#company.plan.virtual.key}/unknown-${turn}`
    return this.#send({ path, authorization: this.#anybody(), refusal: 404 })
  }

  #read(): Promise<unknown> {
    const { plan } = this.#company
    const { packages } = plan
    // A step that is prime spreads the popular packages over all formats.
    const place = (Math.floor(packages.length * this.#random() ** 2) * 7919) % packages.length
    const one = packages[place] ?? plan.largestPackage
    const { format, group, isPublic, publisher } = one.repository
    const member = Number(publisher.replace('user-', ''))
    const authorization = isPublic || group === EVERYBODY ? this.#anybody() : `Bearer ${tokenText(member)}`
    const accept = format === 'oci' ? IMAGE_MANIFEST : '*/*'
    return this.#send({ path: readPath(plan, one, this.#random), authorization, accept })
  }

  async #churnVersion(turn: number): Promise<void> {
    const { key } = this.#company.plan.largestPackage.repository
    const tarball = await this.#publishAndRead(key, `${this.#label}-${(turn / ONE_IN.version) % NAMES}`, `1.${turn}.0`)
    this.#published.push(`/api/v1/repositories/${key}/artifacts/${tarball}`)
    const oldest = this.#published.length > KEPT_VERSIONS ? this.#published.shift() : undefined
    if (oldest) await this.#administer('DELETE', oldest)
  }

  async #churnToken(turn: number): Promise<void> {
    const made = await this.#administer('POST', '/api/v1/auth/tokens', { name: `${this.#label}-${turn}` })
    const { id, value } = JSON.parse(made.toString('utf8')) as { id: string; value: string }
    const { virtual, largestPackage } = this.#company.plan
    const read = { path: `/repository/${virtual.key}/${largestPackage.name}`, authorization: `Bearer ${value}` }
    await this.#send(read)
    await this.#administer('DELETE', `/api/v1/auth/tokens/${id}`)
    await this.#send({ ...read, refusal: 401 })
  }

  async #churnRepository(turn: number): Promise<void> {
    const key = `${this.#label}-${turn}`
    await this.#administer('POST', '/api/v1/repositories', { key, name: key, format: 'npm', repo_type: 'local' })
    await this.#publishAndRead(key, key, '1.0.0')
    await this.#administer('DELETE', `/api/v1/repositories/${key}`)
  }

  /** Returns the path of the tarball in the repository. */
  async #publishAndRead(key: string, name: string, version: string): Promise<string> {
    const { authorization } = this.#company.cairn.rest
    const [root, tarball] = [`/repository/${key}`, `${name}/-/${name}-${version}.tgz`]
    const body = this.#maker.publish(name, version)
    await this.#send({ method: 'PUT', path: `${root}/${name}`, authorization, body })
    for (const path of [name, tarball]) await this.#send({ path: `${root}/${path}`, authorization })
    return tarball
  }

  #administer(method: 'POST' | 'DELETE', path: string, draft?: object): Promise<Buffer> {
    const { primary, rest } = this.#company.cairn
    const body = draft && { body: Buffer.from(JSON.stringify(draft)) }
    return this.#send({ method, path, authorization: rest.authorization, ...body }, primary)
  }

  #anybody(): string {
    return `Bearer ${tokenText(Math.floor(this.#random() * this.#company.plan.sizes.tokens))}`
  }

  async #send(asked: SoakRequest, url = this.#url): Promise<Buffer> {
    for (let tries = 1; ; tries++) {
      const { status, body } = await this.#exchange(asked, url).catch((error: unknown) => ({
        status: 503,
        body: Buffer.from(String(error)),
      }))
      if (asked.refusal ? status === asked.refusal : status < 300) {
        if (url === this.#url) this.requests++
        return body
      }
      if (tries === TRIES) throw new Error(`${url}${asked.path} answered ${status}: ${body.toString('utf8', 0, 300)}`)
      if (tries === 1) this.repeated++
      await pause(RETRY_MS)
    }
  }

  #exchange(asked: SoakRequest, url: string): Promise<{ status: number; body: Buffer }> {
    const { method = 'GET', path, authorization, accept = '*/*', body } = asked
    const headers = {
      authorization,
      accept,
      'accept-encoding': 'gzip',
      ...(body && { 'content-type': 'application/json' }),
      ...(this.#random() * ONE_IN.newConnection < 1 && { connection: 'close' }),
    }
    return new Promise((resolve, reject) => {
      const sent = request(url + path, { method, headers, agent: this.#agent, timeout: DEADLINE_MS }, (reply) =>
        buffer(reply).then((whole) => resolve({ status: reply.statusCode ?? 0, body: whole }), reject),
      )
      sent.on('timeout', () => sent.destroy(new Error('there was no answer')))
      sent.on('error', reject).end(body)
    })
  }
}
