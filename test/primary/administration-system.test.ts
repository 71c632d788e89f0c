/** The administration pages about the system, at a running primary: repositories, nodes, leases, identity providers, the audit trail. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { CHAIN_START } from '../../primary/people/accounts/audit-chain.js'
import { AuditCheck } from '../../primary/people/accounts/audit-check.js'
import { plant } from '../access/flowers.js'
import { kitOf } from '../formats/kits.js'
import { digestOf } from '../formats/oci/sample.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import type { Send } from '../support/memory-fleet.js'
import { CLIENT, testProvider } from '../support/openid-provider.js'

const PASSWORD = 'correct horse battery'
const EVIL = `"><script>alert(1)</script><img src=x>`

describe('the system administration pages', () => {
  let fleet: TestFleet
  let admin: ConsoleSession
  /** An auditor: may see all settings and change none. */
  let ida: ConsoleSession
  let ann: ConsoleSession
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const username of ['ann', 'ida']) await fleet.api('POST', '/api/v1/users', { username, password: PASSWORD })
    await fleet.api('POST', '/api/v1/grants', { user: 'ida', repository: '*', actions: ['audit'] })
    admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    ida = await consoleSession(fleet.primaryUrl, 'ida', PASSWORD)
    ann = await consoleSession(fleet.primaryUrl, 'ann', PASSWORD)
  })
  after(() => fleet.close())

  it('show an auditor all settings, but no form that changes them', async () => {
    const own = ['projects', 'upstreams', 'rights', 'users', 'groups', 'roles', 'grants', 'nodes', 'leases']
    for (const name of [...own, 'identity-providers', 'audit']) {
      const { status, text } = await ida.get(`/admin/${name}`)
      assert.equal(status, 200, name)
      assert.ok(!text.includes('name="do"'), name)
    }
    for (const name of ['nodes', 'leases', 'identity-providers', 'audit'])
      assert.equal((await ann.get(`/admin/${name}`)).status, 403, name)
  })

  it('change repositories of each type, and keep the input of a refused form', async () => {
    const drafts = [
      { key: 'lib', description: EVIL },
      { key: 'far', repo_type: 'remote', upstream_url: 'http://127.0.0.1:9/' },
      { key: 'all', repo_type: 'virtual', members: ['lib'] },
    ]
    for (const draft of drafts) await fleet.api('POST', '/api/v1/repositories', { format: 'npm', ...draft })
    const bad = await admin.post('/browse/lib/settings', { do: 'system', project: 'of mine', quota: '7 B' })
    assert.ok(bad.status === 400 && bad.text.includes('value="of mine"') && bad.text.includes('value="7 B"'), bad.text)
    assert.equal((await admin.post('/browse/all/settings', { do: 'member', member: 'far' })).status, 303)
    assert.match((await admin.get('/browse/all/settings')).text, /browse\/far">far<[\s\S]*Remove far from all/)
    assert.equal((await admin.post('/browse/all/settings', { do: 'leave', of: 'far' })).status, 303)
    const edit = { do: 'edit', name: 'Library', description: EVIL, public: 'yes', redeploys: 'yes' }
    assert.equal((await admin.post('/browse/lib/settings', edit)).status, 303)
    assert.equal((await admin.post('/browse/lib/settings', { do: 'system', quota: '5000' })).status, 303)
    const known = (await fleet.api('GET', '/api/v1/repositories/lib')) as Record<string, unknown>
    assert.deepEqual([known.name, known.is_public, known.quota_bytes], ['Library', true, 5000])
    for (const tab of ['', '/rules', '/retention', '/space', '/settings']) {
      const shown = await ida.get(`/browse/lib${tab}`)
      assert.ok(shown.status === 200 && !/name="do"|\?add=|\?new=/.test(shown.text), tab)
    }
    const { text } = await admin.get('/browse')
    assert.ok(text.includes('&#60;script&#62;') && !/<script(?! src=)|<img/.test(text))
    assert.equal((await ann.get('/browse/far/settings')).status, 404, 'a hidden repository is reported as missing')
    const seen = await ann.get('/browse/lib/settings')
    assert.ok(seen.status === 200 && !seen.text.includes('name="do"'))
    assert.equal((await ann.post('/browse/lib/settings', edit)).status, 403)
    assert.equal((await admin.post('/browse/far/settings', { do: 'remove' })).status, 303)
  })

  it('show nodes with their state, change their repositories and sync policies, and create a join token', async () => {
    const list = (await admin.get('/admin/nodes')).text
    const path = /href="(\/admin\/nodes\/[^"]+)">node-1</.exec(list)?.[1] ?? assert.fail(list)
    assert.match(list, /class="state online"/)
    assert.match((await admin.get(path)).text, /Saved.*Hit rate.*Outages/s)
    const policy = { do: 'create', repository: 'lib*', mode: 'scheduled' }
    const refused = await admin.post(path, policy)
    assert.ok(refused.status === 400 && refused.text.includes('a scheduled policy needs a window'), refused.text)
    assert.equal((await admin.post(path, { ...policy, window: '01:00-03:00', include: '@acme/**' })).status, 303)
    assert.equal((await admin.post(path, { ...policy, mode: 'eager', pin: 'yes' })).status, 303)
    assert.match((await admin.get(path)).text, /<strong>lib\*<\/strong> immediately, and never evicts them/)
    assert.equal((await admin.post(path, { do: 'sync' })).status, 303)
    assert.equal((await admin.post(path, { do: 'drop', of: 'lib*' })).status, 303)
    assert.equal((await admin.post(path, { ...policy, mode: 'eager', newest: '3', platforms: 'amd64' })).status, 303)
    const { text: left } = await admin.get(path)
    assert.match(left, /@acme.*in the window 01:00-03:00.*only the newest 3 versions of each package, for amd64/s)
    assert.doesNotMatch(left, /never evicts them/)
    for (const [, of = ''] of left.matchAll(/name="of" value="(lib[^"]+)"/g)) await admin.post(path, { do: 'drop', of })
    assert.match((await admin.get(path)).text, /No policies/)
    const edit = { do: 'edit', name: 'attic', repositories: 'lib* far' }
    assert.match((await admin.post(path, edit)).text, /There is no repository far/)
    assert.equal((await admin.post(path, { ...edit, anyway: 'yes' })).status, 303)
    assert.match((await admin.get('/admin/nodes')).text, /attic[\s\S]*lib\*, far/)
    const joined = await admin.post('/admin/nodes/join', { do: 'create', name: 'cellar', repositories: '*' })
    assert.match(joined.text, /class="once"[^>]*>cairn node --join \S+ --host/)
  })

  it('create, renew and end leases', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'lib-shared', format: 'npm' })
    const draft = { do: 'create', repository: 'lib-shared', node: 'attic', names: '@acme/*', days: '5' }
    const wrong = await admin.post('/admin/leases', { ...draft, names: 'acme' })
    assert.ok(wrong.status === 400 && wrong.text.includes('value="acme"'), wrong.text)
    const made = await admin.post('/admin/leases', draft)
    assert.equal(made.status, 303, made.text)
    const { text } = await admin.get('/admin/leases')
    const of =
      /name="do" value="end"><input type="hidden" name="of" value="([^"]+)"/.exec(text)?.[1] ?? assert.fail(text)
    assert.equal((await admin.post('/admin/leases', { do: 'renew', of, days: '9' })).status, 303)
    assert.equal((await admin.post('/admin/leases', { do: 'void', of, names: '*', reason: '' })).status, 400)
    assert.equal((await admin.post('/admin/leases', { do: 'end', of })).status, 303)
    assert.ok(!(await admin.get('/admin/leases')).text.includes('class="state online"'))
  })

  it('test and change an identity provider, and show why that fails', async () => {
    const corp = await testProvider(fleet.primaryUrl)
    const settings = { issuer: corp.url, client_id: CLIENT.id, client_secret: CLIENT.secret, allow_http: true }
    await fleet.api('POST', '/api/v1/identity-providers', { key: 'corp', kind: 'oidc', title: EVIL, settings })
    const path = '/admin/identity-providers/corp'
    assert.match((await admin.post(path, { do: 'test' })).text, /role="status">It works/)
    const edited = JSON.stringify({ ...settings, client_secret: undefined, admin_groups: ['ops'] })
    const edit = { do: 'edit', title: EVIL, settings: edited, client_secret: 'wrong secret' }
    const refused = await admin.post(path, edit)
    assert.ok(refused.status === 400 && refused.text.includes('does not accept the client ID and secret'), refused.text)
    assert.ok(!refused.text.includes('wrong secret'))
    assert.equal((await admin.post(path, { ...edit, settings: 'no JSON' })).status, 400)
    assert.equal((await admin.post(path, { ...edit, client_secret: '' })).status, 303)
    assert.match((await admin.get(path)).text, /admin_groups[^\]]*ops/)
    await corp.stop()
    assert.match((await admin.post(path, { do: 'test' })).text, /role="alert">[^<]{10,}</)
    const shown = await admin.get(path)
    assert.ok(shown.text.includes(corp.url) && !shown.text.includes(CLIENT.secret))
    assert.ok(!/<script(?! src=)|<img/.test(shown.text + (await admin.get('/admin/identity-providers')).text))
    assert.equal((await admin.post(path, { do: 'sync' })).status, 400)
    assert.equal((await ida.post(path, { do: 'test' })).status, 403)
    assert.equal((await admin.post(path, { do: 'disable' })).status, 303)
    assert.match((await admin.get(path)).text, /class="state offline">off/)
    assert.equal((await admin.post(path, { do: 'remove' })).status, 303)
    await corp.close()
  })

  it('say in one sentence who changed a package with its own client, once for each change, in every format', async () => {
    await fleet.api('POST', '/api/v1/grants', { user: 'ann', repository: 'trail-*', role: 'maintainer' })
    const token = (await (
      await fetch(`${fleet.primaryUrl}/api/v1/auth/login`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ username: 'ann', password: PASSWORD }),
      })
    ).json()) as { access_token: string }
    const client: Send = (path, init) =>
      fetch(fleet.primaryUrl + path, {
        ...init,
        headers: { ...init?.headers, authorization: `Bearer ${token.access_token}` },
      })
    const trailOf = async (query: string) => {
      const { items } = (await fleet.api('GET', `/api/v1/admin/audit?${query}`)) as { items: { sentence: string }[] }
      return items.map(({ sentence }) => sentence).reverse()
    }
    for (const { name: format } of formats) {
      const key = `trail-${format}`
      await fleet.api('POST', '/api/v1/repositories', { key, format })
      await plant(client, `/repository/${key}`, format, 'violet')
      const what = kitOf(format).sample.label('violet')
      const sentences = (await trailOf(`repository=${key}`)).map((one) => one.replace(/ [0-9a-f]{40} /, ' COMMIT '))
      assert.deepEqual(sentences, [`ann published ${what} to ${key}`])
    }

    const send = async (method: string, path: string, body?: string, type = 'application/json') => {
      const reply = await client(path, {
        method,
        headers: { 'content-type': type },
        ...(body === undefined ? {} : { body }),
      })
      assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
      return reply
    }
    const image = '/repository/trail-oci/v2/violet/manifests'
    const shown = await send('GET', `${image}/latest`)
    const digest = shown.headers.get('docker-content-digest') ?? ''
    const type = shown.headers.get('content-type') ?? ''
    const manifest = { mediaType: type, digest, size: Number(shown.headers.get('content-length')) }
    const INDEX = 'application/vnd.oci.image.index.v1+json'
    const index = JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: [manifest] })
    await send('PUT', `${image}/1.4.2`, index, INDEX)
    await send('DELETE', `${image}/${(await send('GET', `${image}/1.4.2`)).headers.get('docker-content-digest')}`)
    assert.deepEqual(await trailOf('repository=trail-oci&package=violet'), [
      'ann published violet latest to trail-oci',
      'ann published violet 1.4.2 to trail-oci',
      'ann removed violet 1.4.2 from trail-oci',
    ])
    const { text } = await ida.get('/admin/audit?repository=trail-oci&package=violet')
    assert.match(text, /<h1>Audit trail of violet<\/h1>/)
    assert.match(
      text,
      />ann<\/a> removed violet 1\.4\.2 from trail-oci<[\s\S]*href="\/browse\/trail-oci\/package\/violet"/,
    )

    // An image for several platforms is pushed as several manifests.
    const platform = JSON.stringify({ ...JSON.parse(await shown.text()), annotations: { platform: 'other' } })
    const child = { ...manifest, digest: digestOf(platform), size: platform.length }
    await send('PUT', `${image}/${child.digest}`, platform, type)
    const whole = JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: [child] })
    await send('PUT', `${image}/2.0`, whole, INDEX)
    await send('DELETE', `${image}/${digestOf(whole)}`)
    const folded = (await ida.get('/admin/audit?repository=trail-oci&package=violet')).text
    for (const told of ['removed violet 2.0 from', 'published violet 2.0 to'])
      assert.match(folded, new RegExp(`>ann</a> ${told} trail-oci and 1 more manifest<`))

    await send('PUT', '/repository/trail-npm/-/package/violet/dist-tags/beta', '"1.0.0"')
    assert.deepEqual(await trailOf('subject=violet&action=tag.moved'), [
      'ann set the tag beta of violet in trail-npm to 1.0.0',
    ])
    await send('PUT', `/repository/trail-generic/${encodeURIComponent('caf\u00e9')}.txt`, 'composed')
    const decomposed = encodeURIComponent('cafe\u0301')
    await fleet.settled()
    assert.match(String(await trailOf(`subject=${decomposed}`)), /caf\u00e9/)
    for (const term of ['name', 'path'])
      assert.match(
        JSON.stringify(await fleet.api('GET', `/api/v1/search/artifacts?${term}=${decomposed}`)),
        /caf\u00e9/,
      )
    await send('DELETE', '/repository/trail-generic/violet/file.txt')
    await send('POST', '/api/v1/repositories/trail-generic/artifacts/violet/file.txt/restore')
    assert.deepEqual((await trailOf('package=violet/file.txt')).slice(1), [
      'ann removed violet/file.txt from trail-generic',
      'ann restored violet/file.txt in trail-generic',
    ])
  })

  it('filter and page through the audit trail, and verify its hash chain', async () => {
    for (let i = 0; i < 60; i++) await fleet.api('POST', '/api/v1/groups', { name: `group-${i}` })
    const named: string[] = []
    let pages = 0
    for (let path: string | undefined = '/admin/audit?action=groups.create'; path !== undefined; pages++) {
      const { text } = await ida.get(path)
      named.push(...(text.match(/created: group-\d+/g) ?? []))
      path = /<a href="([^"]+)">Next</.exec(text)?.[1]?.replaceAll('&#38;', '&')
    }
    assert.ok(pages > 1)
    assert.deepEqual([named.length, new Set(named).size], [60, 60], 'each created group is named in its audit row')
    assert.ok(!(await ida.get('/admin/audit?username=ann')).text.includes('groups.create'))
    const checked = await ida.get('/admin/audit?verify=yes')
    assert.match(checked.text, /role="status">The hash chain is intact: [\d,]+ rows/)
  })
})

