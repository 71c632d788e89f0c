/** A flat Debian upstream as dpkg-scanpackages writes it: lists, and no Release file. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { sha256 } from '../../../../protocol/runtime/sha256.js'
import { debOf } from '../../../support/debian-package.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const DEB = 'moss_1.0_amd64.deb'
const TTL_MS = 61_000

describe('a Debian upstream without a Release file', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  const ask = (path: string) => fleet.client('primary')(`${ORIGIN}/repository/${path}`)
  const get = async (path: string) => {
    const reply = await ask(path)
    assert.equal(reply.status, 200, path)
    return Buffer.from(await reply.arrayBuffer())
  }
  const build = (content: string) => {
    const deb = debOf({ package: 'moss', version: '1.0', content })
    const list = `Package: moss\nVersion: 1.0\nFilename: ./${DEB}\nSize: ${deb.length}\nSHA256: ${sha256(deb)}\n\n`
    upstream.answer(`/${DEB}`, bytes(deb))
    upstream.answer('/Packages.gz', bytes(gzipSync(list)))
    fleet.nowMs += TTL_MS
    return sha256(deb)
  }
  /** The list that the Release file of the virtual repository names. apt ignores a list whose unpacked text is not named, too. */
  const merged = async () => {
    const release = String(await get('all/Release'))
    const list = gunzipSync(await get('all/Packages.gz'))
    assert.ok(release.includes(` ${sha256(list)} ${list.length} Packages\n`), release)
    return String(list)
  }

  beforeEach(async () => {
    upstream = await scriptedUpstream(status(404))
    fleet = await MemoryFleet.open()
    await fleet.repository('own', 'debian')
    await fleet.repository('far', 'debian', { type: 'remote', upstream: upstream.url })
    await fleet.repository('all', 'debian', { type: 'virtual', members: ['own', 'far'] })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('a package that an upstream without Release has rebuilt is fetched again', async () => {
    for (const content of ['first', 'rebuilt']) {
      const digest = build(content)
      assert.equal((await ask('far/Release')).status, 404)
      assert.ok(gunzipSync(await get('far/Packages.gz')).includes(digest))
      assert.equal(sha256(await get(`far/${DEB}`)), digest)
    }
  })

  it('a virtual repository lists an upstream without Release, also after a rebuild and during an outage', async () => {
    let digest = ''
    for (const content of ['first', 'rebuilt']) {
      digest = build(content)
      assert.ok((await merged()).includes(digest))
      assert.equal(sha256(await get(`all/${DEB}`)), digest)
    }
    await upstream.close()
    fleet.nowMs += TTL_MS
    assert.ok((await merged()).includes(digest))
  })

  it('a virtual repository does not sign an upstream without Release once its keys are required', async () => {
    build('first')
    assert.match(await merged(), /moss/)
    await fleet.repository('far', 'debian', { type: 'remote', upstream: upstream.url, upstreamKeys: 'a key' })
    await fleet.indexer.settled()
    assert.doesNotMatch(await merged(), /moss/)
  })

  it('absent Release files are requested once while a client tries the forms of a list', async () => {
    for (const form of ['xz', 'bz2', 'lzma', 'gz']) assert.equal((await ask(`far/Packages.${form}`)).status, 404)
    assert.equal(upstream.count('/InRelease'), 1)
  })
})
