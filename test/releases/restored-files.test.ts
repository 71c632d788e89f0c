/** A file that was deleted from its version comes back by `cairn repo restore`, and indexes list it again. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { pom } from '../formats/maven/jar.js'
import { debOf } from '../support/debian-package.js'
import { type TestFleet, testFleet } from '../support/fleet.js'

describe('restoring a single file', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 0 })
    for (const format of ['maven', 'debian'])
      await fleet.api('POST', '/api/v1/repositories', { key: `${format}-own`, format })
  })
  after(() => fleet.close())

  const send = async (method: string, path: string, body?: string | Buffer): Promise<string> => {
    await fleet.settled()
    const request = { method, headers: { authorization: fleet.admin }, ...(body !== undefined && { body }) }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, request)
    const bytes = Buffer.from(await reply.arrayBuffer())
    return `${reply.status} ${reply.ok && path.endsWith('.gz') ? gunzipSync(bytes) : bytes}`
  }
  const restore = (key: string, path: string) =>
    fleet.api('POST', `/api/v1/repositories/${key}/artifacts/${path}/restore`)

  it('a deleted Maven file comes back alone, also after its version was removed, and a POM lists the version again', async () => {
    const path = (rest: string) => `g/a/1.0/a-1.0${rest}`
    const suffixes = ['.jar', '-sources.jar', '.pom']
    const statuses = async () => {
      const paths = [...suffixes.map(path), 'g/a/maven-metadata.xml']
      return (await Promise.all(paths.map((one) => send('GET', `maven-own/${one}`))))
        .map((text) => text.slice(0, 3))
        .join(' ')
    }
    for (const rest of suffixes)
      assert.match(await send('PUT', `maven-own/${path(rest)}`, pom('g', 'a', '1.0')), /^201/)
    for (const rest of ['-sources.jar', '.pom']) await send('DELETE', `maven-own/${path(rest)}`)
    assert.equal(await statuses(), '200 404 404 404')
    await restore('maven-own', path('.pom'))
    assert.equal(await statuses(), '200 404 200 200')
    await send('DELETE', 'maven-own/g/a/1.0/')
    await restore('maven-own', path('-sources.jar'))
    assert.equal(await statuses(), '200 200 200 200')
  })

  it('a deleted Debian package of one architecture is listed in its suite again', async () => {
    for (const architecture of ['amd64', 'arm64'])
      await send('PUT', 'debian-own/pool/stable/main/upload', debOf({ package: 'fern', version: '1', architecture }))
    const list = () => send('GET', 'debian-own/dists/stable/main/binary-arm64/Packages.gz')
    const [, path = ''] = /^Filename: (.+)$/m.exec(await list()) ?? assert.fail(await list())
    assert.match(await send('DELETE', `debian-own/${path}`), /^204/)
    assert.doesNotMatch(await list(), /Package: fern/)
    await restore('debian-own', path)
    assert.match(await list(), /Package: fern/)
  })
})
