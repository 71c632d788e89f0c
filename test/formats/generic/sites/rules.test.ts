/** Download sites under rules: the last allowed release stays installable, and a block elsewhere holds here, too. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { unneededStates } from '../../../../primary/packages/upstream/earlier-states.js'
import { cutOff } from '../../../clients/nodes.js'
import { ADMIN_PASSWORD } from '../../../support/fleet.js'
import { type SiteMirror, SiteMirrors } from './mirrors.js'
import { NODE_PLATFORM, releaseNode } from './releases.js'
import { daysAgo, sha256 } from './stand-in.js'

const CHANNEL = 'dist/channel-rust-stable.toml'
const AGE = { minimum_age_days: 3 }
const blocked = (...blocks: object[]) => ({
  blocked: blocks.map((block) => ({ reason: 'it steals tokens', ...block })),
})

describe('download sites under rules', () => {
  const mirrors = new SiteMirrors()

  it('under a minimum age, a channel and its checksum stay with the newest state that is old enough', async () => {
    const { site, read, update } = await mirrors.mirror({ preset: 'rustup' }, { minimum_age_days: 30 })
    const served = async (content: string) => {
      for (const at of [undefined, 'primary'] as const) {
        assert.equal(await read(CHANNEL, at), `200 ${content}`)
        assert.equal(await read(`${CHANNEL}.sha256`, at), `200 ${sha256(content)}  channel-rust-stable.toml\n`)
      }
    }
    for (const days of [60, 20, 10, 0]) {
      site.putWithSum(CHANNEL, `${days} days`, { daysAgo: days })
      await served('60 days')
    }
    await update({ minimum_age_days: 15 })
    await served('20 days')
    await update({ minimum_age_days: 0 })
    await served('0 days')
  })

  it('the minimum age of a virtual repository keeps its clients behind, and not those of its member', async () => {
    const member = await mirrors.mirror({ moving_paths: 'tool' })
    const { read } = await mirrors.repository({ repo_type: 'virtual', members: [member.key], ...AGE }, member.site)
    const [old, young] = [randomBytes(500_000).toString('hex'), randomBytes(500_000).toString('hex')]
    member.site.put('tool', old)
    await read('tool')
    member.site.put('tool', young, { daysAgo: 0 })
    assert.ok((await read('tool')) === `200 ${old}`)
    assert.ok((await member.read('tool')) === `200 ${young}`)
    assert.ok((await read('tool')) === `200 ${old}`)
  })

  it('a repository that follows every file stays with the last allowed bytes, too', async () => {
    const { site, read } = await mirrors.mirror({}, { allow_redeploy: true, ...AGE })
    site.putWithSum(CHANNEL, 'old')
    await read(CHANNEL)
    site.putWithSum(CHANNEL, 'young', { daysAgo: 0 })
    assert.equal(await read(CHANNEL), '200 old')
  })

  it('a new mirror serves a young index, so that old releases can be installed, but no young program', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'rustup' }, AGE)
    site.putWithSum(CHANNEL, 'first', { daysAgo: 1 })
    site.put('rustup/dist/host/rustup-init', 'program', { daysAgo: 1 })
    assert.equal(await read(CHANNEL), '200 first')
    site.putWithSum(CHANNEL, 'second', { daysAgo: 0 })
    assert.equal(await read(CHANNEL), '200 first')
    assert.match(await read('rustup/dist/host/rustup-init'), /^403 .*minimum age/)
  })

  it('blocked bytes of a moving path give way to the earlier ones, and later to the mended ones', async () => {
    const { site, read, update } = await mirrors.mirror({ moving_paths: 'tool' })
    for (const content of ['good', 'bad']) {
      site.put('tool', content)
      assert.equal(await read('tool'), `200 ${content}`)
    }
    await update(blocked({ digest: sha256('bad') }))
    assert.equal(await read('tool'), '200 good')
    site.put('tool', 'mended')
    assert.equal(await read('tool'), '200 mended')
    await update(blocked({ name: 'tool' }))
    for (const path of ['tool', 'tool/@earlier-1']) assert.match(await read(path), /^403 .*steals tokens/)
  })

  it('a blocked release of a forge is refused as its latest one and by the numbers of its files, although nobody has fetched it', async () => {
    const site = await mirrors.site()
    const [host, releases] = [`127.0.0.1:${site.port}`, 'acme/tool/releases']
    const rules = blocked({ name: `${host}/${releases}/download/v2/*` })
    const { read } = await mirrors.mirror({ preset: 'forge' }, rules, site)
    const large = randomBytes(3_000_000).toString('hex')
    const release = (tag: string, name: string, content: string) => {
      site.put(`objects/${tag}-${name}`, content)
      site.put(`${releases}/download/${tag}/${name}`, '', { headers: { location: `/objects/${tag}-${name}?sig=1` } })
      site.put(`${releases}/latest/download/${name}`, '', { headers: { location: `../../download/${tag}/${name}` } })
    }
    const latest = (name: string) => read(`${host}/${releases}/latest/download/${name}`)
    release('v1', 'tool', 'good')
    assert.equal(await latest('tool'), '200 good')
    release('v2', 'tool', 'bad')
    release('v2', 'new', 'bad, too')
    release('v2', 'large', large)
    assert.equal(await latest('tool'), '200 good')
    assert.match(await latest('new'), /^403 .*steals tokens/)
    assert.ok(!(await latest('large').catch(String)).startsWith('200'))
    const asset = `api/v3/repos/${releases}/assets/7`
    site.answer(`/${asset}`, ({ headers }, response) => {
      const described = { id: 7, browser_download_url: `${site.url}${releases}/download/v2/tool` }
      response.end(headers.accept === 'application/octet-stream' ? 'bad' : JSON.stringify(described))
    })
    const { get } = await mirrors.mirror({ preset: 'forge' }, rules, site)
    assert.equal((await get(`${host}/${asset}`, { accept: 'application/octet-stream' })).status, 403)
  })

  it('a deny on a release holds for the path that redirects to it, also through a virtual repository and after others got it', async () => {
    const { fleet } = mirrors
    const settings = { moving_paths: 'latest/*' }
    const mirror = await mirrors.mirror(settings, { metadata_ttl_seconds: 3600 })
    const all = await mirrors.repository({ repo_type: 'virtual', members: [mirror.key] }, mirror.site)
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: ADMIN_PASSWORD })
    const deny = { user: 'ann', repository: mirror.key, actions: ['read'], effect: 'deny', path: 'v2/' }
    await fleet.api('POST', '/api/v1/grants', deny)
    await fleet.settled()
    const ann = { authorization: `Basic ${btoa(`ann:${ADMIN_PASSWORD}`)}` }
    const statusOf = async (repository: SiteMirror, name: string, headers = {}) => {
      const reply = await repository.get(`latest/${name}`, headers)
      await reply.arrayBuffer()
      return reply.status
    }
    for (const [name, release] of Object.entries({ direct: 'v2', merged: 'v2', open: 'v1' })) {
      mirror.site.put(`${release}/${name}`, randomBytes(3_000_000))
      mirror.site.put(`latest/${name}`, '', { headers: { location: `../${release}/${name}` } })
    }
    for (const [repository, name, refusal] of [
      [mirror, 'direct', 403],
      [all, 'merged', 404],
    ] as const) {
      assert.equal(await statusOf(repository, name, ann), refusal)
      for (let times = 0; times < 3; times++) assert.equal(await statusOf(repository, name), 200)
      assert.equal(await statusOf(repository, name, ann), refusal)
      assert.equal(await statusOf(repository, 'open', ann), 200)
    }
  })

  it('a block of a path holds for each of its queries', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'cypress' }, blocked({ name: 'desktop/15.3.0' }))
    site.put('desktop/15.3.0', 'program')
    assert.match(await read('desktop/15.3.0?platform=linux'), /^403 /)
    assert.deepEqual(site.asked, [])
  })

  it('quarantine holds the new bytes of a moving program, and no index', async () => {
    const { site, read, update } = await mirrors.mirror({ moving_paths: 'tool', page_paths: 'index.json' })
    site.put('tool', 'reviewed')
    await read('tool')
    await update({ quarantine_new_versions: true })
    site.put('tool', 'unreviewed')
    site.put('index.json', '[]')
    assert.deepEqual(
      [await read('tool'), await read('tool'), await read('index.json')],
      ['200 reviewed', '200 reviewed', '200 []'],
    )
  })

  it('a node that never had the last reviewed bytes gets them while newer ones are in quarantine', async () => {
    const { site, read, update } = await mirrors.mirror({ moving_paths: 'tool' })
    site.put('tool', 'reviewed elsewhere')
    await read('tool', 'primary')
    await update({ quarantine_new_versions: true })
    site.put('tool', 'unreviewed')
    assert.deepEqual(
      [await read('tool', 'primary'), await read('tool')],
      ['200 reviewed elsewhere', '200 reviewed elsewhere'],
    )
  })

  it('a path that changes all the time leaves no trail of records', async () => {
    const { site, read, key } = await mirrors.mirror({ page_paths: 'index' })
    for (let state = 0; state < 5; state++) {
      site.put('index', String(state))
      await read('index', 'primary')
    }
    assert.deepEqual((await read('?recursive&format=json', 'primary')).match(/(?<="path":")index[^"]*/g), [
      'index',
      'index/@earlier-1',
    ])
    assert.equal(await read('index/@earlier-1'), '200 3')
    assert.deepEqual(
      ((await mirrors.fleet.api('GET', `/api/v1/repositories/${key}/removed`)) as { items: unknown[] }).items,
      [],
    )
  })

  it('Node’s indexes leave out young and blocked releases, also at a new mirror', async () => {
    const { site, read, update } = await mirrors.mirror(
      { preset: 'node' },
      { ...AGE, ...blocked({ name: 'v20.1.0/*' }) },
    )
    for (const [version, days] of [
      ['20.0.0', 60],
      ['20.1.0', 30],
      ['20.2.0', 1],
    ] as const)
      releaseNode(site, version, days)
    const listed = async (index: string) => (await read(index)).match(/v20\.\d\.0/g)?.join(' ')
    assert.deepEqual([await listed('index.tab'), await listed('index.json')], ['v20.0.0', 'v20.0.0'])
    assert.match(await read(`latest/node-v20.1.0-${NODE_PLATFORM}.tar.gz`), /^403 .*steals tokens/)
    await update({ minimum_age_exceptions: ['v20.2.0/*'] })
    assert.equal(await listed('index.tab'), 'v20.2.0 v20.0.0')
  })

  it('the lists of JSR and of a forge leave out young releases', async () => {
    const jsr = await mirrors.mirror({ preset: 'jsr' }, AGE)
    const versions = { '1.0.0': { createdAt: daysAgo(9) }, '1.1.0': { createdAt: daysAgo(1) } }
    jsr.site.put('@acme/moss/meta.json', JSON.stringify({ latest: '1.1.0', versions }), { daysAgo: 1 })
    assert.deepEqual((await jsr.read('@acme/moss/meta.json')).match(/1\.\d\.0/g), ['1.0.0'])
    const { site, read } = await mirrors.mirror({ preset: 'forge' }, AGE)
    const release = (tag: string, days: number) => ({
      html_url: `${site.url}acme/tool/releases/tag/${tag}`,
      published_at: daysAgo(days),
    })
    site.put('api/v1/repos/acme/tool/releases', JSON.stringify([release('v2', 1), release('v1', 9)]), { daysAgo: null })
    assert.deepEqual((await read(`127.0.0.1:${site.port}/api/v1/repos/acme/tool/releases`)).match(/tag\/v\d/g), [
      'tag/v1',
    ])
  })

  it('bytes that another repository blocks are refused under any name, and a large file never reaches its end', async () => {
    const [first, second] = [await mirrors.mirror({}), await mirrors.mirror({})]
    const large = randomBytes(6_000_000)
    for (const [name, content] of [
      ['small', 'evil bytes'],
      ['large', large],
    ] as const) {
      first.site.put(`evil/${name}`, content)
      second.site.put(`harmless/${name}`, content)
      await first.read(`evil/${name}`)
    }
    second.site.put('harmless/pinned', 'pinned bytes')
    for (const _ of [1, 2, 3]) assert.equal(await second.read('harmless/small'), '200 evil bytes')
    await first.update(blocked({ name: 'evil/*' }, { digest: sha256('pinned bytes') }))
    assert.match(
      await second.read('harmless/small'),
      /^403 .*another repository blocks: evil\/small is blocked in site-\d+: it steals/,
    )
    assert.match(await second.read('harmless/pinned', 'primary'), /^403 /)
    const explained = await mirrors.fleet.api(
      'GET',
      `/api/v1/repositories/${second.key}/explain?package=harmless/small`,
    )
    assert.match(JSON.stringify(explained), /"allowed":false.*another repository blocks/)
    assert.doesNotMatch(await second.read('harmless/large').catch(String), /^200/)
    await mirrors.fleet.settled()
    assert.match(await second.read('harmless/large'), /^403 /)
    await first.update({ is_public: false })
    assert.doesNotMatch(await second.read('harmless/small'), /steals|evil\//)
    await first.update({ blocked: [] })
    assert.equal(await second.read('harmless/small'), '200 evil bytes')
  })

  it('a file that an allowed version shares with a blocked one stays available', async () => {
    const [first, second] = [await mirrors.mirror({}), await mirrors.mirror({})]
    for (const path of ['1.0/LICENSE', '1.1/LICENSE']) {
      first.site.put(path, 'a licence')
      await first.read(path)
    }
    await first.update(blocked({ name: '1.0/*' }))
    second.site.put('LICENSE', 'a licence')
    assert.equal(await second.read('LICENSE'), '200 a licence')
  })

  it('a version that a package registry’s mirror blocks is refused at its address, although nobody has fetched it', async () => {
    const { site, read } = await mirrors.mirror({})
    const npm = await mirrors.repository({ format: 'npm', repo_type: 'remote', upstream_url: site.url }, site)
    const rules = blocked({ name: 'evil', versions: '1.0.1' })
    await mirrors.repository({ format: 'npm', repo_type: 'virtual', members: [npm.key], ...rules }, site)
    const entry = (version: string) => ({
      name: 'evil',
      version,
      dist: { tarball: `${site.url}evil/-/evil-${version}.tgz` },
    })
    site.put('evil', JSON.stringify({ name: 'evil', versions: { '1.0.0': entry('1.0.0'), '1.0.1': entry('1.0.1') } }))
    for (const version of ['1.0.0', '1.0.1']) site.put(`evil/-/evil-${version}.tgz`, version)
    assert.match(await read('evil/-/evil-1.0.1.tgz'), /^403 .*evil@1\.0\.1 is blocked/)
    assert.equal(await read('evil/-/evil-1.0.0.tgz'), '200 1.0.0')
    assert.equal(site.count('/evil/-/evil-1.0.1.tgz'), 0)
  })

  const elsewhere: [format: string, blockedPath: string, allowedPath: string][] = [
    ['pypi', 'packages/ab/cd/Evil_Lib-1.0.1-py3-none-any.whl', 'releases/evil-lib-1.0.1.tar.gz'],
    ['pypi', 'packages/source/e/evil-lib/evil-lib-1.0.1.tar.gz', 'packages/ab/cd/evil_lib-1.0.2.tar.gz'],
    ['npm', 'mirror/evil-lib/-/evil-lib-1.0.1.tgz', 'mirror/@other/evil-lib/-/evil-lib-1.0.1.tgz'],
    ['cargo', 'crates/evil-lib/evil-lib-1.0.1.crate', 'crates/evil-lib/1.0.0/download'],
  ]
  for (const [format, blockedPath, allowedPath] of elsewhere)
    it(`${blockedPath} is refused at any host if a repository of ${format} blocks that version`, async () => {
      const [{ site, read }, index] = [await mirrors.mirror({}), await mirrors.site()]
      const fields = {
        format,
        repo_type: 'remote',
        upstream_url: index.url,
        ...blocked({ name: 'evil-lib', versions: '1.0.1' }),
      }
      const { update } = await mirrors.repository(fields, index)
      for (const path of [blockedPath, allowedPath]) site.put(path, path)
      assert.match(await read(blockedPath), /^403 .*evil-lib@1\.0\.1 is blocked/)
      assert.equal(await read(allowedPath), `200 ${allowedPath}`)
      await update({ blocked: [] })
      assert.equal(await read(blockedPath), `200 ${blockedPath}`)
    })

  it('a snapshot keeps the state of a channel, with its checksum', async () => {
    const { site, read, key } = await mirrors.mirror({ preset: 'rustup' })
    const { fleet } = mirrors
    site.putWithSum(CHANNEL, 'then')
    await read(CHANNEL)
    await fleet.api('POST', `/api/v1/repositories/${key}/snapshots`, { name: `${key}-then` })
    site.putWithSum(CHANNEL, 'now')
    assert.equal(await read(CHANNEL), '200 now')
    const kept = async (path: string) => (await fetch(`${fleet.nodeUrls[0]}/repository/${key}-then/${path}`)).text()
    assert.deepEqual(
      [await kept(CHANNEL), await kept(`${CHANNEL}.sha256`)],
      ['then', `${sha256('then')}  channel-rust-stable.toml\n`],
    )
  })

  it('a node that is cut off serves the last allowed state, its checksum and the pages that it has', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'rustup' }, AGE)
    site.putWithSum(CHANNEL, 'old')
    await read(CHANNEL)
    site.putWithSum(CHANNEL, 'young', { daysAgo: 0 })
    const paths = [CHANNEL, `${CHANNEL}.sha256`, 'dist/']
    const before = await Promise.all(paths.map((path) => read(path)))
    await cutOff(mirrors.fleet)
    assert.deepEqual(await Promise.all(paths.map((path) => read(path))), before)
    assert.equal(before[0], '200 old')
  })
})

describe('the earlier states of a moving path', () => {
  const HOUR_MS = 3_600_000
  /** The hours of the states that are left when a path has changed every hour. */
  function left(hours: number, waitHours: number): number[] {
    let states: { publishedAt: string }[] = []
    for (let hour = 0; hour < hours; hour++) {
      states.push({ publishedAt: new Date(hour * HOUR_MS).toISOString() })
      const unneeded = unneededStates(states, waitHours * HOUR_MS, (hour + 1) * HOUR_MS)
      states = states.filter((state) => !unneeded.includes(state))
    }
    return states.map(({ publishedAt }) => Date.parse(publishedAt) / HOUR_MS)
  }

  it('without a minimum age, only the last one is kept', () => assert.deepEqual(left(100, 0), [99]))

  it('under a minimum age, about ten are kept, and one is at most an eighth older than it must be', () => {
    for (const hours of [100, 500, 1001]) {
      const kept = left(hours, 72)
      assert.ok(kept.length <= 11, String(kept))
      assert.ok(
        kept.some((hour) => hour <= hours - 72 && hour >= hours - 72 - 9),
        String(kept),
      )
    }
  })
})
