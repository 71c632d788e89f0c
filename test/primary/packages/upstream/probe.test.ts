/** The check of an upstream approves only what Cairn has read, in every format. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { bodyWithin } from '../../../../primary/packages/upstream/document.js'
import { kits } from '../../../formats/kits.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { type Answer, bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const text = (content: string): Answer => bytes(Buffer.from(content))
const PAGE = text('<!DOCTYPE html>\n<html><body>Welcome</body></html>\n')
/** The address of a NuGet feed of version 2 answers like this. */
const FEED = text('<?xml version="1.0"?><service xmlns="http://www.w3.org/2007/app"><workspace/></service>')
const encoded = (content: string | Buffer): Answer => bytes(gzipSync(content), { 'content-encoding': 'gzip' })
const ENCODED_PAGE = encoded('<!DOCTYPE html>\n<html><body>Log in</body></html>\n')
const ERROR = text('{"error":"not found"}')
const RESOURCES = '{"resources":[{"@id":"http://registry.test/all/","@type":"RegistrationsBaseUrl"}]}'

describe('the check of an upstream', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  let usual: Answer
  const recordOf = (key: string) => fleet.ledger.state.repository(key) ?? assert.fail(key)
  const remote = (key: string, format: string, folder = key) =>
    fleet.repository(key, format, { type: 'remote', upstream: `${upstream.url}${folder}/`, metadataTtlSeconds: 0 })

  before(async () => {
    upstream = await scriptedUpstream((...request) => usual(...request))
    fleet = await MemoryFleet.open()
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  for (const { format: name, upstream: { probe } = {} } of kits.filter((kit) => kit.upstream))
    it(`approves a ${name} upstream only after reading one of its documents`, async () => {
      await remote(name, name)
      const isUsable = async (answer: Answer) => {
        usual = answer
        return (await fleet.origin.probe(recordOf(name))).isUsable
      }
      assert.equal(await isUsable(status(404)), probe?.isRequired ? false : undefined)
      assert.equal(await isUsable(status(401)), probe?.challengesEverybody ? undefined : false)
      for (const other of [PAGE, FEED, ENCODED_PAGE, ERROR]) assert.notEqual(await isUsable(other), true)
      if (!probe) return
      assert.equal(await isUsable(PAGE), false)
      const { path, content } = probe
      for (const real of [bytes(Buffer.from(content)), encoded(content)]) {
        upstream.answer(`/${name}/${path}`, real)
        assert.equal(await isUsable(status(404)), true)
      }
      assert.equal(fleet.origin.unusable.of(recordOf(name)), undefined)
    })

  for (const path of ['whl/', 'whl/stable.html'])
    it(`approves a flat page of wheels at ${path} by one of its projects`, async () => {
      usual = status(404)
      const key = path.replace(/\W/g, '')
      upstream.answer(`/${path}`, text('<a href="../">up</a><a href="Torchy_Scatter-2.1-py3-none-any.whl">wheel</a>'))
      await fleet.repository(key, 'pypi', { type: 'remote', upstream: upstream.url + path })
      const { isUsable, finding } = await fleet.origin.probe(recordOf(key))
      assert.deepEqual([isUsable, finding], [true, 'Cairn can read its versions of torchy-scatter'])
    })

  it('approves a Debian upstream that has a list and no Release file', async () => {
    usual = status(404)
    upstream.answer('/bare/Packages.gz', bytes(gzipSync('Package: moss\n')))
    await remote('bare', 'debian')
    assert.equal((await fleet.origin.probe(recordOf('bare'))).isUsable, true)
  })

  // goharbor/harbor#23466
  it('does not condemn a registry of images that gives no token without a scope', async () => {
    usual = (_, response) =>
      response.writeHead(401, { 'www-authenticate': `Bearer realm="${upstream.url}token"` }).end()
    upstream.answer('/token', status(400))
    await remote('scoped', 'oci')
    assert.equal((await fleet.origin.probe(recordOf('scoped'))).isUsable, undefined)
  })

  it("remembers that a client's request got an unusable answer, until the address changes or an answer is usable", async () => {
    usual = status(404)
    await remote('old-feed', 'nuget')
    const ask = async () =>
      (await fleet.client('primary')(`${ORIGIN}/repository/old-feed/v3/package/git/index.json`)).status
    const problem = () => fleet.origin.unusable.of(recordOf('old-feed'))?.sentence
    assert.equal(await ask(), 502)
    assert.match(problem() ?? '', /has no index\.json/)
    assert.equal(fleet.origin.unusable.of({ ...recordOf('old-feed'), upstream: 'http://other.test/' }), undefined)

    const leaf = { catalogEntry: { id: 'git', version: '1.0.0' }, packageContent: `${upstream.url}git.nupkg` }
    upstream.answer('/old-feed/index.json', text(RESOURCES.replace('http://registry.test/', upstream.url)))
    upstream.answer('/all/git/index.json', text(JSON.stringify({ items: [{ items: [leaf] }] })))
    fleet.nowMs += 10_000
    assert.equal(await ask(), 200)
    assert.equal(problem(), undefined)
  })
})

it('a document that an upstream sends without end is given up at its deadline', async () => {
  let nowMs = 0
  async function* endless(): AsyncIterable<Uint8Array> {
    for (; ; nowMs += 1000) yield Buffer.alloc(700)
  }
  const body = bodyWithin({ body: endless(), url: new URL('http://registry.test/') }, 60_000, () => nowMs)
  await assert.rejects(async () => {
    for await (const _ of body);
  }, /sends too slowly/)
  assert.equal(nowMs, 61_000)
})
