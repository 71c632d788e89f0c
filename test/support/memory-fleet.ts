/**
 * A primary and a node over one set of records in memory, without network: the ground for tests of formats. The node is the
 * same program as everywhere (Registry over Remote), its link to the primary is a function call that can be cut.
 */

import { generateKeyPairSync } from 'node:crypto'
import { archiveReader } from '../../formats/contents.js'
import { formats } from '../../formats/index.js'
import { guard } from '../../primary/network/guard.js'
import { Admission } from '../../primary/packages/admission/admission.js'
import type { Indexer } from '../../primary/packages/index-sets/indexer.js'
import { openIndexer } from '../../primary/packages/index-sets/open.js'
import { Keyring } from '../../primary/packages/openpgp/keyring.js'
import { Repositories } from '../../primary/packages/repositories/repositories.js'
import { UpstreamClient, type UpstreamClientOptions } from '../../primary/packages/upstream/client.js'
import { UpstreamOrigin } from '../../primary/packages/upstream/origin.js'
import { UpstreamQueries } from '../../primary/packages/upstream/queries.js'
import { FLEET, type FleetRecordStep, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { GrantRecord, TokenRecord, UserRecord } from '../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import type { Accounts } from '../../protocol/format/accounts.js'
import type { Grammar } from '../../protocol/format/grammar.js'
import type { ReasonSource } from '../../protocol/format/reason.js'
import { isSingle } from '../../protocol/format/repository.js'
import { negotiate } from '../../protocol/http/conditional.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import type { PasswordVerifier } from '../../protocol/registry/access/passwords.js'
import type { UrlSigningKeys } from '../../protocol/registry/access/signed-urls.js'
import { newToken, tokenHash } from '../../protocol/registry/access/token.js'
import { Catalogue } from '../../protocol/registry/catalogue/catalogue.js'
import { searchForClient } from '../../protocol/registry/catalogue/client-search.js'
import { FileLicences } from '../../protocol/registry/kinds/file-facts.js'
import { HostedRepository } from '../../protocol/registry/kinds/hosted.js'
import type { RepositoryOrigin } from '../../protocol/registry/kinds/origin.js'
import { RecordedRepository } from '../../protocol/registry/kinds/recorded.js'
import { Absences } from '../../protocol/registry/kinds/remote/absences.js'
import { ListingCache } from '../../protocol/registry/kinds/remote/listings.js'
import { RemoteRepository } from '../../protocol/registry/kinds/remote/remote.js'
import type { PrimaryForwarder } from '../../protocol/registry/serving/forwarding.js'
import { Registry } from '../../protocol/registry/serving/registry.js'
import { artifactoryWrites } from '../../protocol/rest/foreign/artifactory/dialect.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { SigningKey } from '../../protocol/runtime/openpgp/signing-key.js'
import { MemoryCatalogueStore } from '../../protocol/stores/catalogue-store.js'
import { MemoryBlobs } from './memory-blobs.js'
import { MemoryDocuments } from './memory-documents.js'
import { MemoryLedger } from './memory-ledger.js'
import { bodyOf, ORIGIN, requestOf } from './request.js'

export type Send = (url: string, init?: SendOptions) => Promise<Response>

export interface SendOptions {
  method?: string
  headers?: Record<string, string>
  body?: string | Uint8Array | AsyncIterable<Uint8Array>
}

export interface FleetLimits {
  maxUploadBytes?: number
  /** How long readers wait for an origin who can be served with what is held. Default: as long as a busy machine needs. */
  patienceMs?: number
  /** How long an upstream may take to begin the reply with its first index. The default is the same. */
  silentMs?: number
}

export const PASSWORD = 'correct horse battery staple'

const KEYS = { primary: generateKeyPairSync('ed25519'), node: generateKeyPairSync('ed25519') }

const absencesInMemory = () => new Absences({ open: async () => new MemoryCatalogueStore(), onFault: () => undefined })

const licenceReader = ({ format }: RepositoryRecord) =>
  new FileLicences(archiveReader()).ofPublished(formats.find(({ name }) => name === format))

/** For tests of upstreams that hang or fail. The timeouts also hold for good replies, so they must outlast the pauses of a busy machine. */
export const IMPATIENT = { firstByteMs: 5000, idleMs: 5000, budget: { backoffMs: 60_000, patienceMs: 0 } }

export class MemoryFleet {
  readonly ledger: MemoryLedger
  readonly blobs = new MemoryBlobs()
  readonly gate: Gate
  readonly nodeGate: Gate
  readonly accounts: Accounts
  readonly admission: Admission
  readonly primary: Registry
  readonly node: Registry
  /** Builds indexes over whole repositories; `settled` waits for it. */
  readonly indexer: Indexer
  /** For searches and lists; `settled` waits until it knows all changes. */
  readonly catalogue: Catalogue
  readonly failures: unknown[] = []
  /** Paths of files that clients downloaded, from either side. */
  readonly downloads: string[] = []
  /** Everybody has the same one. */
  readonly passwords: PasswordVerifier = { verify: async (_, password) => password === PASSWORD }
  cutOff = false
  /** Why versions may not be used, besides the rules of repositories. */
  reasons: readonly ReasonSource[] = []
  /** Keys of repositories that the node may not hold. */
  readonly notHeld = new Set<string>()
  /** Keys of repositories that the node knows too little of lately. */
  readonly stale = new Set<string>()
  /** Of remote repositories; moved by tests. Milliseconds since 1970. */
  nowMs = Date.parse('2026-01-01T00:00:00Z')
  /** Authorization values for upstreams, by scope. */
  readonly credentials = new Map<string, string>()
  readonly upstreams: UpstreamClient
  readonly origin: UpstreamOrigin
  #second = 0
  readonly #absences = { primary: absencesInMemory(), node: absencesInMemory() }
  readonly #listings = new ListingCache(16 * 1024 * 1024)

  readonly #patienceMs: number

  private constructor(
    ledger: MemoryLedger,
    client: Partial<UpstreamClientOptions>,
    { maxUploadBytes = 1024 ** 3, patienceMs = 60_000, silentMs = 60_000 }: FleetLimits,
  ) {
    this.ledger = ledger
    this.#patienceMs = patienceMs
    this.upstreams = new UpstreamClient({ guard: guard(['127.0.0.1']), ...client })
    const { passwords } = this
    const nowMs = () => Date.parse(this.now())
    this.gate = new Gate(ledger.state, passwords, { nowMs, formats })
    const stale = ({ key }: RepositoryRecord) => (this.stale.has(key) ? `${key} is too old here.` : undefined)
    this.nodeGate = new Gate(ledger.state, passwords, { nowMs, stale, formats })
    this.accounts = memoryAccounts(this)
    this.admission = new Admission({
      metadata: ledger.state,
      rows: ledger.rows,
      ledger,
      blobs: this.blobs,
      formats,
      now: () => this.now(),
      ending: new AbortController().signal,
      onError: (error) => void this.failures.push(error),
    })
    this.admission.start({
      repositories: new Repositories({
        metadata: ledger.state,
        ledger,
        formats: formats.map(({ name }) => name),
        types: [],
      }),
      recorded: (record) => this.primary.recorded(record),
    })
    const parts = {
      blobs: this.blobs,
      ledger: this.admission,
      now: () => this.now(),
      maxUploadBytes,
      restoreMs: 86_400_000,
    }
    const shared = {
      metadata: ledger.state,
      access: this.gate,
      accounts: () => this.accounts,
      formats,
      publicUrls: [ORIGIN, 'https://other-name.test'],
      holders: (digest: Digest) => this.holders(digest),
      count: (_: RepositoryRecord, path: string) => void this.downloads.push(path),
      onError: (error: unknown) => void this.failures.push(error),
      nowMs: () => this.nowMs,
      reasons: () => this.reasons,
    }
    const credentials = {
      authorization: async (scope: string, origin: string) => this.#credential(scope, origin),
      headers: async () => undefined,
    }
    const origin = new UpstreamOrigin({
      ...parts,
      client: this.upstreams,
      guard: guard([]),
      documents: new MemoryDocuments(),
      credentials,
      metadata: ledger.state,
      listings: this.#listings,
      formats,
      isJudged: (record, name) => this.admission.judges(record, name),
      maxFileBytes: parts.maxUploadBytes,
      silentMs,
    })
    this.origin = origin
    this.primary = new Registry({
      dialect: artifactoryWrites,
      ...shared,
      urlKeys: this.#urlKeys({ key: KEYS.primary.privateKey }),
      indexed: (scope) => this.indexer.built(scope),
      indexProgress: {
        isBehind: (record) => this.indexer.isBehind(record),
        listed: (record) => this.indexer.listed(record),
      },
      buildIndexes: (record, set) => this.indexer.include(record, set),
      gateway: new UpstreamQueries({
        client: this.upstreams,
        formats,
        credentials,
        recorded: (scopes, names) => this.#recorded(scopes, names),
        announced: origin.announced,
      }),
      open: (record) =>
        record.type === 'remote'
          ? this.#remote(record, origin, this.#absences.primary)
          : new HostedRepository(record, ledger.state, {
              ...parts,
              nameOf: nameOf(record),
              readLicence: licenceReader(record),
            }),
    })
    const signingKeys = new Map<string, Keyring>()
    this.indexer = openIndexer({
      state: ledger.state,
      ledger,
      blobs: this.blobs,
      registry: this.primary,
      keys: {
        of: async ({ scope, key }, createdAt, type) => {
          const known =
            signingKeys.get(scope) ??
            (type === 'rsa' ? await rsaKey() : new Keyring([await SigningKey.create(key, createdAt)]))
          signingKeys.set(scope, known)
          return known
        },
      },
      now: () => this.now(),
      everyMs: 0,
      onError: (error) => void this.failures.push(error),
    })
    this.catalogue = new Catalogue({
      metadata: ledger.state,
      formats,
      store: new MemoryCatalogueStore(),
      open: (record) => this.primary.recorded(record).held(),
      onError: (error) => void this.failures.push(error),
      everyMs: 0,
    })
    ledger.state.onChange((change) => this.catalogue.note(change))
    this.catalogue.start()
    this.node = new Registry({
      dialect: artifactoryWrites,
      ...shared,
      access: this.nodeGate,
      urlKeys: this.#urlKeys({ key: KEYS.node.privateKey, node: 'node' }),
      open: (record) =>
        record.type === 'remote'
          ? this.#remote(record, this.#asOrigin(), this.#absences.node)
          : new RecordedRepository(record, ledger.state, this.blobs, nameOf(record), licenceReader(record)),
      primary: this.#upward(),
      holds: ({ key }) => !this.notHeld.has(key),
      buildIndexes: async (record, set) => {
        if (this.cutOff) throw new RegistryError('unavailable', 'The primary cannot be reached from here')
        return this.indexer.include(record, set)
      },
    })
    for (const registry of [this.primary, this.node])
      registry.search = (...asked) => searchForClient(this.catalogue, ...asked)
  }

  #urlKeys(own: ReturnType<UrlSigningKeys['own']>): UrlSigningKeys {
    const primary = () => [rawPublicKey(KEYS.primary.publicKey)]
    return { fleet: 'fleet', own: () => own, primary, logTime: () => new Date(this.nowMs), nowMs: () => this.nowMs }
  }

  #credential(scope: string, origin: string): string | undefined {
    const { upstream } = this.ledger.state.scope(scope) ?? {}
    return upstream !== undefined && new URL(upstream).origin === origin ? this.credentials.get(scope) : undefined
  }

  #remote(record: RepositoryRecord, origin: RepositoryOrigin, absences: Absences): RemoteRepository {
    const upstream = formats.find(({ name }) => name === record.format)?.upstream
    const listings = this.#listings
    const nowMs = () => this.nowMs
    const times = { nowMs, patienceMs: this.#patienceMs }
    return new RemoteRepository(
      record,
      this.ledger.state,
      this.blobs,
      upstream && { origin, upstream, listings, absences, licences: new FileLicences(archiveReader()), ...times },
    )
  }

  /** The primary, as nodes ask it. */
  #asOrigin(): RepositoryOrigin {
    const repository = (record: RepositoryRecord, mustRevalidate = false) => {
      if (this.cutOff) throw new RegistryError('unavailable', 'The primary cannot be reached from here')
      const plain = this.primary.repository(record, this.gate.anonymous)
      if (!isSingle(plain)) throw new Error(`${record.key} is virtual`)
      return (mustRevalidate ? plain.upstream?.revalidating() : undefined) ?? plain
    }
    return {
      isSilent: async (record, name) => !this.cutOff && (await repository(record).upstream?.isSilent(name)) === true,
      check: async (record, name, reference, mustRevalidate) =>
        (await repository(record, mustRevalidate).upstream?.renew(name, reference)) ?? { known: false, stale: false },
      askDates: async (record, name, path) => repository(record).upstream?.askDates?.(name, path),
      fetch: async (record, { path, mustRevalidate }) => {
        const found = await repository(record, mustRevalidate).fileOrArrival(path)
        return found && 'digest' in found ? repository(record).upstream?.freshness(path) : found
      },
    }
  }

  async close(): Promise<void> {
    await this.indexer.close()
    await this.catalogue.close()
    await this.upstreams.close()
  }

  #upward(): PrimaryForwarder {
    const { primary } = this
    const cutOff = () => this.cutOff
    return {
      get reachable() {
        return !cutOff()
      },
      forward: async (request) => {
        if (cutOff()) throw new RegistryError('unavailable', 'The primary cannot be reached from here')
        const reply = await primary.handle(request)
        if (!reply) throw new RegistryError('missing', 'There is nothing at this address')
        // As a real node does: who compares replies sees where they were made.
        return { ...reply, headers: { ...reply.headers, 'x-cairn-source': 'primary' } }
      },
    }
  }

  async holders(digest: Digest): Promise<{ scope: string; path: string }[]> {
    const { state } = this.ledger
    const all = await Promise.all(
      state
        .repositories()
        .map(async ({ scope }) => (await state.files(scope, { limit: 10_000 })).map((file) => ({ scope, file }))),
    )
    return all.flat().flatMap(({ scope, file }) => (file.digest === digest ? [{ scope, path: file.path }] : []))
  }

  async #recorded(scopes: readonly string[], names: readonly string[]): Promise<{ scope: string; name: string }[]> {
    const { state } = this.ledger
    const found: { scope: string; name: string }[] = []
    for (const scope of scopes)
      for (const name of names)
        if ((await state.package(scope, name)) ?? (await state.listing(scope, name))) found.push({ scope, name })
    return found
  }

  /** With the users `ann`, who may do everything in all repositories, and `bob`, who may not do anything but read. */
  static async open(client: Partial<UpstreamClientOptions> = {}, limits: FleetLimits = {}): Promise<MemoryFleet> {
    const fleet: { of?: MemoryFleet } = {}
    const ledger = await MemoryLedger.open(() => fleet.of?.now() ?? '2026-01-01T00:00:00.000Z')
    fleet.of = new MemoryFleet(ledger, client, limits)
    await fleet.of.configure([access(user('ann')), access(user('bob')), grant('ann', '*')])
    return fleet.of
  }

  /** Each look is a millisecond later than the one before. */
  now(): string {
    return new Date(Date.parse('2026-01-01T00:00:00Z') + this.#second++).toISOString()
  }

  async configure(steps: Step[]): Promise<void> {
    await this.ledger.commit({ scope: FLEET, steps, by: 'test' })
  }

  async repository(key: string, format: string, more: Partial<RepositoryRecord> = {}): Promise<RepositoryRecord> {
    const record: RepositoryRecord = {
      scope: `scope-of-${key}`,
      key,
      name: key,
      format,
      type: 'local',
      public: true,
      redeploy: false,
      description: '',
      members: [],
      createdAt: this.now(),
      ...more,
    }
    await this.configure([{ kind: 'repository', key, record }])
    return record
  }

  async token(name: string, scopes = ['*']): Promise<string> {
    const principal = { name, user: this.ledger.state.access('user', name), token: undefined }
    return (await this.accounts.createToken(principal, { name: 'test', scopes })).value
  }

  /** A client of one side: URLs are absolute, below ORIGIN. */
  client(side: 'primary' | 'node', authorization?: string): Send {
    return clientOf((request) => this[side].handle(request), authorization)
  }
}

