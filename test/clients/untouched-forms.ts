/**
 * Saves every form of the console that edits something saved, with nothing touched, as the browser sends it. Each record has other values
 * than the default ones, and some that only REST can set.
 */
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { pages } from '../../admin/pages/index.js'
import { installing, pluginSource } from '../support/plugin.js'

type CallApi = (method: string, path: string, body?: unknown) => Promise<unknown>

/** Names of the forms that show what is saved. Other forms create something, or do something to it. */
const EDITING = ['edit', 'system', 'describe', 'change', 'save', 'minimum-age', 'names', 'keys']

const PLUGIN = pluginSource(
  {
    name: 'gate',
    settings: {
      names: { type: 'list' },
      token: { type: 'secret' },
      most: { type: 'number', default: 3 },
      loud: { type: 'boolean', optional: true },
    },
  },
  'export function validate() {}',
)

const RETENTION = {
  keep_tags: ['v*', 'stable'],
  keep_packages: ['@acme/*'],
  rules: [
    { name: 'untagged', untagged: true, keep_newest: 3 },
    { name: 'old ones', packages: 'a*', versions: '>=1.0 <2', keep_newest: 0, keep_days: 30, keep_downloaded_days: 90 },
  ],
}
const SHARED = {
  description: 'For the "docks"\n\n  & <cranes>',
  is_public: true,
  project: 'harbour',
  quota_bytes: 5001,
}

/** The records, by their addresses in REST. */
const RECORDS: [method: string, path: string, body: object][] = [
  [
    'POST',
    '/users',
    { username: 'mate', password: 'correct horse battery staple', email: 'mate@ship.test', is_admin: true },
  ],
  ['POST', '/groups', { name: 'crew', description: 'Everybody\non board' }],
  ['POST', '/roles', { name: 'release', description: 'Of releases', actions: ['read', 'delete'] }],
  [
    'POST',
    '/projects',
    { key: 'harbour', name: 'The harbour', description: 'All of it', quota_bytes: 7 * 1024 ** 3 + 1 },
  ],
  ['POST', '/repositories', { key: 'kept', name: 'Kept files', format: 'npm', allow_redeploy: true, ...SHARED }],
  ['POST', '/repositories', { key: 'kept-far', name: 'Far', format: 'npm', repo_type: 'remote', ...SHARED }],
  ['POST', '/repositories', { key: 'kept-apt', format: 'debian', repo_type: 'remote' }],
  ['POST', '/repositories', { key: 'kept-all', format: 'npm', repo_type: 'virtual', members: ['kept', 'kept-far'] }],
  [
    'PATCH',
    '/repositories/kept-far',
    {
      upstream_mirrors: ['http://127.0.0.1:9/one', 'http://127.0.0.1:9/two'],
      metadata_ttl_seconds: 0,
      cooldown_days: 7,
      cooldown_exceptions: ['@acme/*', 'left@>=2 <3'],
      reserved_names: ['@acme/*', 'harbour-*'],
    },
  ],
  ['PATCH', '/repositories/kept-all', { merged_names: ['left', 'right'], reserved_names: ['@ship/*'] }],
  ['PUT', '/repositories/kept/retention', RETENTION],
  ['PUT', '/projects/harbour/retention', RETENTION],
  ['POST', '/edge-nodes', { name: 'buoy', repositories: ['kept*', 'own'] }],
  ['PATCH', '/job-schedules/upkeep', { every_seconds: 90, at: null, is_paused: true }],
  [
    'POST',
    '/webhooks',
    {
      name: 'horn',
      url: 'http://127.0.0.1:9/horn',
      events: ['tag.moved', 'job.failed'],
      repository: 'kept*',
      project: 'harbour',
      may_block: true,
      is_enabled: false,
    },
  ],
  [
    'POST',
    '/plugins',
    installing(PLUGIN, { repositories: ['kept*', 'own*'], settings: { names: ['a, b', 'c'], token: 'a secret' } }),
  ],
  [
    'POST',
    '/caches',
    {
      key: 'hold',
      public: true,
      project: 'harbour',
      sources: ['https://forge.example/crew/*'],
      branches: ['trunk', 'v*'],
    },
  ],
  ['POST', '/stages', { name: 'slip', repositories: ['kept'] }],
  [
    'POST',
    '/stages',
    { name: 'sea', after: 'slip', provenance: true, advisories_from: 'high', approvals: 2, approvers: 'crew' },
  ],
  ['POST', '/identity-providers', { key: 'crew', kind: 'scim', title: 'Crew list', settings: {} }],
  [
    'PUT',
    '/trust-rules/ci',
    {
      issuer: 'https://ci.test',
      account: 'eve',
      scopes: ['read', 'write:kept'],
      lifetime_minutes: 7,
      claims: { repository: ['acme/app', 'acme/web'], 'https://ci.test/ref': 'refs/tags/v*', env: ['main'] },
      audiences: ['npm:ship.test', 'ship'],
      allow_pull_requests: true,
      reusable: true,
      max_age_minutes: 20,
    },
  ],
]

