/** The script for Git LFS: batches, transfers and locks, as git-lfs sends them. */
import assert from 'node:assert/strict'
import type { LfsAnswer } from '../../../formats/text/lfs-batch.js'
import { batchOf, lfsPath, lfsPost, pointerOf, storePath } from '../../support/lfs-object.js'
import { type Place, read, type Script } from '../script.js'

const TEXTURE = 'A texture of moss.\n'.repeat(400)
const SOUND = 'The sound of rain.'
/** Each object with the folder that it is pushed to. */
const PUSHED = [
  ['', TEXTURE],
  ['/team/game', SOUND],
] as const

export const gitlfsScript: Script = {
  format: 'gitlfs',
  upstream: '/',
  writes: [
    {
      name: 'asks for new objects, stores them, and does not ask for them again',
      run: async (place) => {
        for (const [folder, content] of PUSHED) {
          const { actions } = await batch(place, place.writeTo + folder, 'upload', content)
          for (const status of [201, 200])
            assert.equal((await put(place, actions?.upload?.href, content)).status, status)
          assert.deepEqual(await batch(place, place.writeTo + folder, 'upload', content), pointerOf(content))
        }
      },
    },
    {
      name: 'refuses bytes that are not those of the object',
      run: async (place) => {
        for (const content of [TEXTURE, SOUND])
          for (const other of [content.toUpperCase(), content.slice(1)])
            assert.equal((await put(place, `${place.writeTo}/${lfsPath(content)}`, other)).status, 400)
      },
    },
    {
      name: 'locks a path once, and again after it was unlocked',
      run: async (place) => {
        const lock = () => post(place, `${place.writeTo}/locks`, { path: 'art/moss.psd' })
        const made = (await (await lock()).json()) as { lock: { id: string } }
        assert.equal((await lock()).status, 409)
        const verified = await post(place, `${place.writeTo}/locks/verify`, { limit: 10 })
        assert.deepEqual(await verified.json(), { ours: [made.lock], theirs: [] })
        const unlocked = await post(place, `${place.writeTo}/locks/${made.lock.id}/unlock`, { force: false })
        assert.deepEqual(await unlocked.json(), made)
        assert.equal((await lock()).status, 201)
      },
    },
  ],
  reads: [
    {
      name: 'names the address of each object, and serves it whole and from an offset',
      run: async (place) => {
        for (const [folder, content] of PUSHED) {
          const path = `${folder}/${lfsPath(content)}`
          const { actions } = await batch(place, place.readFrom + folder, 'download', content)
          assert.deepEqual(actions, { download: { href: place.readFrom + path } })
          assert.equal(await (await read(place, path)).text(), content)
          const rest = await read(place, path, 'readFrom', { range: `bytes=5-${content.length - 1}` })
          assert.deepEqual([rest.status, await rest.text()], [206, content.slice(5)])
        }
      },
    },
    {
      name: 'answers at the paths of Artifactory and Nexus',
      run: async (place) => {
        const { oid } = pointerOf(TEXTURE)
        assert.ok((await batch(place, `${place.readFrom}/info/lfs`, 'download', TEXTURE)).actions)
        for (const path of [storePath(TEXTURE), `info/lfs/objects/${oid}`, oid])
          assert.equal(await (await read(place, `/${path}`)).text(), TEXTURE)
      },
    },
    {
      name: 'reports the object of another folder as missing',
      hosted: true,
      run: async (place) => assert.equal((await batch(place, place.readFrom, 'download', SOUND)).error?.code, 404),
    },
    {
      name: 'lists the locks of each folder',
      hosted: true,
      run: async (place) => {
        assert.match(await (await read(place, '/locks')).text(), /"path":"art\/moss\.psd"/)
        assert.deepEqual(await (await read(place, '/team/game/locks')).json(), { locks: [] })
      },
    },
  ],
  refusals: [
    {
      name: 'refuses pushes and locks for the time being',
      run: async (place) => {
        for (const reply of [
          await post(place, `${place.writeTo}/objects/batch`, batchOf('upload', TEXTURE)),
          await put(place, `${place.writeTo}/${lfsPath('later')}`, 'later'),
          await post(place, `${place.writeTo}/locks`, { path: 'later' }),
          await post(place, `${place.writeTo}/locks/verify`, {}),
        ]) {
          assert.equal(reply.status, 503)
          assert.ok(reply.headers.get('retry-after'))
          assert.match(await reply.text(), /^\{"message":".*primary/)
        }
      },
    },
  ],
}

function post({ send, authorization }: Place, url: string, document: object): Promise<Response> {
  return send(url, lfsPost(document, { authorization }))
}

function put({ send, authorization }: Place, url: string | undefined, body: string): Promise<Response> {
  return send(url ?? assert.fail('no address'), { method: 'PUT', headers: { authorization }, body })
}

async function batch(place: Place, server: string, operation: string, content: string): Promise<LfsAnswer> {
  const reply = await post(place, `${server}/objects/batch`, batchOf(operation, content))
  assert.deepEqual([reply.status, reply.headers.get('content-type')], [200, 'application/vnd.git-lfs+json'])
  return ((await reply.json()) as { objects: [LfsAnswer] }).objects[0]
}
