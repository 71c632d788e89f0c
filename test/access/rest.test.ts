/**
 * The access matrix of the REST API: every endpoint × visitor × place × repository. The requirement of each endpoint is stated here a
 * second time, derived from its path, or by name where the path is not enough.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { type ScimParts, scimEndpoints } from '../../primary/people/scim/endpoints.js'
import { primaryEndpoints } from '../../primary/rest.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { problem } from '../../protocol/http/status.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import type { ApiEndpoint } from '../../protocol/rest/api/endpoint.js'
import { proofEndpoints } from '../../protocol/rest/api/proofs.js'
import type { ReadOptions } from '../../protocol/rest/api/read-options.js'
import { readEndpoints } from '../../protocol/rest/api/reads.js'
import { serveApi } from '../../protocol/rest/api/serve.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { NODE, PROJECT, type Visitor } from './askers.js'
import { ABSENT, AGED, type Garden, grow, PLANTED, type Planted, REPOSITORIES } from './garden.js'
import { type Answer, expected, may, type Need, type Standing, sees, stands } from './model.js'
import { apiParts, over } from './over.js'
import { below } from './routes.js'
import { withoutStackTraces } from './stack-traces.js'
import { asking, type Told, told } from './told.js'

const FORMAT = 'maven'
const PLACES = ['primary', 'node', 'node cut off'] as const
type Where = (typeof PLACES)[number]

type Asks = Standing | { repository: Need } | { project: 'see' | 'manage' }

/** Endpoints whose requirement does not follow from their path. */
const ASKS: Record<string, Asks> = {
  'configuration.export': 'administrator',
  'artifacts.list': { repository: 'see' },
  'artifacts.get': { repository: 'look' },
  'artifacts.download': { repository: 'read' },
  'doctor.warnings': 'administrator',
  'folders.get': { repository: 'see' },
  'contents.get': { repository: 'read' },
  'lock_files.save': { repository: 'see' },
  'sbom.attach': { repository: 'publish' },
  // The handler demands the right to delete the SBOM's file.
  'sbom.detach': { repository: 'see' },
  'places.find': { repository: 'see' },
  'copies.get': { repository: 'look' },
  'artifacts.put': { repository: 'write' },
  'artifacts.delete': { repository: 'delete' },
  'artifacts.restore': { repository: 'write' },
  'artifacts.update': { repository: 'write' },
  'uploads.put': { repository: 'publish' },
  'uploads.component': { repository: 'publish' },
  'uploads.begin': { repository: 'publish' },
  'uploads.get': { repository: 'publish' },
  'uploads.append': { repository: 'publish' },
  'uploads.publish': { repository: 'publish' },
  'uploads.cancel': { repository: 'publish' },
  'statistics.get': { repository: 'look' },
  'proofs.get': { repository: 'read' },
  'locks.ready': { repository: 'read' },
  'locks.prefetch': { repository: 'read' },
  'locks.prove': { repository: 'read' },
  'lock_surveys.ask_node': { repository: 'read' },
  'lock_surveys.create': { repository: 'read' },
  'grants.of_repository': { repository: 'audit' },
  'access.who': { repository: 'audit' },
  'retention.get': { repository: 'audit' },
  'retention.removals': { repository: 'audit' },
  'rules.in_force': { repository: 'audit' },
  'withheld.list': { repository: 'audit' },
  'signature_policy.get': { repository: 'audit' },
  'signatures.list': { repository: 'audit' },
  'addresses.list': 'authenticated',
  'protection.inbox': 'authenticated',
  'quarantine.list': { repository: 'audit' },
  'quarantine.file': { repository: 'audit' },
  'quarantine.contents': { repository: 'audit' },
  'quarantine.changes': { repository: 'audit' },
  'quarantine.approve': { repository: 'admin' },
  'quarantine.reject': { repository: 'admin' },
  'held.list': { repository: 'audit' },
  'held.file': { repository: 'audit' },
  'held.release': { repository: 'admin' },
  'held.reject': { repository: 'admin' },
  'usage.packages': { repository: 'audit' },
  'usage.versions': { repository: 'audit' },
  'usage.repository_history': { repository: 'audit' },
  'repositories.delete': 'administrator',
  'snapshots.create': 'administrator',
  'projects.delete': 'administrator',
  'projects.list': 'authenticated',
  'service_tokens.list': { project: 'manage' },
  // Whoever has such a token can provision users.
  'provider_tokens.list': 'administrator',
  // Users see their own data, administrators that of others; the handlers check that.
  'export.create': 'authenticated',
  'quarantine.queue': 'authenticated',
  'access.what': 'authenticated',
  'safeguards.get': 'authenticated',
  'caches.update': 'authenticated',
  'caches.purge': 'authenticated',
  'caches.use': 'authenticated',
  'stages.list': 'authenticated',
  'stages.get': 'authenticated',
  'version_releases.get': { repository: 'see' },
  'releases.list': 'authenticated',
  'sbom.of_release': 'authenticated',
  'releases.get': 'authenticated',
  'releases.create': 'authenticated',
  'releases.approve': 'authenticated',
  'releases.promote': 'authenticated',
  'transfers.create': 'authenticated',
  'releases.roll_back': 'authenticated',
  'who_uses.get': 'authenticated',
  'who_uses.names': 'authenticated',
  'who_uses.containers': 'anyone',
  'builds.record': 'authenticated',
  'builds.record_info': 'authenticated',
  'lock_files.list': 'authenticated',
  'lock_files.delete': 'authenticated',
  'plugin_logs.list': 'administrator',
  'traffic.list': 'authenticated',
  'users.get': 'authenticated',
  'users.set_password': 'authenticated',
  'sessions.list': 'authenticated',
  'sessions.end': 'authenticated',
  'machines.create': 'authenticated',
  'machines.set_tokens': 'authenticated',
  'machines.renew': 'authenticated',
  'machines.publishable': 'authenticated',
  'machines.list': 'authenticated',
  'machines.revoke': 'authenticated',
  'browser_logins.find': 'authenticated',
  'browser_logins.approve': 'authenticated',
  'browser_logins.deny': 'authenticated',
  'browser_logins.begin': 'anyone',
  'browser_logins.collect': 'anyone',
  'tokens.create': 'authenticated',
  'tokens.list': 'authenticated',
  'tokens.rotate': 'authenticated',
  'tokens.revoke': 'authenticated',
  // A plan names the source's repositories and people.
  'imports.list': 'administrator',
  'imports.get': 'administrator',
  'imports.progress': 'administrator',
  'imports.report': 'administrator',
  'imports.published_since': 'administrator',
  'subscriptions.list': 'authenticated',
  'subscriptions.create': 'authenticated',
  'subscriptions.test': 'authenticated',
  'subscriptions.update': 'authenticated',
  'subscriptions.delete': 'authenticated',
  // Everybody who is given a role may know its name.
  'roles.list': 'authenticated',
  // Only those who give rights get names of people; the handler checks that.
  'names.list': 'authenticated',
  // The replies contain only what the visitor may see.
  'repositories.list': 'anyone',
  'caches.list': 'anyone',
  'caches.get': 'anyone',
  'builds.list': 'anyone',
  'builds.get': 'anyone',
  'builds.inputs': 'anyone',
  'builds.outputs': 'anyone',
  'overview.get': 'anyone',
  'advisories.list': 'anyone',
  'advisories.get': 'anyone',
  'advisories.versions': 'anyone',
  'search.artifacts': 'anyone',
  'publishes.list': 'anyone',
  'popular.list': 'anyone',
  'search.packages': 'anyone',
  'search.dependents': 'anyone',
  'snippets.list': 'anyone',
  'formats.list': 'anyone',
  'auth.me': 'anyone',
  // These requests start or end a session.
  'auth.login': 'anyone',
  'auth.refresh': 'anyone',
  'auth.logout': 'anyone',
  'auth.exchange': 'anyone',
  'auth.token_exchange': 'anyone',
  // Hashes of salted changes, and the description of the API.
  'log.get': 'anyone',
  'log.consistency': 'anyone',
  'openapi.get': 'anyone',
  'client.get': 'anyone',
  'client.download': 'anyone',
  'client.view': 'anyone',
}

