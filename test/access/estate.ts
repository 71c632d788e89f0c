/**
 * A real fleet in which the user olga owns one of everything, and the callers who must not get at it. Whatever is private has `hush` in its
 * name. The public virtual repository `all` has a private member, through which olga has downloaded.
 */
import assert from 'node:assert/strict'
import { StagedFleet } from '../releases/staged-fleet.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { type TestIssuer, testIssuer } from '../support/issuer.js'
import { publishDocument } from '../support/npm-package.js'

export const HUSH_FILE = 'hush-app/-/hush-app-1.0.0.tgz'
export const OPEN_FILE = 'plain/-/plain-1.0.0.tgz'
export const RUN = { name: 'hush-build', number: '1' }
export const LOCK_FILE = { lockfileVersion: 3, packages: { 'node_modules/plain': { version: '1.0.0' } } }

export interface EstateReply {
  status: number
  text: string
}

export class Estate {
  readonly staged: StagedFleet
  readonly issuer: TestIssuer
  /** The token of a session of olga. */
  olga = ''
  /** The ids of her things. */
  readonly ids = { build: '', lockFile: '', token: '', session: '', machine: '' }

  private constructor(staged: StagedFleet, issuer: TestIssuer) {
    this.staged = staged
    this.issuer = issuer
  }

  static async open(): Promise<Estate> {
    const staged = await StagedFleet.open({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const estate = new Estate(staged, await testIssuer())
    try {
      await estate.#settle()
      await estate.#furnish()
      return estate
    } catch (error) {
      await estate.close()
      throw error
    }
  }

  get admin(): string {
    return this.staged.admin.token
  }

  /** `token`: '' for a visitor. `path`: below /api/v1/, unless it begins with a slash. */
  async send(
    token: string,
    method: string,
    path: string,
    body?: object,
    origin = this.staged.fleet.primaryUrl,
  ): Promise<EstateReply> {
    const reply = await fetch(origin + (path.startsWith('/') ? path : `/api/v1/${path}`), {
      method,
      headers: { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
      body: body ? JSON.stringify(body) : null,
    })
    return { status: reply.status, text: await reply.text() }
  }

  /** Like `send`, for a request that must succeed. */
  async ok(token: string, method: string, path: string, body?: object) {
    const { status, text } = await this.send(token, method, path, body)
    assert.ok(status < 300, `${method} ${path}: ${status} ${text}`)
    const json = text.startsWith('{') ? JSON.parse(text) : undefined
    keepSecrets(json)
    return json
  }

  /** Another token of olga. */
  async token(...scopes: string[]): Promise<string> {
    return (await this.ok(this.olga, 'POST', 'auth/tokens', { name: 'other', scopes })).value
  }

  async exchange(scopes: string[]): Promise<EstateReply> {
    const token = await this.issuer.sign({ sub: 'job', aud: '127.0.0.1' })
    return this.send('', 'POST', 'auth/oidc/exchange', { token, scopes })
  }

  /** The token of a CI job that acts as olga. */
  async job(...scopes: string[]): Promise<string> {
    const { status, text } = await this.exchange(scopes)
    assert.equal(status, 200, text)
    return JSON.parse(text).access_token
  }

  async close(): Promise<void> {
    await this.staged.fleet.close()
    await this.issuer.close()
  }

  async #settle(): Promise<void> {
    const { admin, staged } = this
    const create = (key: string, more: object) =>
      this.ok(admin, 'POST', 'repositories', { key, format: 'npm', ...more })
    await this.ok(admin, 'POST', 'projects', { key: 'team' })
    await create('hush', { project: 'team' })
    await create('open', { is_public: true })
    await create('elsewhere', {})
    await create('all', { repo_type: 'virtual', is_public: true, members: ['hush', 'open'] })
    await staged.admin.run('stage create dev hush')
    await staged.admin.run('stage create live --after dev --approvals 1')
    this.olga = (await staged.user('olga', { '*': ['admin'] })).token
    await this.ok(admin, 'PUT', 'projects/team/users/olga', { role: 'admin' })
    const rule = {
      issuer: this.issuer.url,
      allow_http: true,
      claims: { sub: 'job' },
      account: 'olga',
      scopes: ['admin'],
    }
    await this.ok(admin, 'PUT', 'trust-rules/jobs', rule)
  }

  async #furnish(): Promise<void> {
    const { admin, olga, ids, staged } = this
    for (const [key, name] of [
      ['hush', 'hush-app'],
      ['open', 'plain'],
    ] as const)
      await this.ok(olga, 'PUT', `/repository/${key}/${name}`, publishDocument({ name, version: '1.0.0' }))
    await staged.admin.run('release create hush-release hush/hush-app@1.0.0')
    await staged.admin.run('repo snapshot all frozen')
    for (const key of ['all', 'frozen'])
      for (const path of [HUSH_FILE, HUSH_FILE, OPEN_FILE]) await this.ok(olga, 'GET', `/repository/${key}/${path}`)
    const inputs = [{ repository: 'open', path: OPEN_FILE }]
    const outputs = [{ repository: 'hush', package: 'hush-app', version: '1.0.0' }]
    ids.build = (await this.ok(olga, 'POST', 'builds', { ...RUN, inputs, outputs })).id
    ids.lockFile = (
      await this.ok(olga, 'POST', 'repositories/open/lock-files?name=hush-lock&project=team', LOCK_FILE)
    ).id
    ids.token = (await this.ok(olga, 'POST', 'auth/tokens', { name: 'hush-token', scopes: ['write:hush'] })).id
    const laptop = await this.ok(olga, 'POST', 'auth/tokens', { name: 'hush-login', scopes: ['*'] })
    ids.machine = (await this.ok(laptop.value, 'POST', 'auth/machines', { name: 'hush-laptop' })).machine_id
    await consoleSession(staged.fleet.primaryUrl, 'olga', ADMIN_PASSWORD)
    ids.session = (await this.ok(olga, 'GET', 'auth/sessions')).items[0].id
    const robot = await this.ok(admin, 'POST', 'projects/team/service-accounts', { username: 'robot' })
    const made = await this.ok(admin, 'POST', `projects/team/service-accounts/${robot.username}/tokens`, {
      name: 'builds',
      scopes: ['*'],
    })
    await this.ok(made.value, 'POST', 'builds', { name: 'hush-team-build', number: '1' })
    await staged.fleet.settled()
  }
}
