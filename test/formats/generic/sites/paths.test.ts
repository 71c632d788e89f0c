/** What a download site is asked, and what its mirror answers: fixed and moving paths, pages, queries, hosts and checksums. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { forbiddenUpstream, status } from '../../../support/upstream.js'
import { SiteMirrors } from './mirrors.js'
import { releaseNode } from './releases.js'
import { sha256 } from './stand-in.js'

describe('the mirror of a download site', () => {
  const mirrors = new SiteMirrors()

  it('a moving path follows the upstream, and every other path keeps its first bytes', async () => {
    const { site, read, get } = await mirrors.mirror({ moving_paths: 'latest/*, !latest/pinned' })
    const paths = ['latest/tool', 'latest/pinned', '1.0/tool']
    for (const path of paths) site.put(path, 'one')
    for (const path of paths) assert.equal(await read(path), '200 one')
    for (const path of paths) site.put(path, 'two')
    assert.deepEqual(await Promise.all(paths.map((path) => read(path))), ['200 two', '200 one', '200 one'])
    assert.match((await get('latest/tool')).headers.get('cache-control') ?? '', /no-cache/)
  })

  it('a virtual repository tells caches which of its members’ paths move', async () => {
    const { site, key } = await mirrors.mirror({ moving_paths: 'latest' })
    const { get } = await mirrors.repository({ repo_type: 'virtual', members: [key] }, site)
    for (const path of ['latest', '1.0']) site.put(path, path)
    assert.match((await get('latest')).headers.get('cache-control') ?? '', /no-cache/)
    assert.match((await get('1.0')).headers.get('cache-control') ?? '', /immutable/)
  })

  it('the checksum and the signature of a moving file are those of the bytes that are served', async () => {
    const { site, read } = await mirrors.mirror({ moving_paths: 'tool' }, { metadata_ttl_seconds: 3600 })
    site.putWithSum('tool', 'one')
    site.put('tool.asc', 'signs one')
    assert.equal(await read('tool.sha256'), `200 ${sha256('one')}  tool\n`)
    site.putWithSum('tool', 'two')
    site.put('tool.asc', 'signs two')
    assert.deepEqual([await read('tool'), await read('tool.asc')], ['200 one', '200 signs one'])
  })

  it('in the middle of a release, the last pair is served until the new one agrees', async () => {
    const { site, get, read } = await mirrors.mirror({ preset: 'rustup' })
    const [path, old] = ['dist/channel-rust-stable.toml', 'one'.repeat(100_000)]
    site.putWithSum(path, old)
    await read(path)
    site.put(path, 'two'.repeat(100_000))
    const reply = await get(path)
    assert.equal(sha256(await reply.text()), sha256(old))
    assert.match(reply.headers.get('warning') ?? '', /Stale/)
    assert.match(await read(`${path}.sha256`), new RegExp(sha256(old)))
  })

  it('a signature that the upstream renews after its file is not kept in its outdated form', async () => {
    const { site, read } = await mirrors.mirror({ moving_paths: 'tool' })
    site.put('tool', 'one')
    site.put('tool.asc', 'signs one')
    await read('tool')
    site.put('tool', 'two')
    assert.equal(await read('tool'), '200 two')
    site.put('tool.asc', 'signs two')
    assert.equal(await read('tool.asc'), '200 signs two')
  })

  it('a checksum that Cairn makes for a moving file follows that file', async () => {
    const { site, read } = await mirrors.mirror({ moving_paths: 'tool' })
    for (const content of ['one', 'one', 'one', 'two']) {
      site.put('tool', content)
      assert.equal(await read('tool.sha256'), `200 ${sha256(content)}  tool\n`)
    }
  })

  const sha512 = (text: string) => createHash('sha512').update(text).digest('hex')
  const jsrManifest = (text: string) =>
    JSON.stringify({ manifest: { '/src/mod.ts': { checksum: `sha256-${sha256(text)}` } } })
  const published: [preset: string, path: string, document: string, text: (content: string) => string][] = [
    [
      'node',
      'v20.0.0/win-x64/node.lib',
      'v20.0.0/SHASUMS256.txt',
      (one) => `${sha256('')}  a\n${sha256(one)}  win-x64/node.lib\n`,
    ],
    [
      'rustup',
      'dist/2026-01-01/rustc.tar.xz',
      'dist/2026-01-01/rustc.tar.xz.sha256',
      (one) => `${sha256(one)} *./other-name\n`,
    ],
    [
      'uv-python',
      '20260101/cpython-3.13.1+20260101.tar.gz',
      '20260101/SHA256SUMS',
      (one) => `${sha256(one)}  cpython-3.13.1+20260101.tar.gz\r\n`,
    ],
    ['gradle', 'distributions/gradle-9.0-bin.zip', 'distributions/gradle-9.0-bin.zip.sha256', sha256],
    ['maven', 'org/apache/maven/apache-maven/3.9.9/m.zip', 'org/apache/maven/apache-maven/3.9.9/m.zip.sha512', sha512],
    ['jsr', '@acme/moss/1.0.0/src/mod.ts', '@acme/moss/1.0.0_meta.json', jsrManifest],
    ['', '1.0/tool.zip', '1.0/SHA256SUMS', (one) => `${sha256('')}  a\r${sha256(one)}  tool.zip\r`],
    ['', '1.0/tool.zip', '1.0/checksums.txt', (one) => `SHA256 (tool.zip) = ${sha256(one).toUpperCase()}\n`],
  ]
  for (const [preset, path, document, text] of published)
    it(`a file that contradicts ${document} is refused, and is not kept`, async () => {
      const { site, read } = await mirrors.mirror(preset ? { preset } : { moving_paths: 'latest' })
      site.put(document, text('right'))
      site.put(path, 'wrong')
      assert.match(await read(encodeURI(path)), /^502 .*has not the sha/)
      site.put(path, 'right')
      assert.equal(await read(encodeURI(path)), '200 right')
    })

  for (const encoding of ['identity', 'gzip'])
    it(`a file is compared with the last line of a list of 14 MB that is sent as ${encoding}`, async () => {
      const { site, read } = await mirrors.mirror({ moving_paths: 'latest' })
      const list = `${`${sha256('')}  other-größe.zip\n`.repeat(170_000)}${sha256('right')}  größe.zip`
      site.put('SHA256SUMS', encoding === 'gzip' ? gzipSync(list) : list, { headers: { 'content-encoding': encoding } })
      site.put('größe.zip', 'wrong')
      assert.match(await read(encodeURI('größe.zip')), /^502 .*has not the sha256 in SHA256SUMS/)
      site.put('größe.zip', 'right')
      assert.equal(await read(encodeURI('größe.zip')), '200 right')
    })

  for (const document of ['SHA256SUMS', 'tool.zip.sha256']) {
    const line = `${sha256('right')}  tool.zip\r\n`

    it(`a file is compared with a ${document} in UTF-16, as Windows PowerShell writes it`, async () => {
      const { site, read } = await mirrors.mirror({ moving_paths: 'latest' })
      site.put(document, Buffer.from(`\ufeff${line}`, 'utf16le'))
      site.put('tool.zip', 'wrong')
      assert.match(await read('tool.zip'), /^502 .*has not the sha256/)
      site.put('tool.zip', 'right')
      assert.equal(await read('tool.zip'), '200 right')
    })

    it(`a file is not kept while its compressed ${document} ends too early`, async () => {
      const { site, read } = await mirrors.mirror({ moving_paths: 'latest' })
      site.put(document, gzipSync(line).subarray(0, 30), { headers: { 'content-encoding': 'gzip' } })
      site.put('tool.zip', 'wrong')
      assert.match(await read('tool.zip'), /^502 .*cannot be unpacked/)
    })
  }

  it('an endless reply that is no list of checksums is given up, and the file is served', async () => {
    const { site, read } = await mirrors.mirror({ moving_paths: 'latest' })
    site.put('tool.zip', 'tool')
    site.answer('/SHA256SUMS', (_, response) => void response.write(Buffer.alloc(200_000, 'no checksum\n')))
    assert.equal(await read('tool.zip'), '200 tool')
  })

  it('a large file that contradicts its checksum never reaches its end', async () => {
    const { site, get } = await mirrors.mirror({ preset: 'gradle' })
    site.put('gradle.zip', randomBytes(6_000_000))
    site.put('gradle.zip.sha256', sha256('other'))
    await assert.rejects(async () => {
      const reply = await get('gradle.zip')
      await reply.arrayBuffer()
      assert.equal(reply.status, 200)
    })
  })

  it('a file is not kept unverified while its checksums cannot be read', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'gradle' })
    site.put('gradle.zip', 'bytes')
    site.answer('/gradle.zip.sha256', status(503))
    assert.match(await read('gradle.zip', 'primary'), /^503 /)
  })

  it('a folder is the upstream’s page, whose links stay in the mirror and whose scripts do not run', async () => {
    const { site, get, key } = await mirrors.mirror({ preset: 'node' })
    releaseNode(site, '20.0.0', 60)
    const page = await get('v20.0.0/')
    assert.match(page.headers.get('content-security-policy') ?? '', /^sandbox; default-src 'none'/)
    assert.ok(
      (await page.text()).includes(`href="${mirrors.fleet.nodeUrls[0]}/repository/${key}/v20.0.0/SHASUMS256.txt"`),
    )
    assert.equal((await get('v20.0.0')).headers.get('location'), './v20.0.0/')
    assert.equal((await get('v21.0.0/')).status, 404)
    assert.match(await (await get('')).text(), /index\.tab/)
  })

  it('a folder that the upstream lists as JSON is that list, also for a client that asks for JSON', async () => {
    const { site, get } = await mirrors.mirror({ moving_paths: 'latest/*' })
    site.put('builds/', '[{"name":"1.0/"}]', { headers: { 'content-type': 'application/json' } })
    assert.equal(await (await get('builds/', { accept: 'application/json' })).text(), '[{"name":"1.0/"}]')
  })

  it('a path that some servers read as the parent folder does not reach the upstream', async () => {
    const { site, read } = await mirrors.mirror({})
    for (const path of ['..;/other/tool', 'a/..;/..;/other/tool']) assert.match(await read(path), /^404 /)
    assert.deepEqual(site.asked, [])
  })

  it('a page that the upstream sends in place of an index does not replace it', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'node' })
    site.put('index.tab', 'version\tdate\t\n')
    await read('index.tab')
    site.put('index.tab', '<html>Sign in</html>', { headers: { 'content-type': 'text/html' } })
    assert.equal(await read('index.tab'), '200 version\tdate\t\n')
  })

  it('an index that the upstream stores compressed arrives as its text', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'homebrew' })
    site.put('formula.jws.json', gzipSync('{"payload":""}'), { headers: { 'content-encoding': 'gzip' } })
    assert.equal(await read('formula.jws.json'), '200 {"payload":""}')
  })

  it('without a preset or patterns, a folder lists the cached files, and says that these are not all', async () => {
    const { site, get, read } = await mirrors.mirror({})
    for (const name of ['a', 'b']) site.put(`dist/${name}`, name)
    await read('dist/a')
    const listed = await get('dist/', { accept: 'application/json' })
    assert.match(listed.headers.get('warning') ?? '', /only the files that have been fetched/)
    assert.equal(((await listed.json()) as { is_partial: boolean }).is_partial, true)
    assert.deepEqual(
      site.asked.map(({ path }) => path),
      ['/dist/a'],
    )
  })

  it('each value of a listed parameter has its own file, in any order of the query', async () => {
    const { site, read } = await mirrors.mirror({ preset: 'cypress' })
    for (const platform of ['linux', 'win32']) site.put(`desktop/15.3.0?arch=x64&platform=${platform}`, platform)
    assert.equal(await read('desktop/15.3.0?platform=linux&arch=x64'), '200 linux')
    assert.equal(await read('desktop/15.3.0?platform=win32&arch=x64'), '200 win32')
    assert.equal(await read('desktop/15.3.0?arch=x64&platform=linux&cairn-signature=secret'), '200 linux')
    assert.equal(site.asked.length, 2)
  })

  it('a parameter without a value reaches the upstream as it was sent', async () => {
    const { site, read } = await mirrors.mirror({ query_parameters: 'raw' })
    for (const query of ['raw', 'raw=']) site.answer(`/tool?${query}`, (_, response) => void response.end(query))
    assert.deepEqual([await read('tool?raw'), await read('tool?raw=')], ['200 raw', '200 raw='])
  })

  it('a parameter that is not listed is refused or ignored, and reaches the upstream in no spelling', async () => {
    const { site, read, update } = await mirrors.mirror({})
    site.put('tool', 'default')
    assert.match(await read('tool?token=secret'), /^400 .*query_parameters/)
    await update({ settings: { query_parameters: 'os', ignored_parameters: 'utm_*' } })
    assert.equal(await read('tool?utm_source=mail'), '200 default')
    for (const path of ['tool/%3Ftoken=secret', 'tool/%3Fos=a&token=secret', 'tool/%3Fos=a%23token=secret'])
      assert.match(await read(path), /^404 /)
    assert.deepEqual(
      site.asked.map(({ path }) => path),
      ['/tool'],
    )
  })

  it('a query does not keep a virtual repository from serving its own file, nor lead past it', async () => {
    const { site, key } = await mirrors.mirror({ query_parameters: 'os' })
    const own = await mirrors.repository({ repo_type: 'local' }, site)
    const { fleet } = mirrors
    await fetch(`${fleet.primaryUrl}/repository/${own.key}/tool`, {
      method: 'PUT',
      body: 'ours',
      headers: { authorization: fleet.admin },
    })
    const { read } = await mirrors.repository({ repo_type: 'virtual', members: [own.key, key] }, site)
    site.put('tool', 'theirs')
    assert.deepEqual([await read('tool?os=linux'), await read('tool?v=1')], ['200 ours', '200 ours'])
    assert.match(await read('tool/%3Fos=linux'), /^404 /)
    assert.deepEqual(site.asked, [])
  })

  it('one repository mirrors the listed hosts and folders, and nothing else', async () => {
    const [other, unlisted] = [await mirrors.site(), await mirrors.site()]
    const { site, read } = await mirrors.mirror({ upstream_hosts: `${other.url}open` })
    for (const one of [site, other, unlisted])
      for (const path of ['open/a', 'opened/a']) one.put(path, String(one.port))
    assert.equal(await read(`127.0.0.1:${site.port}/opened/a`), `200 ${site.port}`)
    assert.equal(await read(`127.0.0.1:${other.port}/open/a`), `200 ${other.port}`)
    for (const path of [
      `${other.port}/opened/a`,
      `${other.port}/open/..;/opened/a`,
      `${unlisted.port}/open/a`,
      `${site.port}@127.0.0.1:${unlisted.port}/open/a`,
    ])
      assert.match(await read(`127.0.0.1:${path}`), /^404 .*mirrors no such host or folder/)
    assert.deepEqual(unlisted.asked, [])
  })

  it('listed hosts and redirects meet the address guard, and credentials stay with the upstream', async (t) => {
    const [forbidden, other] = [await forbiddenUpstream(), await mirrors.site()]
    t.after(() => forbidden.close())
    const auth = { upstream_auth: { token: 'a-token-of-the-tests' } }
    const { site, read } = await mirrors.mirror({ upstream_hosts: `${forbidden.url}, ${other.url}` }, auth)
    site.put('away', '', { headers: { location: `${forbidden.url}a` } })
    other.put('a', 'other')
    assert.doesNotMatch(await read(`127.0.0.2:${forbidden.port}/a`), /^200/)
    assert.doesNotMatch(await read(`127.0.0.1:${site.port}/away`), /^200/)
    assert.equal(await read(`127.0.0.1:${other.port}/a`), '200 other')
    assert.deepEqual([forbidden.asked, other.asked.filter(({ headers }) => headers.authorization)], [[], []])
  })

  it('a forge’s lists keep their pages, its latest release redirects, and its token opens nothing but releases', async () => {
    const { site, get, read, key } = await mirrors.mirror({ preset: 'forge' })
    const [host, list] = [`127.0.0.1:${site.port}`, 'api/v1/repos/acme/tool/releases']
    const here = `${mirrors.fleet.nodeUrls[0]}/repository/${key}/${encodeURIComponent(host)}`
    const headers = {
      'content-type': 'application/json',
      link: `<${site.url}repositories/7/releases?page=2>; rel="next"`,
    }
    site.put(list, '["one"]', { headers })
    site.put(`${list}?page=2`, '["two"]')
    site.put('acme/tool/releases/latest', '', { headers: { location: '/acme/tool/releases/tag/v2' } })
    site.put('acme/tool/releases/tag/v2', '<html></html>', { headers: { 'content-type': 'text/html' } })
    site.put('api/v1/repos/acme/tool/contents/secret', 'code')
    assert.equal((await get(`${host}/${list}`)).headers.get('link'), `<${here}/${list}?page=2>; rel="next"`)
    assert.equal(await read(`${host}/${list}?page=2`), '200 ["two"]')
    assert.equal(
      (await get(`${host}/acme/tool/releases/latest`)).headers.get('location'),
      `${here}/acme/tool/releases/tag/v2`,
    )
    assert.match(await read(`${host}/api/v1/repos/acme/tool/contents/secret`), /^404 /)
  })

  it('a setting that would have no effect, or would open too much, is refused', async () => {
    const site = await mirrors.site()
    const refused: [object, RegExp][] = [
      [{ preset: 'nod' }, /must be one of node, /],
      [{ upstream_hosts: '*.example.test' }, /without wildcards/],
      [{ upstream_hosts: 'user:secret@example.test' }, /^(?!.*secret).*credentials/],
      [{ query_parameters: 'os, cairn-signature' }, /none of Cairn's own/],
      [{ query_parameters: '*' }, /must name each parameter/],
      [{ moving_paths: '/latest' }, /without a leading slash/],
    ]
    for (const [settings, why] of refused) await assert.rejects(mirrors.mirror(settings, {}, site), why)
    await assert.rejects(
      mirrors.repository({ repo_type: 'local', settings: { preset: 'node' } }, site),
      /Only a remote repository/,
    )
  })

  it('the check of an upstream reads the preset’s own index', async () => {
    const { site, key } = await mirrors.mirror({ preset: 'node' })
    const isUsable = async () =>
      ((await mirrors.fleet.api('POST', `/api/v1/upstreams/${key}/check`)) as { is_usable: boolean }).is_usable
    site.put('dist/index.tab', 'version\tdate\t\n')
    assert.equal(await isUsable(), false)
    releaseNode(site, '20.0.0', 60)
    assert.equal(await isUsable(), true)
  })
})
