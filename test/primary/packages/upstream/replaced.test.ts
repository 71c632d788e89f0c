/** An upstream puts other bytes under a name and lists their sums. Clients never get the new index with the old file. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { FLEET } from '../../../../protocol/contract/records/changes.js'
import { chart } from '../../../support/chart.js'
import { debOf } from '../../../support/debian-package.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { rpmPackage } from '../../../support/rpm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../../support/upstream.js'

interface RebuiltPackage {
  /** As clients ask for them, in order. */
  indexes: string[]
  path: string
  /** The upstream's files for one build, the package last. */
  files(build: string): [path: string, content: string | Buffer][]
}

const hash = (content: string | Buffer, name = 'sha256', as: 'hex' | 'base64' = 'hex') =>
  createHash(name).update(content).digest(as)

const FETCHED_AGAIN: Record<string, RebuiltPackage> = {
  debian: {
    indexes: ['dists/stable/Release', 'dists/stable/main/binary-amd64/Packages'],
    path: 'pool/horn_1.0_amd64.deb',
    files(build) {
      const file = debOf({ package: 'horn', more: `Homepage: ${build}\n` })
      const list = `Package: horn\nVersion: 1.0\nFilename: ${this.path}\nSHA256: ${hash(file)}\n`
      return [
        ['dists/stable/Release', `SHA256:\n ${hash(list)} ${list.length} main/binary-amd64/Packages\n`],
        ['dists/stable/main/binary-amd64/Packages', list],
        [this.path, file],
      ]
    },
  },
  rpm: {
    indexes: ['9/repodata/repomd.xml', '9/repodata/primary.xml.gz'],
    path: '9/horn-1.0-1.noarch.rpm',
    files(build) {
      const file = rpmPackage({ name: 'horn', summary: build })
      const about = `<name>horn</name><arch>noarch</arch><version ver="1.0" rel="1"/><checksum type="sha256">${hash(file)}</checksum>`
      const list = gzipSync(
        `<metadata><package type="rpm">${about}<location href="horn-1.0-1.noarch.rpm"/></package></metadata>`,
      )
      const data = `<checksum type="sha256">${hash(list)}</checksum><location href="repodata/primary.xml.gz"/>`
      return [
        ['9/repodata/repomd.xml', `<repomd><data type="primary">${data}</data></repomd>`],
        ['9/repodata/primary.xml.gz', list],
        [this.path, file],
      ]
    },
  },
  helm: {
    indexes: ['index.yaml'],
    path: 'horn/horn-1.0.0.tgz',
    files(build) {
      const file = chart({ name: 'horn', version: '1.0.0', more: `description: ${build}\n` })
      const horn = [{ name: 'horn', version: '1.0.0', urls: ['elsewhere/horn.tgz'], digest: hash(file) }]
      return [
        ['index.yaml', JSON.stringify({ entries: { horn } })],
        ['elsewhere/horn.tgz', file],
      ]
    },
  },
}

const REFUSED: Record<string, RebuiltPackage> = {
  npm: {
    indexes: ['horn'],
    path: 'horn/-/horn-1.0.0.tgz',
    files(build) {
      const dist = { tarball: upstream.url + this.path, integrity: `sha512-${hash(build, 'sha512', 'base64')}` }
      const versions = { '1.0.0': { name: 'horn', version: '1.0.0', dist } }
      return [
        ['horn', JSON.stringify({ name: 'horn', versions })],
        [this.path, build],
      ]
    },
  },
  pypi: {
    indexes: ['simple/horn/'],
    path: 'horn/1.0/horn-1.0.tar.gz',
    files: (build) => [
      [
        'simple/horn/',
        `<html><body><a href="/horn-1.0.tar.gz#sha256=${hash(build)}">horn-1.0.tar.gz</a></body></html>`,
      ],
      ['horn-1.0.tar.gz', build],
    ],
  },
  rubygems: {
    indexes: ['info/horn'],
    path: 'gems/horn-1.0.gem',
    files: (build) => [
      ['info/horn', `---\n1.0 |checksum:${hash(build)}\n`],
      ['gems/horn-1.0.gem', build],
    ],
  },
}

let fleet: MemoryFleet
let upstream: ScriptedUpstream

beforeEach(async () => {
  ;[fleet, upstream] = [await MemoryFleet.open(), await scriptedUpstream()]
})
afterEach(() => Promise.all([fleet.close(), upstream.close()]))

/** Returns the package's bytes. Afterwards the indexes that are held here are due. */
function publish(rebuilt: RebuiltPackage, build: string): Buffer {
  const files = rebuilt.files(build)
  for (const [path, content] of files) upstream.answer(`/${path}`, bytes(Buffer.from(content)))
  fleet.nowMs += 3_600_000
  // The clock of the records moves by a millisecond with each look, and an index set is not read twice within 5 s.
  for (let i = 0; i < 5000; i++) fleet.now()
  return Buffer.from(files.at(-1)?.[1] ?? '')
}

async function install({ indexes, path }: RebuiltPackage, side: 'primary' | 'node'): Promise<Buffer> {
  const get = async (one: string) => {
    const reply = await fleet.client(side)(`${ORIGIN}/repository/far/${one}`)
    const body = Buffer.from(await reply.arrayBuffer())
    if (reply.status !== 200) throw new Error(`${one}: ${reply.status} ${body}`)
    return body
  }
  for (const index of indexes) await get(index)
  return get(path)
}