const PARAMETERS = {
  username: 'banned',
  kind: 'garbage',
  severity: 'high',
  name: 'somebody',
  id: 'some-id',
  member_key: 'theirs',
  subject: 'a/subject',
  place: 'somewhere',
  digest: 'some-digest',
}
const QUERIES: Record<string, (flower: string) => string> = {
  'repositories.explain': () => 'package=com.example:violet',
  'log.consistency': () => 'from=1',
  'search.artifacts': () => 'name=*',
  'search.packages': () => 'q=com.example',
  'search.dependents': () => 'format=maven&package=com.example:anything',
  'packages.get': (flower) => `package=com.example:${flower}`,
  'versions.list': (flower) => `package=com.example:${flower}`,
  'versions.get': (flower) => `package=com.example:${flower}&version=1.0.0`,
  'version_advisories.list': (flower) => `package=com.example:${flower}&version=1.0.0`,
  'versions.compare': (flower) => `package=com.example:${flower}&from=1.0.0&to=1.0.0`,
}

withoutStackTraces()

describe('access to the REST API', () => {
  let fleet: MemoryFleet
  let garden: Garden
  let parts: Record<'primary' | 'node', { gate: Gate; reads: ApiEndpoint[]; all: ApiEndpoint[] }>
  before(async () => {
    fleet = await MemoryFleet.open()
    garden = await grow(fleet, FORMAT)
    const record = { id: 'node-1', name: NODE, peer: '', publicKey: '', repositories: ['mine'], revoked: false }
    await fleet.configure([
      { kind: 'access', subject: 'node', id: 'node-1', record: { ...record, createdAt: fleet.now() } },
    ])
    garden.everybody.push({ name: NODE, is: 'node', as: [NODE], authorization: undefined })
    parts = { primary: partsOf(fleet, fleet.gate, fleet.primary), node: partsOf(fleet, fleet.nodeGate, fleet.node) }
  })
  after(() => fleet.close())

  for (const listed of endpointsOf())
    it(`${listed.method} ${listed.path}`, async () => {
      const differences: string[] = []
      for (const place of PLACES) {
        const { gate, reads, all } = place === 'primary' ? parts.primary : parts.node
        const found = (place === 'primary' ? all : reads).find(({ name }) => name === listed.name)
        if (!found) continue
        if (place === 'node cut off') fleet.stale.add(AGED)
        const answer = answerer(fleet, gate, {
          ...found,
          body: undefined,
          query: undefined,
          reply: 'raw',
          handle: done,
        })
        for (const visitor of garden.everybody)
          differences.push(...(await differencesOf(garden, { place, visitor, endpoint: found, answer })))
      }
      fleet.stale.clear()
      assert.deepEqual(differences.slice(0, 12), [], `${differences.length} differences`)
    })

  for (const listed of readsOf().filter(({ method }) => method === 'GET'))
    it(`${listed.path} reveals nothing that the visitor may not know`, async () => {
      const leaks: string[] = []
      for (const place of ['primary', 'node'] as const) {
        const { gate, reads } = parts[place]
        const endpoint = reads.find(({ name }) => name === listed.name)
        if (!endpoint) continue
        const answer = answerer(fleet, gate, endpoint)
        for (const visitor of garden.everybody.filter(({ is }) => is !== 'invalid'))
          for (const repository of REPOSITORIES) {
            const url = urlOf(endpoint, repository, repository.key)
            for (const headers of [{}, { range: 'bytes=0-0' }]) {
              const reply = await answer(visitor, 'GET', url, repository.key, headers)
              const leaked = leaksOf(garden, visitor, repository, url, reply)
              if (leaked.length > 0) leaks.push(`${place}, ${visitor.name}: ${url} leaks ${leaked}: ${reply.text}`)
              // No advisory is known here; test/advisories/ has who sees one.
              if (visitor.name === 'administrator' && reply.status >= 400 && endpoint.name !== 'advisories.get')
                leaks.push(`${place}: ${url} gives an administrator nothing: ${reply.text}`)
            }
          }
      }
      assert.deepEqual(leaks.slice(0, 12), [], `${leaks.length} leaks`)
    })
})

