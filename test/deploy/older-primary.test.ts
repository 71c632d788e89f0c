/** Today's command against the replies of a primary of the previous release, at whose root an import has put a generic repository. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { after, before, describe, it } from 'node:test'
import { cairn } from './scripted.js'

const SIZES = { files: 1, bytes: 9, stored_bytes: 9, own_bytes: 9, grown_bytes: 0, quota_bytes: null }
const REPLIES: Record<string, unknown> = {
  'GET /api/v1/usage': { items: [{ repository: 'files', ...SIZES, last_download_at: null }], next: null, store: null },
  'GET /api/v1/disk': { total_bytes: 99, free_bytes: 90, has_files: true, growth_bytes_per_day: null, full_at: null },
  'GET /api/v1/protection': { items: [], next: null },
  'POST /api/v1/configuration/apply': { changes: [], unchanged: 1, notes: [], problems: [] },
}
const UNKNOWN_FIELD = { detail: 'The body is not right. Unrecognized key: "except"', code: 'body_invalid' }

describe('a primary of the previous release with a repository at its root', () => {
  const stored: string[] = []
  const primary = createServer((request, response) => {
    const path = request.url?.replace(/\?.*/, '') ?? ''
    const known = REPLIES[`${request.method} ${path}`]
    request.resume()
    if (known) return void response.end(JSON.stringify(known))
    if (path === '/api/v1/grants') return void response.writeHead(400).end(JSON.stringify(UNKNOWN_FIELD))
    if (request.method === 'POST') stored.push(path)
    response.statusCode = request.method === 'POST' ? 201 : 404
    response.end(JSON.stringify({ detail: `There is no ${path.slice(1)} in files`, code: 'missing' }))
  })
  const run = (args: string[], input = '') => {
    const url = `http://127.0.0.1:${(primary.address() as AddressInfo).port}`
    return cairn(args, { folder: tmpdir(), input, environment: { CAIRN_URL: url, CAIRN_TOKEN: 'token' } })
  }
  before(() => once(primary.listen(0, '127.0.0.1'), 'listening'))
  after(() => primary.close().closeAllConnections())

  it('cairn usage and cairn protection show what an older primary has', async () => {
    const usage = await run(['usage'])
    assert.match(usage.out, /^files +9 B/m, usage.err)
    assert.deepEqual(await run(['protection']).then(({ code, err }) => [code, err]), [0, ''])
  })

  it('a new command says that the primary is older, and not that a repository lacks a file', async () => {
    assert.match((await run(['node', 'sites'])).err, /The primary is older than this command/)
  })

  it('a grant with exceptions is refused with the advice to upgrade the primary', async () => {
    const { err } = await run('grant create files --user ann --role reader --except secret'.split(' '))
    assert.match(err, /must be upgraded: it does not know exceptions in grants/)
  })

  it('cairn apply reaches an older primary without storing its files in the repository at the root', async () => {
    const { code, err } = await run(['apply', '-'], 'groups: [{ name: devs }]')
    assert.deepEqual(stored, [])
    assert.equal(code, 0, err)
  })
})
