/** dnf installs packages that rpmbuild made, from repositories that createrepo_c wrote with the options that vendors use. */
import assert from 'node:assert/strict'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { newHome, program, succeeds } from '../../clients/client.js'
import { GPG, type GpgKey, gpgKey } from '../../support/gpg-key.js'
import { type StaticSite, staticSite } from '../../support/static-site.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

type Vendor = StaticSite & { key: GpgKey }

const [DNF, RPMBUILD, CREATEREPO, MODIFYREPO] = [
  program('dnf'),
  program('rpmbuild'),
  program('createrepo_c'),
  program('modifyrepo_c'),
]
const INSTALLED = ['root/usr/share/compared']

/** The package of each repository by its folder, and the options of createrepo_c. */
const REPOSITORIES: Record<string, [name: string, ...options: string[]]> = {
  '': ['libstdc++', '--groupfile', '../comps.xml'],
  'el/9.4/x86_64/': ['Old_Style', '--simple-md-filenames', '--checksum', 'sha1', '--no-database'],
  // sonatype/nexus-public#392 is about zstd, which this createrepo_c lacks.
  'xz/': ['packed', '--general-compress-type', 'xz', '--checksum', 'sha512'],
  'bz2/': ['ancient', '--general-compress-type', 'bz2'],
  // rpm-software-management/dnf-plugins-core#457: Amazon Linux keeps its packages above its repositories.
  'core/guid/x86_64/': ['above', '--location-prefix', '../../../blobstore/'],
  // sonatype/nexus-public#147
  'pages/': ['elsewhere', '--baseurl', 'URLreleases/'],
}
const FOLDERS: Record<string, string> = { above: 'blobstore/', elsewhere: 'releases/' }
const NAMES = Object.values(REPOSITORIES).map(([name]) => name)
const COMPS = `<comps><group><id>tools</id><name>Tools</name><uservisible>true</uservisible>
<packagelist><packagereq type="mandatory">libstdc++</packagereq></packagelist></group></comps>`
const UPDATES = `<updates><update from="vendor" status="stable" type="security" version="1"><id>VSA-1</id><title>Mended</title>
<issued date="2026-12-01 00:00:00"/><severity>Important</severity><pkglist><collection>
<package name="libstdc++" version="1.1~rc1^git2" release="1.el9+x" epoch="2" arch="noarch"/></collection></pkglist></update></updates>`

/** Replaces every package, and signs the new indexes. */
async function release(vendor: Vendor, version: string, content: string): Promise<void> {
  const home = await newHome(join(vendor.folder, '..'))
  const tool = (client: typeof DNF, ...args: string[]) => succeeds(client, args, { cwd: home, home })
  const head = `Name: all\nEpoch: 2\nVersion: ${version}\nRelease: 1.el9+x\nSummary: Grüße & <co>\nLicense: MIT\nBuildArch: noarch\n%description\n`
  const parts = NAMES.map(
    (name) =>
      `%package -n ${name}\nSummary: ${name}\n%description -n ${name}\n%files -n ${name}\n/usr/share/compared/${name}\n`,
  )
  const install = `%install\nmkdir -p %{buildroot}/usr/share/compared\nfor name in ${NAMES.join(' ')}; do printf ${content} >%{buildroot}/usr/share/compared/$name; done\n`
  await vendor.put('../all.spec', head + parts.join('') + install)
  await vendor.put('../comps.xml', COMPS)
  await vendor.put('../updateinfo.xml', UPDATES)
  await tool(RPMBUILD, '-bb', '--define', `_topdir ${home}`, '--define', '__os_install_post %{nil}', '../all.spec')
  const built = await readdir(join(home, 'RPMS/noarch'))
  for (const [folder, [name, ...options]] of Object.entries(REPOSITORIES)) {
    const file = built.find((one) => one.startsWith(`${name}-`)) ?? assert.fail(name)
    const packages = FOLDERS[name] ?? folder
    await vendor.put(packages + file, await readFile(join(home, 'RPMS/noarch', file)))
    const repodata = join(vendor.folder, folder, 'repodata')
    await vendor.put(`${folder}repodata/repomd.xml`, '')
    await rm(repodata, { recursive: true })
    const given = options.map((option) => option.replace('URL', vendor.url))
    const places = ['--outputdir', join(vendor.folder, folder), join(vendor.folder, packages)]
    await tool(CREATEREPO, '--workers', '1', '--includepkg', file, ...given, ...places)
    if (folder === '') await tool(MODIFYREPO, '../updateinfo.xml', repodata)
    const repomd = await readFile(join(repodata, 'repomd.xml'), 'utf8')
    await vendor.put(`${folder}repodata/repomd.xml.asc`, await vendor.key.sign(repomd, '--detach-sign'))
    await vendor.put(`${folder}repodata/repomd.xml.key`, vendor.key.publicKey)
  }
}

