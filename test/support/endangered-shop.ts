/**
 * A registry on a bad day. The images `shop/web` have malware and log4j inside, and are pushed as multi-platform pipelines do it: a tag for
 * each platform, and then an index. Its npm packages have advisories of every severity. The primary must read images.
 */
import { affected, archiveOf, imported, osv, rated, wholeEcosystems } from '../advisories/osv.js'
import type { StagedFleet } from '../releases/staged-fleet.js'
import { until } from './fleet.js'
import { digestOf, IMAGE, INDEX } from './oci-registry.js'
import { type Entry, tgz } from './tar-writer.js'
import { zip } from './zip-writer.js'

export const LOG4J = 'org.apache.logging.log4j:log4j-core'

const LOG4J_JAR: Entry = {
  name: 'app/lib/log4j-core-2.14.1.jar',
  content: zip([
    { name: 'META-INF/maven/org.apache.logging.log4j/log4j-core/pom.properties', content: 'version=2.14.1\n' },
  ]),
}
const DEBIAN: Entry[] = [
  { name: 'var/lib/dpkg/status', content: 'Package: zlib1g\nStatus: install ok installed\nVersion: 1.2-1\n' },
  { name: 'usr/lib/os-release', content: 'ID=debian\nVERSION_ID="12"\n' },
]

export function npmFolder(name: string, version: string): Entry {
  return { name: `app/node_modules/${name}/package.json`, content: JSON.stringify({ name, version }) }
}

/** Returns the descriptor of the manifest. Without a tag, it is pushed under its digest. */
export async function pushImage(
  staged: StagedFleet,
  { key, name, tag, architecture = 'amd64' }: { key: string; name: string; tag?: string; architecture?: string },
  files: Entry[],
) {
  const store = async (bytes: Buffer, type: string) => {
    await staged.send('POST', `${key}/v2/${name}/blobs/uploads/?digest=${digestOf(bytes)}`, bytes)
    return { mediaType: `application/vnd.oci.image.${type}`, digest: digestOf(bytes), size: bytes.length }
  }
  const platform = { os: 'linux', architecture }
  const config = await store(Buffer.from(JSON.stringify({ ...platform, author: tag })), 'config.v1+json')
  const layers = [await store(tgz(files), 'layer.v1.tar+gzip')]
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: IMAGE, config, layers }))
  await staged.send('PUT', `${key}/v2/${name}/manifests/${tag ?? digestOf(manifest)}`, manifest)
  return { mediaType: IMAGE, digest: digestOf(manifest), size: manifest.length, platform }
}

export async function fillEndangeredShop(staged: StagedFleet): Promise<void> {
  const { fleet } = staged
  const create = (key: string, format: string, isPublic = true) =>
    fleet.api('POST', '/api/v1/repositories', { key, format, is_public: isPublic })
  await create('images', 'oci')
  await create('npm-local', 'npm')
  await create('payroll', 'npm', false)
  await create('files', 'generic')

  const web = { key: 'images', name: 'shop/web' }
  const infected = [npmFolder('vary', '1.1.2'), LOG4J_JAR]
  const manifests = []
  for (const architecture of ['amd64', 'arm64'])
    manifests.push(await pushImage(staged, { ...web, tag: `1.0-${architecture}`, architecture }, infected))
  const index = JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests })
  await staged.send('PUT', 'images/v2/shop/web/manifests/1.0', index)
  await pushImage(staged, web, infected)
  await pushImage(staged, { ...web, tag: '1.1' }, [npmFolder('vary', '1.1.3'), LOG4J_JAR])
  await pushImage(staged, { key: 'images', name: 'shop/base', tag: '12' }, DEBIAN)
  await pushImage(staged, { key: 'images', name: 'shop/static', tag: '1' }, [npmFolder('vary', '1.1.3')])

  const severities = { basket: 'HIGH', checkout: 'MODERATE', coupons: 'LOW', wishlist: undefined }
  for (const name of [...Object.keys(severities), 'catalogue']) await staged.npm('npm-local', name, '1.0.0')
  await staged.npm('npm-local', 'basket', '1.1.0')
  await staged.npm('payroll', 'log4j-salaries', '1.0.0')
  await staged.send('PUT', 'files/notes.txt', 'No database names plain files')
  await imported(
    fleet,
    'osv',
    archiveOf([
      ...wholeEcosystems('npm', 'Maven'),
      osv('MAL-2026-1', affected('npm', 'vary', '', { versions: ['1.1.2'] })),
      osv('GHSA-jfh8-c2jp-5v3q', affected('Maven', LOG4J, 'introduced:2.0 fixed:2.15.0'), rated('CRITICAL')),
      osv('TEST-salaries', affected('npm', 'log4j-salaries', 'introduced:0'), rated('HIGH')),
      osv('TEST-basket-old', affected('npm', 'basket', 'introduced:0 fixed:1.1.0'), rated('LOW')),
      ...Object.entries(severities).map(([name, severity]) =>
        osv(`TEST-${name}`, affected('npm', name, 'introduced:0'), severity ? rated(severity) : {}),
      ),
    ]),
  )
  await until(async () => {
    const unread = ['images', 'npm-local', 'payroll', 'files'].map((key) =>
      fleet.api('GET', `/api/v1/protection/unread?repository=${key}`),
    )
    return !/not been read yet|"has_more":true/.test(JSON.stringify(await Promise.all(unread)))
  })
}
