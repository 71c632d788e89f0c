/** The conda script: builds for several platforms, their removal, and the sharded and full indexes. */
import assert from 'node:assert/strict'
import { type BuiltConda, condaOf, filesOf, listedIn } from '../../support/conda-package.js'
import { type Place, read, type Script } from '../script.js'

const moss = { name: 'matrix-moss', version: '1.10', subdir: 'linux-64' }
const first = condaOf({ ...moss, build: 'py311_0', index: { depends: ['python >=3.11,<3.12.0a0'], license: 'MIT' } })
const second = condaOf({ ...moss, version: '1.11', build: 'py312_0' })
const gone = condaOf({ ...moss, build: 'py310_0' })
const pure = condaOf({ name: 'matrix-fern', version: '1!2.0+local' })

export const condaScript: Script = {
  format: 'conda',
  upstream: '',
  writes: [
    {
      name: 'stores builds in their subdir, also if the address names none',
      run: async (place) => {
        for (const built of [first, second, gone]) await answers(put(place, built), 201)
        await answers(put(place, { ...pure, path: pure.file }), 201)
      },
    },
    {
      name: 'accepts the same bytes again, and refuses others',
      run: async (place) => {
        await answers(put(place, first), 200)
        await answers(put(place, condaOf({ ...moss, build: 'py311_0' })), 409)
      },
    },
    {
      name: 'refuses a package under another name or platform',
      run: async (place) => {
        for (const path of ['linux-64/matrix-moss-9-0.conda', `win-64/${first.file}`])
          await answers(put(place, { ...first, path }), 400)
      },
    },
    {
      name: 'removes one build of a version, and never takes other bytes for it',
      run: async (place) => {
        for (const status of [204, 404]) await answers(remove(place, gone), status)
        await answers(read(place, `/${gone.path}`, 'writeTo'), 404)
        await answers(put(place, condaOf({ ...moss, build: 'py310_0', about: { summary: 'other' } })), 409)
      },
    },
    {
      name: 'refuses to publish without credentials',
      run: (place) => answers(place.send(`${place.writeTo}/${first.path}`, { method: 'PUT', body: first.bytes }), 401),
    },
  ],
  reads: [
    {
      name: 'shards and full indexes list the same builds, each in its own subdir',
      run: async (place) => {
        const get = (path: string) => read(place, path)
        const linux = await listedIn(get, 'linux-64')
        assert.deepEqual(filesOf(linux), [first.file, second.file])
        const { indexed_timestamp, ...record } = linux['packages.conda'][first.file] ?? {}
        assert.deepEqual([record, typeof indexed_timestamp], [first.record, 'number'])
        assert.deepEqual(filesOf(await listedIn(get, 'noarch')), [pure.file])
      },
    },
    {
      name: 'replies 304 for an unchanged index of shards',
      run: async (place) => {
        const path = '/noarch/repodata_shards.msgpack.zst'
        const etag = (await read(place, path)).headers.get('etag') ?? ''
        await answers(read(place, path, 'readFrom', { 'if-none-match': etag }), 304)
      },
    },
    {
      name: 'serves packages, whole and in ranges',
      run: async (place) => {
        for (const { path, bytes } of [first, pure]) {
          assert.deepEqual(Buffer.from(await (await read(place, `/${path}`)).arrayBuffer()), bytes)
          const rest = await read(place, `/${path}`, 'readFrom', { range: 'bytes=100-' })
          assert.deepEqual(Buffer.from(await rest.arrayBuffer()), bytes.subarray(100))
        }
      },
    },
  ],
  refusals: [
    {
      name: 'refuses to publish or remove for the time being',
      run: async (place) => {
        for (const reply of [await put(place, condaOf({ name: 'later' })), await remove(place, first)])
          assert.deepEqual([reply.status, reply.headers.has('retry-after')], [503, true])
      },
    },
  ],
}

function put({ send, writeTo, authorization }: Place, { path, bytes }: BuiltConda): Promise<Response> {
  return send(`${writeTo}/${path}`, { method: 'PUT', body: bytes, headers: { authorization } })
}

function remove({ send, writeTo, authorization }: Place, { path }: BuiltConda): Promise<Response> {
  return send(`${writeTo}/${path}`, { method: 'DELETE', headers: { authorization } })
}

async function answers(sent: Promise<Response>, status: number): Promise<void> {
  const reply = await sent
  assert.equal(reply.status, status, await reply.text())
}