async function dnf(machine: ComparedMachine, line: string, options: ComparedRunOptions = {}): Promise<string> {
  const { url, home, project } = machine
  const folders = ['cachedir', 'persistdir', 'logdir', 'reposdir', 'varsdir'].map((name) => `${name}=${home}/${name}`)
  const sources = Object.keys(REPOSITORIES).map(
    (folder, at) =>
      `[r${at}]\nname=r${at}\nbaseurl=${url}${folder}\ngpgcheck=0\nrepo_gpgcheck=1\ngpgkey=${url}${folder}repodata/repomd.xml.key`,
  )
  const main = ['[main]', ...folders, 'plugins=0', 'skip_if_unavailable=0', 'retries=1']
  await machine.write({ 'dnf.conf': [...main, ...sources, ''].join('\n') })
  const args = [...line.split(' '), '-qy', '-c', 'dnf.conf', '--releasever=9', `--installroot=${project}/root`]
  return (await machine.run(DNF, args, options)).stdout
}

async function assertInstalled({ project, isDirect }: ComparedMachine, content: string): Promise<void> {
  for (const name of isDirect ? NAMES : [])
    assert.equal(await readFile(join(project, INSTALLED[0] ?? '', name), 'utf8'), content, name)
}

compare<Vendor>({
  format: 'rpm',
  title: 'dnf installs from signed repositories in odd layouts that change',
  clients: [DNF, RPMBUILD, CREATEREPO, MODIFYREPO, GPG],
  skip: process.getuid?.() !== 0 && 'only root can install packages',
  upstream: async (folder) => {
    const site = await staticSite(join(folder, 'www'), /\.rpm$/)
    const close = async () => void (await Promise.all([site.close(), vendor.key.close()]))
    const vendor: Vendor = { ...site, key: await gpgKey(folder), close }
    await release(vendor, '1.0', 'first')
    return vendor
  },
  steps: [
    {
      title: 'dnf installs a group, a package by one of its files, and packages by their names',
      run: async (machine) => {
        await dnf(
          machine,
          `install @tools /usr/share/compared/packed ${NAMES.slice(1).join(' ').replace(' packed', '')}`,
        )
        await dnf(machine, 'repoquery --info', { isListing: true })
        await assertInstalled(machine, 'first')
      },
      files: INSTALLED,
    },
    {
      title: 'dnf finds the advisory of a release, and upgrades',
      change: (vendor) => release(vendor, '1.1~rc1^git2', 'second'),
      run: async (machine) => {
        assert.match(await dnf(machine, 'updateinfo list --refresh', { isListing: true }), /VSA-1/)
        await dnf(machine, 'upgrade')
        await dnf(machine, 'install packed-2:1.0', { fails: true })
        await assertInstalled(machine, 'second')
      },
      files: INSTALLED,
    },
    {
      title: 'dnf installs packages that were rebuilt under the same version',
      change: (vendor) => release(vendor, '1.1~rc1^git2', 'rebuilt'),
      run: async (machine) => {
        await dnf(machine, `reinstall --refresh ${NAMES.join(' ')}`)
        await assertInstalled(machine, 'rebuilt')
      },
      files: INSTALLED,
    },
    {
      title: 'a new machine installs from indexes that a new key has signed',
      isOnNewMachine: true,
      change: async (vendor) => {
        await vendor.key.close()
        vendor.key = await gpgKey(join(vendor.folder, '..'))
        await release(vendor, '2.0', 'third')
      },
      run: async (machine) => {
        await dnf(machine, `install ${NAMES.join(' ')}`)
        await assertInstalled(machine, 'third')
      },
      files: INSTALLED,
    },
  ],
})
