/** Gem servers as upstreams: old and new pages of the compact index, cooldowns, and an upstream that is gone. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { upstream } from '../../../formats/rubygems/upstream.js'
import type { DocumentSource } from '../../../protocol/format/upstream.js'
import { type Listening, serve } from '../../../protocol/http/engine/server.js'
import { text } from '../../../protocol/http/reply.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { ORIGIN } from '../../support/request.js'

const PACKED = gzipSync('a list')

const SUM = 'a'.repeat(64)
const parse = async (page: string) => upstream.listing?.parse('moss', Buffer.from(page), {} as DocumentSource)

describe('the page of a gem at an upstream', () => {
  it('becomes a listing whose lines are kept, whatever they say', async () => {
    const lines = [
      `1.0.0 leaf:>= 0|checksum:${SUM},created_at:2026-01-02T03:04:05Z,other:x`,
      '1.1.0-java |checksum:',
      '',
      '../../x |checksum:',
    ]
    const listing = await parse(`---\n${lines.join('\n')}`)
    assert.deepEqual(
      listing?.versions.map(({ version, publishedAt, files, meta }) => [version, publishedAt, files[0], meta]),
      [
        [
          '1.0.0',
          '2026-01-02T03:04:05.000Z',
          { path: 'moss/moss-1.0.0.gem', offered: true, promised: { sha256: SUM } },
          JSON.stringify({ line: lines[0] }),
        ],
        ['1.1.0-java', '', { path: 'moss/moss-1.1.0-java.gem', offered: true }, JSON.stringify({ line: lines[1] })],
      ],
    )
    assert.equal(listing?.urls?.get('moss/moss-1.0.0.gemspec.rz'), 'quick/Marshal.4.8/moss-1.0.0.gemspec.rz')
  })

  it('the page is refused if it is something else', () =>
    assert.rejects(parse('<html>maintenance</html>'), { kind: 'upstream', message: /not the page of the gem moss/ }))
})

describe('a remote repository', () => {
  let fleet: MemoryFleet
  let server: Listening
  let send: Send
  before(async () => {
    const pages: Record<string, string | Buffer> = {
      '/versions': '---\nmoss 1.0.0,1.1.0 0123\n',
      '/specs.4.8.gz': PACKED,
      '/info/moss': [
        '---',
        `1.0.0 |checksum:${SUM},created_at:2025-12-01T00:00:00Z`,
        `1.1.0 |checksum:${SUM},created_at:2025-12-31T00:00:00Z\n`,
      ].join('\n'),
    }
    server = await serve({ host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }, async ({ path }) =>
      pages[path] === undefined ? text('', 404) : { status: 200, headers: {}, body: pages[path] },
    )
    fleet = await MemoryFleet.open()
    const rules = { cooldownDays: 7, cooldownExceptions: [], blocked: [], reservedNames: [], mergedNames: [] }
    await fleet.repository('far', 'rubygems', { type: 'remote', upstream: `${server.url}/`, rules })
    send = fleet.client('primary')
  })
  after(() => fleet.close())

  it('hides versions that are younger than its cooldown', async () => {
    const page = await (await send(`${ORIGIN}/repository/far/info/moss`)).text()
    assert.match(page, /^1\.0\.0 /m)
    assert.doesNotMatch(page, /^1\.1\.0 /m)
    assert.match(await (await send(`${ORIGIN}/repository/far/gems/moss-1.1.0.gem`)).text(), /moss@1\.1\.0 .*days/)
  })

  it('passes lists of all gems on as they are', async () => {
    const list = await (await send(`${ORIGIN}/repository/far/specs.4.8.gz`)).arrayBuffer()
    assert.deepEqual(Buffer.from(list), PACKED)
  })

  it('goes on with the list that it has when its upstream is gone', async () => {
    const list = () => send(`${ORIGIN}/repository/far/versions`)
    assert.equal(await (await list()).text(), '---\nmoss 1.0.0,1.1.0 0123\n')
    await server.close({ graceMs: 0 })
    fleet.nowMs += 3_600_000
    const reply = await list()
    assert.equal(await reply.text(), '---\nmoss 1.0.0,1.1.0 0123\n')
    assert.match(reply.headers.get('warning') ?? '', /^11\d /)
  })
})

it('a blocked gem of a server without a compact index is refused under every path', async () => {
  const server = await serve({ host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }, async ({ path }) =>
    path === '/gems/moss-garden-1.0.gem' ? text('a gem') : text('', 404),
  )
  const fleet = await MemoryFleet.open()
  try {
    const blocked = [{ name: 'moss-garden', reason: 'no' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    await fleet.repository('open', 'rubygems', { type: 'remote', upstream: `${server.url}/` })
    await fleet.repository('far', 'rubygems', { type: 'remote', upstream: `${server.url}/`, rules })
    const status = async (path: string) => (await fleet.client('primary')(`${ORIGIN}/repository/${path}`)).status
    assert.equal(await status('open/gems/moss-garden-1.0.gem'), 200)
    assert.equal(await status('far/gems/moss-garden-1.0.gem'), 403)
    assert.equal(await status('far/moss-garden/moss-garden-1.0.gem'), 403)
    assert.equal(await status('far/moss/moss-garden-1.0.gem'), 404)
  } finally {
    await fleet.close()
    await server.close({ graceMs: 0 })
  }
})
