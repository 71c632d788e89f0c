/** The requests of Composer, and of those who publish for it. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { composerZip } from '../../support/composer-package.js'
import { type Place, read, type Script } from '../script.js'

interface ListedPhpVersion {
  version: string
  version_normalized: string
  require?: unknown
  dist: { url: string; shasum: string }
}

const REQUIRE = { php: '>=7.4', 'acme/moss': '^1.0 || ^2.0' }
const FIRST = composerZip({ name: 'acme/leaf', description: 'A leaf', license: 'MIT', require: REQUIRE })
const SECOND = composerZip({ name: 'acme/leaf', version: '1.1.0-RC1' }, 'second', 'leaf-main/')
const BRANCH = composerZip({ name: 'acme/leaf' }, 'branch')
const GONE = '/acme/leaf/0.9.0/acme-leaf-0.9.0.zip'

async function change({ send, writeTo, authorization }: Place, path: string, body?: Buffer): Promise<number> {
  const reply = await send(writeTo + path, {
    method: body ? 'PUT' : 'DELETE',
    headers: { authorization },
    ...(body && { body }),
  })
  await reply.arrayBuffer()
  return reply.status
}

async function listed(place: Place, document: string): Promise<ListedPhpVersion[]> {
  const root = (await (await read(place, '/packages.json')).json()) as Record<string, string>
  assert.equal(root['metadata-url'], `${place.readFrom}/p2/%package%.json`)
  const reply = await read(place, `/p2/${document}.json`)
  assert.equal(reply.status, 200)
  const { packages } = (await reply.json()) as { packages: Record<string, ListedPhpVersion[]> }
  return (packages['acme/leaf'] ?? []).sort((a, b) => a.version_normalized.localeCompare(b.version_normalized))
}

async function checkArchive(place: Place, version: ListedPhpVersion | undefined, bytes: Buffer): Promise<void> {
  const { url, shasum } = version?.dist ?? assert.fail()
  assert.ok(url.startsWith(place.readFrom), url)
  assert.equal(shasum, createHash('sha1').update(bytes).digest('hex'))
  assert.deepEqual(Buffer.from(await (await read(place, url.slice(place.readFrom.length))).arrayBuffer()), bytes)
}

export const composerScript: Script = {
  format: 'composer',
  upstream: '',
  writes: [
    {
      name: 'a version comes from the query, from composer.json or from the path',
      run: async (place) => {
        assert.equal(await change(place, '/leaf.zip?version=v1.0', FIRST), 201)
        assert.equal(await change(place, '/', SECOND), 201)
        assert.equal(await change(place, '/packages/upload/acme/leaf/dev-fix/dates', BRANCH), 201)
      },
    },
    {
      name: 'a release takes the same bytes again, and no others under any spelling',
      run: async (place) => {
        assert.equal(await change(place, '/?version=1.0.0', FIRST), 200)
        assert.equal(await change(place, '/?version=1.0.0.0', BRANCH), 409)
      },
    },
    {
      name: 'a release is removed with its archive',
      run: async (place) => {
        assert.equal(await change(place, '/?version=0.9.0', composerZip({ name: 'acme/leaf' }, 'gone')), 201)
        assert.equal(await change(place, GONE), 204)
        assert.equal(await change(place, GONE), 404)
      },
    },
  ],
  reads: [
    {
      name: 'releases are listed with their requirements and archives',
      run: async (place) => {
        const versions = await listed(place, 'acme/leaf')
        assert.deepEqual(
          versions.map((one) => `${one.version} ${one.version_normalized}`),
          ['v1.0 1.0.0.0', '1.1.0-RC1 1.1.0.0-RC1'],
        )
        assert.deepEqual(versions[0]?.require, REQUIRE)
        await checkArchive(place, versions[0], FIRST)
        await checkArchive(place, versions[1], SECOND)
      },
    },
    {
      name: 'branches are listed apart',
      run: async (place) => {
        const versions = await listed(place, 'acme/leaf~dev')
        assert.deepEqual(
          versions.map(({ version }) => version),
          ['dev-fix/dates'],
        )
        await checkArchive(place, versions[0], BRANCH)
      },
    },
    {
      name: 'names are listed, and an unknown one gets a 404 that Composer does not print',
      hosted: true,
      run: async (place) => {
        assert.deepEqual(await (await read(place, '/list.json?filter=acme/l*')).json(), { packageNames: ['acme/leaf'] })
        const reply = await read(place, '/p2/acme/none.json')
        assert.equal(reply.status, 404)
        assert.doesNotMatch(await reply.text(), /"warning"/)
      },
    },
  ],
  refusals: [
    {
      name: 'a publish needs the primary',
      run: async (place) => assert.equal(await change(place, '/?version=2.0.0', FIRST), 503),
    },
  ],
}