export function clientOf(answer: Registry['handle'], authorization?: string): Send {
  return async (url, { method = 'GET', headers = {}, body } = {}) => {
    const sent = Object.entries({ ...(authorization ? { authorization } : {}), ...headers })
    const target = new URL(url, ORIGIN)
    const plain = requestOf(method, target.pathname + target.search, {
      headers: Object.fromEntries(sent.map(([name, value]) => [name.toLowerCase(), value])),
    })
    const request = { ...plain, ...bodyFields(body) }
    const reply = await answer(request)
    if (!reply) return new Response(null, { status: 404 })
    return response(request, await negotiate(request, reply))
  }
}

let madeRsaKey: Promise<Keyring> | undefined
/** RSA keys take long to make, so all repositories of the process share one. */
function rsaKey(): Promise<Keyring> {
  madeRsaKey ??= SigningKey.create('test', '2026-01-01T00:00:00.000Z', 'rsa').then((stored) => new Keyring([stored]))
  return madeRsaKey
}

function nameOf({ format }: RepositoryRecord): Grammar['name'] {
  return formats.find(({ name }) => name === format)?.grammar?.name
}

async function response(request: HttpRequest, reply: Reply): Promise<Response> {
  const bare = request.method === 'HEAD' || [204, 304].includes(reply.status)
  const body = bare ? null : new Uint8Array(await bodyOf(reply))
  const range = reply.contentRange === undefined ? {} : { 'content-range': reply.contentRange }
  return new Response(body, { status: reply.status, headers: { ...reply.headers, ...range } })
}

