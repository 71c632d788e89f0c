/** skopeo, crane and oras read from Docker's real registry. Ollama pulls from an imitation of its own registry. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, program } from '../../clients/client.js'
import { OLLAMA, startOllama, weightsOf } from '../../clients/oci-ollama.js'
import { startServer } from '../../import/verifying.js'
import { type Descriptor, digestOf, IMAGE, INDEX } from '../../support/oci-registry.js'
import { freePort } from '../../support/ports.js'
import { tgz } from '../../support/tar-writer.js'
import { bytes, scriptedUpstream, status } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'

const [DISTRIBUTION, SKOPEO, CRANE, ORAS] = [
  program('docker-registry'),
  program('skopeo'),
  built('crane'),
  built('oras'),
]
const DOCKER = 'application/vnd.docker.'
const DOCKER_IMAGE = `${DOCKER}distribution.manifest.v2+json`
const ODD_NAMES = ['a/blobs', 'a/manifests/b', 'a/tags/list', 'a/referrers/b', 'v2/x__y.z--0', 'mirror/all']
const LONG_TAG = `_${'A.b-'.repeat(31)}end`

/** What stands before an image's name. */
function registryOf(machine: ComparedMachine): string {
  const { host, pathname } = new URL(machine.url)
  const registry = host + pathname.replace('/repository', '').slice(0, -1)
  machine.mask(registry, '<registry>')
  machine.mask(registry.replace(host, `${host}/v2`), '<registry>/v2')
  return registry
}

async function dockerRegistry(folder: string) {
  const host = `127.0.0.1:${await freePort()}`
  const url = `http://${host}/`
  const storage = { filesystem: { rootdirectory: join(folder, 'storage') }, delete: { enabled: true } }
  const settings = { version: 0.1, storage, http: { addr: host }, validation: { disabled: true } }
  await writeFile(join(folder, 'config.yml'), JSON.stringify(settings))
  const stop = await startServer([DISTRIBUTION.name, 'serve', join(folder, 'config.yml')], url, join(folder, 'log'))
  const send = async (method: string, path: string, body?: Uint8Array, type = 'application/octet-stream') => {
    const reply = await fetch(new URL(path, `${url}v2/`), {
      method,
      body: body ?? null,
      headers: { 'content-type': type },
    })
    assert.ok(reply.ok, await reply.text())
    return reply
  }
  const blob = async (name: string, body: Buffer, mediaType: string): Promise<Descriptor> => {
    const { headers } = await send('POST', `${name}/blobs/uploads/`)
    await send('PUT', `${headers.get('location')}&digest=${digestOf(body)}`, body)
    return { mediaType, digest: digestOf(body), size: body.length }
  }
  const manifest = async (name: string, tag: string | undefined, mediaType: string, fields: object) => {
    const body = Buffer.from(JSON.stringify({ schemaVersion: 2, ...fields }, undefined, 3))
    await send('PUT', `${name}/manifests/${tag ?? digestOf(body)}`, body, mediaType)
    return { mediaType, digest: digestOf(body), size: body.length }
  }
  const image = async (name: string, tag: string | undefined, content: string, mediaType = IMAGE) => {
    const [configType, layerType] =
      mediaType === IMAGE
        ? ['application/vnd.oci.image.config.v1+json', 'application/vnd.oci.image.layer.v1.tar+gzip']
        : [`${DOCKER}container.image.v1+json`, `${DOCKER}image.rootfs.diff.tar.gzip`]
    const config = await blob(name, Buffer.from('{"architecture":"amd64","os":"linux"}'), configType)
    const layer = await blob(name, tgz([{ name: 'file', content }]), layerType)
    return manifest(name, tag, mediaType, { mediaType, config, layers: [layer, layer], unknownField: true })
  }
  return { url, send, blob, manifest, image, close: async () => void (await stop()) }
}

type DockerRegistry = Awaited<ReturnType<typeof dockerRegistry>>

