/** The Conan script: uploads of recipes, binaries and metadata, removals, log-in, and everything that an installation reads. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { type ConanBinary, type ConanRevision, conanBinary, conanRecipe } from '../../support/conan-package.js'
import { type Place, read, type Script, type SendOptions } from '../script.js'

const MOSS = 'matrix_moss/1.0/_/_'
const first = conanRecipe(MOSS)
const second = conanRecipe(MOSS, '# second\n', [{ name: 'conandata.yml', content: 'a: 1\n' }])
const newer = conanRecipe('matrix_moss/1.10/_/_')
const forked = conanRecipe('matrix_moss/1.2/corp/stable')
const linux = conanBinary(second, { os: 'Linux', arch: 'x86_64' })
const rebuilt = conanBinary(second, { os: 'Linux', arch: 'x86_64' }, [
  { name: 'lib/libmoss.so.1', content: 'ELF' },
  { name: 'lib/libmoss.so', type: '2', target: 'libmoss.so.1' },
])
const headers = conanBinary(second, {})
const LOG = 'metadata/logs/build.log'

export const conanScript: Script = {
  format: 'conan',
  upstream: '',
  writes: [
    {
      name: 'a recipe exists as soon as its manifest arrives',
      run: async (place) => {
        const [conanfile, manifest] = first.files
        assert.ok(conanfile && manifest)
        await sent(place, first, conanfile)
        for (const path of [`/v2/conans/${MOSS}/latest`, `${first.path}/files`, `${first.path}/files/conanfile.py`])
          await refused(await read(place, path, 'writeTo'), 404, /./)
        assert.deepEqual(await object(read(place, '/v2/conans/search?q=matrix_moss/*', 'writeTo')), { results: [] })
        await sent(place, first, manifest)
        assert.equal((await object(read(place, `/v2/conans/${MOSS}/latest`, 'writeTo'))).revision, first.revision)
      },
    },
    {
      name: 'uploads more revisions, versions, and a reference with a user',
      run: async (place) => {
        for (const recipe of [second, newer, forked]) await uploaded(place, recipe)
      },
    },
    {
      name: 'uploads binaries of a recipe, and refuses those of an unknown one',
      run: async (place) => {
        for (const binary of [linux, rebuilt, headers]) await uploaded(place, binary)
        const lost = conanBinary(conanRecipe(MOSS, '# never uploaded\n'), {})
        const [archive] = lost.files
        await refused(await put(place, lost, 'conan_package.tgz', archive?.bytes), 404, /Recipe not found/)
      },
    },
    {
      name: 'an upload that is repeated changes nothing, even if its archive was packed anew',
      run: async (place) => {
        for (const { name, bytes } of first.files) assert.equal((await put(place, first, name, bytes)).status, 200)
        assert.equal((await object(read(place, `/v2/conans/${MOSS}/latest`, 'writeTo'))).revision, second.revision)
        const [other] = rebuilt.files
        assert.equal((await put(place, linux, 'conan_package.tgz', other?.bytes)).status, 200)
        await refused(await put(place, first, 'conanfile.py', Buffer.from('other')), 409, /other contents/)
      },
    },
    {
      name: 'knows bytes by their checksum, for files of the same reference',
      run: async (place) => {
        const packed = second.files[0]?.bytes ?? Buffer.alloc(0)
        const deploy = (recipe: ConanRevision, bytes: Buffer) =>
          put(place, recipe, 'conan_export.tgz', '', {
            'x-checksum-deploy': 'true',
            'x-checksum-sha1': createHash('sha1').update(bytes).digest('hex'),
          })
        const third = conanRecipe(MOSS, '# third\n')
        assert.equal((await deploy(third, packed)).status, 201)
        await refused(await deploy(third, Buffer.from('unknown')), 404, /send them/)
        await refused(await deploy(conanRecipe('matrix_other/1.0/_/_'), packed), 404, /send them/)
      },
    },
    {
      name: 'adds metadata to a revision, and replaces it',
      run: async (place) => {
        for (const log of ['building', 'building, again'])
          assert.equal((await put(place, linux, LOG, Buffer.from(log))).status, 201)
      },
    },
    {
      name: 'removes binaries and recipes, each once',
      run: async (place) => {
        const recipe = conanRecipe('matrix_gone/1.0/_/_')
        const binaries = [conanBinary(recipe, { os: 'Linux' }), conanBinary(recipe, { os: 'Macos' })]
        for (const one of [recipe, ...binaries]) await uploaded(place, one)
        const [one] = binaries as [ConanBinary]
        const search = async () => Object.keys(await object(read(place, `${recipe.path}/search`, 'writeTo'))).length
        assert.equal(await search(), 2)
        assert.deepEqual([await remove(place, one.path), await remove(place, one.path)], [200, 404])
        assert.equal(await search(), 1)
        assert.deepEqual([await remove(place, `${recipe.path}/packages`), await search()], [200, 0])
        assert.deepEqual([await remove(place, recipe.path), await remove(place, recipe.path)], [200, 404])
        assert.deepEqual(await object(read(place, '/v2/conans/search?q=matrix_gone', 'writeTo')), { results: [] })
      },
    },
    {
      name: 'log-in: exchanges a password or a token for a token',
      isAboutAccounts: true,
      run: async (place) => {
        const { name, password } = place.user
        const authenticate = async (secret: string) => {
          const authorization = `Basic ${Buffer.from(`${name}:${secret}`).toString('base64')}`
          return place.send(`${place.writeTo}/v2/users/authenticate`, { headers: { authorization } })
        }
        const own = place.authorization.replace('Bearer ', '')
        assert.equal(await (await authenticate(own)).text(), own)
        const token = await (await authenticate(password)).text()
        const check = { headers: { authorization: `Bearer ${token}` } }
        const checked = await place.send(`${place.writeTo}/v2/users/check_credentials`, check)
        assert.equal(await checked.text(), name)
        // Many places share one fleet, which may refuse further attempts.
        assert.ok([401, 429].includes((await authenticate(`${password}x`)).status))
        assert.equal((await place.send(`${place.writeTo}/v2/users/check_credentials`)).status, 401)
      },
    },
  ],
  reads: [
    {
      name: 'the version check names the capabilities without which the client refuses a server',
      isAboutAccounts: true,
      run: async (place) => {
        const reply = await read(place, '/v1/ping')
        assert.equal(reply.status, 200)
        const capabilities = reply.headers.get('x-conan-server-capabilities')?.split(',') ?? []
        for (const needed of ['revisions', 'checksum_deploy']) assert.ok(capabilities.includes(needed))
      },
    },
    {
      name: 'lists the revisions of a recipe, newest first, with their times',
      run: async (place) => {
        const { revisions } = await object(read(place, `/v2/conans/${MOSS}/revisions`))
        const listed = revisions as { revision: string; time: string }[]
        assert.deepEqual(
          listed.map(({ revision }) => revision),
          [second.revision, first.revision],
        )
        for (const { time } of listed) assert.match(time, /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|\+00:00)$/)
        assert.deepEqual(await object(read(place, `/v2/conans/${MOSS}/latest`)), listed[0])
      },
    },
    {
      name: 'finds the versions for a range, and those of a user',
      run: async (place) => {
        const search = async (pattern: string) =>
          (await object(read(place, `/v2/conans/search?q=${encodeURIComponent(pattern)}`))).results as string[]
        const plain = (await search('matrix_moss/*')).filter((one) => !one.includes('@'))
        assert.deepEqual(plain, ['matrix_moss/1.0', 'matrix_moss/1.10'])
        assert.deepEqual(await search('matrix_moss/*@corp/stable'), ['matrix_moss/1.2@corp/stable'])
        assert.deepEqual(await search('matrix_moss/1.1*'), ['matrix_moss/1.10'])
        assert.deepEqual(await search('matrix_moss/1.1?'), ['matrix_moss/1.10'])
      },
    },
    {
      name: 'finds recipes by patterns for several names',
      hosted: true,
      run: async (place) => {
        const search = async (query: string) => (await object(read(place, `/v2/conans/search?${query}`))).results
        const all = ['matrix_moss/1.0', 'matrix_moss/1.2@corp/stable', 'matrix_moss/1.10']
        for (const query of ['', 'q=*', 'q=matrix_*', 'q=MATRIX_m*']) assert.deepEqual(await search(query), all, query)
        assert.deepEqual(await search('q=MATRIX_m*&ignorecase=False'), [])
        assert.deepEqual(await search('q=*@corp/*'), ['matrix_moss/1.2@corp/stable'])
        assert.deepEqual(await search('q=matrix_*/1.%3F'), ['matrix_moss/1.0', 'matrix_moss/1.2@corp/stable'])
        assert.deepEqual(await search('q=matrix_*/1.[!0]'), ['matrix_moss/1.2@corp/stable'])
      },
    },
    {
      name: 'lists the binaries of a recipe with their settings, by its revision and by the latest',
      run: async (place) => {
        for (const path of [`${second.path}/search`, `/v2/conans/${MOSS}/search?list_only=False`]) {
          const found = (await object(read(place, path))) as Record<string, { content: string }>
          assert.deepEqual(Object.keys(found).sort(), [linux.id, headers.id].sort())
          assert.match(found[linux.id]?.content ?? '', /^\[settings\]\nos=Linux\narch=x86_64\n/)
        }
        assert.deepEqual(await object(read(place, `${newer.path}/search`)), {})
      },
    },
    {
      name: 'lists the revisions of a binary, newest first',
      run: async (place) => {
        const path = `${second.path}/packages/${linux.id}`
        const { revisions } = await object(read(place, `${path}/revisions`))
        const listed = revisions as { revision: string }[]
        assert.deepEqual(
          listed.map(({ revision }) => revision),
          [rebuilt.revision, linux.revision],
        )
        assert.deepEqual(await object(read(place, `${path}/latest`)), listed[0])
      },
    },
    {
      name: 'serves the files of recipes and binaries, whole and in ranges',
      run: async (place) => {
        for (const one of [first, second, forked, linux, rebuilt, headers]) {
          const { files } = await object(read(place, `${one.path}/files`))
          const names = Object.keys(files as object).filter((name) => !name.startsWith('metadata/'))
          assert.deepEqual(names.sort(), one.files.map(({ name }) => name).sort())
          for (const { name, bytes } of one.files) {
            const reply = await read(place, `${one.path}/files/${name}`)
            assert.ok(Buffer.from(await reply.arrayBuffer()).equals(bytes), `${name}: ${reply.status}`)
          }
        }
        const part = await read(place, `${first.path}/files/conanfile.py`, 'readFrom', { range: 'bytes=0-3' })
        assert.deepEqual([part.status, await part.text()], [206, 'from'])
      },
    },
    {
      name: 'serves metadata in its newest form',
      run: async (place) => {
        const { files } = await object(read(place, `${linux.path}/files`))
        assert.ok(LOG in (files as object))
        const reply = await read(place, `${linux.path}/files/${LOG}`)
        assert.match(reply.headers.get('cache-control') ?? '', /no-cache/)
        assert.equal(await reply.text(), 'building, again')
      },
    },
    {
      name: 'replies 404 in plain text for what does not exist',
      hosted: true,
      run: async (place) => {
        for (const [path, sentence] of [
          ['/v2/conans/matrix_moss/9.0/_/_/latest', /^Recipe not found: 'matrix_moss\/9\.0'/],
          ['/v2/conans/matrix_moss/9.0/_/_/revisions', /^Recipe not found/],
          [`/v2/conans/${MOSS}/revisions/0123/files`, /^Recipe not found: 'matrix_moss\/1\.0#0123'/],
          [`${second.path}/packages/0123/latest`, /^Binary package not found/],
          [`${linux.path}0/files`, /^Binary package not found/],
          [`${first.path}/files/conan_sources.tgz`, /^There is no conan_sources\.tgz/],
        ] as const)
          await refused(await read(place, path), 404, sentence)
      },
    },
  ],
  refusals: [
    {
      name: 'refuses to upload or remove for the time being',
      run: async (place) => {
        const late = conanRecipe('matrix_late/1.0/_/_')
        const replies = [
          await put(place, late, 'conanfile.py', late.files[0]?.bytes),
          await place.send(place.writeTo + first.path, {
            method: 'DELETE',
            headers: { authorization: place.authorization },
          }),
        ]
        for (const reply of replies) {
          assert.ok(reply.headers.get('retry-after'))
          await refused(reply, 503, /primary/)
        }
      },
    },
    {
      name: 'accepts a token at log-in, and no password',
      isAboutAccounts: true,
      run: async (place) => {
        const own = place.authorization.replace('Bearer ', '')
        const login = (secret: string) => {
          const authorization = `Basic ${Buffer.from(`${place.user.name}:${secret}`).toString('base64')}`
          return place.send(`${place.writeTo}/v2/users/authenticate`, { headers: { authorization } })
        }
        assert.equal(await (await login(own)).text(), own)
        assert.equal((await login(place.user.password)).status, 503)
      },
    },
  ],
}