function bodyFields(body: SendOptions['body']): Pick<HttpRequest, 'body' | 'length'> {
  if (body === undefined) return { body: chunks(Buffer.alloc(0)), length: 0 }
  if (typeof body === 'object' && Symbol.asyncIterator in body) return { body, length: undefined }
  const bytes = Buffer.from(body)
  return { body: chunks(bytes), length: bytes.length }
}

/** In pieces, as a server hands it out: every chunk is overwritten when the next one is asked for. */
async function* chunks(bytes: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
  const size = 16 * 1024
  const buffer = Buffer.alloc(size)
  for (let at = 0; at < bytes.length; at += size) {
    const length = bytes.copy(buffer, 0, at, at + size)
    yield buffer.subarray(0, length)
    buffer.fill(0xff)
  }
}

export function user(name: string): UserRecord {
  return {
    id: name,
    name,
    email: `${name}@example.test`,
    admin: false,
    disabled: false,
    groups: [],
    createdAt: '2026-01-01T00:00:00.000Z',
  }
}

export function access(record: UserRecord): Step {
  return { kind: 'access', subject: 'user', id: record.id, record }
}

export function grant(name: string, repository: string, more: Partial<GrantRecord> = {}): FleetRecordStep {
  const id = `${name}-${repository}-${more.path ?? ''}`
  const record: GrantRecord = {
    id,
    subject: { kind: 'user', name },
    repository,
    path: '',
    actions: ['read', 'write', 'delete'],
    ...more,
  }
  return { kind: 'access', subject: 'grant', id, record }
}

