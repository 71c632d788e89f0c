/** An upstream under maintenance may answer every request with 200 and a web page, whatever it calls the page's type. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { beginsAsPage } from '../../../../primary/packages/upstream/web-page.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { type Answer, bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const PAGE = Buffer.from('<!DOCTYPE html>\n<html><body>We are down for maintenance</body></html>\n')
const GEMS = Buffer.from(`---\nmoss 1.0.0 ${'0'.repeat(32)}\n`)
const JAR = 'org/left/app/1/app-1.jar'
const LABELS: Record<string, string>[] = [
  {},
  { 'content-type': 'text/plain' },
  { 'content-type': 'application/octet-stream' },
]

describe('a web page from an upstream', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  /** Answers the paths that a test has not scripted. */
  let usual: Answer
  const get = (format: string, path: string) => fleet.client('primary')(`${ORIGIN}/repository/${format}/${path}`)

  beforeEach(async () => {
    usual = status(404)
    upstream = await scriptedUpstream((...request) => usual(...request))
    fleet = await MemoryFleet.open()
    for (const format of ['rubygems', 'maven', 'nuget', 'generic', 'go'])
      await fleet.repository(format, format, { type: 'remote', upstream: upstream.url, metadataTtlSeconds: 0 })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  for (const label of LABELS) {
    const type = label['content-type'] ?? 'no type'

    it(`is not taken for the list of all gems, and does not replace it (${type})`, async () => {
      usual = bytes(PAGE, label)
      assert.equal((await get('rubygems', 'versions')).status, 502)
      usual = bytes(GEMS, label)
      assert.equal(await (await get('rubygems', 'versions')).text(), String(GEMS))
      usual = bytes(PAGE, label)
      fleet.nowMs += 10_000
      assert.equal(await (await get('rubygems', 'versions')).text(), String(GEMS))
      assert.equal(upstream.count('/versions'), 3)
    })

    it(`is not stored as a jar when the checksum file is the same page (${type})`, async () => {
      for (const path of [JAR, `${JAR}.sha1`]) upstream.answer(`/${path}`, bytes(PAGE, label))
      const refused = await get('maven', JAR)
      assert.equal(refused.status, 502)
      assert.match(await refused.text(), /a page instead of/)
      upstream.answer(`/${JAR}`, bytes(Buffer.from('the jar')))
      assert.equal(await (await get('maven', JAR)).text(), 'the jar')
    })
  }

  for (const [format, path, real] of [
    ['rubygems', 'versions', String(GEMS)],
    ['go', 'example.com/moss/@latest', '{"Version":"v1.0.0"}'],
    ['go', 'example.com/moss/@v/v1.0.0.info', '{"Version":"v1.0.0"}'],
    ['go', 'example.com/moss/@v/v1.0.0.zip', 'PK and the rest'],
  ] as const)
    it(`is not stored as ${path} when it is plain text, an error in JSON or empty`, async () => {
      const excuses = ['Down for maintenance', '{"error":"busy"}', '']
      const served = async (text: string) => {
        upstream.answer(`/${path}`, bytes(Buffer.from(text)))
        fleet.nowMs += 61_000
        const reply = await get(format, path)
        return reply.ok ? reply.text() : reply.status
      }
      for (const excuse of excuses) assert.equal(await served(excuse), 502)
      for (const text of [real, ...excuses]) assert.equal(await served(text), real)
    })

  for (const [format, path, ...real] of [
    [
      'go',
      'example.com/moss/@v/vN.0.0.mod',
      'module example.com/moss',
      'module moss // the old one',
      '// A replacement',
      'go 1.22\n',
      '',
    ],
    [
      'maven',
      'org/left/app/N/app-N.jar',
      'PK and the rest',
      '#!/bin/sh',
      `${'@echo off\n'.repeat(500)}PK\x03\x04\x14\0`,
    ],
    ['maven', 'org/left/app/N/app-N.jar.asc', '-----BEGIN PGP SIGNATURE-----'],
    [
      'maven',
      'org/left/app/N/app-N.pom',
      '<?xml version="1.0"?>\n<project/>',
      `<!-- ${'long '.repeat(500)}--><project/>`,
      `${'\n'.repeat(2000)}<project/>`,
    ],
    ['maven', 'org/left/app/N/app-N.module', '{ "formatVersion": "1.1" }'],
  ] as const)
    it(`is not stored as ${path} when it is another text without a checksum`, async () => {
      for (const [at, text] of real.entries()) {
        const numbered = format === 'go' ? path.replace('N.0', `1.${at}`) : path.replaceAll('N', String(at))
        const served = async (body: string, type: string) => {
          upstream.answer(`/${numbered}`, bytes(Buffer.from(body), { 'content-type': type }))
          fleet.nowMs += 61_000
          const reply = await get(format, numbered)
          return reply.ok ? reply.text() : reply.status
        }
        assert.equal(await served('Down for maintenance', 'text/plain'), 502)
        assert.equal(await served('module not found', 'text/plain'), 502)
        assert.equal(await served('{"error":"busy"}', 'application/json'), 502)
        assert.equal(await served('<?xml version="1.0"?><Error/>', 'application/xml'), 502)
        assert.equal(await served(text, 'text/plain'), text)
      }
    })

  it('a Maven artifact in AsciiDoc is served, although it ends in .asc like a signature', async () => {
    const path = 'org/left/app/1.0/app-1.0-guide.asc'
    upstream.answer(`/${path}`, bytes(Buffer.from('= Guide'), { 'content-type': 'text/plain' }))
    assert.equal(await (await get('maven', path)).text(), '= Guide')
  })

  it('is not remembered as the service index of a NuGet registry', async () => {
    const versions = () => get('nuget', 'v3/package/moss/index.json')
    usual = bytes(PAGE)
    assert.equal((await versions()).status, 502)
    const resources = [{ '@id': `${upstream.url}all/`, '@type': 'RegistrationsBaseUrl' }]
    const leaf = { catalogEntry: { id: 'Moss', version: '1.0.0' }, packageContent: `${upstream.url}moss.nupkg` }
    upstream.answer('/index.json', bytes(Buffer.from(JSON.stringify({ resources }))))
    upstream.answer('/all/moss/index.json', bytes(Buffer.from(JSON.stringify({ items: [{ items: [leaf] }] }))))
    fleet.nowMs += 10_000
    assert.deepEqual(await (await versions()).json(), { versions: ['1.0.0'] })
  })

  describe('in place of the page of a Python project', () => {
    /** The reply of a virtual repository whose first member gets this text, and whose second member has the project. */
    const project = async (text: string) => {
      for (const key of ['vendor', 'open'])
        await fleet.repository(key, 'pypi', { type: 'remote', upstream: `${upstream.url}${key}/` })
      await fleet.repository('pypi', 'pypi', { type: 'virtual', members: ['vendor', 'open'] })
      upstream.answer('/vendor/moss/', bytes(Buffer.from(text), { 'content-type': 'text/html' }))
      upstream.answer('/open/moss/', bytes(Buffer.from('<a href="moss-99.tar.gz">moss-99.tar.gz</a>')))
      return get('pypi', 'simple/moss/')
    }

    for (const text of [
      String(PAGE),
      '<h1>Sign in</h1><a href="/login?next=/vendor/moss/">Continue</a>',
      '<html><script src="/app.js"></script></html>',
      'Service unavailable',
    ])
      it(`does not let a later member serve the project: ${JSON.stringify(text)}`, async () =>
        assert.equal((await project(text)).status, 502))

    for (const text of [
      '<html><body></body></html>',
      '<title>Moss</title>',
      '<h1>root/all: links for moss</h1>',
      '<h1>Index of /vendor/moss/</h1><a href="../">../</a>',
      '<meta name="pypi:repository-version" content="1.0">Nothing here',
      '<h1>Package not found</h1>',
    ])
      it(`is told from a list without files: ${text}`, async () =>
        assert.match(await (await project(text)).text(), /moss-99\.tar\.gz/))
  })

  it('is recognized when it arrives in small pieces', async () => {
    usual = (_, response) => {
      for (const byte of PAGE) response.write(Buffer.of(byte))
      response.end()
    }
    assert.equal((await get('rubygems', 'versions')).status, 502)
  })

  it('does not reach the client in place of a list when it is large', async () => {
    usual = bytes(GEMS)
    await (await get('rubygems', 'versions')).text()
    usual = bytes(Buffer.concat([PAGE, Buffer.alloc(3_000_000, ' ')]))
    fleet.nowMs += 10_000
    assert.equal(await (await get('rubygems', 'versions')).text(), String(GEMS))
    assert.equal(upstream.count('/versions'), 2)
  })

  it('is refused for more jars at once than the upstream gets connections', async () => {
    usual = bytes(Buffer.concat([PAGE, Buffer.alloc(30_000, ' ')]))
    const jars = Array.from({ length: 150 }, (_, i) => get('maven', `org/left/app/${i}/app-${i}.jar`))
    for (const reply of await Promise.all(jars)) assert.match(await reply.text(), /a page instead of/)
  })

  it('is replaced with the setting redeploy if it was not recognized', async () => {
    upstream.answer(`/${JAR}`, bytes(Buffer.from('We are down')))
    await (await get('maven', JAR)).text()
    upstream.answer(`/${JAR}`, bytes(Buffer.from('the jar')))
    const settings = { upstream: upstream.url, metadataTtlSeconds: 0, redeploy: true }
    await fleet.repository('maven', 'maven', { type: 'remote', ...settings })
    fleet.nowMs += 10_000
    assert.equal(await (await get('maven', JAR)).text(), 'the jar')
  })

  it('is served if it has the checksum that the upstream gives', async () => {
    upstream.answer(`/${JAR}`, bytes(PAGE, { 'content-type': 'text/plain' }))
    upstream.answer(`/${JAR}.sha1`, bytes(Buffer.from(createHash('sha1').update(PAGE).digest('hex'))))
    assert.equal(await (await get('maven', JAR)).text(), String(PAGE))
  })

  it('is served if it is named as a page, or is a plain file', async () => {
    const [report, template] = ['org/left/app/1/app-1-report.html', 'letter.tpl']
    for (const path of [report, template]) upstream.answer(`/${path}`, bytes(PAGE))
    assert.equal(await (await get('maven', report)).text(), String(PAGE))
    assert.equal(await (await get('generic', template)).text(), String(PAGE))
  })
})

describe('the beginning of a web page', () => {
  const pages = [
    '<html>',
    '\uFEFF\r\n <!doctype HTML PUBLIC "">',
    '<HTML lang="en">',
    '<head>',
    '<body>',
    '<h1>Down',
    '<br/>',
    '<!-- a\n--><html>',
    '<?xml version="1.0"?>\n<!DOCTYPE html>',
  ]
  const others = ['', '---\n', '<?xml version="1.0"?>', '<!-- licence --><project>', '<header>', '{"a":"<html>"}']
  for (const text of [...pages, ...others])
    it(`is ${pages.includes(text) ? '' : 'not '}seen in ${JSON.stringify(text)}`, () =>
      assert.equal(beginsAsPage(Buffer.from(text)), pages.includes(text)))
})
