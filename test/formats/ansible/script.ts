/** The requests of ansible-galaxy. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { collectionTgz, publishRequest } from '../../support/ansible-package.js'
import { type Place, read, type Script } from '../script.js'

interface GalaxyVersionList {
  meta: { count: number }
  links: { next: string | null }
  data: { version: string; requires_ansible: string | null }[]
}

interface GalaxyVersion {
  namespace: { name: string }
  collection: { name: string }
  download_url: string
  artifact: { sha256: string }
  metadata: { dependencies: object }
}

const LEAF = '/api/v3/collections/acme/leaf/'
const DEPENDENCIES = { 'acme.moss': '>=1.0.0,<2.0.0' }
const first = () =>
  collectionTgz(
    'acme.leaf',
    '1.0.0',
    { dependencies: DEPENDENCIES },
    { 'meta/runtime.yml': 'requires_ansible: ">=2.15"' },
  )
const second = () => collectionTgz('acme.leaf', '1.1.0-rc.1+build.5')

/** Sends the token with the client's own scheme. */
async function publish(
  { send, writeTo, authorization }: Place,
  archive: Buffer,
): Promise<[status: number, body: string]> {
  const { method, path, headers, body } = publishRequest(archive)
  const token = authorization.replace(/^Bearer /, 'Token ')
  const reply = await send(writeTo + path, { method, headers: { ...headers, authorization: token }, body })
  return [reply.status, await reply.text()]
}

async function remove({ send, writeTo, authorization }: Place, version: string): Promise<number> {
  const reply = await send(`${writeTo}${LEAF}versions/${version}/`, { method: 'DELETE', headers: { authorization } })
  await reply.arrayBuffer()
  return reply.status
}

async function documentAt<T>(place: Place, path: string): Promise<T> {
  const reply = await read(place, path)
  assert.equal(reply.status, 200, path)
  return (await reply.json()) as T
}

function pathOf({ readFrom }: Place, url: string): string {
  assert.ok(url.startsWith(`${readFrom}/`), url)
  return url.slice(readFrom.length)
}

export const ansibleScript: Script = {
  format: 'ansible',
  upstream: '',
  writes: [
    {
      name: 'a publish answers with a task that has finished',
      run: async (place) => {
        for (const archive of [first(), second()]) {
          const [status, body] = await publish(place, archive)
          assert.equal(status, 202, body)
          const id = /([^/]+)\/"\}$/.exec(body)?.[1]
          const task = await read(place, `/api/v3/imports/collections/${id}/`, 'writeTo')
          assert.match(await task.text(), /"state":"completed","finished_at":"2/)
        }
      },
    },
    {
      name: 'a version takes the same bytes again, and no others',
      run: async (place) => {
        assert.equal((await publish(place, first()))[0], 202)
        assert.equal((await publish(place, collectionTgz('acme.leaf', '1.0.0')))[0], 409)
      },
    },
    {
      name: 'a version is removed',
      run: async (place) => {
        assert.equal((await publish(place, collectionTgz('acme.leaf', '0.9.0')))[0], 202)
        assert.equal(await remove(place, '0.9.0'), 204)
        assert.equal(await remove(place, '0.9.0'), 404)
      },
    },
  ],
  reads: [
    {
      name: 'the root names version 3, and the collection its highest version',
      run: async (place) => {
        assert.deepEqual(await documentAt(place, '/api/'), { available_versions: { v3: 'v3/' } })
        const collection = await documentAt<{ updated_at: string; highest_version: { version: string } }>(place, LEAF)
        assert.equal(collection.highest_version.version, '1.1.0-rc.1+build.5')
        assert.ok(Date.parse(collection.updated_at) > 0)
      },
    },
    {
      name: 'versions are listed in pages',
      run: async (place) => {
        const one = await documentAt<GalaxyVersionList>(place, `${LEAF}versions/?limit=1`)
        const two = await documentAt<GalaxyVersionList>(
          place,
          pathOf(place, new URL(one.links.next ?? '', place.readFrom).href),
        )
        assert.deepEqual([one.meta.count, two.links.next], [2, null])
        assert.deepEqual([...one.data, ...two.data].map((each) => `${each.version} ${each.requires_ansible}`).sort(), [
          '1.0.0 >=2.15',
          '1.1.0-rc.1+build.5 null',
        ])
      },
    },
    {
      name: 'a version names its dependencies, and an archive with the right checksum',
      run: async (place) => {
        for (const [version, archive, dependencies] of [
          ['1.0.0', first(), DEPENDENCIES],
          ['1.1.0-rc.1+build.5', second(), {}],
        ] as const) {
          const found = await documentAt<GalaxyVersion>(place, `${LEAF}versions/${version}/`)
          assert.deepEqual([found.namespace.name, found.collection.name], ['acme', 'leaf'])
          assert.deepEqual(found.metadata.dependencies, dependencies)
          assert.equal(found.artifact.sha256, createHash('sha256').update(archive).digest('hex'))
          assert.ok(found.download_url.endsWith(`/acme-leaf-${version}.tar.gz`))
          const download = await read(place, pathOf(place, found.download_url))
          assert.deepEqual(Buffer.from(await download.arrayBuffer()), archive)
        }
      },
    },
    {
      name: 'an unknown collection or version gets a 404 in the list that the client prints',
      hosted: true,
      run: async (place) => {
        for (const path of ['/api/v3/collections/acme/none/', `${LEAF}versions/0.9.0/`]) {
          const reply = await read(place, path)
          assert.equal(reply.status, 404)
          assert.match(await reply.text(), /^\{"errors":\[\{"status":"404","code":"\w+","detail":"\w/)
        }
      },
    },
  ],
  refusals: [
    {
      name: 'a publish needs the primary',
      run: async (place) => assert.equal((await publish(place, collectionTgz('acme.leaf', '2.0.0')))[0], 503),
    },
  ],
}
