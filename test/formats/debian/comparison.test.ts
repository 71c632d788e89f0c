/** apt installs from an archive with signed suites and with the flat repositories of vendors. The pool lies at a CDN. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { program } from '../../clients/client.js'
import { GPG, type GpgKey, gpgKey } from '../../support/gpg-key.js'
import { type StaticSite, staticSite } from '../../support/static-site.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedStep } from '../comparing/comparison.js'
import { APT_CACHE, APT_GET, apt, configureApt, trustKey } from './apt.js'
import { type ArchivedDeb, pool, writeSuite } from './archive.js'

type Archive = StaticSite & { key: GpgKey }

const PAGE = 'debian-mirror.md'
const INSTALLED = ['root/usr/share/doc', 'root/var/lib/dpkg/status']
const MAIN = 'deb URL stable main'
const FIELDS = ['Origin: Vendor', 'Label: Vendor Tools', 'Version: 12.1', 'Architectures: amd64', 'Components: main']
const sum = (hash: string, text: string) => createHash(hash).update(text).digest('hex')

const app = (version: string, content = version): ArchivedDeb => ({
  package: 'app',
  version,
  content,
  more: `Depends: libstdc++6 (>= 1:1.0~), mailer, docs\nDescription-md5: ${sum('md5', 'a package\n')}\nX-Future: a\n b\n`,
  at: `pool/main/a/app/app_${version}_amd64.deb`,
})
const LIBRARIES: ArchivedDeb[] = [
  // sonatype/nexus-public#448: the folder is named after the source.
  { package: 'libstdc++6', version: '1:1.0~rc1+dfsg-2', at: 'pool/main/g/gcc/libstdc++6_1.0~rc1+dfsg-2_amd64.deb' },
  { package: 'exim', version: '2:4', more: 'Provides: mailer\n', at: 'pool/main/e/exim/exim_2%3a4_amd64.deb' },
  { package: 'docs', architecture: 'all', content: 'Grüße', at: 'dists/stable/main/binary-amd64/Docs 1.0.deb' },
]
const SOURCE = {
  'app_1.0.orig.tar.gz': 'sources',
  'app_1.0.orig.tar.gz.asc': 'signature',
  'app_1.0.orig-extra+x.tar.xz': 'more sources',
  'app_1.0-1.dsc': 'Source: app',
}

async function writeStable(archive: Archive, debs: ArchivedDeb[], more: string[] = []): Promise<void> {
  const files = Object.entries(SOURCE)
  for (const [name, text] of files) await archive.put(`pool/main/a/app/${name}`, text)
  const sums = files.map(([name, text]) => ` ${sum('sha256', text)} ${text.length} ${name}\n`).join('')
  await archive.put('key.asc', archive.key.publicKey)
  await writeSuite(archive, archive.key, {
    folder: 'dists/stable/',
    fields: [...FIELDS, 'Suite: stable', 'Codename: bookworm', 'Acquire-By-Hash: yes', ...more],
    lists: {
      'main/binary-amd64/Packages.xz': `${await pool(archive, [...debs, ...LIBRARIES])}Package: broken\nVersion: x y\n`,
      'main/source/Sources.gz': `Package: app\nBinary: app\nVersion: 1.0-1\nDirectory: pool/main/a/app\nChecksums-Sha256:\n${sums}`,
      // artifact-keeper/artifact-keeper#810
      'main/i18n/Translation-en.xz': `Package: app\nDescription-md5: ${sum('md5', 'a package\n')}\nDescription-en: translated\n`,
    },
  })
}

/** The sources of vendors, each with one package. */
async function writeVendors(archive: Archive, version: string, content = version): Promise<void> {
  const listOf = (name: string, at: string, base = '') =>
    pool(archive, [{ package: name, version, content, at: at.replace('FILE', `${name}_${version}_amd64.deb`) }], base)
  const write = (folder: string, lists: Record<string, string>, more: object = { fields: ['Origin: Other'] }) =>
    writeSuite(archive, archive.key, { folder, lists, ...more })
  await write('', { 'Packages.gz': await listOf('at-root', './FILE') })
  await write('obs/home:/me/', { Packages: await listOf('in-obs', './amd64/FILE', 'obs/home:/me') })
  await write('binary/', { 'Packages.bz2': await listOf('in-folder', 'binary/FILE') })
  await write('gpu/22.04/', { 'Packages.gz': await listOf('above', '../shared/FILE', 'gpu/22.04') })
  await write('bare/', { 'Packages.gz': await listOf('bare', './FILE', 'bare') }, {})
  const fields = ['Suite: stable', 'Components: updates/main', 'Architectures: amd64']
  const lists = { 'main/binary-amd64/Packages.bz2': await listOf('patched', 'pool/updates/FILE') }
  await write('dists/stable/updates/', lists, { fields, isDetached: true })
}

const VENDORS = [
  'deb URL ./',
  'deb URL/obs/home:/me/ /',
  'deb URL binary/',
  'deb URL/gpu/22.04 ./',
  'deb [trusted=yes] URL/bare ./',
  'deb URL stable/updates main',
]
const VENDORS_PACKAGES = 'at-root in-obs in-folder above bare patched'

async function assertInstalled({ project, isDirect }: ComparedMachine, name: string, content: string): Promise<void> {
  if (isDirect) assert.equal(await readFile(join(project, 'root/usr/share/doc', name), 'utf8'), content)
}