interface Asked {
  place: Where
  visitor: Visitor
  endpoint: ApiEndpoint
  answer: (visitor: Visitor, method: string, url: string, key: string) => Promise<Told>
}

async function differencesOf(garden: Garden, { place, visitor, endpoint, answer }: Asked): Promise<string[]> {
  const { world } = garden
  const asks = asksOf(endpoint)
  const differences: string[] = []
  const compare = async (url: string, should: Answer, hidden?: { url: string; key: string }, key = '…') => {
    for (const method of endpoint.method === 'GET' ? ['GET', 'HEAD'] : [endpoint.method]) {
      const reply = await answer(visitor, method, url, key)
      const absent = hidden && reply.status === 404 ? await answer(visitor, method, hidden.url, hidden.key) : undefined
      const was = answerOf(reply, absent)
      if (was !== should)
        differences.push(`${place}, ${visitor.name}: ${method} ${url}: should be ${should}, was ${was}: ${reply.text}`)
    }
  }
  if (typeof asks === 'string') await compare(urlOf(endpoint, REPOSITORIES[0]), stands(world, visitor, asks))
  else if ('project' in asks) {
    const url = (key: string) => urlOf(endpoint, REPOSITORIES[0], key)
    const hidden = { url: url(ABSENT), key: ABSENT }
    await compare(url(PROJECT), projectAnswer(garden, visitor, asks.project), hidden, PROJECT)
  } else
    for (const repository of REPOSITORIES) {
      const { key, flower } = repository
      const path = endpoint.path.includes('{path*}') ? below(FORMAT, flower) : undefined
      const stale = place === 'node cut off' && key === AGED
      const should = expected(world, visitor, { need: asks.repository, place: { ...repository, stale }, path })
      const hidden = { url: urlOf(endpoint, repository, ABSENT), key: ABSENT }
      await compare(urlOf(endpoint, repository, key), should, hidden, key)
    }
  return differences
}

