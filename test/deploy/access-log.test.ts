/** The lines follow each product's documentation. The tests of `cairn import verify` read the logs of real servers, too. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { AccessLogs, requestIn } from '../../deploy/transfer/access-log.js'
import { allOf } from '../../primary/import/sources/product/api.js'

const common = (request: string) =>
  `192.0.2.1 - ann [02/Jan/2025:03:04:05 +0000] "${request} HTTP/1.1" 200 12 "-" "npm/10"`

const LINES: Record<string, string> = {
  nginx: common('GET /a/b?c=d'),
  'a forward proxy': common('GET https://elsewhere.example/a/b?c=d'),
  'nginx as JSON': '{"request":"GET /a/b?c=d HTTP/2.0","status":200}',
  'a container': JSON.stringify({ log: `${common('GET /a/b?c=d')}\n`, stream: 'stdout' }),
  Nexus: '192.0.2.1 - - [02/Jan/2025:03:04:05 +0000] "GET /a/b?c=d HTTP/1.1" 200 - 12 3 "Apache-Maven/3.9" [qtp1-2]',
  'Artifactory 6': '20250102030405|3|REQUEST|192.0.2.1|ann|GET|/a/b?c=d|HTTP/1.1|200|12',
  'Artifactory 7': '2025-01-02T03:04:05.000Z|d5d7|192.0.2.1|ann|GET|a/b?c=d|200|-1|12|3|npm/10',
  Verdaccio: "http <-- 200, user: ann(192.0.2.1), req: '\x1b[32mGET\x1b[39m \x1b[32m/a/b?c=d\x1b[39m', bytes: 0/12",
  'Verdaccio as JSON': '{"level":25,"request":{"method":"GET","url":"/a/b?c=d"},"status":200}',
  Gitea:
    '2025/01/02 03:04:05 ...eb/routing/logger.go:102:func1() [I] router: completed GET /a/b?c=d for 192.0.2.1:5, 200 OK',
  'docker-registry': 'time="2025-01-02T03:04:05Z" level=info http.request.method=GET http.request.uri="/a/b?c=d"',
  'docker-registry as JSON': '{"http.request.method":"GET","http.request.uri":"/a/b?c=d"}',
}

for (const [product, line] of Object.entries(LINES))
  it(`the request in a log line of ${product} is understood`, () => {
    assert.deepEqual(requestIn(line), { method: 'GET', path: '/a/b?c=d' })
  })

it('an access log gives each read once and counts every other line, however it was saved', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-log-'))
  t.after(() => rm(folder, { recursive: true }))
  const paths = Array.from({ length: 3000 }, (_, index) => `/${index}`)
  const odd = [
    'noise',
    common(`GET /${'x'.repeat(200_000)}`),
    '',
    common('PUT /put'),
    "http --- 200, req: 'GET http://uplink.example/a'",
  ]
  const reads = ['GET', 'HEAD'].flatMap((method) => paths.map((path) => common(`${method} ${path}`)))
  const text = [...odd, ...reads, common('GET /\\xC3\\xA4/ö')].join('\r\n')
  for (const bytes of [text, gzipSync(text), Buffer.from(`\ufeff${text}`, 'utf16le')]) {
    await writeFile(join(folder, 'log'), bytes)
    const logs = new AccessLogs()
    assert.deepEqual(await allOf(logs.reads(join(folder, 'log'), 'log')), [...paths, '/%C3%A4/%C3%B6'])
    const unread = { not_understood: 2, not_understood_at: ['log:1', 'log:2'] }
    assert.deepEqual(logs.counts, { lines: 6005, reads: 3001, repeated: 3000, others: 2, ...unread })
  }
})
