/** Artifactory's copies, moves and builds beside rights, rules, quotas and seals. The real client is in clients/jf-releases.test.ts. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { type Commands, StagedFleet } from '../../releases/staged-fleet.js'
import { moduleZip } from '../../support/go-module.js'

describe("Artifactory's copies, moves and builds", () => {
  let staged: StagedFleet
  let [ann, bob]: Commands[] = []
  const api = (method: string, path: string, body?: object) => staged.fleet.api(method, `/api/v1/${path}`, body)
  const create = (key: string, more: object = {}) => api('POST', 'repositories', { key, format: 'generic', ...more })
  /** The status and the body. */
  const send = async (method: string, path: string, as = staged.admin, body?: string | Buffer) => {
    const headers = { authorization: `Bearer ${as.token}`, 'content-type': 'application/json' }
    const reply = await fetch(`${staged.fleet.primaryUrl}/artifactory/${path}`, {
      method,
      headers,
      body,
    } as RequestInit)
    return `${reply.status} ${await reply.text()}`
  }
  const post = (path: string, as?: Commands, body?: object) => send('POST', `api/${path}`, as, JSON.stringify(body))
  const statuses = (...paths: string[]) => Promise.all(paths.map(async (path) => (await staged.get(path)).status))

  before(async () => {
    staged = await StagedFleet.open()
    for (const key of ['dev', 'prod', 'hidden']) await create(key)
    for (const path of ['dev/app/a', 'dev/app/b', 'hidden/h']) await staged.send('PUT', path, path)
    ann = await staged.user('ann', { dev: ['read', 'write'], prod: ['read', 'write'] })
    bob = await staged.user('bob', { dev: ['read', 'write', 'delete'], prod: ['read'] })
  })
  after(() => staged.fleet.close())

  it('a repository is described to those who see it, and a hidden one like a missing one', async () => {
    assert.match(await send('GET', 'api/repositories/dev', ann), /^200 .*"rclass" : "local"/s)
    const refusal = async (key: string) => (await send('GET', `api/repositories/${key}`, ann)).replace(key, 'KEY')
    assert.equal(await refusal('hidden'), await refusal('absent'))
  })

  it('a copy needs the rights to read and to write, and a move also the right to delete', async () => {
    assert.match(await post('copy/hidden/h?to=prod/', ann), /^40[34] /)
    assert.match(await post('copy/dev/app?to=prod/', bob), /^403 /)
    assert.match(await post('move/dev/app?to=prod/', ann), /^403 /)
    assert.deepEqual(await statuses('prod/h', 'prod/app/a', 'dev/app/a'), [404, 404, 200])
    assert.match(await post('copy/dev/app/a?to=prod/one', ann), /^200 .*has copied app\/a from dev to prod/s)
    assert.match(JSON.stringify(await api('GET', 'admin/audit')), /ann copied app\/a from dev to prod/)
  })

  const TARGETS: [title: string, settings: object, refusal: RegExp][] = [
    ['has no room for all files', { quota_bytes: 10 }, /^507 .*quota/s],
    ['blocks one of the files', { blocked: [{ name: 'app/b', reason: 'Bad' }] }, /^409 .*Bad/s],
    ['quarantines new versions', { quarantine_new_versions: true }, /^409 .*for review/s],
    ['has another format', { format: 'npm' }, /^400 .*format/s],
    ['is virtual', { repo_type: 'virtual', members: ['prod'] }, /^400 .*only between local/s],
  ]
  for (const [i, [title, settings, refusal]] of TARGETS.entries())
    it(`a move changes nothing if the target ${title}`, async () => {
      await create(`target-${i}`, settings)
      const head = await staged.head()
      for (const dry of [1, 0]) assert.match(await post(`move/dev/app?to=target-${i}/&dry=${dry}`), refusal)
      assert.equal(await staged.head(), head)
    })

  it('a blocked file does not leave its repository', async () => {
    await staged.send('PUT', 'hidden/bad', 'bad')
    await api('PATCH', 'repositories/hidden', { blocked: [{ name: 'bad', reason: 'Malware' }] })
    assert.match(await post('copy/hidden/bad?to=prod/good'), /^409 .*Malware/s)
  })

  it('a sealed stage takes files only from the stage before it, and under their own paths', async () => {
    await staged.stages('s', ['generic'], '--sealed')
    assert.match(await post('copy/dev/app/a?to=generic-s2/'), /^403 .*sealed/s)
    await post('copy/dev/app/a?to=generic-s1/')
    assert.match(await post('copy/generic-s1/a?to=generic-s2/b'), /^400 .*keeps their paths/s)
    assert.match(await post('copy/generic-s1/a?to=generic-s2/'), /^200 .*as the release/s)
    // The release is in the stage already, so no promotion brings the file again.
    await staged.send('DELETE', 'generic-s2/a')
    assert.match(await post('move/generic-s1/a?to=generic-s2/'), /^409 .*lacks files/s)
    assert.deepEqual(await statuses('generic-s1/a'), [200])
  })

  it('a move within a repository is refused if it would overwrite one of its own files, or if the path is unusable', async () => {
    await create('loose', { allow_redeploy: true })
    for (const path of ['loose/a/x', 'loose/a/a/x']) await staged.send('PUT', path, path)
    for (const asked of [
      'loose/a?to=loose/a/',
      'loose/a/x?to=loose/a/x',
      'loose/a/x?to=loose/../x',
      'loose/a/x?to=loose/-/x',
    ])
      assert.match(await post(`move/${asked}`), /^400 /, asked)
    assert.match(await post('move/loose/a?to=loose/b'), /^200 /)
    assert.deepEqual(await statuses('loose/a/x', 'loose/b/x', 'loose/b/a/x'), [404, 200, 200])
  })

  it('a file that is replaced during its move is not lost', async () => {
    for (let round = 0; round < 10; round++) {
      const path = `loose/race-${round}`
      await staged.send('PUT', path, 'old')
      await Promise.all([post(`move/${path}?to=prod/`), staged.send('PUT', path, 'new')])
      const texts = await Promise.all([path, `prod/race-${round}`].map(async (one) => (await staged.get(one)).text))
      assert.ok(texts.includes('new'), String(texts))
    }
  })

  it('an image moves with its layers, unless an immutable tag names it', async () => {
    await create('images', { format: 'oci', immutable_tags: ['v*'] })
    await create('images-prod', { format: 'oci' })
    await staged.image('images', 'fixed', ['v1'], ['one'])
    const digest = await staged.image('images', 'shop', ['1.0'], ['two'])
    assert.match(await post('move/images/fixed?to=images-prod'), /^409 .*immutable/s)
    assert.match(await post('move/images/shop?to=images-prod'), /^200 /)
    assert.deepEqual(await Promise.all(['images', 'images-prod'].map((key) => staged.imageState(key, 'shop', '1.0'))), [
      '404',
      digest,
    ])
  })

  it("a build's name that several accounts use means one's own build, and is refused for others", async () => {
    for (const [name, as] of Object.entries({ ann, bob })) {
      await send('PUT', `dev/by-${name}`, as, name)
      const artifacts = [{ sha256: createHash('sha256').update(name).digest('hex') }]
      await send('PUT', 'api/build', as, JSON.stringify({ name: 'app', number: '7', modules: [{ artifacts }] }))
    }
    assert.match(await post('build/promote/app/7', staged.admin, { targetRepo: 'prod' }), /^409 .*Several accounts/s)
    assert.match(await post('build/promote/app/7', ann, { targetRepo: 'prod', copy: true }), /^200 /)
    assert.deepEqual(await statuses('prod/by-ann', 'prod/by-bob'), [200, 404])
    await staged.send('DELETE', 'dev/by-bob')
    assert.match(await post('build/promote/app/7', bob, { targetRepo: 'prod' }), /^409 .*by-bob is no longer/s)
  })

  it("a Go module's go.mod is acknowledged only if it is the one in its zip", async () => {
    await create('modules', { format: 'go' })
    const put = (ending: string, body: string | Buffer) =>
      send('PUT', `api/go/modules/example.test/lib/@v/v1.0.0.${ending};go.version=v1.0.0`, undefined, body)
    assert.match(
      await put(
        'zip',
        moduleZip({ module: 'example.test/lib', version: 'v1.0.0', goMod: 'module example.test/lib\n' }),
      ),
      /^201 /,
    )
    assert.match(await put('mod', 'module example.test/lib\n'), /^201 /)
    assert.match(await put('mod', 'module example.test/other\n'), /^400 /)
    assert.match(await put('info', '{"Version":"v2.0.0"}'), /^400 /)
  })
})
