/** The script for Debian packages: uploads, suites, the flat index, removals, and the signed lists. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { controlOf, debOf, debWith, uploadOf } from '../../support/debian-package.js'
import { untilDespiteErrors } from '../../support/fleet.js'
import { type Place, read, type Script, type SendOptions } from '../script.js'

const one = debOf({ package: 'matrix-one', version: '1:1.0~rc1+b1' })
const arm = debOf({ package: 'matrix-one', version: '1:1.0~rc1+b1', architecture: 'arm64' })
const every = debOf({ package: 'matrix-all', architecture: 'all' })
const flat = debOf({ package: 'matrix-flat' })
const gone = debOf({ package: 'matrix-gone' })
const UPLOAD = '/pool/matrix/main/upload'
const ONE = '/pool/matrix-one/1:1.0~rc1+b1/matrix-one_1.0~rc1+b1_amd64.deb'

export const debianScript: Script = {
  format: 'debian',
  upstream: '',
  writes: [
    {
      name: 'publishes a package for two architectures',
      run: async (place) => {
        for (const deb of [one, arm]) assert.equal((await put(place, UPLOAD, deb)).status, 201)
      },
    },
    {
      name: 'accepts the same bytes again, and refuses others under the same version',
      run: async (place) => {
        assert.equal((await put(place, UPLOAD, one)).status, 200)
        const other = debOf({ package: 'matrix-one', version: '1:1.0~rc1+b1', content: 'other' })
        const reply = await put(place, UPLOAD, other)
        assert.equal(reply.status, 409)
        assert.match(await reply.text(), /already published with other bytes/)
      },
    },
    {
      name: 'publishes a package in several suites and components by properties in the path',
      run: async (place) => {
        const path =
          '/any/matrix-all_1.0_all.deb;deb.distribution=matrix;deb.distribution=matrix-next;deb.component=extra'
        assert.equal((await put(place, path, every)).status, 201)
      },
    },
    {
      name: 'publishes a package without a suite in the flat index',
      run: async (place) => assert.equal((await put(place, '/matrix-flat_1.0_amd64.deb', flat)).status, 201),
    },
    {
      name: 'removes a package from one suite, and its file from the last one',
      run: async (place) => {
        for (const suite of ['matrix', 'matrix-next'])
          assert.equal((await put(place, `/pool/${suite}/main/upload`, gone)).status, 201)
        const file = '/pool/matrix-gone/1.0/matrix-gone_1.0_amd64.deb'
        const remove = (suite: string) =>
          write(place, `/pool/${suite}/main/matrix-gone/1.0/amd64`, { method: 'DELETE' })
        assert.equal((await remove('matrix')).status, 204)
        assert.equal((await remove('matrix')).status, 404)
        assert.equal((await read(place, file, 'writeTo')).status, 200)
        assert.equal((await remove('matrix-next')).status, 204)
        assert.equal((await read(place, file, 'writeTo')).status, 404)
        assert.equal((await put(place, UPLOAD, debOf({ package: 'matrix-gone', content: 'other' }))).status, 409)
      },
    },
    {
      name: 'removes a file, and leaves the other architecture',
      run: async (place) => {
        const [amd64, arm64] = ['amd64', 'arm64'].map((architecture) => debOf({ package: 'matrix-half', architecture }))
        for (const deb of [amd64, arm64]) assert.equal((await put(place, UPLOAD, deb ?? one)).status, 201)
        const file = (architecture: string) => `/pool/matrix-half/1.0/matrix-half_1.0_${architecture}.deb`
        assert.equal((await write(place, file('amd64'), { method: 'DELETE' })).status, 204)
        assert.equal((await read(place, file('amd64'), 'writeTo')).status, 404)
        assert.equal((await read(place, file('arm64'), 'writeTo')).status, 200)
      },
    },
    {
      name: 'publishes sources and packages once their .changes file has arrived',
      run: async (place) => {
        for (const revision of [1, 2]) {
          const files = [...uploadOf('matrix-source', { suite: 'matrix', revision })]
          for (const [name, bytes] of files) {
            const dsc = `/pool/matrix-source/1.0-${revision}/matrix-source_1.0-${revision}.dsc`
            assert.equal((await read(place, dsc, 'writeTo')).status, 404)
            assert.equal((await put(place, `/incoming/${name}`, bytes)).status, 201, name)
          }
        }
        const orig = '/pool/matrix-source/1.0-2/matrix-source_1.0.orig.tar.gz'
        assert.equal((await read(place, orig, 'writeTo')).status, 200, 'the second revision has the original sources')
      },
    },
    {
      name: 'refuses a .changes file without its files, or with others, and publishes nothing',
      run: async (place) => {
        const files = uploadOf('matrix-partly')
        const [changes = '', document = one] = [...files].at(-1) ?? []
        const refused = async (sentence: RegExp) => {
          const reply = await put(place, `/incoming/${changes}`, document)
          assert.equal(reply.status, 400)
          assert.match(await reply.text(), sentence)
        }
        await refused(/has to be sent before/)
        for (const [name, bytes] of files) {
          if (name === changes) continue
          const sent = name.endsWith('.deb') ? Buffer.from(bytes).fill(0, bytes.length - 9) : bytes
          assert.equal((await put(place, `/incoming/${name}`, sent)).status, 201)
        }
        await refused(/does not have the SHA-256/)
        assert.equal((await read(place, '/pool/matrix-partly/', 'writeTo')).status, 404)
      },
    },
    {
      name: 'refuses broken packages with a reason, and stores nothing',
      run: async (place) => {
        const control = controlOf({ package: 'matrix-bad' })
        const bad: [Buffer, RegExp][] = [
          [Buffer.from('no package'), /ar archive/],
          [debWith([{ name: './other', content: control }]), /no control file/],
          [debWith([{ name: './control', content: `${control}\nFilename: x\n` }]), /more than one paragraph/],
          [debOf({ package: 'matrix-bad', version: 'new' }), /not the version/],
        ]
        for (const [deb, sentence] of bad) {
          const reply = await put(place, UPLOAD, deb)
          assert.equal(reply.status, 400)
          assert.match(await reply.text(), sentence)
        }
        assert.equal((await read(place, '/pool/matrix-bad/1.0/matrix-bad_1.0_amd64.deb', 'writeTo')).status, 404)
      },
    },
    {
      name: 'refuses to publish without credentials',
      run: async (place) => {
        const reply = await place.send(place.writeTo + UPLOAD, { method: 'PUT', body: one })
        assert.equal(reply.status, 401)
        assert.match(reply.headers.get('www-authenticate') ?? '', /^Basic/)
      },
    },
  ],
  reads: [
    {
      name: 'lists everything soon',
      isIndexed: true,
      run: async (place) => {
        // The indexes of a remote repository are read only when those of its upstream are complete.
        for (const from of ['writeTo', 'readFrom'] as const)
          await untilDespiteErrors(async () => {
            const amd64 = await listOf(place, 'main/binary-amd64', from)
            const arm64 = await listOf(place, 'main/binary-arm64', from)
            const all = await listOf(place, 'extra/binary-all', from, 'matrix-next')
            const sources = await unpacked(place, '/dists/matrix/contrib/source/Sources.gz', from)
            const has = amd64.includes('-one') && arm64.includes('-half') && all !== '' && sources.includes('/1.0-2')
            return has && !amd64.includes('-half') && !amd64.includes('-gone')
          })
      },
    },
    {
      name: 'the lists have the fields of each package, and where its file is',
      isIndexed: true,
      run: async (place) => {
        const stanza = await listOf(place, 'main/binary-amd64')
        assert.equal(
          stanza,
          `${controlOf({ package: 'matrix-one', version: '1:1.0~rc1+b1' })}Filename: ${ONE.slice(1)}\nSize: ${one.length}\nSHA256: ${sha256(one)}\n\n`,
        )
        assert.match(await listOf(place, 'main/binary-arm64'), /^Package: matrix-half$/m)
        for (const suite of ['matrix', 'matrix-next'])
          for (const folder of ['binary-all', 'binary-amd64', 'binary-arm64', 'binary-i386'])
            assert.match(await listOf(place, `extra/${folder}`, 'readFrom', suite), /^Package: matrix-all\n/)
      },
    },
    {
      name: 'the list of sources names all files of a source package, with their sums',
      isIndexed: true,
      run: async (place) => {
        const list = await unpacked(place, '/dists/matrix/contrib/source/Sources.gz', 'readFrom')
        const [first = '', second = ''] = list.split('\n\n')
        assert.match(first, /^Package: matrix-source\nFormat: 3\.0 \(quilt\)\n/)
        assert.match(second, /^Directory: pool\/matrix-source\/1\.0-2$/m)
        for (const stanza of [first, second]) {
          const folder = /^Directory: (.*)$/m.exec(stanza)?.[1]
          const sums = [...stanza.matchAll(/^ ([0-9a-f]{64}) (\d+) (\S+)$/gm)]
          assert.equal(sums.length, 3)
          for (const [, digest, size, name] of sums) {
            const bytes = Buffer.from(await (await read(place, `/${folder}/${name}`)).arrayBuffer())
            assert.equal(`${sha256(bytes)} ${bytes.length}`, `${digest} ${size}`)
          }
        }
      },
    },
    {
      name: 'the Release file describes each list, which can be read by its digest',
      isIndexed: true,
      run: async (place) => {
        const release = await textOf(place, '/dists/matrix/Release')
        assert.match(release, /^Architectures: (?:all )?amd64 arm64 armhf i386\nComponents: contrib extra main\n/m)
        const sums = [...release.matchAll(/^ ([0-9a-f]{64}) (\d+) (\S+\.gz)$/gm)]
        // Where an upstream has packages for all architectures in each list, their own list is left out.
        assert.equal(sums.length, release.includes('binary-all') ? 18 : 15)
        for (const [, digest = '', size, path = ''] of sums) {
          const named = `/dists/matrix/${path.replace(/[^/]+$/, '')}by-hash/SHA256/${digest}`
          const reply = await read(place, named)
          assert.match(reply.headers.get('cache-control') ?? '', /immutable/)
          const bytes = Buffer.from(await reply.arrayBuffer())
          assert.equal(`${sha256(bytes)} ${bytes.length}`, `${digest} ${size}`)
        }
      },
    },
    {
      name: 'the Release file is asked for again each time, and not sent again',
      isIndexed: true,
      run: async (place) => {
        const first = await read(place, '/dists/matrix/InRelease')
        assert.match(first.headers.get('cache-control') ?? '', /no-cache/)
        const since = first.headers.get('last-modified') ?? ''
        assert.ok((await first.text()).includes(await textOf(place, '/dists/matrix/Release')))
        const again = await read(place, '/dists/matrix/InRelease', 'readFrom', { 'if-modified-since': since })
        assert.equal(again.status, 304)
        const key = await read(place, '/key.asc')
        assert.match(key.headers.get('cache-control') ?? '', /no-cache/)
        assert.match(await key.text(), /^-----BEGIN PGP PUBLIC KEY BLOCK-----\n/)
      },
    },
    {
      name: 'the flat index has packages without a suite, and a signed Release file',
      isIndexed: true,
      hosted: true,
      run: async (place) => {
        await untilDespiteErrors(async () =>
          (await unpacked(place, '/Packages.gz', 'readFrom')).startsWith('Package: matrix-flat\n'),
        )
        assert.match(await textOf(place, '/InRelease'), /^-----BEGIN PGP SIGNED MESSAGE-----\n/)
      },
    },
    {
      name: 'serves packages, whose names apt encodes',
      run: async (place) => {
        for (const path of [ONE, ONE.replaceAll('~', '%7e').replaceAll('+', '%2b').replace(':', '%3a')])
          assert.ok(one.equals(Buffer.from(await (await read(place, path)).arrayBuffer())), path)
      },
    },
    {
      name: 'replies 404 for what does not exist',
      hosted: true,
      run: async (place) => {
        for (const path of [
          '/dists/nothing/InRelease',
          '/dists/matrix/main/dep11/x.gz',
          '/pool/matrix-gone/1.0/matrix-gone_1.0_amd64.deb',
        ])
          assert.equal((await read(place, path)).status, 404, path)
      },
    },
  ],
  refusals: [
    {
      name: 'refuses a package for the time being',
      run: async (place) => {
        const reply = await put(place, UPLOAD, debOf({ package: 'matrix-later' }))
        assert.equal(reply.status, 503)
        assert.ok(reply.headers.get('retry-after'))
      },
    },
  ],
}

function put(place: Place, path: string, body: Buffer): Promise<Response> {
  return write(place, path, { method: 'PUT', body })
}

function write(place: Place, path: string, init: SendOptions): Promise<Response> {
  return place.send(place.writeTo + path, { ...init, headers: { authorization: place.authorization } })
}

async function textOf(place: Place, path: string): Promise<string> {
  const reply = await read(place, path)
  assert.equal(reply.status, 200, path)
  return reply.text()
}

function listOf(
  place: Place,
  path: string,
  from: 'readFrom' | 'writeTo' = 'readFrom',
  suite = 'matrix',
): Promise<string> {
  return unpacked(place, `/dists/${suite}/${path}/Packages.gz`, from)
}

async function unpacked(place: Place, path: string, from: 'readFrom' | 'writeTo'): Promise<string> {
  const reply = await read(place, path, from)
  assert.equal(reply.status, 200, path)
  return gunzipSync(Buffer.from(await reply.arrayBuffer())).toString()
}

function sha256(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex')
}
