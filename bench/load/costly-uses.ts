/**
 * Uses of the registry whose cost comes after the upload: when an image is examined, an index is written, or a page is shown. Each use is a
 * series of requests to the repositories of test/support/costly-requests.ts, and is made before the clock starts.
 */
import { many } from '../../test/support/costly-requests.js'
import { publishDocument } from '../../test/support/npm-package.js'
import { digestOf, IMAGE } from '../../test/support/oci-registry.js'
import { rpmPackage, type TagDraft } from '../../test/support/rpm-package.js'
import { type Entry, tgz } from '../../test/support/tar-writer.js'

export interface CostlyUse {
  what: string
  /** `copy` tells apart the uses that run at once. */
  requests(copy: number): UseRequest[]
}

export interface UseRequest {
  method: 'GET' | 'PUT' | 'POST'
  path: string
  body?: Buffer
  type?: string
  /** What the answer must say, besides having a status below 400. */
  says?: RegExp
}

const APK = 'lib/apk/db/installed'
const apkDatabase = (packages: number): string => many(packages, (at) => `P:p${at}\nV:1\n\n`).join('')

export const COSTLY_USES: readonly CostlyUse[] = [
  {
    what: 'an image that names a layer with 190,000 packages 500 times',
    requests: (copy) => image(`repeated-${copy}`, [{ name: APK, content: apkDatabase(190_000) }], /50,000/, 500),
  },
  {
    what: 'an image with a package database of 10 million empty paragraphs',
    requests: (copy) => image(`empty-${copy}`, [{ name: APK, content: 'a\n\n'.repeat(10_500_000) }], /limit/),
  },
  {
    what: 'an image with 49,500 packages',
    requests: (copy) => image(`full-${copy}`, [{ name: APK, content: apkDatabase(49_500) }], /p49499/),
  },
  {
    what: 'an RPM package with 99,000 dependencies',
    requests(copy) {
      const names = many(99_000, (at) => `d${at}`)
      return rpm(`needy-${copy}`, [
        [1049, names],
        [1048, names.map(() => 0)],
        [1050, names.map(() => '')],
      ])
    },
  },
  {
    what: 'an RPM package with 499,000 files',
    requests(copy) {
      const names = many(499_000, (at) => `f${at}`)
      return rpm(`wide-${copy}`, [
        [1117, names],
        [1116, names.map(() => 0)],
        [1118, ['/usr/bin/']],
      ])
    },
  },
  {
    what: 'an npm package with 300 versions of 50 kB',
    requests(copy) {
      const config = Object.fromEntries(many(5000, (at) => [`k${at}`, 1]))
      const publish = (at: number): UseRequest => ({
        method: 'PUT',
        path: '/repository/costly-npm/heavy',
        body: Buffer.from(JSON.stringify(publishDocument({ name: 'heavy', version: `1.${copy}.${at}`, config }))),
        type: 'application/json',
      })
      const reads = ['/repository/costly-npm/heavy', '/browse/costly-npm/package/heavy']
      return [...many(38, publish), ...reads.map((path) => ({ method: 'GET' as const, path }))]
    },
  },
]

/** An image of an application as they usually are, with a quarter of its packages from Debian and the others from npm. */
export function applicationImage(name: string, packages: number): UseRequest[] {
  const paragraph = (at: number) =>
    `Package: lib${at}\nStatus: install ok installed\nVersion: 1.2.${at}-1\nArchitecture: amd64\n\n`
  const manifest = (at: number): Entry => ({
    name: `app/node_modules/package-${at}/package.json`,
    content: JSON.stringify({ name: `package-${at}`, version: '1.0.0', license: 'MIT' }),
  })
  const status = { name: 'var/lib/dpkg/status', content: many(packages / 4, paragraph).join('') }
  return image(name, [status, ...many((packages * 3) / 4, manifest)], /pkg:npm\/package-7@/)
}

/** Pushes an image with one layer, and asks for its SBOM. */
function image(name: string, files: Entry[], says: RegExp, mentions = 1): UseRequest[] {
  // A layer is read only once, so each image gets its own.
  const layer = tgz([{ name: 'name', content: name }, ...files])
  const config = Buffer.from('{}')
  const descriptor = (bytes: Buffer, kind: string) => ({
    mediaType: `application/vnd.oci.image.${kind}`,
    digest: digestOf(bytes),
    size: bytes.length,
  })
  const manifest = {
    schemaVersion: 2,
    config: descriptor(config, 'config.v1+json'),
    layers: Array(mentions).fill(descriptor(layer, 'layer.v1.tar+gzip')),
  }
  const base = `/v2/costly-oci/${name}`
  return [
    ...[config, layer].map((body) => ({
      method: 'POST' as const,
      path: `${base}/blobs/uploads/?digest=${digestOf(body)}`,
      body,
    })),
    { method: 'PUT', path: `${base}/manifests/1`, body: Buffer.from(JSON.stringify(manifest)), type: IMAGE },
    { method: 'GET', path: `/api/v1/repositories/costly-oci/version/sbom?package=${name}&version=1`, says },
  ]
}

/** Uploads a package, and reads the index and the package's page. */
function rpm(name: string, tags: TagDraft[]): UseRequest[] {
  return [
    { method: 'PUT', path: '/repository/costly-rpm/upload', body: rpmPackage({ name, tags }) },
    { method: 'GET', path: '/repository/costly-rpm/repodata/repomd.xml' },
    { method: 'GET', path: `/browse/costly-rpm/package/${name}` },
  ]
}

/** Sends the requests one after another. Throws unless each answer is the expected one. */
export async function sendUse(requests: readonly UseRequest[], url: string, authorization: string): Promise<void> {
  for (const { method, path, body, type = 'application/octet-stream', says } of requests) {
    const headers = { authorization, ...(body && { 'content-type': type }) }
    const reply = await fetch(url + path, { method, headers, body: body ?? null })
    const said = await reply.text()
    if (!reply.ok || says?.test(said) === false) throw new Error(`${path}: ${reply.status} ${said.slice(0, 500)}`)
  }
}