/** Rights come from a role in the project. A restricted token with `admin` is enough to change roles. */
function projectAnswer({ world }: Garden, visitor: Visitor, need: 'see' | 'manage'): Answer {
  if (visitor.is === 'invalid') return 'challenged'
  const isMember = ['member', 'gardener', 'head'].some((name) => visitor.as.includes(name))
  if (!isMember && stands(world, visitor, 'auditor') !== 'answered') return 'hidden'
  const manages = visitor.as.includes('head') && visitor.scopes === undefined
  if (need === 'see' || manages || stands(world, visitor, 'administrator') === 'answered') return 'answered'
  return 'forbidden'
}

function asksOf({ name, path, method }: ApiEndpoint): Asks {
  const [reads, said] = [method === 'GET', ASKS[name]]
  if (said !== undefined) return said
  if (path.startsWith('/api/v1/repositories/{key}')) return { repository: reads ? 'see' : 'admin' }
  if (path.startsWith('/api/v1/projects/{key}')) return { project: reads ? 'see' : 'manage' }
  if (path.startsWith('/scim/')) return 'provisioner'
  return reads ? 'auditor' : 'administrator'
}

function urlOf({ name, path }: ApiEndpoint, repository: Planted | undefined, key = 'somebody'): string {
  const { flower = '' } = repository ?? {}
  const values: Record<string, string> = {
    ...PARAMETERS,
    key,
    path: `${below(FORMAT, flower)}/1.0.0/${flower}-1.0.0.jar`,
  }
  const query = QUERIES[name] === undefined ? '' : `?${QUERIES[name](flower)}`
  return (
    path.replace(/\{([a-z_]+)\*?\}/g, (_, parameter: string) => values[parameter] ?? assert.fail(parameter)) + query
  )
}

