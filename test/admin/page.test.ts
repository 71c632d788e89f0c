import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { z } from 'zod'
import { Html, html } from '../../admin/html.js'
import { renderDocument } from '../../admin/layout.js'
import { operationsNow } from '../../admin/pages/operations/overview.js'
import { openConsoleSite } from '../../admin/site.js'
import { bytes, count, duration } from '../../admin/units.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { shell } from '../../protocol/format/client-guide.js'
import type { Format } from '../../protocol/format/format.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import type { overviewShape } from '../../protocol/rest/shapes/overview.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { listRest } from '../support/list-rest.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { bodyOf, requestOf } from '../support/request.js'

type Overview = z.output<typeof overviewShape>

const EVIL = `"><script>alert(1)</script><img src=x onerror='alert(2)'>&\``
const ASSETS = { style: '/admin/style.css?v=1', script: '/admin/console.js?v=1', icon: '/admin/icon.svg?v=1' }

describe('html templates', () => {
  it('escapes inserted values at any depth, and escapes nothing twice', () => {
    const inner = html`<b>${EVIL}</b>`
    const text = html`<p title="${EVIL}">${[inner, EVIL, 3, undefined, false]}</p>`.text
    assert.ok(!text.includes('<script') && !text.includes('<img'))
    assert.ok(text.startsWith('<p title="&#34;&#62;&#60;script'))
    assert.ok(text.includes('<b>&#34;'))
    assert.equal(html`${html`<i>&amp;</i>`}`.text, '<i>&amp;</i>')
  })
})

