/**
 * The access matrix of the pages for administration: every page and every form × everybody who has a session. A page has no rights of
 * its own: whoever REST refuses what it shows first, or what its form does, is refused by the page. What that is stands here a second
 * time; a page or form that is not named here is an error.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { navigationOf } from '../../admin/navigation.js'
import { pages } from '../../admin/pages/index.js'
import { openConsoleSite } from '../../admin/site.js'
import type { ConsoleSiteSource } from '../../admin/site-source.js'
import { formats } from '../../formats/index.js'
import { primaryEndpoints } from '../../primary/rest.js'
import { json } from '../../protocol/http/reply.js'
import { serveApi } from '../../protocol/rest/api/serve.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { bodyOf, requestOf } from '../support/request.js'
import { PROJECT, type Visitor } from './askers.js'
import { ABSENT, type Garden, grow, REPOSITORIES } from './garden.js'
import { may as mayDo, type Standing, sees, stands } from './model.js'
import { apiParts, over } from './over.js'
import { withoutStackTraces } from './stack-traces.js'

type Asks =
  | Standing
  | 'is logged in, and reads nothing'
  | 'sees a project'
  | 'manages a project'
  | 'sees a repository'
  | 'publishes in a repository'
  | 'administers a repository'
  | 'administers the registry, and sees a repository'
  | 'audits a repository'
  | 'reads a repository'
  | 'looks into a repository'
  | 'writes a path'
  | 'deletes a path'
  | 'reads all of a repository'

/** What a page shows first, and what each of its forms does. */
const PAGES: Record<string, { shows: Asks; does: Record<string, Asks> }> = {
  '/': { shows: 'anyone', does: {} },
  '/admin/operations': { shows: 'authenticated', does: {} },
  '/browse': { shows: 'anyone', does: {} },
  '/search': { shows: 'anyone', does: {} },
  '/admin/client': { shows: 'anyone', does: {} },
  '/admin/users': { shows: 'auditor', does: all('administrator', 'create suspend') },
  '/admin/users/{name}': {
    // Oneself, or as an auditor: REST looks.
    shows: 'authenticated',
    // A token may be one's own: REST looks.
    does: {
      ...all('administrator', 'create withdraw edit join leave suspend activate sessions factor passkey remove'),
      ...all('authenticated', 'revoke password machine'),
    },
  },
  '/admin/machines': { shows: 'authenticated', does: { machine: 'authenticated' } },
  '/admin/connect': { shows: 'is logged in, and reads nothing', does: all('authenticated', 'find approve deny') },
  '/admin/groups': { shows: 'auditor', does: { create: 'administrator' } },
  '/admin/groups/{name}': { shows: 'auditor', does: all('administrator', 'create withdraw add leave describe remove') },
  '/admin/roles': { shows: 'authenticated', does: all('administrator', 'create change remove') },
  '/admin/grants': { shows: 'auditor', does: all('administrator', 'create withdraw') },
  '/browse/{repository}/access': { shows: 'audits a repository', does: all('administrator', 'create withdraw') },
  '/admin/rights': { shows: 'authenticated', does: {} },
  '/admin/projects': { shows: 'authenticated', does: { create: 'administrator' } },
  '/admin/projects/{key}': {
    shows: 'sees a project',
    does: { ...all('manages a project', 'edit member user_leaves group_leaves account'), remove: 'administrator' },
  },
  '/admin/projects/{key}/service-accounts/{name}': {
    shows: 'manages a project',
    does: all('manages a project', 'create rotate revoke remove'),
  },
  '/admin/new/repository': { shows: 'authenticated', does: { create: 'administrator' } },
  '/admin/new/identity-provider': { shows: 'auditor', does: { create: 'administrator' } },
  '/browse/{repository}/settings': {
    shows: 'sees a repository',
    does: {
      ...all('administers a repository', 'edit system addresses member publishing raise leave'),
      remove: 'administrator',
    },
  },
  '/admin/upstreams': { shows: 'auditor', does: { check: 'administrator' } },
  '/browse/{repository}/upstream': {
    shows: 'sees a repository',
    does: {
      check: 'administrator',
      ...all('administers a repository', 'edit site credentials forget other forget-other keys'),
    },
  },
  '/browse/{repository}/rules': {
    shows: 'sees a repository',
    does: {
      ...all('administers a repository', 'allow minimum-age quarantine merging names'),
      ...all('administers the registry, and sees a repository', 'create unblock'),
      ...all('administrator', 'enforce remove'),
    },
  },
  '/browse/{repository}/quarantine': { shows: 'audits a repository', does: { decide: 'administers a repository' } },
  '/browse/{repository}/withheld': {
    shows: 'audits a repository',
    does: { allow: 'administers a repository' },
  },
  '/admin/trust-rules': { shows: 'auditor', does: { create: 'administrator' } },
  '/admin/trust-rules/{name}': { shows: 'auditor', does: all('administrator', 'save remove') },
  '/admin/backups': { shows: 'auditor', does: all('administrator', 'create verify restore new-key use-key save stop') },
  '/admin/mail-server': { shows: 'auditor', does: all('administrator', 'save test remove') },
  '/admin/imports': { shows: 'administrator', does: { plan: 'administrator' } },
  '/admin/imports/{name}': { shows: 'administrator', does: all('administrator', 'round plan stop forget') },
  '/admin/imports/{name}/plan': { shows: 'administrator', does: { apply: 'administrator' } },
  '/admin/imports/{name}/report': { shows: 'administrator', does: all('administrator', 'accept retry') },
  '/admin/imports/{name}/since': { shows: 'administrator', does: {} },
  '/admin/audit/export': { shows: 'auditor', does: {} },
  '/browse/{repository}/signatures': {
    shows: 'audits a repository',
    does: all('administers a repository', 'create distrust mode off verify'),
  },
  '/admin/trust-root': { shows: 'auditor', does: all('administrator', 'create remove') },
  '/browse/{repository}/retention': {
    shows: 'audits a repository',
    does: { save: 'administers a repository' },
  },
  '/browse/{repository}/retention/removed': {
    shows: 'audits a repository',
    does: { restore: 'administers a repository' },
  },
  '/admin/projects/{key}/retention': { shows: 'sees a project', does: { save: 'manages a project' } },
  '/admin/sites': { shows: 'auditor', does: {} },
  '/admin/sites/{name*}': { shows: 'auditor', does: {} },
  '/admin/nodes': { shows: 'auditor', does: {} },
  '/admin/nodes/join': { shows: 'auditor', does: { create: 'administrator' } },
  '/admin/nodes/map': { shows: 'auditor', does: {} },
  '/admin/nodes/copies': { shows: 'auditor', does: {} },
  '/admin/nodes/copies/{name}': { shows: 'auditor', does: {} },
  '/admin/nodes/lock-files': { shows: 'auditor', does: { create: 'reads all of a repository' } },
  '/admin/nodes/lock-files/{name}': { shows: 'auditor', does: { fetch: 'administrator' } },
  '/admin/nodes/{name}': { shows: 'auditor', does: all('administrator', 'edit create drop sync remove') },
  '/admin/releases/{name}/sbom': { shows: 'authenticated', does: {} },
  '/admin/releases': { shows: 'authenticated', does: { create: 'authenticated' } },
  '/admin/releases/{name}': { shows: 'authenticated', does: all('authenticated', 'accept approve promote rollback') },
  '/admin/stages': {
    shows: 'authenticated',
    does: { ...all('administrator', 'create preset'), release: 'authenticated' },
  },
  '/admin/stages/{name}': { shows: 'authenticated', does: all('administrator', 'save remove') },
  '/admin/caches': { shows: 'authenticated', does: { create: 'administrator' } },
  '/admin/caches/{key}': {
    // The handlers of REST check the rights on the cache.
    shows: 'authenticated',
    does: { ...all('administrator', 'create withdraw remove'), ...all('authenticated', 'save purge empty') },
  },
  '/admin/leases': { shows: 'auditor', does: all('administrator', 'create renew end recover void') },
  '/admin/protection': { shows: 'auditor', does: {} },
  '/admin/protection/block': { shows: 'authenticated', does: { block: 'administrator' } },
  '/admin/protection/severities/{severity}': { shows: 'auditor', does: {} },
  '/admin/protection/inbox': { shows: 'authenticated', does: {} },
  '/admin/protection/start': { shows: 'auditor', does: { start: 'administrator' } },
  '/admin/protection/unread/{key}': { shows: 'auditor', does: {} },
  '/admin/doctor': { shows: 'auditor', does: { run: 'administrator' } },
  '/admin/safeguards': {
    shows: 'authenticated',
    does: all('administrator', 'freeze thaw age downloaders block reserve threshold enforce remove'),
  },
  '/admin/safeguards/rules/{name}': { shows: 'auditor', does: { enforce: 'administrator' } },
  '/admin/who-uses': { shows: 'authenticated', does: all('administrator', 'block unblock') },
  '/admin/builds': { shows: 'authenticated', does: {} },
  '/admin/builds/{name}': { shows: 'authenticated', does: {} },
  '/admin/configuration': { shows: 'auditor', does: {} },
  '/admin/expiring': { shows: 'auditor', does: {} },
  '/admin/usage': { shows: 'auditor', does: {} },
  '/browse/{repository}/space': { shows: 'audits a repository', does: {} },
  '/browse/{repository}/space/versions': { shows: 'audits a repository', does: {} },
  '/admin/jobs': { shows: 'auditor', does: all('administrator', 'run cancel retry') },
  '/admin/jobs/{name}': { shows: 'auditor', does: all('administrator', 'cancel retry') },
  '/admin/jobs/schedules/{name}': { shows: 'auditor', does: all('administrator', 'edit run') },
  '/advisories': { shows: 'anyone', does: {} },
  '/advisories/{id}': { shows: 'anyone', does: { create: 'administrator' } },
  '/admin/advisories': { shows: 'auditor', does: all('administrator', 'create update upload cover remove policy end') },
  '/admin/webhooks': { shows: 'auditor', does: { create: 'administrator' } },
  '/admin/webhooks/{name}': {
    shows: 'auditor',
    does: all('administrator', 'test enable disable edit rotate remove'),
  },
  '/admin/webhooks/{name}/deliveries/{id}': { shows: 'auditor', does: { send: 'administrator' } },
  '/admin/plugins': { shows: 'auditor', does: all('administrator', 'create install') },
  '/admin/plugins/{name}': {
    shows: 'auditor',
    does: all('administrator', 'enable disable edit try preview install remove'),
  },
  '/admin/identity-providers': { shows: 'auditor', does: {} },
  '/admin/identity-providers/{name}': {
    shows: 'auditor',
    does: all('administrator', 'test sync edit enable disable remove'),
  },
  '/admin/audit': { shows: 'auditor', does: {} },
  '/admin/notifications': { shows: 'authenticated', does: all('authenticated', 'test end leave rejoin') },
  '/admin/new/notification': { shows: 'authenticated', does: { create: 'authenticated' } },
  '/admin/tokens': { shows: 'authenticated', does: all('authenticated', 'create rotate revoke') },
  '/browse/{repository}': { shows: 'sees a repository', does: {} },
  '/browse/{repository}/connect': { shows: 'sees a repository', does: { token: 'authenticated' } },
  '/browse/{repository}/snapshots': { shows: 'sees a repository', does: all('administrator', 'create delete') },
  '/browse/{repository}/removed': { shows: 'sees a repository', does: { restore: 'writes a path' } },
  '/browse/{repository}/upload': { shows: 'sees a repository', does: { upload: 'publishes in a repository' } },
  '/browse/{repository}/package/{name*}': {
    shows: 'sees a repository',
    does: { remove: 'deletes a path', restore: 'writes a path' },
  },
  '/browse/{repository}/why/{name*}': { shows: 'sees a repository', does: {} },
  '/browse/{repository}/sbom': { shows: 'sees a repository', does: {} },
  '/browse/{repository}/files': { shows: 'sees a repository', does: {} },
  '/browse/{repository}/files/{path*}': { shows: 'sees a repository', does: { remove: 'deletes a path' } },
  '/browse/{repository}/contents/{path*}': { shows: 'reads a repository', does: {} },
  '/browse/{repository}/compare/{name*}': { shows: 'sees a repository', does: {} },
  '/browse/{repository}/changes/{path*}': { shows: 'reads a repository', does: {} },
  '/browse/{repository}/download/{path*}': { shows: 'reads a repository', does: {} },
  '/browse/{repository}/copies/{path*}': { shows: 'looks into a repository', does: {} },
}

