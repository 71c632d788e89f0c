/** The Helm script: charts uploaded as ChartMuseum's clients and as `helm push` do it, and read in the classic way and from an OCI registry. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { type ChartDraft, chart, chartForm, FORM, provenance } from '../../support/chart.js'
import { untilDespiteErrors } from '../../support/fleet.js'
import { type Place, read, type Script, type SendOptions } from '../script.js'

const MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
const CONFIG = 'application/vnd.cncf.helm.config.v1+json'
const LAYER = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip'

const app = { name: 'matrix-app', version: '1.10.0', more: 'appVersion: 1.10\ndescription: "a < b & c"\n' }
const older = { name: 'matrix-app', version: '1.9.0' }
const signed = { name: 'matrix-signed', version: '1.0.0' }
const dated = { name: 'matrix-dated', version: '25.08.0' }
const named = { name: 'matrix-named', version: 'v2.0.0' }
const pushed = { name: 'matrix-pushed', version: '1.0.0+build.7' }
const gone = { name: 'matrix-gone', version: '1.0.0' }
const archives = new Map([app, older, signed, dated, named, pushed, gone].map((draft) => [draft, chart(draft)]))
const LISTED = [app, older, dated, named, pushed, signed]

export const helmScript: Script = {
  format: 'helm',
  // Each chart is an image as well.
  madeFiles: /^matrix-\w+\/(?:blobs|manifests)\//,
  upstream: '',
  writes: [
    {
      name: 'stores a chart that is sent as it is, and accepts the same bytes again',
      run: async (place) => {
        for (const draft of [app, older, app]) await saved(await post(place, bytesOf(draft)))
      },
    },
    {
      name: 'refuses other bytes for a version',
      run: async (place) => {
        const other = chart(app, [{ name: 'matrix-app/other', content: 'other' }])
        for (const query of ['', '?force']) {
          const reply = await write(place, `/api/charts${query}`, { method: 'POST', body: other })
          assert.equal(reply.status, 409)
          assert.match(await reply.text(), /"error":"The chart matrix-app 1\.10\.0 is already in /)
        }
      },
    },
    {
      name: 'stores a chart with its provenance file, sent as a form',
      run: async (place) => {
        const prov = provenance(signed, bytesOf(signed))
        const wrong = provenance(signed, bytesOf(app))
        const form = (files: Parameters<typeof chartForm>[0]) =>
          write(place, '/api/charts', { method: 'POST', body: chartForm(files), headers: { 'content-type': FORM } })
        assert.equal((await form({ chart: bytesOf(signed), prov: wrong })).status, 400)
        assert.equal((await read(place, '/charts/matrix-signed-1.0.0.tgz', 'writeTo')).status, 404)
        await saved(await form({ chart: bytesOf(signed) }))
        assert.equal((await read(place, '/charts/matrix-signed-1.0.0.tgz.prov', 'writeTo')).status, 404)
        await saved(await form({ chart: bytesOf(signed), prov }))
        await saved(await write(place, '/api/prov', { method: 'POST', body: prov }))
      },
    },
    {
      name: 'stores a chart whose version has leading zeros where helm cm-push sends it',
      run: async (place) => {
        const { origin, pathname } = new URL(place.writeTo)
        const url = `${origin}/api${pathname.replace(/^\/$/, '')}/charts`
        const headers = { authorization: place.authorization, 'content-type': FORM }
        await saved(await place.send(url, { method: 'POST', body: chartForm({ chart: bytesOf(dated) }), headers }))
        const { status } = await read(place, '/charts/matrix-dated-25.08.0.tgz', 'writeTo')
        assert.equal(status, 200)
      },
    },
    {
      name: 'stores a chart under an address that names it',
      run: async (place) => {
        await saved(await write(place, '/matrix-named-v2.0.0.tgz', { method: 'PUT', body: bytesOf(named) }))
        const wrong = await write(place, '/matrix-named-v2.0.1.tgz', { method: 'PUT', body: bytesOf(named) })
        assert.equal(wrong.status, 400)
      },
    },
    {
      name: 'receives a chart as an OCI artifact, whose tag has "_" in place of "+"',
      run: async (place) => {
        const manifest = await pushBlobs(place, pushed)
        const wrong = await put(place, pushed.name, '1.0.1', manifest)
        assert.equal(wrong.status, 400)
        assert.match(await wrong.text(), /MANIFEST_INVALID/)
        assert.equal((await put(place, pushed.name, tagOf(pushed), manifest)).status, 201)
        assert.equal((await put(place, pushed.name, tagOf(pushed), manifest)).status, 201)
      },
    },
    {
      name: 'refuses an OCI push of other bytes for a version, and of anything else than a chart',
      run: async (place) => {
        const other = chart(app, [{ name: 'matrix-app/more', content: 'more' }])
        const conflict = await put(place, app.name, app.version, await pushBlobs(place, app, other))
        assert.equal(conflict.status, 409, await conflict.text())
        const image = JSON.parse((await pushBlobs(place, app)).toString())
        image.config.mediaType = 'application/vnd.oci.image.config.v1+json'
        const refused = await put(place, app.name, 'latest', Buffer.from(JSON.stringify(image)))
        assert.equal(refused.status, 400)
        assert.match(await refused.text(), /for Helm charts/)
        const folder = await write(place, `/v2/team/${app.name}/blobs/uploads/`, { method: 'POST' })
        assert.equal(folder.status, 400)
      },
    },
    {
      name: 'stores a signature beside its chart',
      run: async (place) => {
        const { config } = JSON.parse((await pushBlobs(place, pushed)).toString())
        const signed = await read(place, `/v2/${pushed.name}/manifests/${tagOf(pushed)}`, 'writeTo')
        const digest = signed.headers.get('docker-content-digest') ?? ''
        const subject = { mediaType: MANIFEST, digest, size: (await signed.arrayBuffer()).byteLength }
        const type = 'application/vnd.example.signature'
        const signature = { schemaVersion: 2, config: { ...config, mediaType: type }, layers: [], subject }
        const bytes = Buffer.from(JSON.stringify(signature))
        assert.equal((await put(place, pushed.name, sha256(bytes), bytes)).status, 201)
        const referrers = await read(place, `/v2/${pushed.name}/referrers/${digest}`, 'writeTo')
        assert.match(await referrers.text(), new RegExp(type))
      },
    },
    {
      name: 'refuses what is no chart, and stores nothing',
      run: async (place) => {
        const twice = { ...app, name: 'matrix-bad', more: 'name: matrix-worse\n' }
        for (const body of ['', 'no archive', bytesOf(app).subarray(0, 100), chart(twice)]) {
          const reply = await post(place, body)
          assert.equal(reply.status, 400)
          assert.match(await reply.text(), /^\{"error":"/)
        }
        assert.equal((await read(place, '/api/charts/matrix-bad', 'writeTo')).status, 404)
      },
    },
    {
      name: 'removes a chart from both views, and accepts only its old bytes again',
      run: async (place) => {
        const path = '/api/charts/matrix-gone/1.0.0'
        for (const removal of [path, '/v2/matrix-gone/manifests/1.0.0']) {
          await saved(await post(place, bytesOf(gone)))
          assert.ok((await write(place, removal, { method: 'DELETE' })).ok)
          for (const absent of [path, '/v2/matrix-gone/manifests/1.0.0', '/charts/matrix-gone-1.0.0.tgz'])
            assert.equal((await read(place, absent, 'writeTo')).status, 404, absent)
        }
        assert.equal((await write(place, path, { method: 'DELETE' })).status, 404)
        assert.equal((await post(place, chart({ ...gone, more: 'description: other\n' }))).status, 409)
      },
    },
    {
      name: 'refuses to write without credentials',
      run: async (place) => {
        for (const [method, path] of [
          ['POST', '/api/charts'],
          ['POST', '/api/prov'],
          ['PUT', '/matrix-app-1.10.0.tgz'],
          ['DELETE', '/api/charts/matrix-app/1.10.0'],
        ] as const) {
          const reply = await place.send(place.writeTo + path, { method, body: bytesOf(app) })
          assert.equal(reply.status, 401, path)
          assert.match(reply.headers.get('www-authenticate') ?? '', /^Basic /)
        }
      },
    },
  ],
  reads: [
    {
      name: 'lists all charts in index.yaml, the newest version first',
      isIndexed: true,
      run: async (place) => {
        await untilDespiteErrors(async () => Object.values(await entries(place)).flat().length === LISTED.length)
        const found = await entries(place)
        assert.deepEqual(
          Object.values(found)
            .flat()
            .map(({ name, version }) => `${name} ${version}`)
            .sort(),
          LISTED.map(({ name, version }) => `${name} ${version}`).sort(),
        )
        const [newest, before] = found[app.name] ?? []
        assert.deepEqual([newest?.version, before?.version], [app.version, older.version])
        assert.equal(newest?.appVersion, '1.10', 'texts stay as they were written')
        for (const draft of LISTED) {
          const entry = found[draft.name]?.find(({ version }) => version === draft.version)
          assert.equal(entry?.digest, hash(bytesOf(draft)))
          const reply = await read(place, `/${entry?.urls[0]}`)
          assert.ok(Buffer.from(await reply.arrayBuffer()).equals(bytesOf(draft)))
        }
      },
    },
    {
      name: 'replies 304 for an unchanged index',
      hosted: true,
      isIndexed: true,
      run: async (place) => {
        const reply = await read(place, '/index.yaml')
        assert.match(reply.headers.get('cache-control') ?? '', /no-cache/)
        const etag = reply.headers.get('etag') ?? ''
        assert.equal((await read(place, '/index.yaml', 'readFrom', { 'if-none-match': etag })).status, 304)
      },
    },
    {
      name: 'serves an archive and its provenance file by their names',
      run: async (place) => {
        const path = '/charts/matrix-signed-1.0.0.tgz'
        const archive = await read(place, path)
        assert.match(archive.headers.get('cache-control') ?? '', /immutable/)
        assert.ok(Buffer.from(await archive.arrayBuffer()).equals(bytesOf(signed)))
        assert.equal(await (await read(place, `${path}.prov`)).text(), provenance(signed, bytesOf(signed)))
        assert.equal((await read(place, '/matrix-named-v2.0.0.tgz')).status, 200)
      },
    },
    {
      name: 'has no archive of a version that does not exist',
      hosted: true,
      run: async (place) => assert.equal((await read(place, '/matrix-named-v3.0.0.tgz')).status, 404),
    },
    {
      name: 'describes charts as ChartMuseum does',
      run: async (place) => {
        const versions = (await (await read(place, '/api/charts/matrix-app')).json()) as Listed[]
        assert.deepEqual(
          versions.map(({ version }) => version),
          [app.version, older.version],
        )
        const one = (await (await read(place, '/api/charts/matrix-app/1.9.0')).json()) as Listed
        assert.equal(one.digest, hash(bytesOf(older)))
        assert.equal((await read(place, '/api/charts/matrix-app/0.0.1')).status, 404)
      },
    },
    {
      name: 'lists its charts page by page',
      hosted: true,
      run: async (place) => {
        const names = async (query: string) =>
          Object.keys((await (await read(place, `/api/charts${query}`)).json()) as object)
        assert.deepEqual(await names(''), [
          'matrix-app',
          'matrix-dated',
          'matrix-named',
          'matrix-pushed',
          'matrix-signed',
        ])
        assert.deepEqual(await names('?offset=1&limit=2'), ['matrix-dated', 'matrix-named'])
      },
    },
    {
      name: 'serves every chart as an OCI artifact, however it was uploaded',
      hosted: true,
      run: async (place) => {
        for (const draft of LISTED) {
          const reply = await read(place, `/v2/${draft.name}/manifests/${tagOf(draft)}`)
          assert.equal(reply.status, 200)
          assert.equal(reply.headers.get('content-type'), MANIFEST)
          const { config, layers } = (await reply.json()) as {
            config: { digest: string }
            layers: { mediaType: string; digest: string }[]
          }
          assert.ok(layers.some(({ mediaType, digest }) => mediaType === LAYER && digest === sha256(bytesOf(draft))))
          const { version } = (await (await read(place, `/v2/${draft.name}/blobs/${config.digest}`)).json()) as Listed
          assert.equal(version, draft.version)
        }
        const host = new URL(place.readFrom).pathname.startsWith('/repository/')
          ? place.readFrom.replace('/repository/', '/v2/')
          : `${place.readFrom}/v2`
        const { tags } = (await (await place.send(`${host}/matrix-app/tags/list`, authorized(place))).json()) as {
          tags: string[]
        }
        assert.deepEqual(tags, ['1.10.0', '1.9.0'])
      },
    },
  ],
  refusals: [
    {
      name: 'refuses a chart for the time being',
      run: async (place) => {
        const reply = await post(place, chart({ name: 'matrix-later', version: '1.0.0' }))
        assert.equal(reply.status, 503)
        assert.ok(reply.headers.get('retry-after'))
        assert.equal((await read(place, '/charts/matrix-later-1.0.0.tgz')).status, 404)
      },
    },
  ],
}

interface Listed {
  name: string
  version: string
  appVersion?: string
  digest: string
  urls: string[]
}

async function entries(place: Place): Promise<Record<string, Listed[]>> {
  const reply = await read(place, '/index.yaml')
  assert.equal(reply.status, 200, await reply.clone().text())
  const index = (await reply.json()) as { apiVersion: string; entries: Record<string, Listed[]> }
  assert.equal(index.apiVersion, 'v1')
  return index.entries
}

function bytesOf(draft: ChartDraft): Buffer {
  return archives.get(draft as typeof gone) ?? assert.fail(`there is no chart ${draft.name}`)
}

function tagOf({ version }: ChartDraft): string {
  return version.replaceAll('+', '_')
}

function post(place: Place, body: string | Uint8Array): Promise<Response> {
  return write(place, '/api/charts', { method: 'POST', body })
}

function write(place: Place, path: string, init: SendOptions): Promise<Response> {
  return place.send(place.writeTo + path, { ...init, ...authorized(place, init.headers) })
}

function authorized(place: Place, headers: Record<string, string> = {}): { headers: Record<string, string> } {
  return { headers: { authorization: place.authorization, ...headers } }
}

async function saved(reply: Response): Promise<void> {
  const text = await reply.text()
  assert.equal(reply.status, 201, text)
  assert.equal((JSON.parse(text) as { saved?: boolean }).saved, true)
}

/** Uploads the blobs of a chart, and returns its manifest. */
async function pushBlobs(place: Place, draft: ChartDraft, archive = bytesOf(draft)): Promise<Buffer> {
  const config = Buffer.from(JSON.stringify({ name: draft.name, version: draft.version, apiVersion: 'v2' }))
  for (const blob of [config, archive]) {
    const path = `/v2/${draft.name}/blobs/uploads/?digest=${sha256(blob)}`
    assert.equal((await write(place, path, { method: 'POST', body: blob })).status, 201)
  }
  const layers = [{ mediaType: LAYER, digest: sha256(archive), size: archive.length }]
  const described = { mediaType: CONFIG, digest: sha256(config), size: config.length }
  return Buffer.from(JSON.stringify({ schemaVersion: 2, config: described, layers }))
}

function put(place: Place, name: string, reference: string, body: Buffer): Promise<Response> {
  const headers = { 'content-type': MANIFEST }
  return write(place, `/v2/${name}/manifests/${reference}`, { method: 'PUT', body, headers })
}

function sha256(bytes: Uint8Array): string {
  return `sha256:${hash(bytes)}`
}

function hash(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