describe("the operators' page", () => {
  it('never renders stored text as markup, and needs no inline script, style or handler', async () => {
    const text = await whole(EVIL)
    assert.ok(!/<script(?! src="\/admin\/console\.js)/.test(text))
    assert.ok(!/<img/.test(text) && !text.includes(EVIL))
    assert.ok(!/\sstyle=|\son\w+=|<style|javascript:/i.test(await whole('x')))
  })

  it('links to nodes only by http and https URLs', async () => {
    assert.ok(!(await figures({ nodes: [node('x', 'javascript:alert(1)')] })).includes('javascript:'))
    const text = await figures({ nodes: [node('x', 'http://192.0.2.1:8081')] })
    assert.ok(text.includes('<a href="http://192.0.2.1:8081" rel="noopener noreferrer">'))
  })

  it("links a node's name to its page", async () => {
    assert.match(await figures({ nodes: [{ ...node('lib'), id: 'n1' }] }), /<a href="\/admin\/nodes\/n1">lib</)
  })

  it('shows the state, lag and cache of each node', async () => {
    const text = await figures({ nodes: [node('lib'), { ...node('two'), status: 'online', lag: 0 }] })
    for (const part of ['offline', '7 changes', '1.0 KiB of 2.0 KiB', '2 min ago', 'lib', '1 of 2 online'])
      assert.ok(text.replaceAll('\u00a0', ' ').includes(part), part)
  })

  it('says when there are no nodes, or none that the visitor may see', async () => {
    assert.match(await figures({ nodes: [] }), /No node has joined/)
    assert.match(await figures({ nodes: null }), /Log in to see the nodes/)
  })
})

describe('the console', () => {
  it('answers only its own paths, with a strict content security policy', async () => {
    const { site, nobody } = await world()
    const reply = await site(requestOf('GET', '/'), nobody)
    assert.match(reply?.headers['content-security-policy'] ?? '', /default-src 'none'.*frame-ancestors 'none'/)
    assert.ok(!reply?.headers['content-security-policy']?.includes('unsafe'))
    assert.equal(reply?.headers['cache-control'], 'no-store')
    for (const [method, path] of [
      ['POST', '/'],
      ['GET', '/x'],
    ] as const)
      assert.equal(site(requestOf(method, path), nobody), undefined, path)
  })

  it('sends the HSTS header only if this process itself serves https', async () => {
    const sent = async (secure: boolean) => {
      const { site, nobody } = await world(secure)
      return (await site(requestOf('GET', '/admin/login'), nobody))?.headers['strict-transport-security']
    }
    assert.deepEqual([await sent(true), await sent(false)], ['max-age=31536000', undefined])
  })

  it('shows each visitor only the repositories that they may see', async () => {
    const { site, nobody, root } = await world()
    const anonymous = (await bodyOf((await site(requestOf('GET', '/'), nobody)) ?? assert.fail())).toString()
    assert.ok(anonymous.includes('/browse/open') && !anonymous.includes('closed'))
    const known = (await bodyOf((await site(requestOf('GET', '/'), root)) ?? assert.fail())).toString()
    assert.ok(known.includes('/browse/open') && known.includes('/browse/closed'))
  })

  it('lists identity providers on the log-in page and passes on the path to return to', async () => {
    const { site, nobody } = await world()
    const reply = (await site(requestOf('GET', '/admin/login?next=/admin/account'), nobody)) ?? assert.fail()
    const text = (await bodyOf(reply)).toString()
    assert.ok(text.includes('href="/admin/login/sso?next=%2Fadmin%2Faccount">Log in with Example &#60;SSO&#62;'))
    assert.ok(text.includes('name="next" value="/admin/account"'))
  })

  it('shows a failed log-in on the page, without a challenge header that makes browsers ask for a password', async () => {
    const { site, nobody } = await world()
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    const body = 'username=%3Cb%3E&password=secret-of-mine'
    const reply = (await site(requestOf('POST', '/admin/login', { headers, body }), nobody)) ?? assert.fail()
    const text = (await bodyOf(reply)).toString()
    assert.equal(reply.status, 403)
    assert.equal(reply.headers['www-authenticate'], undefined)
    assert.ok(text.includes('User name or password is wrong') && text.includes('value="&#60;b&#62;"'))
    assert.ok(!text.includes('secret-of-mine'))
  })

  it('tells browsers in a page, and leaves programs to the caller, where there is nothing', async () => {
    const { site, nobody } = await world()
    for (const path of ['/admin/nope', '/nope', `/${EVIL}`]) {
      const reply = await site(requestOf('GET', path, { headers: { accept: 'text/html,*/*' } }), nobody)
      const text = String(reply && (await bodyOf(reply)))
      assert.equal(reply?.status, 404)
      assert.ok(text.includes('<h1>Page not found</h1>') && !text.includes('<img'), path)
      assert.equal(site(requestOf('GET', path, { headers: { accept: 'application/json' } }), nobody), undefined)
    }
  })

  it('leads people who look for a console at /admin/ to the home page', async () => {
    const { site, nobody } = await world()
    for (const path of ['/admin', '/admin/'])
      assert.equal((await site(requestOf('GET', path), nobody))?.headers.location, '/')
  })

  it('the console has htmx and its extension in one script, so that no page is processed without the extension', async () => {
    const { site, nobody } = await world()
    const script = (
      await bodyOf((await site(requestOf('GET', '/admin/console.js'), nobody)) ?? assert.fail())
    ).toString()
    assert.ok(script.indexOf('var htmx=') >= 0 && script.indexOf('var htmx=') < script.indexOf('hx-sse:connect'))
  })

  it('serves scripts and styles as immutable only under their versioned URLs', async () => {
    const { site, nobody } = await world()
    const text = (await bodyOf((await site(requestOf('GET', '/'), nobody)) ?? assert.fail())).toString()
    const addresses = [...text.matchAll(/(?:src|href)="(\/admin\/[^"]+\?v=[^"]+)"/g)].map((match) => match[1] ?? '')
    assert.ok(addresses.length >= 3)
    for (const address of addresses) {
      const reply = (await site(requestOf('GET', address), nobody)) ?? assert.fail()
      assert.match(reply.headers['cache-control'] ?? '', /immutable/)
      assert.ok((await bodyOf(reply)).length > 100)
      const other = (await site(requestOf('GET', address.split('?')[0] ?? ''), nobody)) ?? assert.fail()
      assert.equal(other.headers['cache-control'], 'no-cache')
    }
  })
})

describe('units', () => {
  it('formats sizes and durations in the largest fitting unit', () => {
    assert.deepEqual([0, 1023, 1024, 1536, 10 * 2 ** 30, 150 * 2 ** 20].map(bytes), [
      '0\u00a0B',
      '1023\u00a0B',
      '1.0\u00a0KiB',
      '1.5\u00a0KiB',
      '10.0\u00a0GiB',
      '150\u00a0MiB',
    ])
    assert.deepEqual([0, 59_999, 60_000, 7_200_000, 3 * 86_400_000, -5].map(duration), [
      '0\u00a0s',
      '59\u00a0s',
      '1\u00a0min',
      '2\u00a0h',
      '3\u00a0days',
      '0\u00a0s',
    ])
    assert.deepEqual(
      [1, 999, 1000, 1_234_567].map((value) => count(value, 'file')),
      ['1 file', '999 files', '1,000 files', '1,234,567 files'],
    )
  })
})

const NOW = Date.parse('2026-03-01T12:00:00Z')

function node(text: string, url: string | null = null): NonNullable<Overview['nodes']>[number] {
  return {
    name: text,
    status: 'offline',
    url,
    version: text,
    lag: 7,
    last_heartbeat: new Date(NOW - 125_000).toISOString(),
    cache_used_bytes: 1024,
    cache_limit_bytes: 2048,
  }
}

/** The part of the page that changes, from REST that knows the overview alone. */
async function figures(overview: Partial<Overview>, text = 'x'): Promise<string> {
  const known: Overview = {
    version: text,
    fleet: text,
    changes: 12,
    started_at: new Date(NOW - 5000).toISOString(),
    nodes: [node(text)],
    repositories: [],
    more_repositories: 0,
    ...overview,
  }
  const refuse = () => Promise.reject(new RegistryError('forbidden', 'Not here'))
  const get = async <T>(path: string, schema: z.ZodType<T>) =>
    path === '/api/v1/overview' ? schema.parse(known) : refuse()
  const { content } = await operationsNow({ get, find: refuse, ask: refuse, raw: refuse }, NOW)
  return html`${content}`.text
}

async function whole(text: string): Promise<string> {
  const principal = { name: text, user: undefined, token: undefined }
  const visitor = { principal, session: { id: text, csrf: text } }
  const navigation = [{ title: text, links: [{ text, path: text }], isCurrent: false, isOwn: false }]
  const frame = { assets: ASSETS, title: text, visitor, administrator: true, navigation, address: text }
  return renderDocument(frame, new Html(await figures({}, text)))
}

async function world(secure = false) {
  const ledger = await MemoryLedger.open()
  for (const key of ['open', 'closed'])
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'repository', key, record: repositoryRecord(key, { public: key === 'open' }) }],
      by: 'test',
    })
  const user = { id: 'root', name: 'root', email: '', admin: true, disabled: false, groups: [], createdAt: '' }
  await ledger.commit({
    scope: FLEET,
    steps: [{ kind: 'access', subject: 'user', id: 'root', record: user }],
    by: 'test',
  })
  const gate = new Gate(ledger.state, { verify: async (_, password) => password === 'right' })
  const refuse = () => Promise.reject(new RegistryError('unauthenticated', 'User name or password is wrong'))
  const format: Format = {
    name: 'generic',
    routes: [],
    hashes: [],
    clients: ({ base }) => [{ client: 'test', install: shell(`use ${base}`) }],
  }
  const site = await openConsoleSite({
    metadata: ledger.state,
    gate,
    formats: [format],
    nowMs: () => 5000,
    secure,
    ending: new AbortController().signal,
    rest: listRest({ metadata: ledger.state, gate, formats: [format] }),
    console: {
      revisit: async () => undefined,
      providers: () => [{ key: 'sso', name: 'Example <SSO>' }],
      providerLogin: () => undefined,
      logIn: refuse,
      confirmLogin: refuse,
      userOfLink: refuse,
      setPasswordByLink: refuse,
      hasSecondFactor: async () => false,
      beginSecondFactor: refuse,
      confirmSecondFactor: refuse,
      removeSecondFactor: refuse,
      passkeys: async () => [],
      passkeyOptions: refuse,
      addPasskey: refuse,
      removePasskey: refuse,
      logInByPasskey: refuse,
      logOut: refuse,
      demandOwn: () => undefined,
      demandFresh: refuse,
      confirmationWays: refuse,
      confirm: refuse,
      hasPassword: async () => true,
      sessions: async () => [],
      endSession: refuse,
    },
  })
  const session = { id: 's', csrf: 'c' }
  return {
    site,
    nobody: { principal: gate.anonymous, session: undefined },
    root: { principal: { name: 'root', user, token: undefined }, session },
  }
}
