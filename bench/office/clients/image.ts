/**
 * `crane pull`. The images are not recorded from a public registry. They are built here like the distroless ones, with the files of one
 * Debian package in each layer, and the replay serves them as a plain registry.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built } from '../../../test/clients/client.js'
import { digestOf } from '../../../test/support/oci-registry.js'
import { runs } from '../../projects/project.js'
import { imageOf, MANIFEST } from '../../rig/image-registry.js'
import { filledOnce } from '../../rig/inputs.js'
import { recordingOf } from '../replay/recording.js'
import type { BuildClient } from './client.js'

const BASE = 'base-files tzdata libc6 libssl3 zlib1g'
const NAME = 'app'

export const image: BuildClient = {
  name: 'image',
  format: 'docker',
  program: built('crane'),
  projects: [
    {
      name: 'python',
      dependencies: `${BASE} libexpat1 libpython3.11-minimal libpython3.11-stdlib python3.11-minimal`,
      added: 'libsqlite3-0',
    },
    { name: 'nginx', dependencies: `${BASE} libcrypt1 libpcre2-8-0 nginx-common nginx`, added: 'busybox' },
  ],
  results: /^pulled\/blobs\//,
  provide: async ({ made }, dependencies, kept) => {
    const layers: Buffer[] = []
    for (const name of dependencies) layers.push(await layerOf(name, kept))
    const { manifest, blobs } = imageOf(layers)
    const serve = (path: string, body: Buffer, type: string): void => {
      const headers = { 'content-type': type, 'docker-content-digest': digestOf(body) }
      made.set(`/v2/${NAME}/${path}`, recordingOf(body, headers))
    }
    made.set('/v2/', recordingOf(Buffer.from('{}'), { 'content-type': 'application/json' }))
    for (const reference of [tagOf(dependencies), digestOf(manifest)])
      serve(`manifests/${reference}`, manifest, MANIFEST)
    for (const blob of blobs) serve(`blobs/${digestOf(blob)}`, blob, 'application/octet-stream')
  },
  build: ({ dependencies, registry, authority, run }) => {
    const repository = registry.replace(/^https?:\/\//, '').replace('/repository/', '/')
    return run(['pull', '--format=oci', `${repository}/${NAME}:${tagOf(dependencies)}`, 'pulled'], {
      SSL_CERT_FILE: authority,
    })
  },
}

/** No two images have the same package on top. */
function tagOf(dependencies: readonly string[]): string {
  return dependencies.at(-1) ?? 'latest'
}

async function layerOf(name: string, kept: string): Promise<Buffer> {
  const folder = await filledOnce(join(kept, name), async (cwd) => {
    await runs('apt-get', ['download', name], { cwd })
    await runs('dpkg-deb', ['--extract', ...(await readdir(cwd)), 'root'], { cwd })
    await runs('tar', ['-czf', 'layer.tgz', '--sort=name', '-C', 'root', '.'], { cwd })
  })
  return readFile(join(folder, 'layer.tgz'))
}