/** Forms that make tokens. */
const FRESH = [
  '/admin/backups new-key',
  '/admin/backups use-key',
  '/admin/connect approve',
  '/admin/connect find',
  '/admin/imports/{name}/plan apply',
  '/admin/nodes/join create',

  '/admin/projects/{key}/service-accounts/{name} create',
  '/admin/projects/{key}/service-accounts/{name} rotate',
  '/admin/tokens create',
  '/admin/tokens rotate',
  '/browse/{repository}/connect token',
]

/** Forms about a node's policies read them first. */
const NODE = {
  id: 'somebody',
  name: '',
  status: 'online',
  repositories: [],
  sync_policies: [],
  created_at: '',
  url: null,
  last_heartbeat: null,
  lag: null,
  cache_used_bytes: null,
  cache_limit_bytes: null,
  peers: null,
  version: null,
  alarm: null,
  site: null,
  region: null,
  is_hub: false,
  replaced_by: null,
  witness: false,
  sync_requested_at: null,
  join_key: null,
}

/** What forms read before they change it, by the name of the endpoint. */
const READ: Record<string, object> = {
  'overview.get': {
    version: '1',
    fleet: 'f',
    changes: 0,
    started_at: new Date(0).toISOString(),
    nodes: null,
    repositories: [],
    more_repositories: 0,
  },
  'edge_nodes.get': NODE,
  'withheld.list': { items: [], next: null },
  'formats.list': { items: [] },
  'rules.in_force': {
    items: [
      {
        id: 'something',
        kind: 'block',
        sentence: '',
        only_reports: false,
        origin: { kind: 'registry', key: null },
        repositories: [],
        gaps: [],
        block: { name: 'left', reason: 'Bad' },
      },
    ],
  },
  'signature_policy.get': { policy: { signers: [{ key: 'k' }] }, schemes: [], why_not: null, has_trust_root: false },
  'names.list': { items: [{ name: 'mine', title: '' }] },
  'grants.get': {
    id: 'something',
    user: 'someone',
    group: null,
    token: null,
    repository: 'mine',
    path: '',
    effect: 'allow',
    role: null,
    actions: ['read'],
  },
  'members.list': { items: ['first', 'something'].map((member_key, priority) => ({ member_key, priority })) },
  'repositories.get': {
    key: 'mine',
    name: 'mine',
    format: 'maven',
    repo_type: 'remote',
    is_public: false,
    allow_redeploy: false,
    quota_bytes: null,
    used_bytes: null,
    upstream_url: null,
    description: '',
    members: [],
    url: '',
    created_at: '',
  },
  'imports.progress': {
    name: 'somebody',
    address: 'https://old.test',
    state: 'copied',
    error: null,
    job: null,
    began_at: null,
    next_round_at: null,
    progress: null,
    rounds: [],
  },
  'trust.list': {
    items: [
      {
        key: 'somebody',
        issuer: 'https://ci.test',
        claims: { sub: 'build' },
        account: 'robot',
        scopes: ['*'],
        lifetime_minutes: 15,
        allow_pull_requests: false,
        reusable: false,
      },
    ],
  },
}