async function fill({ blob, manifest, image }: DockerRegistry): Promise<void> {
  const on = (os: string, architecture: string, one: Descriptor) => ({ ...one, platform: { os, architecture } })
  for (const [tag, list, type] of [
    ['1.0', INDEX, IMAGE],
    ['docker', `${DOCKER}distribution.manifest.list.v2+json`, DOCKER_IMAGE],
  ] as const) {
    const manifests = [
      on('linux', 'amd64', await image('team/app', undefined, 'amd64', type)),
      on('linux', 'arm64', await image('team/app', undefined, 'arm64', type)),
      on('unknown', 'unknown', await image('team/app', undefined, 'attestation', type)),
    ]
    // Early versions of the specification left the media type out of an index.
    await manifest('team/app', tag, list, { ...(list !== INDEX && { mediaType: list }), manifests })
  }
  const subject = await image('team/app', 'stable', 'first')
  await image('team/app', LONG_TAG, 'long')
  for (const name of ODD_NAMES) await image(name, 'list', name)

  const config = await blob('team/app', Buffer.from('{}'), 'application/vnd.oci.empty.v1+json')
  const empty = await blob('team/app', Buffer.alloc(0), 'text/plain')
  const about = { artifactType: 'application/vnd.example.bom', annotations: { 'example.note': 'äö <&>' } }
  const bom = await manifest('team/app', undefined, IMAGE, {
    mediaType: IMAGE,
    ...about,
    config,
    layers: [empty],
    subject,
  })
  const referrers = { mediaType: INDEX, manifests: [{ ...bom, ...about }] }
  await manifest('team/app', subject.digest.replace(':', '-'), INDEX, referrers)
  await manifest('team/app', 'no-layers', IMAGE, { config })
  await manifest('team/app', 'untyped', IMAGE, { config, layers: [{ digest: config.digest, size: config.size }] })
}

const crane = (machine: ComparedMachine, command: string, image: string, fails?: true) =>
  machine.run(CRANE, [command, `${registryOf(machine)}/${image}`], { isListing: true, ...(fails && { fails }) })
const copy = (machine: ComparedMachine, image: string, folder: string) =>
  machine.run(SKOPEO, [
    'copy',
    '--all',
    '--src-tls-verify=false',
    `docker://${registryOf(machine)}/${image}`,
    `dir:${folder}`,
  ])

/** This registry lists tags in the order of its file system, which differs from run to run. */
async function listTags(machine: ComparedMachine, name: string): Promise<void> {
  const { stdout } = await machine.run(CRANE, ['ls', `${registryOf(machine)}/${name}`])
  await machine.write({ [`tags/${encodeURIComponent(name)}`]: stdout.split('\n').sort().join('\n') })
}

