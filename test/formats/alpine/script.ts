/** The Alpine script, as curl, apk and apko use the repository: uploads, removal, keys and signed indexes. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { apkChecksum, apkOf, listedApks } from '../../support/apk-package.js'
import { untilDespiteErrors } from '../../support/fleet.js'
import { type Place, read, type Script } from '../script.js'

const MAIN = '/v3.22/main'
const PATH = `${MAIN}/x86_64/matrix-1.0-r0.apk`
const INDEX = `${MAIN}/x86_64/APKINDEX.tar.gz`
const plain = apkOf({ name: 'matrix' })
const docs = apkOf({ name: 'matrix-c++-doc', arch: 'noarch' })
const DOCS = 'noarch/matrix-c++-doc-1.0-r0'
const LISTED = { x86_64: [DOCS, 'x86_64/matrix-1.0-r0'], aarch64: ['aarch64/matrix-1.0-r0', DOCS], riscv64: [DOCS] }

export const alpineScript: Script = {
  format: 'alpine',
  upstream: '',
  writes: [
    {
      name: 'stores packages under the paths that clients compute, whatever their files were called',
      run: async (place) => {
        const reply = await write(place, 'PUT', `${MAIN}/matrix_1.0_x86_64.apk`, plain)
        assert.equal(reply.status, 201, await reply.text())
        assert.equal(reply.headers.get('location'), place.writeTo + PATH)
        for (const body of [docs, apkOf({ name: 'matrix', arch: 'aarch64' })])
          assert.equal((await write(place, 'PUT', MAIN, body)).status, 201)
      },
    },
    {
      name: 'accepts the same bytes again, and refuses others',
      run: async (place) => {
        assert.equal((await write(place, 'PUT', MAIN, plain)).status, 200)
        assert.equal((await write(place, 'PUT', PATH, apkOf({ name: 'matrix', content: 'other' }))).status, 409)
      },
    },
    {
      name: 'removes a package, and accepts no other bytes at its path afterwards',
      run: async (place) => {
        const gone = `${MAIN}/x86_64/matrix-gone-1.0-r0.apk`
        assert.equal((await write(place, 'PUT', gone, apkOf({ name: 'matrix-gone' }))).status, 201)
        for (const status of [204, 404]) assert.equal((await write(place, 'DELETE', gone)).status, status)
        assert.equal((await read(place, gone, 'writeTo')).status, 404)
        assert.equal((await write(place, 'PUT', gone, apkOf({ name: 'matrix-gone', content: 'other' }))).status, 409)
      },
    },
    {
      name: 'lists all of this soon',
      isIndexed: true,
      run: async (place) => {
        // The indexes of a remote repository are read only when those of its upstream are complete.
        for (const from of ['writeTo', 'readFrom'] as const)
          await untilDespiteErrors(async () => isDeepStrictEqual(await listed(place, from), LISTED))
      },
    },
    {
      name: 'refuses to write or remove without credentials',
      run: async (place) => {
        for (const method of ['PUT', 'DELETE'])
          assert.equal((await place.send(place.writeTo + PATH, { method, body: plain })).status, 401)
      },
    },
  ],
  reads: [
    {
      name: 'has an index for each architecture, and lists noarch packages in all of them',
      isIndexed: true,
      run: async (place) => assert.deepEqual(await listed(place), LISTED),
    },
    {
      name: 'names the checksum of each package in an index that its published key has signed',
      isIndexed: true,
      run: async (place) => {
        const key = await read(place, '/key')
        assert.match(await key.text(), /^-----BEGIN PUBLIC KEY-----/)
        const [, name] = /filename="(.+)"/.exec(key.headers.get('content-disposition') ?? '') ?? []
        const unpacked = async (path: string) => gunzipSync(await (await read(place, path)).arrayBuffer()).toString()
        assert.ok((await unpacked('/keys.tar.gz')).startsWith(`${name}\0`))
        const index = await unpacked(INDEX)
        assert.ok(index.startsWith(`.SIGN.RSA256.${name}\0`))
        assert.ok(
          index.includes(`C:${apkChecksum({ name: 'matrix' })}\nP:matrix\nV:1.0-r0\nA:x86_64\nS:${plain.length}\n`),
        )
      },
    },
    {
      name: 'replies 304 for an unchanged index, which clients must ask about each time',
      isIndexed: true,
      run: async (place) => {
        const { headers } = await read(place, INDEX)
        assert.match(headers.get('cache-control') ?? '', /no-cache/)
        assert.equal((await read(place, INDEX, 'readFrom', { 'if-none-match': headers.get('etag') ?? '' })).status, 304)
      },
    },
    {
      name: 'serves packages, and noarch ones both where apk and where apko asks for them',
      run: async (place) => {
        const bytesAt = async (path: string) => Buffer.from(await (await read(place, path)).arrayBuffer())
        assert.deepEqual(await bytesAt(PATH), plain)
        for (const one of ['noarch', 'x86_64'])
          assert.deepEqual(await bytesAt(`${MAIN}/${one}/matrix-c++-doc-1.0-r0.apk`), docs)
      },
    },
    {
      name: 'lists folders, and replies 404 for what does not exist',
      hosted: true,
      run: async (place) => {
        assert.match(await (await read(place, `${MAIN}/aarch64/`)).text(), /matrix-1\.0-r0\.apk/)
        assert.equal((await read(place, `${MAIN}/riscv64/matrix-1.0-r0.apk`)).status, 404)
      },
    },
  ],
  refusals: [
    {
      name: 'refuses a package for the time being',
      run: async (place) => {
        const reply = await write(place, 'PUT', MAIN, apkOf({ name: 'matrix-later' }))
        assert.equal(reply.status, 503)
        assert.ok(reply.headers.get('retry-after'))
      },
    },
  ],
}

function write(
  { send, writeTo, authorization }: Place,
  method: string,
  path: string,
  body?: Buffer,
): Promise<Response> {
  return send(writeTo + path, { method, headers: { authorization }, ...(body && { body }) })
}

async function listed(place: Place, from: 'readFrom' | 'writeTo' = 'readFrom'): Promise<Record<string, string[]>> {
  const found: Record<string, string[]> = {}
  for (const one of Object.keys(LISTED))
    found[one] = await listedApks(await read(place, `${MAIN}/${one}/APKINDEX.tar.gz`, from))
  return found
}