const PARAMETERS: Record<string, string> = {
  name: 'somebody',
  id: '1',
  path: 'somebody',
  key: PROJECT,
  repository: 'mine',
  severity: 'high',
}
const FIELDS = new URLSearchParams({ csrf: 'proof', of: 'something', sure: 'yes' })
for (const name of ['name', 'username', 'user', 'group', 'key', 'member']) FIELDS.set(name, 'someone')
FIELDS.set('repository', 'mine')
FIELDS.set('who', 'user someone')
FIELDS.set('provider', 'oidc')
FIELDS.set('writer', 'job')
FIELDS.set('right', 'publish')
FIELDS.set('settings', '{}')
FIELDS.set('versions', 'mine/something')
for (const name of ['password', 'description', 'scopes', 'reason', 'keys']) FIELDS.set(name, 'words-of-it')

withoutStackTraces()

describe('who may do what on the pages for administration', () => {
  let fleet: MemoryFleet
  let garden: Garden
  let site: Awaited<ReturnType<typeof openConsoleSite>>
  /** Methods of the endpoints whose handlers were called. */
  const reached: string[] = []
  before(async () => {
    fleet = await MemoryFleet.open()
    garden = await grow(fleet, 'maven')
    site = await siteOf()
  })
  after(() => fleet.close())

  /** Everything that REST lets through is answered alike, and does nothing. */
  const siteOf = (demandFresh = async (): Promise<void> => undefined) => {
    const parts = apiParts({ formats, metadata: fleet.ledger.state, gate: fleet.gate })
    const endpoints = primaryEndpoints(parts).map((endpoint) => ({
      ...endpoint,
      body: undefined,
      query: undefined,
      reply: 'raw' as const,
      handle: async () => {
        reached.push(endpoint.method)
        const read = READ[endpoint.name]
        if (read) return json(read)
        throw new RegistryError('conflict', 'reached')
      },
    }))
    const rest = serveApi(endpoints, { metadata: fleet.ledger.state, gate: fleet.gate })
    const demandOwn = (_: unknown, visitor: { session?: unknown }, token: string) => {
      if (!visitor.session || token !== 'proof') throw new RegistryError('forbidden', 'Not your form', { code: 'csrf' })
    }
    const source = { metadata: fleet.ledger.state, gate: fleet.gate, formats, nowMs: () => 0, secure: false }
    const console = over({ providerLogin: () => undefined, providers: () => [], demandOwn, demandFresh })
    return openConsoleSite(over({ ...source, rest, console }) as ConsoleSiteSource)
  }
  const visits = async (visitor: Visitor) => {
    const principal = visitor.authorization
      ? await fleet.gate.authenticate(visitor.authorization)
      : fleet.gate.anonymous
    return { principal, session: visitor.authorization === undefined ? undefined : { id: 's', csrf: 'proof' } }
  }

  it('each page and each form is named here, and nothing else', () => {
    const found = pages.map(({ path, handlers = {} }) => [path, Object.keys(handlers).toSorted()])
    const named = Object.entries(PAGES).map(([path, { does }]) => [path, Object.keys(does).toSorted()])
    assert.deepEqual(found.toSorted(), named.toSorted())
  })

  for (const { path, handlers = {}, isOpen = false } of pages)
    it(path, async () => {
      // A search without words asks nothing.
      const query = path === '/search' ? '?q=something' : ''
      const url = path.replace(/\{(\w+)\*?\}/g, (_, name: string) => PARAMETERS[name] ?? assert.fail(name)) + query
      const differences: string[] = []
      for (const visitor of garden.everybody.filter(({ is }) => is !== 'invalid')) {
        const who = await visits(visitor)
        const compare = async (name: string | undefined, asks: Asks | undefined) => {
          const fields = new URLSearchParams(FIELDS)
          if (name !== undefined) fields.set('do', name)
          const request = requestOf(name === undefined ? 'GET' : 'POST', url, {
            ...(name === undefined ? {} : sentForm(fields)),
          })
          const reply = (await site(request, who)) ?? assert.fail(path)
          const isReached = reached.splice(0).some((method) => name === undefined || method !== 'GET')
          const asked = asks ?? assert.fail(`${path} ${name}`)
          const should = answerFor(garden, visitor, asked, name !== undefined, isOpen)
          const was = isReached ? 'answered' : reply.status === 303 ? 'log-in' : String(reply.status)
          if (was !== should) differences.push(`${visitor.name}: ${url} ${name ?? ''}: should be ${should}, was ${was}`)
        }
        await compare(undefined, PAGES[path]?.shows)
        for (const name of Object.keys(handlers)) await compare(name, PAGES[path]?.does[name])
      }
      assert.deepEqual(differences.slice(0, 12), [], `${differences.length} differences`)
    })

  it('what is hidden looks as if it were not there', async () => {
    const differences: string[] = []
    const told = async (url: string, who: Awaited<ReturnType<typeof visits>>, name: string) => {
      const reply = (await site(requestOf('GET', url), who)) ?? assert.fail(url)
      reached.splice(0)
      return `${reply.status} ${(await bodyOf(reply)).toString().replaceAll(new RegExp(`\\b${name}\\b`, 'g'), 'NAME')}`
    }
    for (const visitor of garden.everybody.filter(({ is, authorization }) => is !== 'invalid' && authorization)) {
      const who = await visits(visitor)
      for (const { key } of REPOSITORIES.filter((one) => !sees(garden.world, visitor, one)))
        if (
          (await told(`/browse/${key}/settings`, who, key)) !== (await told(`/browse/${ABSENT}/settings`, who, ABSENT))
        )
          differences.push(`${visitor.name}: ${key}`)
      if (answerFor(garden, visitor, 'sees a project', false) !== '404') continue
      for (const rest of ['', '/service-accounts/robot'])
        if (
          (await told(`/admin/projects/${PROJECT}${rest}`, who, PROJECT)) !==
          (await told(`/admin/projects/${ABSENT}${rest}`, who, ABSENT))
        )
          differences.push(`${visitor.name}: ${PROJECT}${rest}`)
    }
    assert.deepEqual(differences, [])
  })

  it('what outlasts the session needs a fresh log-in', async () => {
    const old = () => Promise.reject(new RegistryError('forbidden', 'This session is old'))
    const withOldSession = await siteOf(old)
    const root = garden.everybody.find(({ name }) => name === 'administrator') ?? assert.fail()
    for (const { path, handlers = {} } of pages)
      for (const name of Object.keys(handlers)) {
        const url = path.replace(/\{(\w+)\*?\}/g, (_, parameter: string) => PARAMETERS[parameter] ?? '')
        const fields = new URLSearchParams(`${FIELDS}&do=${name}`)
        await withOldSession(requestOf('POST', url, sentForm(fields)), await visits(root))
        const isDone = reached.splice(0).some((method) => method !== 'GET')
        assert.equal(isDone, !FRESH.includes(`${path} ${name}`), `${path} ${name}`)
      }
  })

  it('the navigation leads to what the visitor may read', async () => {
    const differences: string[] = []
    for (const visitor of garden.everybody.filter(({ is }) => is !== 'invalid')) {
      const links = navigationOf(fleet, await visits(visitor)).flatMap((area) => area.links)
      for (const { path, link } of pages) {
        if (!link) continue
        const shown = links.some((one) => one.path === path)
        const standing = (
          { anybody: 'anyone', user: 'authenticated', auditor: 'auditor', administrator: 'administrator' } as const
        )[link.for]
        const may = stands(garden.world, visitor, standing) === 'answered'
        if (shown !== may) differences.push(`${visitor.name}: ${path}`)
      }
    }
    assert.deepEqual(differences, [])
  })
})