async function uploaded(place: Place, one: ConanRevision): Promise<void> {
  for (const file of one.files) await sent(place, one, file)
}

async function sent(place: Place, one: ConanRevision, { name, bytes }: ConanRevision['files'][number]): Promise<void> {
  const reply = await put(place, one, name, bytes)
  assert.equal(reply.status, 201, await reply.text())
}

function put(
  place: Place,
  { path }: ConanRevision,
  name: string,
  body: Buffer | string = '',
  headers: Record<string, string> = { 'x-checksum-sha1': createHash('sha1').update(body).digest('hex') },
): Promise<Response> {
  const sending: SendOptions = { method: 'PUT', body, headers: { authorization: place.authorization, ...headers } }
  return place.send(`${place.writeTo}${path}/files/${name}`, sending)
}

async function remove(place: Place, path: string): Promise<number> {
  const headers = { authorization: place.authorization }
  return (await place.send(place.writeTo + path, { method: 'DELETE', headers })).status
}

async function object(replying: Promise<Response>): Promise<Record<string, unknown>> {
  const reply = await replying
  const text = await reply.text()
  assert.equal(reply.status, 200, text)
  assert.equal(reply.headers.get('content-type'), 'application/json')
  return JSON.parse(text) as Record<string, unknown>
}

async function refused(reply: Response, status: number, sentence: RegExp): Promise<void> {
  const body = await reply.text()
  assert.equal(reply.status, status, body)
  assert.match(reply.headers.get('content-type') ?? '', /^text\/plain/)
  assert.match(body, sentence)
}
