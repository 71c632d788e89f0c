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
    for (const format of ['rubygems', 'maven', 'generic'])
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
      usual = status(404)
      for (const path of [JAR, `${JAR}.sha1`]) upstream.answer(`/${path}`, bytes(PAGE, label))
      const refused = await get('maven', JAR)
      assert.equal(refused.status, 502)
      assert.match(await refused.text(), /a page instead of/)
      upstream.answer(`/${JAR}`, bytes(Buffer.from('the jar')))
      assert.equal(await (await get('maven', JAR)).text(), 'the jar')
    })
  }

  it('is recognized when it arrives in small pieces', async () => {
    usual = (_, response) => {
      for (const byte of PAGE) response.write(Buffer.of(byte))
      response.end()
    }
    assert.equal((await get('rubygems', 'versions')).status, 502)
  })

  it('is served if it has the checksum that the upstream gives', async () => {
    upstream.answer(`/${JAR}`, bytes(PAGE))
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
  const pages = ['<html>', '\uFEFF\r\n <!doctype HTML PUBLIC "">', '<HTML lang="en">', '<head>', '<body>', '<h1>Down']
  const others = ['', '---\n', '<?xml version="1.0"?>', '<!-- licence --><project>', '<header>', '{"a":"<html>"}']
  for (const text of [...pages, ...others])
    it(`is ${pages.includes(text) ? '' : 'not '}seen in ${JSON.stringify(text)}`, () =>
      assert.equal(beginsAsPage(Buffer.from(text)), pages.includes(text)))
})