/** Authenticates the visitor first, as both sides do for `/api/v1`. */
function answerer(fleet: MemoryFleet, gate: Gate, endpoint: ApiEndpoint) {
  const api = serveApi([endpoint], { metadata: fleet.ledger.state, gate })
  return async (visitor: Visitor, method: string, url: string, key: string, headers = {}): Promise<Told> => {
    const request = asking({ method, headers }, url, visitor.authorization)
    const reply = async () => (await api(request, await principalOf(gate, visitor, request))) ?? assert.fail(url)
    return told(request, await reply().catch((error: unknown) => refused(error, request)), key)
  }
}

function principalOf(
  gate: Gate,
  { is, authorization }: Visitor,
  { remote }: HttpRequest,
): Principal | Promise<Principal> {
  if (is === 'node') return gate.node('node-1')
  return authorization === undefined ? gate.anonymous : gate.authenticate(authorization, remote)
}

function refused(error: unknown, request: HttpRequest): Reply {
  if (error instanceof RegistryError) return problem(error, request)
  throw error
}

async function done(): Promise<Reply> {
  return { status: 200, headers: {}, body: 'done' }
}

/** Finds files in a reply that the visitor may neither read nor audit, and repositories that the visitor cannot see. */
function leaksOf({ world }: Garden, visitor: Visitor, asked: Planted, url: string, { text }: Told): string[] {
  const maySeeMetadata = (one: Planted) =>
    (['read', 'audit'] as const).some((action) => may(world, visitor, action, one, below(FORMAT, one.flower)))
  const flowers = PLANTED.filter(
    (one) => !url.includes(one.flower) && text.includes(one.flower) && !maySeeMetadata(one),
  )
  const hidden = REPOSITORIES.filter((one) => text.includes(`"${one.key}"`) && !sees(world, visitor, one))
  if (text.includes('"found":true') && !may(world, visitor, 'read', asked, below(FORMAT, 'violet')))
    return ['that it is there']
  return [...flowers.map(({ flower }) => flower), ...hidden.map(({ key }) => key)]
}

function answerOf({ status, text }: Told, absent: Told | undefined): Answer {
  if (status === 401) return 'challenged'
  if (status === 403) return 'forbidden'
  if (status === 503) return 'unavailable'
  return status === 404 && absent?.text === text ? 'hidden' : 'answered'
}

/** All endpoints, for their names. None of them is called. */
function endpointsOf(): ApiEndpoint[] {
  return [...primaryEndpoints(apiParts({ formats })), ...scimEndpoints(over({}) as ScimParts)]
}

function readsOf(): ApiEndpoint[] {
  return readEndpoints(over({ formats }) as ReadOptions)
}

function partsOf(fleet: MemoryFleet, gate: Gate, registry: Registry) {
  const real: ReadOptions = {
    metadata: fleet.ledger.state,
    gate,
    formats,
    open: (record, principal) => registry.repository(record, principal),
    members: (record) => registry.members(record),
    merges: (record, name) => registry.merges(record, name),
    file: (...asked) => registry.file(...asked),
    blobs: fleet.blobs,
    holders: (digest) => fleet.holders(digest),
    catalogue: fleet.catalogue,
  }
  const reads = [...readEndpoints(real), ...proofEndpoints(apiParts(real))]
  const provisioning = scimEndpoints(over({ gate }) as ScimParts)
  return {
    gate,
    reads,
    all: [...primaryEndpoints(apiParts(real)), ...provisioning],
  }
}
