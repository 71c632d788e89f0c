/**
 * How soon the SBOM of an image is there: while its layers have to be read, and afterwards. The first time is mostly that of
 * unpacking, so it grows with the bytes of an image and not with its packages.
 */
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { amount } from '../../protocol/runtime/amount.js'
import { built } from '../../test/clients/client.js'
import { digestOf, IMAGE } from '../../test/support/oci-registry.js'
import { type Entry, tar } from '../../test/support/tar-writer.js'
import type { Bench, Context, Row } from '../bench.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { get } from '../rig/rest.js'
import { median } from '../statistics.js'

export const sbom: Bench = { name: 'sbom', title: 'the SBOM of an image', run }

const [OF_DEBIAN, OF_NPM] = [100, 300]
const PACKAGES = OF_DEBIAN + OF_NPM
const LIBRARY_BYTES = 1024 * 1024
const SCRIPTS = 20

interface BenchImage {
  manifest: Buffer
  blobs: Buffer[]
}

async function run({ rig, quick }: Context): Promise<Row[]> {
  // Otherwise the primary might read a layer before it is asked.
  const cairn = await startCairn(rig, { nodes: 0, env: { CAIRN_READ_IMAGES: 'no' } })
  const layers = [tar(await debianFiles()), tar(await npmFiles())].map((plain) => ({ plain, packed: gzipSync(plain) }))
  const [syft] = built('syft').command ?? []
  const ms = { first: [] as number[], again: [] as number[], syft: [] as number[] }
  for (let i = 0; i < (quick ? 1 : 5); i++) {
    const image = imageOf(layers, i)
    await push(cairn, image, `v${i}`)
    for (const times of [ms.first, ms.again]) times.push(await timed(() => sbomOf(cairn, `v${i}`)))
    if (syft) ms.syft.push(await timeSyft(syft, image, cairn.dir))
  }
  const what = `the SBOM of an image with ${PACKAGES} packages`
  const unpacked = amount(layers.reduce((sum, { plain }) => sum + plain.length, 0))
  const notes = [`Its two layers unpack to ${unpacked}.`]
  const ratios = ms.syft.map((theirs, i) => (ms.first[i] ?? 0) / theirs)
  return [
    { what, value: median(ms.first), unit: 'ms', must: { be: 'at most', value: 2000 }, raw: { ms: ms.first }, notes },
    { what: `${what}, from the store`, value: median(ms.again), unit: 'ms', raw: { ms: ms.again }, notes: [] },
    syft
      ? {
          what: `${what} ÷ syft`,
          value: median(ratios),
          unit: 'x',
          raw: { 'syft, ms': ms.syft },
          notes: ['syft reads the image from a folder.'],
        }
      : { what: `${what} ÷ syft`, skipped: 'syft is not installed; `.ci/clients syft` does that' },
  ]
}

/** Each library is a part of Node itself, so that it is packed like machine code. */
async function debianFiles(): Promise<Entry[]> {
  const code = await readFile(process.execPath)
  const names = Array.from({ length: OF_DEBIAN }, (_, i) => `lib${i}`)
  const status = names.map(
    (name) => `Package: ${name}\nStatus: install ok installed\nArchitecture: amd64\nVersion: 1.0-1\n`,
  )
  const libraries = names.map((name, i) => {
    const start = (i * LIBRARY_BYTES) % Math.max(1, code.length - LIBRARY_BYTES)
    return {
      name: `usr/lib/${name}.so`,
      content: Buffer.concat([code.subarray(0, 4096), code.subarray(start, start + LIBRARY_BYTES)]),
    }
  })
  const system = { name: 'etc/os-release', content: 'ID=debian\nVERSION_ID="12"\n' }
  return [system, { name: 'var/lib/dpkg/status', content: status.join('\n') }, ...libraries]
}

async function npmFiles(): Promise<Entry[]> {
  const script = await readFile(new URL(import.meta.url))
  return Array.from({ length: OF_NPM }, (_, i) => `package-${i}`).flatMap((name) => [
    {
      name: `app/node_modules/${name}/package.json`,
      content: JSON.stringify({ name, version: '1.0.0', license: 'MIT' }),
    },
    ...Array.from({ length: SCRIPTS }, (_, i) => ({ name: `app/node_modules/${name}/${i}.js`, content: script })),
  ])
}

/** A further gzip member before each layer gives it a new digest. */
function imageOf(layers: { plain: Buffer; packed: Buffer }[], round: number): BenchImage {
  const mark = tar([{ name: 'round', content: String(round) }], Buffer.alloc(0))
  const blobs = layers.map(({ packed }) => Buffer.concat([gzipSync(mark), packed]))
  const rootfs = { type: 'layers', diff_ids: layers.map(({ plain }) => digestOf(Buffer.concat([mark, plain]))) }
  const config = Buffer.from(JSON.stringify({ os: 'linux', architecture: 'amd64', rootfs }))
  const manifest = {
    schemaVersion: 2,
    mediaType: IMAGE,
    config: described('application/vnd.oci.image.config.v1+json', config),
    layers: blobs.map((bytes) => described('application/vnd.oci.image.layer.v1.tar+gzip', bytes)),
  }
  return { manifest: Buffer.from(JSON.stringify(manifest)), blobs: [config, ...blobs] }
}

function described(mediaType: string, bytes: Buffer): object {
  return { mediaType, digest: digestOf(bytes), size: bytes.length }
}

async function push({ rest }: Cairn, { manifest, blobs }: BenchImage, tag: string): Promise<void> {
  for (const bytes of blobs)
    await rest.send('POST', `/v2/oci-local/app/blobs/uploads/?digest=${digestOf(bytes)}`, bytes)
  await rest.send('PUT', `/v2/oci-local/app/manifests/${tag}`, manifest, IMAGE)
}

async function sbomOf({ primary, rest: { authorization } }: Cairn, tag: string): Promise<string> {
  const url = `${primary}/api/v1/repositories/oci-local/version/sbom?package=app&version=${tag}`
  return String((await get(url, { authorization })).body)
}

async function timeSyft(syft: string, { manifest, blobs }: BenchImage, dir: string): Promise<number> {
  const layout = await mkdtemp(join(dir, 'layout-'))
  await mkdir(join(layout, 'blobs/sha256'), { recursive: true })
  for (const bytes of [manifest, ...blobs]) await writeFile(join(layout, 'blobs', ...digestOf(bytes).split(':')), bytes)
  await writeFile(join(layout, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}')
  await writeFile(
    join(layout, 'index.json'),
    JSON.stringify({ schemaVersion: 2, manifests: [described(IMAGE, manifest)] }),
  )
  const options = { env: { HOME: dir, TMPDIR: dir, SYFT_CHECK_FOR_APP_UPDATE: 'false' }, maxBuffer: 256 * 1024 * 1024 }
  const args = [`oci-dir:${layout}`, '-q', '-o', 'cyclonedx-json']
  const ms = await timed(async () => (await promisify(execFile)(syft, args, options)).stdout)
  await rm(layout, { recursive: true })
  return ms
}

/** Throws unless the SBOM has all packages. */
async function timed(sbom: () => Promise<string>): Promise<number> {
  const startMs = performance.now()
  const text = await sbom()
  const ms = performance.now() - startMs
  const found = text.match(/"purl":"pkg:(?:deb|npm)\//g)?.length
  if (found !== PACKAGES) throw new Error(`an SBOM has ${found} of ${PACKAGES} packages`)
  return ms
}
