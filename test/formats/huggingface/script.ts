/** The script for models and data sets, with the requests of huggingface_hub. */
import assert from 'node:assert/strict'
import { commitBody, hashOf } from '../../support/hub.js'
import { type Place, read, type Script } from '../script.js'

const API = '/api/models/acme/moss'
const WEIGHTS = Buffer.alloc(300_000, 'weights')
const CARD = '---\nlicense: mit\npipeline_tag: text-classification\n---\n# Moss\n'
/** From `echo hello | git hash-object --stdin`. */
const HELLO = 'ce013625030ba8dba906f756967f9e9ca394464a'

export const huggingfaceScript: Script = {
  format: 'huggingface',
  madeFiles: /\/-\/commits\//,
  upstream: '',
  writes: [
    {
      name: 'creates a model once, and tells its address both times',
      run: async (place) => {
        for (const status of [200, 409]) {
          const { url } = await post(place, '/api/repos/create', { organization: 'Acme', name: 'Moss' }, status)
          assert.match(String(url), /\/acme\/moss$/)
        }
      },
    },
    {
      name: 'receives a large file at a signed address, and asks for it only once',
      run: async (place) => {
        const object = { oid: hashOf(WEIGHTS), size: WEIGHTS.length }
        const batch = () =>
          post(place, '/acme/moss.git/info/lfs/objects/batch', { operation: 'upload', objects: [object] })
        const [{ actions }] = (await batch()).objects as [{ actions: { upload: { href: string } } }]
        assert.equal((await place.send(actions.upload.href, { method: 'PUT', body: 'other' })).status, 400)
        assert.equal((await place.send(actions.upload.href, { method: 'PUT', body: WEIGHTS })).status, 200)
        assert.deepEqual((await batch()).objects, [object])
      },
    },
    {
      name: 'commits files, and makes no second commit for a repeated request',
      run: async (place) => {
        const body = commitBody({ 'README.md': CARD, 'model.safetensors': WEIGHTS, 'old/a.txt': 'hello\n' })
        assert.deepEqual(await post(place, `${API}/commit/main`, body), await post(place, `${API}/commit/main`, body))
        await post(place, '/api/datasets/acme/moss/commit/main', commitBody({ 'train.csv': 'a,b\n' }))
      },
    },
    {
      name: 'makes a tag and a branch, and commits to branches only',
      run: async (place) => {
        await post(place, `${API}/tag/main`, { tag: 'v1' })
        await post(place, `${API}/tag/main`, { tag: 'v1' }, 409)
        await post(place, `${API}/branch/try%2Fsmall`, { startingPoint: 'v1' })
        const body = commitBody({ 'old/': null, 'new/b ü#.txt': 'new', empty: '' })
        await post(place, `${API}/commit/v1`, body, 400)
        await post(place, `${API}/commit/absent`, body, 404)
        await post(place, `${API}/commit/main`, body)
      },
    },
  ],
  reads: [
    {
      name: 'describes a model, and lists the files of its commit',
      run: async (place) => {
        const { sha, cardData } = (await (await read(place, API)).json()) as {
          sha: string
          cardData: { license: string }
        }
        assert.equal(cardData.license, 'mit')
        const paths = async (below: string) =>
          ((await (await read(place, `${API}/tree/${sha}${below}`)).json()) as { path: string }[]).map(
            ({ path }) => path,
          )
        assert.deepEqual(await paths(''), ['new', 'README.md', 'empty', 'model.safetensors'])
        assert.deepEqual(await paths('/new'), ['new/b ü#.txt'])
        assert.equal((await paths('?recursive=True')).length, 5)
      },
    },
    {
      name: 'serves files by branch, tag and commit, with the ETags of the hub',
      run: async (place) => {
        const large = await read(place, '/Acme/Moss/resolve/main/model.safetensors')
        assert.equal(large.headers.get('etag'), `"${hashOf(WEIGHTS)}"`)
        assert.ok(WEIGHTS.equals(Buffer.from(await large.arrayBuffer())))
        const small = await read(place, '/acme/moss/resolve/v1/old/a.txt')
        assert.deepEqual([small.headers.get('etag'), await small.text()], [`"${HELLO}"`, 'hello\n'])
        for (const [path, text] of Object.entries({
          [`/acme/moss/resolve/${small.headers.get('x-repo-commit')}/README.md`]: CARD,
          '/acme/moss/resolve/try%2Fsmall/old/a.txt': 'hello\n',
          '/acme/moss/resolve/main/new/b%20%C3%BC%23.txt': 'new',
          '/acme/moss/resolve/main/empty': '',
          '/datasets/acme/moss/resolve/main/train.csv': 'a,b\n',
        }))
          assert.equal(await (await read(place, path)).text(), text)
        const part = await read(place, '/acme/moss/resolve/main/model.safetensors', 'readFrom', { range: 'bytes=1-5' })
        assert.equal(await part.text(), 'eight')
      },
    },
    {
      name: 'tells branches from tags',
      run: async (place) => {
        const { branches, tags } = (await (await read(place, `${API}/refs`)).json()) as Record<
          string,
          { name: string }[]
        >
        assert.deepEqual(
          [branches, tags].map((refs) => refs?.map(({ name }) => name).sort()),
          [['main', 'try/small'], ['v1']],
        )
      },
    },
    {
      name: 'says whether the model, the revision or the file is missing',
      hosted: true,
      run: async (place) => {
        for (const [path, code] of Object.entries({
          '/acme/absent/resolve/main/a': 'RepoNotFound',
          '/acme/moss/resolve/absent/a': 'RevisionNotFound',
          '/acme/moss/resolve/main/old/a.txt': 'EntryNotFound',
          [`${API}/tree/main/old`]: 'EntryNotFound',
        })) {
          const reply = await read(place, path)
          assert.deepEqual([reply.status, reply.headers.get('x-error-code')], [404, code])
        }
      },
    },
  ],
  refusals: [
    {
      name: 'refuses a commit, and says why',
      run: async (place) => {
        const { error } = await post(place, `${API}/commit/main`, commitBody({ late: 'late' }), 503)
        assert.match(String(error), /primary cannot be reached/i)
      },
    },
  ],
}

async function post(place: Place, path: string, sent: object | string, status = 200): Promise<Record<string, unknown>> {
  const [type, body] = typeof sent === 'string' ? ['x-ndjson', sent] : ['json', JSON.stringify(sent)]
  const headers = { authorization: place.authorization, 'content-type': `application/${type}` }
  const reply = await place.send(place.writeTo + path, { method: 'POST', headers, body })
  const text = await reply.text()
  assert.equal(reply.status, status, text)
  return JSON.parse(text)
}
