/** `cairn import verify` against a stand-in for Nexus, which can be made to fail in ways that real servers cannot. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { type TestFleet, until } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { packed } from '../support/npm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { cairn, download } from './command.js'
import { hash } from './products/server.js'
import { accept, assertFindings, verified } from './verifying.js'

const LARGE = randomBytes(300_000)
const packument = (name: string, shasum?: string) => {
  const dist = { tarball: `/repository/js/${name}/-/${name}-1.0.0.tgz`, shasum }
  return JSON.stringify({
    name,
    'dist-tags': { latest: '1.0.0' },
    versions: { '1.0.0': { name, version: '1.0.0', dist } },
  })
}

describe('verifying an import', () => {
  let fleet: TestFleet
  let job: TestImport
  let source: ScriptedUpstream
  let upstream: ScriptedUpstream
  let [open, mostOpen] = [0, 0]
  const FILES: Record<string, string | Uint8Array> = {
    'files/a b#.txt': 'a',
    'files/b.txt': 'b',
    'files/large.bin': LARGE,
    'more/c.txt': 'c',
    'proxy/far.txt': 'far',
    'js/left': packument('left'),
    'js/left/-/left-1.0.0.tgz': packed({ name: 'left', version: '1.0.0' }),
  }
  /** Replaces answers during one verification. A number is a status. */
  let planted: Record<string, string | number> = {}
  const verify = async (answers: typeof planted = {}, ...args: string[]) => {
    planted = answers
    return verified(fleet, 'old', ['--no-publish', ...args]).finally(() => {
      planted = {}
    })
  }
  const answer = ({ pathname, searchParams }: URL): string | number | Uint8Array => {
    const path = decodeURIComponent(pathname).replace(/^\/(?:repository|service\/rest\/v1)\//, '')
    const prefix = `${searchParams.get('repository')}/`
    const assets = Object.entries(FILES).filter(([name]) => name.startsWith(prefix))
    const items = assets.map(([name, body]) => ({
      path: name.slice(prefix.length),
      checksum: { sha256: hash('sha256', body) },
    }))
    const repositories = JSON.stringify([
      ...['files', 'more'].map((name) => ({ name, format: 'raw', type: 'hosted' })),
      { name: 'js', format: 'npm', type: 'hosted' },
      { name: 'proxy', format: 'raw', type: 'proxy', proxy: { remoteUrl: upstream.url } },
      { name: 'all', format: 'raw', type: 'group', group: { memberNames: ['files', 'more', 'proxy'] } },
    ])
    const api = { repositories, repositorySettings: repositories, assets: JSON.stringify({ items }) }
    const all: Record<string, string | number | Uint8Array> = { ...FILES, ...api, ...planted }
    const paths = [path, ...['files/', 'more/', 'proxy/'].map((member) => path.replace(/^all\//, member))]
    return paths.map((one) => all[one]).find((one) => one !== undefined) ?? 404
  }
  const logOf = (...requests: string[]) =>
    requests.map((request) => `192.0.2.1 - - [x] "${request} HTTP/1.1" 200 1\n`).join('')

  before(async () => {
    ;[fleet, upstream] = [await importingFleet(), await scriptedUpstream()]
    upstream.answer('/far.txt', bytes(Buffer.from('far')))
    source = await scriptedUpstream((request, reply) => {
      mostOpen = Math.max(mostOpen, ++open)
      const body = request.headers.authorization ? answer(new URL(`http://old.example${request.url}`)) : 401
      setImmediate(() => {
        open--
        if (typeof body === 'number') reply.writeHead(body).end()
        else reply.end(body)
      })
    })
    job = new TestImport(fleet, 'old')
    const auth = { username: 'importer', password: 'the old password' }
    const { plan, error } = await job.plan({ address: source.url, kind: 'nexus', auth, limits: { requests: 1 } })
    const joined = (plan ?? assert.fail(`${error}`))
      .replace('key: files', '$&\n    former_names: [more]')
      .replace('key: more', 'key: files')
    await job.apply({ plan: joined.replace(/ +- more\n/, '').replace('people: true', 'people: false') })
  })
  after(() => Promise.allSettled([source.close(), upstream.close(), fleet.close()]))

  it("a verification says what it has examined, keeps to the plan's limit, and counts no download", async () => {
    const { code, out } = await cairn(fleet, ['import', 'verify', 'old', '--no-publish'])
    assert.equal(code, 0, out)
    assert.match(out, /note {2}Who may publish was not compared.*Compared: repositories 5, files 6 .*No difference/s)
    assert.deepEqual([mostOpen, source.asked.filter(({ method }) => method !== 'GET')], [1, []])
    const downloads = async (path: string) =>
      ((await fleet.api('GET', `/api/v1/repositories/files/artifacts/${path}`)) as { download_count: number })
        .download_count
    await download(fleet, 'files/c.txt')
    await until(async () => (await downloads('c.txt')) > 0)
    assert.equal(await downloads('b.txt'), 0)
  })

  it('other bytes are found in a local, a remote and a virtual repository, and another checksum in an index', async () => {
    const other = {
      'files/b.txt': 'x',
      'proxy/far.txt': 'x',
      'all/c.txt': 'x',
      'js/left': packument('left', '0'.repeat(40)),
    }
    assertFindings(await verify(other), 8, [
      /^bytes files\/b.txt/,
      /^bytes proxy\/far.txt/,
      /^bytes all\/c.txt/,
      /^index js\/left: The sha1 /,
    ])
  })

  it('with --checksums the listed checksums stand for the bytes, and a note says so', async () => {
    const result = await verify({ 'files/b.txt': 'x' }, '--checksums')
    assertFindings(result, 0)
    assert.match(result.notes, /checksums instead of its bytes/)
  })

  it('an unreadable index, a refused file, a refused listing and a sample give no all-clear', async () => {
    assertFindings(await verify({ 'js/left': '<html>', 'files/b.txt': 403 }), 9, [
      /^gap js\/left: The source's index could not be read/,
      /^gap files\/b.txt: .*403/,
    ])
    assertFindings(await verify({ assets: 403 }), 9, [/^gap (?:files|more|js): .*403/])
    assertFindings(await verify({}, '--sample', '2'), 9, [/^gap (?:files|more|all): Only a sample/])
  })

  it('a source that shows no file gives no all-clear', async () => {
    assertFindings(await verify({ assets: '{"items":[]}' }, '--repository', 'proxy'), 9, [/nothing was compared/])
  })

  it('a log is replayed only within the repositories of the source, and its queries are not printed', async () => {
    const elsewhere = [
      `GET ${upstream.url}secret`,
      `GET //127.0.0.1:${upstream.port}/secret`,
      'GET /repository/files/../../secret',
    ]
    const own = [
      'DELETE /repository/files/secret',
      'GET /repository/all/gone.txt?key=hush',
      'HEAD /repository/all/far.txt',
    ]
    await writeFile(join(fleet.dir, 'log'), `${logOf(...elsewhere, ...own)}noise\n`)
    const result = await verify({ 'all/gone.txt': 'only in the cache' }, '--log', 'log')
    assertFindings(result, 8, [/^only_source all\/gone.txt: /])
    assert.deepEqual([result.counts.logged_reads, result.log.not_understood], [2, 1])
    assert.doesNotMatch(JSON.stringify(result), /hush/)
    assert.doesNotMatch([...source.asked, ...upstream.asked].map(({ path }) => path).join(), /secret/)
  })

  it('a log that is cut off, empty or of an unknown form gives no all-clear', async () => {
    const logs = { cut: gzipSync(logOf('GET /')).subarray(0, 20), empty: '', odd: 'noise\n' }
    for (const [name, content] of Object.entries(logs)) await writeFile(join(fleet.dir, name), content)
    assertFindings(await verify({}, '--log', ...Object.keys(logs)), 9, [
      /cut could not be read/,
      /Most lines of odd/,
      /No read of the log/,
    ])
  })

  it('a verification gives no all-clear if the source cannot be asked who may publish', async () => {
    assertFindings(await verified(fleet, 'old', ['--repository', 'js']), 9, [/^gap js\/:publish: .*--no-publish/])
  })

  it('wrong arguments of a verification are refused without repeating a secret', async () => {
    await writeFile(join(fleet.dir, 'users'), '# Users\nann hush\n')
    for (const [args, code, sentence] of [
      [['--users', 'users'], 2, /Line 2 of users/],
      [['--user', 'ann:hush'], 2, /only a name/],
      [['--user', 'ann'], 2, /password of ann is missing/],
      [['--log', 'absent'], 2, /absent cannot be read/],
      [['--address', upstream.url], 2, /from a folder/],
      [['--repository', 'absent'], 3, /no repository absent/],
    ] as const) {
      const result = await cairn(fleet, ['import', 'verify', 'old', ...args])
      assert.match(result.err, sentence)
      assert.deepEqual([result.code, result.err.includes('hush')], [code, false])
    }
  })

  it('a round waits for a verification, and begins when the command is ended', async () => {
    const path = '/repository/files/stalled'
    source.answer(path, () => undefined)
    const command = new AbortController()
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const body = JSON.stringify({ reads: [path] })
    const reply = await fetch(`${fleet.primaryUrl}${job.path}/verify`, {
      method: 'POST',
      headers,
      body,
      signal: command.signal,
    })
    // The garbage collector would cancel a reply that nobody reads, and so end the verification.
    void reply.text().catch(() => undefined)
    await source.askedFor(path, 1)
    const { job: id } = (await fleet.api('POST', `${job.path}/rounds`, {})) as { job: string }
    await until(async () => ((await fleet.api('GET', `/api/v1/jobs/${id}`)) as { state: string }).state !== 'waiting')
    assert.equal((await cairn(fleet, ['import', 'verify', 'old'])).code, 5)
    assert.equal(source.asked.at(-1)?.path, path)
    command.abort()
    assert.equal((await job.ended()).state, 'copied')
  })

  it("a package that the source's lists omit is found if an imported one depends on it", async () => {
    const dependencies = { '@acme/lost': '1', '@acme/absent': '1' }
    FILES['js/@acme/ui/-/ui-1.0.0.tgz'] = packed({ name: '@acme/ui', version: '1.0.0', dependencies })
    await job.round()
    const { findings } = await verify({ 'js/@acme/lost': packument('@acme/lost') })
    assert.deepEqual(findings.join().match(/only_source js\/@acme\/\w+/g), ['only_source js/@acme/lost'])
    delete FILES['js/@acme/ui/-/ui-1.0.0.tgz']
    await job.round()
  })

  it('what was deleted, added or damaged at Cairn is found although the journal calls it copied, and can be accepted', async () => {
    await accept(job, ['files/b.txt'])
    const headers = { authorization: fleet.admin }
    await fetch(`${fleet.primaryUrl}/repository/files/b.txt`, { method: 'DELETE', headers })
    assertFindings(await verify(), 0, [/^accepted files\/b.txt: The source serves the file, and Cairn answers 404/])
    await fetch(`${fleet.primaryUrl}/repository/files/new.txt`, { method: 'PUT', headers, body: 'a' })
    await fleet.api('PATCH', '/api/v1/repositories/js', { is_public: true })
    await fleet.stopPrimary()
    const blob = (await readdir(fleet.dir, { recursive: true })).find(
      (path) => path.endsWith(hash('sha256', LARGE).slice(4)) && !path.includes('tree'),
    )
    await writeFile(join(fleet.dir, blob ?? assert.fail('no blob')), Buffer.alloc(LARGE.length))
    await fleet.startPrimary()
    assertFindings(await verify(), 8, [
      /^accepted/,
      /^only_cairn \w+\/new.txt/,
      /^(?:bytes|only_source) files\/large.bin/,
      /^read js\/:read\/anonymous\/left: .* at Cairn, but not/,
    ])
  })
})