const DEBIAN_SOURCE: RebuiltPackage = {
  indexes: ['dists/stable/Release', 'dists/stable/main/source/Sources'],
  path: 'pool/horn_1.0.orig.tar.gz',
  files(build) {
    const sums = ` ${hash('')} 0 horn_1.0-1.dsc\n ${hash(build)} ${build.length} horn_1.0.orig.tar.gz\n`
    const list = `Package: horn\nVersion: 1.0-1\nDirectory: pool\nChecksums-Sha256:\n${sums}`
    return [
      ['dists/stable/Release', `SHA256:\n ${hash(list)} ${list.length} main/source/Sources\n`],
      ['dists/stable/main/source/Sources', list],
      [this.path, build],
    ]
  },
}

describe('a file that the upstream has replaced', () => {
  it('a replaced file of a Debian source package is fetched again', async () => {
    await fleet.repository('far', 'debian', { type: 'remote', upstream: upstream.url })
    for (const build of ['first', 'second']) {
      publish(DEBIAN_SOURCE, build)
      for (const side of ['node', 'primary'] as const) assert.equal(String(await install(DEBIAN_SOURCE, side)), build)
    }
  })

  for (const [format, rebuilt] of Object.entries(FETCHED_AGAIN))
    it(`is fetched again, once, from a ${format} upstream`, async () => {
      await fleet.repository('far', format, { type: 'remote', upstream: upstream.url })
      for (const [build, sides] of [
        ['first', ['node', 'primary']],
        ['second', ['node', 'primary']],
        ['first', ['primary', 'node']],
      ] as const) {
        const file = publish(rebuilt, build)
        for (const side of [...sides, ...sides])
          assert.equal(hash(await install(rebuilt, side)), hash(file), `${build} ${side}`)
      }
      assert.equal(upstream.count(`/${rebuilt.files('').at(-1)?.[0]}`), 3)
    })

  it('is fetched again through a virtual Debian repository, which merges the suites of two upstreams', async () => {
    const rebuilt = FETCHED_AGAIN.debian ?? assert.fail()
    const other = 'Package: horn\nVersion: 2.0\nFilename: pool/horn_2.0_amd64.deb\n'
    const list = 'main/binary-amd64/Packages'
    upstream.answer(
      '/other/dists/stable/Release',
      bytes(Buffer.from(`SHA256:\n ${hash(other)} ${other.length} ${list}\n`)),
    )
    upstream.answer(`/other/dists/stable/${list}`, bytes(Buffer.from(other)))
    await fleet.repository('first', 'debian', { type: 'remote', upstream: upstream.url })
    await fleet.repository('other', 'debian', { type: 'remote', upstream: `${upstream.url}other/` })
    await fleet.repository('far', 'debian', { type: 'virtual', members: ['first', 'other'], mergesUpstreams: true })
    const indexes = ['dists/stable/Release']
    for (const build of ['first', 'second']) {
      const file = publish(rebuilt, build)
      await install({ ...rebuilt, indexes }, 'node')
      await fleet.indexer.settled()
      const listed = gunzipSync(await install({ ...rebuilt, indexes, path: `dists/stable/${list}.gz` }, 'node'))
      assert.match(String(listed), new RegExp(`${hash(file)}.*Version: 2.0`, 's'))
      assert.equal(hash(await install({ ...rebuilt, indexes }, 'node')), hash(file))
    }
    assert.deepEqual(fleet.failures, [])
  })

  it('is not recorded while the upstream sends other bytes than its new index names', async () => {
    const rebuilt = FETCHED_AGAIN.debian ?? assert.fail()
    await fleet.repository('far', 'debian', { type: 'remote', upstream: upstream.url })
    const old = publish(rebuilt, 'first')
    await install(rebuilt, 'primary')
    const file = publish(rebuilt, 'second')
    upstream.answer(`/${rebuilt.path}`, bytes(old))
    await assert.rejects(install(rebuilt, 'primary'), /502.*sha256/s)
    upstream.answer(`/${rebuilt.path}`, bytes(file))
    assert.deepEqual(await install(rebuilt, 'primary'), file)
  })

  for (const [format, rebuilt] of Object.entries(REFUSED))
    it(`is refused in words for ${format}, until the upstream takes it back or an administrator accepts it`, async () => {
      const record = await fleet.repository('far', format, { type: 'remote', upstream: upstream.url })
      for (let i = 0; i < 2; i++) {
        const old = publish(rebuilt, 'first')
        for (const side of ['node', 'primary'] as const) assert.deepEqual(await install(rebuilt, side), old)
        publish(rebuilt, 'second')
        for (const side of ['node', 'primary'] as const)
          await assert.rejects(install(rebuilt, side), /409.*another checksum.*--redeploy/s)
      }
      const step = { kind: 'repository', key: 'far', record: { ...record, redeploy: true } } as const
      await fleet.ledger.commit({ scope: FLEET, steps: [step], by: 'test' })
      assert.equal(String(await install(rebuilt, 'node')), 'second')
    })
})
