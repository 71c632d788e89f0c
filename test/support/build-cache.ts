/** A fleet with a build cache, a CI system that signs tokens as GitHub does, and the credentials of its jobs and of a person. */
import { type FleetDraft, type TestFleet, testFleet, until } from './fleet.js'
import { keepSecrets } from './heard.js'
import { type TestIssuer, testIssuer } from './issuer.js'

export const CACHE = 'app'
/** The claims of jobs, as far as they differ from those of a push to the main branch. */
export const MAIN = {}
export const pullRequest = (number: number) => ({
  event_name: 'pull_request',
  ref: `refs/pull/${number}/merge`,
  sub: 'repo:acme/app:pull_request',
})
export const branch = (name: string) => ({ ref: `refs/heads/${name}` })

export interface CacheFleet {
  fleet: TestFleet
  issuer: TestIssuer
  /** The token of a person with the role `developer`. */
  person: string
  /** The token of a new job, once all running nodes know it. */
  job(claims?: Record<string, unknown>): Promise<string>
  /** The address of the run of the newest job. */
  lastRun(): string
  /** Resolves when the node is connected to so many nodes of its site. */
  neighbours(node: number, count: number): Promise<void>
  close(): Promise<void>
}

/** The cache `app` is private, has `acme/app` as its source, and is filled by the first node, if there is one. */
export async function cacheFleet(draft: FleetDraft = {}, settings: object = {}): Promise<CacheFleet> {
  const fleet = await testFleet({ ...draft, primary: { upstreamAllow: ['127.0.0.1'], ...draft.primary } })
  const issuer = await testIssuer()
  const fillers = fleet.nodeUrls.length > 0 ? ['node-1'] : []
  await fleet.api('POST', '/api/v1/caches', { key: CACHE, sources: [`${issuer.url}/acme/app`], fillers, ...settings })
  const password = 'a long password of a person, 2027'
  await fleet.api('POST', '/api/v1/users', { username: 'ci' })
  await fleet.api('POST', '/api/v1/users', { username: 'dev', password })
  for (const user of ['ci', 'dev'])
    await fleet.api('POST', '/api/v1/grants', { user, repository: CACHE, role: 'developer' })
  await fleet.api('PUT', '/api/v1/trust-rules/builds', {
    issuer: issuer.url,
    allow_http: true,
    claims: { repository_owner_id: '4711' },
    account: 'ci',
    scopes: ['read', 'write'],
    allow_pull_requests: true,
    lifetime_minutes: 60,
  })
  const post = async (path: string, body: object, headers = {}): Promise<Record<string, string>> => {
    const sent = { method: 'POST', headers: { 'content-type': 'application/json', ...headers } }
    const reply = await fetch(`${fleet.primaryUrl}/api/v1${path}`, { ...sent, body: JSON.stringify(body) })
    if (!reply.ok) throw new Error(`${path}: ${reply.status} ${await reply.text()}`)
    const json = (await reply.json()) as Record<string, string>
    keepSecrets(json)
    return json
  }
  const { value: person = '' } = await post('/auth/tokens', { name: 'laptop' }, basic('dev', password))
  await fleet.settled()
  let run = 100
  return {
    fleet,
    issuer,
    person,
    async job(claims = MAIN) {
      const token = await issuer.sign({
        aud: fleet.primaryUrl,
        sub: 'repo:acme/app:ref:refs/heads/main',
        repository: 'acme/app',
        repository_id: '42',
        repository_owner_id: '4711',
        event_name: 'push',
        ref: 'refs/heads/main',
        ref_type: 'branch',
        run_id: String(++run),
        ...claims,
      })
      const { access_token: value = '' } = await post('/auth/oidc/exchange', { token })
      await fleet.settled()
      return value
    },
    lastRun: () => `${issuer.url}/acme/app/actions/runs/${run}`,
    neighbours: (node, count) =>
      until(async () => {
        const health = await fetch(`${fleet.nodeUrls[node]}/health`)
        return ((await health.json()) as { neighbours: { connected: number } }).neighbours.connected >= count
      }),
    async close() {
      await fleet.close()
      await issuer.close()
    },
  }
}

export function basic(user: string, password: string): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

/** One caller's requests to one tool's address at one machine. */
export function cacheClient(url: string, token: string | undefined, tool = 'gradle', cache = CACHE) {
  const send = (method: string, key: string, body?: string | Uint8Array, headers: Record<string, string> = {}) =>
    fetch(`${url}/cache/${cache}/${tool}/${key}`, {
      method,
      headers: { ...(token !== undefined && { authorization: `Bearer ${token}` }), ...headers },
      ...(body !== undefined && { body: body as string }),
    })
  return {
    send,
    /** Returns the status. */
    put: async (key: string, body: string | Uint8Array, headers?: Record<string, string>) => {
      const reply = await send('PUT', key, body, headers)
      await reply.arrayBuffer()
      return reply.status
    },
    /** Returns the bytes of a hit as Latin-1 text, or the status of any other reply. */
    get: async (key: string) => {
      const reply = await send('GET', key)
      const body = Buffer.from(await reply.arrayBuffer())
      return reply.status === 200 ? body.toString('latin1') : reply.status
    },
  }
}
