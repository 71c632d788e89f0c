/** The RubyGems script: push, yank, owners, the compact index with ranges and digests, and the lists in Ruby's own format. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { gunzipSync, inflateSync } from 'node:zlib'
import { until, untilDespiteErrors } from '../../support/fleet.js'
import { type GemDraft, gemOf } from '../../support/gem.js'
import { type Place, read, type Script, type SendOptions } from '../script.js'

const plain: GemDraft = { name: 'Moss', version: '1.0.0' }
const later: GemDraft = { name: 'Moss', version: '1.10', licenses: ['MIT', 'Ruby'] }
const java: GemDraft = { name: 'Moss', version: '1.10', platform: 'java' }
const candidate: GemDraft = { name: 'Moss', version: '2.0.0.rc1' }
const user: GemDraft = {
  name: 'moss-2-stem',
  version: '0.1.0',
  dependencies: [
    ['Moss', '~> 1.0', '>= 1.0.1'],
    ['leaf', '>= 0'],
  ],
  developmentDependencies: [['rake', '>= 10']],
  requiredRuby: '>= 2.5',
}
const yanked: GemDraft = { name: 'Moss', version: '1.5' }

export const rubygemsScript: Script = {
  format: 'rubygems',
  madeFiles: /\.gemspec\.rz$/,
  upstream: '/',
  writes: [
    ...[plain, yanked, later, java, candidate, user].map((draft) => ({
      name: `accepts ${draft.name} ${draft.version} ${draft.platform ?? ''}`.trim(),
      run: async (place: Place) => {
        const reply = await push(place, gemOf(draft))
        assert.equal(reply.status, 200, await reply.clone().text())
        assert.match(await reply.text(), /^Successfully registered gem: /)
        const info = await (await read(place, `/info/${draft.name}`, 'writeTo')).text()
        assert.match(info, new RegExp(`^${draft.version}.*checksum:${sha256(gemOf(draft))}`, 'm'))
      },
    })),
    {
      name: 'lists a gem soon, with the MD5 of its page',
      isIndexed: true,
      run: async (place) => {
        const page = await (await read(place, `/info/${user.name}`, 'writeTo')).text()
        const line = `\n${user.name} 0.1.0 ${md5(page)}\n`
        await untilDespiteErrors(async () => (await (await read(place, '/versions', 'writeTo')).text()).includes(line))
      },
    },
    {
      name: 'accepts the same bytes again, and refuses others',
      run: async (place) => {
        assert.match(await (await push(place, gemOf(plain))).text(), /was here already/)
        await refused(await push(place, gemOf({ ...plain, summary: 'other' })), 409, /another version/)
      },
    },
    {
      name: 'yanks a version, but none that is not there',
      run: async (place) => {
        assert.match(await (await yank(place, 'Moss', '1.5')).text(), /^Successfully deleted gem: Moss \(1\.5\)/)
        await refused(await yank(place, 'Moss', '1.5'), 404, /no Moss \(1\.5\)/)
        await refused(await yank(place, 'Moss', '1.0.0', 'java'), 404, /no Moss \(1\.0\.0-java\)/)
        assert.equal((await read(place, '/gems/Moss-1.5.gem', 'writeTo')).status, 404)
      },
    },
    {
      name: 'adds and removes owners, but not the last one',
      run: async (place) => {
        const owner = (method: string, email: string) =>
          send(place, '/api/v1/gems/Moss/owners', { method, ...form({ email }) })
        assert.match(await (await owner('POST', 'friend')).text(), /friend .*Grants of the repository/)
        assert.equal((await owner('POST', 'other')).status, 200)
        assert.equal((await owner('DELETE', 'other')).status, 200)
        await refused(await owner('DELETE', 'other'), 404, /not an owner/)
        const owners = await read(place, '/api/v1/gems/Moss/owners.yaml', 'writeTo')
        assert.deepEqual(await owners.json(), [
          { handle: place.user.name, role: 'owner' },
          { handle: 'friend', role: 'owner' },
        ])
        assert.equal((await owner('DELETE', 'friend')).status, 200)
        await refused(await owner('DELETE', place.user.name), 400, /must keep an owner/)
      },
    },
    {
      name: 'log-in: signs in with a password, and accepts the key that it gives',
      isAboutAccounts: true,
      run: async (place) => {
        const basic = (password: string) => ({
          authorization: `Basic ${Buffer.from(`${place.user.name}:${password}`).toString('base64')}`,
        })
        const url = `${place.writeTo}/api/v1/api_key`
        let authorization = ''
        // Places share one fleet, which refuses all passwords for a moment after a wrong one.
        await until(async () => {
          const key = await place.send(url, { method: 'POST', headers: basic(place.user.password), body: 'name=a' })
          authorization = await key.text()
          return key.status === 200
        })
        const again = await place.send(`${place.writeTo}/api/v1/gems`, {
          method: 'POST',
          headers: { authorization },
          body: gemOf(plain),
        })
        assert.equal(again.status, 200)
        const wrong = await place.send(url, { method: 'POST', headers: basic('wrong'), body: '' })
        assert.ok([401, 429].includes(wrong.status), await wrong.text())
      },
    },
    {
      name: 'refuses to publish without credentials',
      run: async (place) =>
        refused(
          await place.send(`${place.writeTo}/api/v1/gems`, { method: 'POST', body: gemOf(plain) }),
          401,
          /credentials/,
        ),
    },
  ],
  reads: [
    {
      name: 'the page of a gem lists its versions in order of publication, with dependencies and requirements',
      run: async (place) => {
        assert.deepEqual(await linesOf(place, '/info/Moss'), [
          `1.0.0 |checksum:${sha256(gemOf(plain))}`,
          `1.10 |checksum:${sha256(gemOf(later))}`,
          `1.10-java |checksum:${sha256(gemOf(java))}`,
          `2.0.0.rc1 |checksum:${sha256(gemOf(candidate))}`,
        ])
        assert.deepEqual(await linesOf(place, '/info/moss-2-stem'), [
          `0.1.0 Moss:>= 1.0.1&~> 1.0,leaf:>= 0|checksum:${sha256(gemOf(user))},ruby:>= 2.5`,
        ])
      },
    },
    {
      name: 'the list of versions names each gem once, with the MD5 of its page',
      isIndexed: true,
      run: async (place) => {
        const text = await (await read(place, '/versions')).text()
        const lines = text.split('\n').slice(1).sort()
        const page = async (gem: string) => md5(await (await read(place, `/info/${gem}`)).text())
        assert.deepEqual(lines, [
          '',
          `Moss 1.0.0,1.10,1.10-java,2.0.0.rc1 ${await page('Moss')}`,
          `moss-2-stem 0.1.0 ${await page('moss-2-stem')}`,
        ])
        assert.match(await (await read(place, '/names')).text(), /^---\n(?:Moss\nmoss-2-stem|moss-2-stem\nMoss)\n$/)
      },
    },
    {
      name: 'pages and lists have the digests that old and new versions of Bundler compare, also in ranges',
      isIndexed: true,
      run: async (place) => {
        for (const path of ['/info/Moss', '/versions']) {
          const first = await read(place, path, 'readFrom', { 'accept-encoding': 'gzip' })
          const text = await first.text()
          const sent = Object.fromEntries(first.headers)
          assert.equal(sent['content-encoding'], undefined)
          assert.equal(sent.etag, `"${md5(text)}"`)
          assert.equal(sent['repr-digest'], `sha-256=:${createHash('sha256').update(text).digest('base64')}:`)
          assert.match(sent['cache-control'] ?? '', /no-cache/)
          assert.match(sent['content-type'] ?? '', /^text\/plain/)
          assert.equal((await read(place, path, 'readFrom', { 'if-none-match': sent.etag ?? '' })).status, 304)
          const tail = await read(place, path, 'readFrom', { range: 'bytes=10-', 'if-none-match': '"old"' })
          assert.equal(tail.status, 206)
          assert.equal(await tail.text(), text.slice(10))
          assert.equal(tail.headers.get('etag'), sent.etag)
          assert.equal(tail.headers.get('repr-digest'), sent['repr-digest'])
        }
      },
    },
    {
      name: 'serves gems, whole and in ranges, and their specifications',
      run: async (place) => {
        for (const [draft, file] of [
          [plain, 'Moss-1.0.0'],
          [java, 'Moss-1.10-java'],
          [user, 'moss-2-stem-0.1.0'],
        ] as const) {
          const bytes = gemOf(draft)
          const reply = await read(place, `/gems/${file}.gem`)
          assert.equal(reply.status, 200)
          assert.ok(Buffer.from(await reply.arrayBuffer()).equals(bytes))
          const part = await read(place, `/gems/${file}.gem`, 'readFrom', { range: 'bytes=2-5' })
          assert.ok(Buffer.from(await part.arrayBuffer()).equals(bytes.subarray(2, 6)))
          const spec = await read(place, `/quick/Marshal.4.8/${file}.gemspec.rz`)
          assert.match(inflateSync(Buffer.from(await spec.arrayBuffer())).toString('latin1'), /Gem::Specification/)
        }
      },
    },
    {
      name: "the lists in Ruby's own format divide the versions into stable ones, the newest, and prereleases",
      isIndexed: true,
      // The lists of a virtual repository lack the gems of its upstreams.
      hosted: true,
      run: async (place) => {
        const listed = async (list: string) => {
          const packed = await read(place, `/${list}.4.8.gz`)
          const text = gunzipSync(Buffer.from(await packed.arrayBuffer())).toString('latin1')
          return [...text.matchAll(/\b\d+(?:\.\w+)+\b/g)].map(([version]) => version).sort()
        }
        assert.deepEqual(await listed('specs'), ['0.1.0', '1.0.0', '1.10', '1.10'])
        assert.deepEqual(await listed('latest_specs'), ['0.1.0', '1.10', '1.10'])
        assert.deepEqual(await listed('prerelease_specs'), ['2.0.0.rc1'])
      },
    },
    {
      name: 'says that it is there, to clients that ask for the address alone',
      run: async (place) => assert.equal((await read(place, '/')).status, 200),
    },
    {
      name: 'replies 404 in plain words for what does not exist',
      hosted: true,
      run: async (place) => {
        for (const path of [
          '/info/nothing',
          '/gems/Moss-9.gem',
          '/gems/nothing',
          '/quick/Marshal.4.8/Moss-9.gemspec.rz',
          '/api/v1/gems/nothing/owners.yaml',
          '/api/v1/dependencies',
        ])
          await refused(await read(place, path), 404, /^There is no /)
      },
    },
  ],
  refusals: [
    {
      name: 'refuses to push or yank for the time being',
      run: async (place) => {
        for (const reply of [
          await push(place, gemOf({ name: 'later', version: '1' })),
          await yank(place, 'Moss', '1.0.0'),
        ]) {
          assert.ok(reply.headers.get('retry-after'))
          await refused(reply, 503, /primary/)
        }
        assert.equal((await read(place, '/info/later')).status, 404)
      },
    },
  ],
}

function push(place: Place, gem: Uint8Array): Promise<Response> {
  return send(place, '/api/v1/gems', { method: 'POST', body: gem })
}

function yank(place: Place, name: string, version: string, platform?: string): Promise<Response> {
  const fields = { gem_name: name, version, ...(platform === undefined ? {} : { platform }) }
  return send(place, '/api/v1/gems/yank', { method: 'DELETE', ...form(fields) })
}

function form(fields: Record<string, string>): { body: string } {
  return { body: new URLSearchParams(fields).toString() }
}

function send(place: Place, path: string, init: SendOptions): Promise<Response> {
  return place.send(place.writeTo + path, { ...init, headers: { authorization: place.authorization } })
}

async function refused(reply: Response, status: number, sentence: RegExp): Promise<void> {
  const body = await reply.text()
  assert.equal(reply.status, status, body)
  assert.match(body, sentence)
}

/** The lines of a gem's page, without the time of publication, which must be last. */
async function linesOf(place: Place, path: string): Promise<string[]> {
  const text = await (await read(place, path)).text()
  assert.match(text, /^---\n(?:.+,created_at:\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ\n)+$/)
  return text
    .split('\n')
    .slice(1, -1)
    .map((line) => line.replace(/,created_at:.*/, ''))
}

function md5(text: string): string {
  return createHash('md5').update(text).digest('hex')
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