async function openArchive(folder: string): Promise<Archive> {
  const site = await staticSite(join(folder, 'www'), /^\/pool\//)
  const close = async () => void (await Promise.all([site.close(), archive.key.close()]))
  const archive: Archive = { ...site, key: await gpgKey(folder), close }
  await writeStable(archive, [app('1.0-1')])
  await writeVendors(archive, '1')
  await writeSuite(archive, archive.key, {
    folder: 'dists/stable-backports/',
    fields: [...FIELDS, 'Suite: stable-backports', 'Codename: bookworm-backports', 'NotAutomatic: yes'],
    lists: { 'main/binary-amd64/Packages.gz': await pool(archive, [app('9.0~bpo-1')]) },
  })
  return archive
}

const SHARED = {
  format: 'debian',
  clients: [APT_GET, APT_CACHE, GPG, program('xz'), program('bzip2')],
  skip: process.getuid?.() !== 0 && 'only root can install packages',
  upstream: openArchive,
}

// pulp/pulp_deb#449
const PINNING: ComparedStep<Archive> = {
  title: 'pins by origin and by codename choose the version',
  isOnNewMachine: true,
  run: async (machine) => {
    const pin = 'Package: app\nPin: release o=Vendor,l=Vendor Tools,n=bookworm-backports,v=12*\nPin-Priority: 900\n'
    await configureApt(machine, [MAIN, 'deb URL stable-backports main'], pin)
    await trustKey(machine)
    await apt(machine, 'apt-get update')
    await apt(machine, 'apt-cache show --no-all-versions app', { isListing: true })
  },
  files: [],
}

compare<Archive>({
  ...SHARED,
  title: 'apt installs from suites and flat repositories that change',
  steps: [
    {
      title: 'apt installs packages with odd names and paths, and downloads sources and translations',
      run: async (machine) => {
        await configureApt(machine, [MAIN, 'deb-src URL stable main', 'deb URL stable-backports main', ...VENDORS])
        await trustKey(machine)
        await apt(machine, 'apt-get update')
        await apt(machine, 'apt-cache dumpavail', { isListing: true })
        assert.match((await apt(machine, 'apt-cache show app', { isListing: true })).stdout, /translated/)
        await apt(machine, `apt-get install --yes app ${VENDORS_PACKAGES}`)
        await apt(machine, 'apt-get source --download-only app=1.0-1')
        await assertInstalled(machine, 'app', '1.0-1')
      },
      files: [...INSTALLED, ...Object.keys(SOURCE)],
    },
    {
      title: 'apt upgrades to a release in every source',
      change: async (archive) => {
        await writeStable(archive, [app('1.1-1')])
        await writeVendors(archive, '2')
      },
      run: async (machine) => {
        await apt(machine, 'apt-get update')
        await apt(machine, 'apt-get upgrade --yes')
        await apt(machine, 'apt-get install --yes app=1.0-1', { fails: true })
        for (const name of VENDORS_PACKAGES.split(' ')) await assertInstalled(machine, name, '2')
      },
      files: INSTALLED,
    },
    {
      title: 'apt installs packages that were rebuilt under the same version',
      change: async (archive) => {
        await writeStable(archive, [app('1.1-1', 'rebuilt')])
        await writeVendors(archive, '2', 'rebuilt')
      },
      run: async (machine) => {
        await apt(machine, 'apt-get clean')
        await apt(machine, 'apt-get update')
        await apt(machine, `apt-get install --yes --reinstall app ${VENDORS_PACKAGES}`)
        await assertInstalled(machine, 'app', 'rebuilt')
      },
      files: INSTALLED,
    },
    PINNING,
    {
      title: 'apt refuses a new key until it has fetched it',
      change: async (archive) => {
        await archive.key.close()
        archive.key = await gpgKey(join(archive.folder, '..'))
        await writeStable(archive, [app('1.2-1')])
      },
      run: async (machine) => {
        await machine.write({ 'root/etc/apt/sources.list': `${MAIN.replace('URL', machine.url)}\n` })
        await apt(machine, 'apt-get update --quiet', { fails: true })
        await trustKey(machine)
        await apt(machine, 'apt-get update')
        await apt(machine, 'apt-get install --yes app=1.2-1')
        await assertInstalled(machine, 'app', '1.2-1')
      },
      files: INSTALLED,
    },
    {
      title: 'apt refuses a Release file that has expired',
      change: (archive) =>
        writeStable(archive, [app('1.2-1')], [`Valid-Until: ${new Date(Date.now() - 60_000).toUTCString()}`]),
      run: async (machine) =>
        void (await apt(machine, 'apt-get update --no-list-cleanup', { fails: true, unsteady: /since [^)]*/g })),
      files: [],
    },
  ],
  differences: [
    { matches: /^(?:exit code|output) of `apt-get update --quiet`/, page: PAGE, says: 'signs with its own key' },
    { matches: /^(?:exit code|output) of `apt-get update --no-list-cleanup`/, page: PAGE, says: '`Valid-Until`' },
    { matches: /^output of `apt-cache show --no-all-versions app`/, page: PAGE, says: '`Origin` is `Cairn`' },
  ].map((difference) => ({ ...difference, isOnlyVirtual: true as const })),
})

compare<Archive>({
  ...SHARED,
  title: 'apt reads a virtual repository that has the fields of the upstream’s Release files',
  virtual: { settings: { release_fields: 'upstream' } },
  steps: [PINNING],
})