/** Where each page with such forms is shown, and the record that the forms edit. NODE: the id of the node. */
const SHOWN: [page: string, address: string, record: string][] = [
  ['/admin/users/{name}', '/admin/users/mate', '/users/mate'],
  ['/admin/groups/{name}', '/admin/groups/crew', '/groups/crew'],
  ['/admin/roles', '/admin/roles', '/roles'],
  ['/admin/projects/{key}', '/admin/projects/harbour', '/projects/harbour'],
  ...['kept', 'kept-far', 'kept-apt', 'kept-all'].flatMap((key): [string, string, string][] => [
    ['/browse/{repository}/settings', `/browse/${key}/settings`, `/repositories/${key}`],
    ['/browse/{repository}/upstream', `/browse/${key}/upstream`, `/repositories/${key}`],
    ['/browse/{repository}/rules', `/browse/${key}/rules`, `/repositories/${key}`],
  ]),
  ...['edit=untagged', 'edit=old+ones', 'exceptions=yes'].flatMap((query): [string, string, string][] => [
    ['/browse/{repository}/retention', `/browse/kept/retention?${query}`, '/repositories/kept/retention'],
    ['/admin/projects/{key}/retention', `/admin/projects/harbour/retention?${query}`, '/projects/harbour/retention'],
  ]),
  ['/admin/nodes/{name}', '/admin/nodes/NODE', '/edge-nodes/NODE'],
  ['/admin/jobs/schedules/{name}', '/admin/jobs/schedules/upkeep', '/job-schedules'],
  ['/admin/webhooks/{name}', '/admin/webhooks/horn', '/webhooks/horn'],
  ['/admin/stages/{name}', '/admin/stages/sea', '/stages/sea'],
  ['/admin/caches/{key}', '/admin/caches/hold', '/caches/hold'],
  ['/admin/plugins/{name}', '/admin/plugins/gate', '/plugins/gate'],
  ['/admin/identity-providers/{name}', '/admin/identity-providers/crew', '/identity-providers/crew'],
  ['/admin/trust-rules/{name}', '/admin/trust-rules/ci', '/trust-rules'],
  ['/admin/backups', '/admin/backups', '/backup-settings'],
  ['/admin/mail-server', '/admin/mail-server', '/mail-server'],
]

/** What the browser does with the forms of a page. Pages are read as a document without scripts, which takes a fraction of the time. */
const BROWSER = `(async (address, name) => {
  const read = async (reply) => new DOMParser().parseFromString(await reply.text(), 'text/html')
  const sent = (form) => new URLSearchParams([...new FormData(form)].map(([field, value]) => [field, value.replace(/\\r?\\n/g, '\\r\\n')]))
  let page = await read(await fetch(address))
  // Retention rules are saved from their preview.
  const draft = page.querySelector('form:has(input[name=draft])')
  if (draft) page = await read(await fetch(draft.getAttribute('action') + '?' + sent(draft)))
  const forms = [...page.querySelectorAll('form:has(input[name=do])')]
  if (name === undefined) return forms.map((form) => form.elements.namedItem('do').value)
  const form = forms.find((one) => one.elements.namedItem('do').value === name)
  if (!form.checkValidity()) return 'unsent'
  const reply = await fetch(form.getAttribute('action'), { method: 'POST', body: sent(form) })
  return reply.redirected ? 'saved' : (await read(reply)).querySelector('[role=alert]').textContent
})`

/** Returns what the forms changed, those that the browser does not send untouched, and those that were on no page. `upstream`: its address. */
export async function saveUntouched(page: Page, api: CallApi, upstream: string) {
  let node = ''
  for (const [method, path, body] of RECORDS) {
    const isRemote = 'repo_type' in body && body.repo_type === 'remote'
    const made = await api(method, `/api/v1${path}`, isRemote ? { ...body, upstream_url: upstream } : body)
    if (path === '/edge-nodes') node = (made as { id: string }).id
  }
  const unseen = new Set(
    pages.flatMap(({ path, handlers = {} }) =>
      EDITING.flatMap((name) => (name in handlers ? [`${path} ${name}`] : [])),
    ),
  )
  const [changed, unsent]: [string[], string[]] = [[], []]
  for (const [path, ...shown] of SHOWN) {
    const [address = '', record = ''] = shown.map((text) => text.replace('NODE', node))
    const inBrowser = (...args: string[]) => page.evaluate(`${BROWSER}(...${JSON.stringify([address, ...args])})`)
    const names = new Set((await inBrowser()) as string[])
    for (const name of EDITING.filter((one) => names.has(one))) {
      unseen.delete(`${path} ${name}`)
      const before = await recordAt(api, record)
      const outcome = await inBrowser(name)
      if (outcome === 'unsent') unsent.push(`${address} ${name}`)
      else assert.equal(outcome, 'saved', `${address} ${name}`)
      const difference = differenceOf(await recordAt(api, record), before)
      if (difference !== undefined) changed.push(`${address} ${name}: ${difference}`)
    }
  }
  return { changed, unsent, unseen: [...unseen] }
}

/** Without the next run of a paused job, which counts from the present. */
async function recordAt(api: CallApi, path: string): Promise<unknown> {
  const text = JSON.stringify(await api('GET', `/api/v1${path}`), (name, value) =>
    name === 'next_at' ? undefined : value,
  )
  return JSON.parse(text)
}

function differenceOf(after: unknown, before: unknown): string | undefined {
  try {
    assert.deepEqual(after, before)
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}