/** Accounts as the primary keeps them, without Postgres: everybody has the same password. */
function memoryAccounts(fleet: MemoryFleet): Accounts {
  const { state } = fleet.ledger
  const tokensOf = (name: string | undefined) => state.accessAll('token').filter((token) => token.user === name)
  const accounts: Accounts = {
    async login(name, password, tokenName) {
      const found = state.access('user', name)
      if (!found || password !== PASSWORD) throw new RegistryError('unauthenticated', 'User name or password is wrong')
      return (await accounts.createToken({ name, user: found, token: undefined }, { name: tokenName, scopes: ['*'] }))
        .value
    },
    async createToken(principal, { name, scopes }) {
      const { value, id, hash } = newToken()
      const token: TokenRecord = { id, hash, name, user: principal.name, scopes, createdAt: fleet.now(), use: 'api' }
      await fleet.configure([{ kind: 'access', subject: 'token', id, record: token }])
      return { value, token }
    },
    async session(principal) {
      const { value } = await accounts.createToken(principal, { name: 'session', scopes: ['*'] })
      return { value, expiresInSeconds: 3600 }
    },
    async exchange() {
      throw new RegistryError('unauthenticated', 'Nobody is trusted here')
    },
    async revokeToken(principal, idOrValue) {
      const token = tokensOf(principal.name).find(({ id, hash }) => id === idOrValue || hash === tokenHash(idOrValue))
      if (token) await fleet.configure([{ kind: 'access', subject: 'token', id: token.id, record: null }])
      return token !== undefined
    },
    tokens: ({ user: asking }) => tokensOf(asking?.name),
  }
  return accounts
}