/** The form for uploads carries a file. */
function sentForm(fields: URLSearchParams): { headers: Record<string, string>; body: string } {
  if (fields.get('do') !== 'upload')
    return { headers: { 'content-type': 'application/x-www-form-urlencoded' }, body: fields.toString() }
  const part = (name: string, value: string) => `--x\r\ncontent-disposition: form-data; ${name}\r\n\r\n${value}\r\n`
  const parts = [...fields].map(([name, value]) => part(`name="${name}"`, value))
  return {
    headers: { 'content-type': 'multipart/form-data; boundary=x' },
    body: `${parts.join('')}${part('name="file"; filename="a"', 'b')}--x--\r\n`,
  }
}

function answerFor(garden: Garden, visitor: Visitor, asks: Asks, isForm: boolean, isOpen = false): string {
  if (visitor.authorization === undefined && (isForm || !isOpen)) return isForm ? '403' : 'log-in'
  const may = (yes: boolean, seen: boolean) => (yes ? 'answered' : seen ? '403' : '404')
  const { world } = garden
  const mine = REPOSITORIES.find(({ key }) => key === PARAMETERS.repository) ?? assert.fail()
  const isMember = ['member', 'gardener', 'head'].some((name) => visitor.as.includes(name))
  const administers = stands(world, visitor, 'administrator') === 'answered'
  const seesProject = isMember || stands(world, visitor, 'auditor') === 'answered'
  if (asks === 'administers the registry, and sees a repository') return may(administers, sees(world, visitor, mine))
  // For auditors, every page asks whether a configuration file owns its subject.
  if (asks === 'is logged in, and reads nothing')
    return stands(world, visitor, 'auditor') === 'answered' ? 'answered' : '200'
  if (asks === 'sees a project') return may(seesProject, seesProject)
  if (asks === 'manages a project')
    return may(administers || (visitor.as.includes('head') && visitor.scopes === undefined), seesProject)
  if (asks === 'looks into a repository')
    return may(
      (['read', 'audit'] as const).some((action) => mayDo(world, visitor, action, mine, 'somebody')),
      sees(world, visitor, mine),
    )
  if (asks === 'reads a repository')
    return may(mayDo(world, visitor, 'read', mine, 'somebody'), sees(world, visitor, mine))
  if (asks === 'writes a path' || asks === 'deletes a path') {
    const action = asks === 'writes a path' ? 'write' : 'delete'
    return may(mayDo(world, visitor, action, mine, FIELDS.get('of') ?? ''), sees(world, visitor, mine))
  }
  if (asks === 'publishes in a repository')
    return may(
      world.paths.some((path) => mayDo(world, visitor, 'write', mine, path)),
      sees(world, visitor, mine),
    )
  if (asks === 'sees a repository') return may(sees(world, visitor, mine), false)
  if (asks === 'administers a repository' || asks === 'audits a repository')
    return may(
      mayDo(world, visitor, asks === 'audits a repository' ? 'audit' : 'admin', mine),
      sees(world, visitor, mine),
    )
  if (asks === 'reads all of a repository') return may(mayDo(world, visitor, 'read', mine), sees(world, visitor, mine))
  return may(stands(world, visitor, asks) === 'answered', true)
}

function all(asks: Asks, names: string): Record<string, Asks> {
  return Object.fromEntries(names.split(' ').map((name) => [name, asks]))
}
