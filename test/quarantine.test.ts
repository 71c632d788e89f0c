/** Quarantined versions as people use them: by command, by REST, at the console and with webhooks, at a primary with a node. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { reviewQueueShape } from '../protocol/rest/shapes/quarantine.js'
import { cairn } from './deploy/scripted.js'
import { consoleSession } from './support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until, untilDespiteErrors } from './support/fleet.js'
import { packed, publishDocument } from './support/npm-package.js'
import { openReceiver } from './support/receiver.js'

const WAITS = 'every new version waits until it is approved'

describe('a repository that quarantines every new version', () => {
  let fleet: TestFleet
  let node: string
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    node = fleet.nodeUrls[0] ?? ''
    await run('repo', 'create', 'own', '--format', 'npm', '--public', '--quarantine')
  })
  after(() => fleet?.close())

  const program = (...args: string[]) =>
    cairn(args, {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const run = async (...args: string[]) => {
    const { code, out, err } = await program(...args)
    assert.equal(code, 0, err)
    return out
  }
  const json = async (...args: string[]) => JSON.parse(await run(...args, '--json'))
  const publish = async (name: string, version: string) => {
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const reply = await fetch(`${node}/repository/own/${name}`, {
      method: 'PUT',
      headers,
      body: JSON.stringify(publishDocument({ name, version })),
    })
    assert.equal(reply.status, 201, await reply.text())
    return reply
  }
  const download = async (url: string, name: string, version: string) => {
    const reply = await fetch(`${url}/repository/own/${name}/-/${name}-${version}.tgz`)
    return `${reply.status} ${reply.ok ? (await reply.arrayBuffer()).byteLength : await reply.text()}`
  }
  const labels = async (...flags: string[]) =>
    (await json('quarantine', 'list', 'own', ...flags)).map(({ label }: { label: string }) => label)

  it('reviewers list, release and reject versions, which the trail and webhooks tell', async (t) => {
    const receiver = await openReceiver()
    t.after(() => receiver.close())
    await run('webhook', 'create', 'watcher', '--to', receiver.url)
    const sentence = `left@1.0.0 is quarantined in own: ${WAITS}`
    assert.equal((await publish('left', '1.0.0')).headers.get('x-cairn-held'), sentence)
    await publish('left', '1.1.0')
    for (const url of [node, fleet.primaryUrl])
      assert.match(await download(url, 'left', '1.0.0'), /^403 .*is quarantined/)
    const explained = await json('explain', 'own', 'left@1.0.0')
    assert.deepEqual([explained.rule, explained.reason], ['held', sentence])
    assert.match(await run('quarantine', 'list', 'own'), new RegExp(`^left@1.1.0 .* admin +${WAITS}$`, 'm'))
    assert.match(await run('who-uses', 'left@1.1.0'), /^left@1.1.0 +own +quarantined /m)
    const page = (await fleet.api('GET', '/api/v1/repositories/own/quarantine?limit=1')) as {
      next: string
      total: number
    }
    const rest = (await fleet.api('GET', `/api/v1/repositories/own/quarantine?after=${page.next}`)) as {
      items: object[]
    }
    assert.deepEqual([page.total, rest.items.length], [2, 1])

    const partly = await program('quarantine', 'approve', 'own', 'left@1.0.0', 'left@9.0.0')
    assert.deepEqual([partly.out.trim(), partly.code === 0], ['Approved left@1.0.0', false])
    assert.match(partly.err, /left@9.0.0 is not quarantined in own/)
    await run('quarantine', 'reject', 'own', 'left@1.1.0', '--reason', 'it phones home')
    assert.deepEqual([await labels(), await labels('--rejected')], [[], ['left@1.1.0']])
    await untilDespiteErrors(async () =>
      (await download(node, 'left', '1.1.0')).includes('was rejected in own: it phones home'),
    )
    assert.match(await download(node, 'left', '1.0.0'), /^200 /)

    const reviews = (types: string[]) => types.filter((type) => /held|released|rejected/.test(type))
    const expected = ['version.held', 'version.held', 'version.released', 'version.rejected']
    await until(async () => receiver.types().includes('version.rejected'))
    assert.deepEqual(reviews(receiver.types()), expected)
    assert.ok(!receiver.types().some((type) => type.startsWith('files.')))
    const audited = async () => {
      const trail = await fleet.api('GET', '/api/v1/admin/audit?repository=own&package=left')
      return reviews((trail as { items: { action: string }[] }).items.map(({ action }) => action)).reverse()
    }
    // The trail follows the log in the background.
    await until(async () => (await audited()).includes('version.rejected'))
    assert.deepEqual(await audited(), expected)
    await run('webhook', 'delete', 'watcher')
  })

  it('a version is released when all plugins have allowed it, which can read its files before', async (t) => {
    const [quick, slow] = [await openReceiver(), await openReceiver()]
    t.after(() => Promise.all([quick.close(), slow.close()]))
    quick.answer = (response) => response.end('{"verdict":"allow"}')
    const answer = new Promise<(text: string) => void>((resolve) => {
      slow.answer = (response) => resolve((text) => response.end(text))
    })
    for (const [name, { url }] of Object.entries({ quick, slow }))
      await run('webhook', 'create', name, '--to', url, '--event', 'version.published', '--plugin')
    await publish('right', '1.0.0')
    await until(async () => (await json('webhook', 'deliveries', 'quick'))[0]?.state === 'delivered')
    const reply = await answer
    assert.match(await download(fleet.primaryUrl, 'right', '1.0.0'), /^403 /)
    const query = 'package=right&version=1.0.0&path=right/-/right-1.0.0.tgz'
    const file = await fetch(`${fleet.primaryUrl}/api/v1/repositories/own/held/file?${query}`, {
      headers: { authorization: fleet.admin },
    })
    assert.deepEqual(Buffer.from(await file.arrayBuffer()), packed({ name: 'right', version: '1.0.0' }))
    slow.answer = (response, { event }) =>
      response.end(JSON.stringify({ verdict: event.data.version === '1.0.0' ? 'allow' : 'block', reason: 'a virus' }))
    reply('{"verdict":"allow"}')
    await untilDespiteErrors(async () => (await download(node, 'right', '1.0.0')).startsWith('200 '))
    await publish('right', '2.0.0')
    await until(async () => (await labels('--rejected')).includes('right@2.0.0'))
    for (const name of ['quick', 'slow']) await run('webhook', 'delete', name)
  })

  it('the console has a tab while there is something to review, and decides about the chosen versions', async () => {
    const visitor = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const hasTab = async () => (await visitor.get('/browse/shown/files')).text.includes('/browse/shown/quarantine')
    await run('repo', 'create', 'shown', '--format', 'generic')
    assert.equal(await hasTab(), false)
    assert.equal((await visitor.post('/browse/shown/rules', { do: 'quarantine', on: 'yes' })).status, 303)
    for (const name of ['a', '<b>'])
      await fleet.api('PUT', `/api/v1/repositories/shown/artifacts/${encodeURIComponent(name)}`, 'text')
    await visitor.post('/browse/shown/rules', { do: 'quarantine' })
    assert.equal(await hasTab(), true)
    const { text } = await visitor.get('/browse/shown/quarantine')
    assert.ok(text.includes(WAITS) && text.includes('&#60;b') && !text.includes('<b>'))
    const unescaped = (given = '') => given.replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)))
    const [first = '', second = ''] = [...text.matchAll(/name="of" value="([^"]+)"/g)].map(([, box]) => unescaped(box))
    assert.equal((await visitor.get(unescaped(/href="([^"]+path=a)"/.exec(text)?.[1]))).text, '"text"')
    assert.equal((await visitor.post('/browse/shown/quarantine', { do: 'decide', of: 'nonsense' })).status, 400)
    await visitor.post('/browse/shown/quarantine', { do: 'decide', of: first, verdict: 'reject', reason: 'bold' })
    await visitor.post('/browse/shown/quarantine', { do: 'decide', of: second })
    assert.match((await visitor.get('/browse/shown/quarantine?state=rejected')).text, /bold/)
    assert.equal((await json('explain', 'shown', 'a')).allowed, true)
    assert.equal(await hasTab(), false)
    await publish('left', '3.0.0')
    assert.match((await visitor.get('/browse/own/package/left')).text, /3\.0\.0.*quarantined/)
  })

  it('one list has the quarantined versions of all repositories, for those who may decide about them', async () => {
    await run('repo', 'create', 'second', '--format', 'generic', '--quarantine')
    for (const name of ['a', 'b']) await fleet.api('PUT', `/api/v1/repositories/second/artifacts/${name}`, 'text')
    const first = reviewQueueShape.parse(await fleet.api('GET', '/api/v1/quarantine?limit=2'))
    const rest = reviewQueueShape.parse(await fleet.api('GET', `/api/v1/quarantine?after=${first.next}`))
    assert.deepEqual(
      [...first.items, ...rest.items].map(({ repository, label }) => `${repository} ${label}`),
      ['own left@3.0.0', 'second a', 'second b'],
    )
    assert.deepEqual(
      [first.total, first.repositories],
      [
        3,
        [
          { key: 'own', total: 1 },
          { key: 'second', total: 2 },
        ],
      ],
    )
    const scopes = ['admin:second', 'audit:second', 'read:own', 'audit:own']
    const { value: token } = (await fleet.api('POST', '/api/v1/auth/tokens', { name: 'reviewer', scopes })) as {
      value: string
    }
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/quarantine`, {
      headers: { authorization: `Bearer ${token}` },
    })
    assert.deepEqual(reviewQueueShape.parse(await reply.json()).repositories, [{ key: 'second', total: 2 }])
  })

  it('the home page marks quarantined versions, and the history invents no reason for an approval', async () => {
    const visitor = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const { text } = await visitor.get('/')
    assert.match(text, /left<\/a> 3\.0\.0 <span class="tag wait">quarantined/)
    assert.match(text, /right<\/a> 1\.0\.0 <small>/)
    const { items } = (await fleet.api('GET', '/api/v1/repositories/own/package/history?package=left')) as {
      items: { action: string; reason: string | null }[]
    }
    assert.equal(items.find(({ action }) => action === 'released')?.reason, null)
  })

  it('a reviewer sees the files of a quarantined version, and the lines that differ from the usable one before it', async () => {
    const visitor = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const follow = async (page: string, label: string) => {
      const link = new RegExp(`href="([^"]+)">${label}<`).exec(page)?.[1] ?? assert.fail(page)
      const { status, text } = await visitor.get(link.replaceAll('&#38;', '&'))
      assert.equal(status, 200, text)
      return text
    }
    const compare = (await visitor.get('/browse/own/compare/left?from=1.0.0&to=3.0.0')).text
    await follow(compare, 'See its files and changes as a reviewer')
    const review = await follow((await visitor.get('/browse/own/quarantine')).text, 'left@3.0.0')
    assert.match(review, /Changes since 1\.0\.0/, 'the rejected 1.1.0 is passed over')
    assert.match(await follow(review, 'package/package.json'), /class="removed">.*1\.0\.0.*class="added">.*3\.0\.0/s)
    assert.match(await follow(await follow(review, 'left/-/left-3.0.0.tgz'), 'package/'), />package\.json</)

    await publish('first', '1.0.0')
    assert.match((await visitor.get('/browse/own/quarantine?package=first&version=1.0.0')).text, /No earlier version/)

    const query = 'package=left&version=3.0.0'
    const statuses = async (...scopes: string[]) => {
      const { value } = (await fleet.api('POST', '/api/v1/auth/tokens', { name: scopes.join(' '), scopes })) as {
        value: string
      }
      const get = (path: string) =>
        fetch(`${fleet.primaryUrl}/api/v1/repositories/own/quarantine/${path}`, {
          headers: { authorization: `Bearer ${value}` },
        })
      const [changes, contents] = [
        await get(`changes?${query}`),
        await get(`contents?${query}&path=left/-/left-3.0.0.tgz`),
      ]
      return [changes.status, (await changes.text()).includes('package.json'), contents.status]
    }
    assert.deepEqual(await statuses('read:own'), [403, false, 403])
    assert.deepEqual(await statuses('read:own', 'audit:own'), [200, true, 200])
  })

  it('a reviewer sees the files of a model by their names, with their true size', async () => {
    await run('repo', 'create', 'models', '--format', 'huggingface', '--quarantine')
    const get = async (path: string) => JSON.stringify(await fleet.api('GET', `/api/v1/repositories/models/${path}`))
    const commit = async (body: string): Promise<string> => {
      const init = { method: 'PUT', headers: { authorization: fleet.admin }, body }
      return JSON.parse(
        await (await fetch(`${fleet.primaryUrl}/repository/models/a/b/resolve/main/run.py`, init)).text(),
      ).commitOid
    }
    const [first, second] = [await commit('old'), await commit('newer')]
    await run('quarantine', 'approve', 'models', `a/b@${first}`)
    const asked = `package=a/b&version=${second}`
    const {
      items: [change],
      tree,
      version,
    } = JSON.parse(await get(`quarantine/changes?${asked}`))
    assert.deepEqual([change.name, change.change, tree[0].name, version.bytes], ['run.py', 'changed', 'run.py', 5])
    assert.match(await get(`quarantine/contents?${asked}&side=from&path=${change.from.path}`), /"old"/)
    await run('quarantine', 'approve', 'models', `a/b@${second}`)
    assert.deepEqual(JSON.parse(await get(`compare?package=a/b&from=${first}&to=${second}`)).items, [change])
    assert.match(await get(`version?${asked}`), /"bytes":5,.*"names":\["run.py"\]/)
  })

  it('holding and leases exclude each other', async () => {
    assert.match(
      (await program('lease', 'create', 'own', 'a*', '--node', 'node-1')).err,
      /own quarantines every new version/,
    )
    await run('repo', 'create', 'leased', '--format', 'npm')
    await run('lease', 'create', 'leased', 'a*', '--node', 'node-1')
    assert.match((await program('repo', 'update', 'leased', '--quarantine')).err, /end lease/)
  })

  it('a version stays held when the rules are replaced, and at a node that restarts without the primary', async () => {
    await publish('stays', '1.0.0')
    const changed = await fleet.api('PATCH', '/api/v1/repositories/own', { hold_new_versions: false, blocked: [] })
    assert.deepEqual((changed as { blocked: object[] }).blocked, [])
    assert.equal((await publish('stays', '2.0.0')).headers.get('x-cairn-held'), null)
    await fleet.stopPrimary()
    await fleet.stopNode(0)
    await fleet.startNode(0)
    await untilDespiteErrors(async () => /^403 .*is quarantined/.test(await download(node, 'stays', '1.0.0')))
  })
})