describe('the audit trail check', () => {
  let fleet: TestFleet
  let lines: string[]
  before(async () => {
    fleet = await testFleet()
    for (const name of ['a', 'b', 'c']) await fleet.api('POST', '/api/v1/groups', { name })
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/admin/audit/export`, {
      headers: { authorization: fleet.admin },
    })
    lines = (await reply.text()).trim().split('\n')
  })
  after(() => fleet.close())

  const broken = async (trail: string[], head: { id: number; hash: string }) => {
    const audit = {
      head: async () => head,
      export: async function* () {
        yield Buffer.from(`${trail.join('\n')}\n`)
      },
    }
    return (await new AuditCheck(audit).run()).broken
  }

  it('finds a changed row, a missing row and a truncated end', async () => {
    const last = JSON.parse(lines.at(-1) ?? '') as { id: number; hash: string }
    assert.equal(await broken(lines, last), undefined)
    assert.match(
      (await broken(lines.with(1, lines[1]?.replace('"ok"', '"no"').replace('begun', 'ok') ?? ''), last)) ?? '',
      /was changed/,
    )
    assert.match((await broken(lines.toSpliced(1, 1), last)) ?? '', /does not follow the one before/)
    assert.match((await broken(lines.slice(0, -1), last)) ?? '', /in which the audit trail ended, is gone/)
    assert.equal(await broken([], { id: 0, hash: CHAIN_START }), undefined)
  })
})