compare<DockerRegistry>({
  format: 'oci',
  title: 'skopeo, crane and oras read from Docker’s registry',
  clients: [DISTRIBUTION, SKOPEO, CRANE, ORAS],
  upstream: dockerRegistry,
  steps: [
    {
      title: 'images for several platforms, in OCI’s form and in Docker’s',
      change: fill,
      run: async (machine) => {
        await copy(machine, 'team/app:1.0', 'oci')
        await copy(machine, 'team/app:docker', 'docker')
        await listTags(machine, 'team/app')
      },
      files: ['oci', 'docker', 'tags'],
    },
    {
      title: 'names that look like routes, and the longest tag',
      run: async (machine) => {
        for (const name of ODD_NAMES) await crane(machine, 'config', `${name}:list`)
        for (const name of ODD_NAMES) await listTags(machine, name)
        await crane(machine, 'digest', `team/app:${LONG_TAG}`)
      },
      files: ['tags'],
    },
    {
      title: 'manifests that Cairn would refuse in a push',
      run: async (machine) => {
        for (const tag of ['no-layers', 'untyped']) await crane(machine, 'manifest', `team/app:${tag}`)
      },
      files: [],
    },
    {
      title: 'a referrer with an empty file, from a registry that keeps referrers under a tag',
      run: async (machine) => {
        const image = `${registryOf(machine)}/team/app:stable`
        await machine.run(ORAS, ['discover', '--plain-http', '--format', 'json', image], { isListing: true })
        await machine.run(ORAS, ['copy', '--recursive', '--from-plain-http', '--to-oci-layout', image, 'layout'])
      },
      files: ['layout/blobs'],
    },
    {
      title: 'a rebuild moves a tag, and a release adds one',
      change: async ({ image }) => {
        await image('team/app', 'stable', 'second')
        await image('team/app', '2.0', 'third')
      },
      run: async (machine) => {
        await copy(machine, 'team/app:stable', 'stable')
        await listTags(machine, 'team/app')
      },
      files: ['stable', 'tags'],
    },
    {
      title: 'a tag moves back, and a tag that nobody has pulled is deleted',
      change: async ({ image, send }) => {
        await image('team/app', 'stable', 'first')
        await send('DELETE', `team/app/manifests/${(await image('team/app', '2.0', 'third')).digest}`)
      },
      run: async (machine) => {
        await crane(machine, 'digest', 'team/app:stable')
        await listTags(machine, 'team/app')
        await crane(machine, 'manifest', 'team/app:2.0', true)
      },
      files: ['tags'],
    },
    {
      title: 'an image that has been pulled is deleted',
      change: async ({ image, send }) =>
        void (await send('DELETE', `a/blobs/manifests/${(await image('a/blobs', 'list', 'a/blobs')).digest}`)),
      run: async (machine) => void (await crane(machine, 'config', 'a/blobs:list', true)),
      files: [],
    },
  ],
  differences: [
    {
      matches: /^output of `crane manifest <registry>\/team\/app:2.0`: [-+] Error: .* MANIFEST_UNKNOWN: /,
      page: 'oci.md',
      says: "Error messages have Cairn's own words",
    },
    {
      matches: /^(?:exit code|output) of `crane config <registry>\/a\/blobs:list`: (?:1 → 0|- Error: |- $|\+ \{)/,
      page: 'oci.md',
      says: 'stays available after the upstream has deleted it',
    },
  ],
})

/**
 * According to its users' reports, this registry has neither /v2/ nor lists of tags, fails when it is asked for a manifest by digest, and
 * sends manifests as plain text without a digest or a length. Files are at another host.
 */
async function modelRegistry() {
  const storage = await scriptedUpstream(status(404), '127.0.0.3')
  const registry = await scriptedUpstream((request, response) =>
    response.writeHead(request.url?.includes('/manifests/sha256:') ? 500 : 404).end('404 page not found'),
  )
  const publish = (spellings: string[], weights: string) => {
    const blob = (mediaType: string, body: Buffer) => {
      const digest = digestOf(body)
      storage.answer(`/${digest}?signed=1`, bytes(body))
      const redirect = status(307, { location: `${storage.url}${digest}?signed=1` })
      for (const name of spellings) registry.answer(`/v2/${name}/blobs/${digest}`, redirect)
      return { mediaType, digest, size: body.length }
    }
    const config = blob(`${DOCKER}container.image.v1+json`, Buffer.from('{"model_format":"gguf"}'))
    const layers = [
      { ...blob('application/vnd.ollama.image.model', weightsOf(weights)), from: '/home/ann/moss.gguf' },
      blob('application/vnd.ollama.image.template', Buffer.from('{{ .Prompt }}')),
    ]
    const manifest = JSON.stringify({ schemaVersion: 2, mediaType: DOCKER_IMAGE, config, layers })
    for (const name of spellings)
      registry.answer(`/v2/${name}/manifests/Q4_K_M`, (_, response) =>
        response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' }).end(manifest),
      )
  }
  const close = async () => void (await Promise.all([registry.close(), storage.close()]))
  return { url: registry.url, hosts: ['127.0.0.3'], publish, close }
}

async function pullModel(machine: ComparedMachine, model: string): Promise<void> {
  const name = `${registryOf(machine)}${machine.isDirect ? '/library' : ''}/${model}:Q4_K_M`
  const { variables, stop } = await startOllama(machine.home)
  try {
    await machine.run(OLLAMA, ['pull', '--insecure', name], { variables })
    await machine.run(OLLAMA, ['cp', name, 'pulled'], { variables })
    await machine.run(OLLAMA, ['rm', name], { variables })
  } finally {
    await stop()
  }
}

const MODELS = ['../home/.ollama/models/blobs', '../home/.ollama/models/manifests']

compare<Awaited<ReturnType<typeof modelRegistry>>>({
  format: 'oci',
  title: 'Ollama pulls models',
  clients: [OLLAMA],
  upstream: modelRegistry,
  remote: () => ({ settings: { short_names: 'library' } }),
  virtual: { settings: { short_names: 'library' } },
  steps: [
    {
      title: 'a model of the library',
      change: ({ publish }) => publish(['library/moss3.1'], 'first'),
      run: (machine) => pullModel(machine, 'moss3.1'),
      files: MODELS,
    },
    {
      title: 'the tag gets new weights',
      change: ({ publish }) => publish(['library/moss3.1'], 'second'),
      run: (machine) => pullModel(machine, 'moss3.1'),
      files: MODELS,
    },
    {
      title: 'a name with capital letters',
      change: ({ publish }) => publish(['library/Fern-GGUF', 'library/fern-gguf'], 'third'),
      run: (machine) => pullModel(machine, 'Fern-GGUF'),
      files: MODELS,
    },
  ],
})
