/** The Terraform script: curl publishes archives, and clients read them by the registry protocols, with a token only for the documents. */
import assert from 'node:assert/strict'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { moduleTgz, providerPath, providerZip, unpacked } from '../../support/terraform.js'
import { type Place, read, type Script } from '../script.js'

const [PROVIDER, MODULE] = ['acme/widget', 'acme/network/aws']
const PLATFORMS = ['darwin_arm64', 'linux_amd64']
const LINUX = providerZip(PROVIDER, 'linux_amd64')
const WRAPPED = moduleTgz(undefined, 'network-1.0.0')

export const terraformScript: Script = {
  format: 'terraform',
  madeFiles: /_packed\./,
  upstream: '/',
  writes: [
    {
      name: 'publishes a provider one platform at a time, and removes one of them',
      run: async (place) => {
        for (const platform of [...PLATFORMS, 'plan9_arm']) {
          const path = `${providerPath(PROVIDER, '1.0.0', platform)}?protocols=6.0`
          assert.equal((await send(place, 'PUT', path, providerZip(PROVIDER, platform))).status, 201)
        }
        assert.equal((await send(place, 'DELETE', providerPath(PROVIDER, '1.0.0', 'plan9_arm'))).status, 204)
      },
    },
    {
      name: 'publishes a module, accepts the same bytes again, and refuses others',
      run: async (place) => {
        const statuses: number[] = []
        for (const body of [WRAPPED, WRAPPED, moduleTgz()])
          statuses.push((await send(place, 'PUT', `/${MODULE}/1.0.0.tar.gz`, body)).status)
        assert.deepEqual(statuses, [201, 200, 409])
      },
    },
  ],
  reads: [
    {
      name: 'lists the versions of a provider with their protocols and platforms',
      run: async (place) => {
        const platforms = [
          { os: 'darwin', arch: 'arm64' },
          { os: 'linux', arch: 'amd64' },
        ]
        assert.deepEqual(await document(place, `/v1/providers/${PROVIDER}/versions`), {
          versions: [{ version: '1.0.0', protocols: ['6.0'], platforms }],
        })
      },
    },
    {
      name: 'serves a provider with the signed checksums of all its platforms',
      run: async (place) => {
        const told = await document(place, `/v1/providers/${PROVIDER}/1.0.0/download/linux/amd64`)
        assert.deepEqual([told.shasum, await download(place, told.download_url)], [sha256(LINUX), LINUX])
        const lines = PLATFORMS.map(
          (one) => `${sha256(providerZip(PROVIDER, one))}  terraform-provider-widget_1.0.0_${one}.zip\n`,
        )
        assert.equal((await download(place, told.shasums_url)).toString(), lines.join(''))
        const [, keyId = assert.fail()] = /"key_id":"(\w{16})"/.exec(JSON.stringify(told.signing_keys)) ?? []
        assert.ok((await download(place, told.shasums_signature_url)).includes(Buffer.from(keyId, 'hex')))
      },
    },
    {
      name: 'serves a module without the folder that it was wrapped in',
      run: async (place) => {
        assert.deepEqual(await document(place, `/v1/modules/${MODULE}/versions`), {
          modules: [{ versions: [{ version: '1.0.0' }] }],
        })
        const location = String((await document(place, `/v1/modules/${MODULE}/1.0.0/download`)).location)
        assert.doesNotMatch(location, /gz\/\//)
        assert.deepEqual(Object.keys(await unpacked(await download(place, location))), [
          'main.tf',
          'modules/part/main.tf',
        ])
      },
    },
    {
      name: 'serves a provider as a network mirror',
      hosted: true,
      run: async (place) => {
        const folder = `/providers/registry.example/${PROVIDER}`
        assert.deepEqual(await document(place, `${folder}/index.json`), { versions: { '1.0.0': {} } })
        const archives = (await document(place, `${folder}/1.0.0.json`)).archives as Record<string, { url: string }>
        assert.deepEqual(await download(place, archives.linux_amd64?.url), LINUX)
      },
    },
  ],
  refusals: [
    {
      name: 'refuses to publish for the time being',
      run: async (place) => {
        const reply = await send(place, 'PUT', `/${MODULE}/2.0.0.tar.gz`, WRAPPED)
        assert.equal(reply.status, 503)
        assert.ok(reply.headers.get('retry-after'))
        assert.equal((await read(place, `/${MODULE}/2.0.0.tar.gz`)).status, 404)
      },
    },
  ],
}

function send(place: Place, method: string, path: string, body?: Buffer): Promise<Response> {
  return place.send(place.writeTo + path, {
    method,
    headers: { authorization: place.authorization },
    ...(body && { body }),
  })
}

async function document(place: Place, path: string): Promise<Record<string, unknown>> {
  const reply = await read(place, path)
  assert.equal(reply.status, 200, await reply.clone().text())
  return (await reply.json()) as Record<string, unknown>
}

async function download(place: Place, url: unknown): Promise<Buffer> {
  const reply = await place.send(String(url))
  assert.equal(reply.status, 200)
  return Buffer.from(await reply.arrayBuffer())
}
