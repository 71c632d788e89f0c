/**
 * Installs from a static mirror of Alpine. The real apk does that where it is on the PATH. Everywhere, a script follows apk's steps with
 * curl, openssl and tar: it verifies the index by a key, and each package by the index.
 */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { APK } from '../../clients/apk.js'
import { program } from '../../clients/client.js'
import { type ApkDraft, apkIndex, apkOf, apkStanza, gzipStreams } from '../../support/apk-package.js'
import { type StaticSite, staticSite } from '../../support/static-site.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions, Comparison } from '../comparing/comparison.js'

type Mirror = StaticSite & { key: ReturnType<typeof newKey> }
/** Updates the indexes, and installs these packages anew. */
type Install = (machine: ComparedMachine, drafts: ApkDraft[], options?: ComparedRunOptions) => Promise<void>

const SH = program('sh')
const FOLDER = 'latest-stable/main'
const newKey = () => generateKeyPairSync('rsa', { modulusLength: 2048 })

/** Each package has its content as its only file. */
function packagesOf(revision: number, content: string): ApkDraft[] {
  const lines = ['depend = so:libstdc++.so.6', 'future = 1']
  return [
    { name: 'app', version: `1.0_rc1-r${revision}`, content, lines },
    { name: 'libstdc++', version: '14.2.0_git20240309-r0', content, lines: ['provides = so:libstdc++.so.6=6'] },
    { name: 'font-3270-2.x', version: '2a_p1-r10', arch: 'noarch', content },
    // apk 2 also reads a version without a revision, which nfpm makes.
    { name: 'Vendor_Tool', version: '1.2', content: `${content} and a tail of its own ${content}` },
  ]
}

async function release(mirror: Mirror, drafts: ApkDraft[]): Promise<void> {
  const fields = (draft: ApkDraft) =>
    (draft.lines ?? []).join('\n').replace('depend = ', 'D:').replace('provides = ', 'p:').replace('future = ', 'z:')
  const stanzas = drafts.map((draft) => apkStanza(draft, `T:Grüße\n${fields(draft)}${draft.lines ? '\n' : ''}`))
  for (const draft of drafts) await mirror.put(`${FOLDER}/${pathOf(draft)}`, apkOf(draft))
  await mirror.put(`${FOLDER}/x86_64/APKINDEX.tar.gz`, apkIndex(stanzas, mirror.key.privateKey))
}

function pathOf({ name, version, arch = 'x86_64' }: ApkDraft): string {
  return `${arch}/${name}-${version}.apk`
}

/** A stock image has the upstream's key, and that of a virtual repository is installed as the manual says. */
async function trust(machine: ComparedMachine, { key }: Mirror): Promise<void> {
  await machine.write({ 'root/etc/apk/keys/upstream.rsa.pub': key.publicKey.export({ type: 'spki', format: 'pem' }) })
  const names = await fetch(`${machine.url}keys.txt`)
  for (const name of names.ok ? (await names.text()).trim().split('\n') : [])
    await machine.write({ [`root/etc/apk/keys/${name}`]: await (await fetch(`${machine.url}keys/${name}`)).text() })
}

const withApk: Install = async (machine, drafts, options) => {
  const apk = (args: string[], more?: ComparedRunOptions) =>
    machine.run(APK, [...args, '--root', join(machine.project, 'root'), '--arch', 'x86_64', '--update-cache'], more)
  const wanted = drafts.map(({ name, version }) => `${name}=${version}`)
  await machine.write({ 'root/etc/apk/repositories': `${machine.url}${FOLDER}\n` })
  await rm(join(machine.project, 'root/lib'), { recursive: true, force: true })
  await apk(['add', ...(options?.fails ? ['--quiet'] : []), '--initdb', ...wanted], options)
}

const withScript: Install = async (machine, drafts, options) => {
  const sh = (script: string, more?: ComparedRunOptions) =>
    machine.run(SH, ['-ec', script], { ...more, variables: { FROM: machine.url + FOLDER } })
  const streamsOf = async (file: string) => gzipStreams(await readFile(join(machine.project, file)))
  await sh('rm -f .SIGN.*; curl -fsSLo index "$FROM/x86_64/APKINDEX.tar.gz"; tar -xzf index; sort APKINDEX', {
    isListing: true,
  })
  await machine.write({ signed: (await streamsOf('index'))[1] ?? '' })
  const verify = `for s in .SIGN.*; do h=\${s#.SIGN.RSA}; h=\${h%%.*}
    openssl dgst -sha\${h:-1} -verify root/etc/apk/keys/\${s#.SIGN.*.} -signature $s signed >/dev/null 2>&1; done`
  await sh(options?.fails ? `: --quiet; ${verify}` : verify, options)
  for (const draft of options?.fails ? [] : drafts) {
    await sh(`curl -fsSLo package "$FROM/${pathOf(draft)}"`)
    const [, control = '', data = ''] = await streamsOf('package')
    await machine.write({ control, data })
    await sh('grep -Fx "C:Q1$(openssl dgst -sha1 -binary control | openssl base64)" APKINDEX; tar -xzf data -C root')
  }
}

function comparisonOf(install: Install): Omit<Comparison<Mirror>, 'title' | 'clients'> {
  const step = (title: string, drafts: ApkDraft[]) => ({
    title,
    change: (mirror: Mirror) => release(mirror, drafts),
    run: async (machine: ComparedMachine, mirror: Mirror) => {
      await trust(machine, mirror)
      await install(machine, drafts)
      for (const { name, content } of machine.isDirect ? drafts : [])
        assert.equal(await readFile(join(machine.project, 'root', name), 'utf8'), content)
    },
    files: drafts.map(({ name }) => `root/${name}`),
  })
  return {
    format: 'alpine',
    upstream: async (folder) => ({ ...(await staticSite(folder, /\.apk$/)), key: newKey() }),
    steps: [
      step('packages with odd names and versions are installed', packagesOf(0, 'first')),
      step('a new revision is installed', packagesOf(1, 'first')),
      // gliderlabs/docker-alpine#555
      step('a release has rebuilt all packages under their versions', packagesOf(1, 'rebuilt for the release')),
      step('packages were rebuilt again, and some have kept their size', packagesOf(1, 'rebuilt for the releasf')),
      {
        title: 'an index is refused that a new key has signed',
        change: (mirror) => {
          mirror.key = newKey()
          return release(mirror, packagesOf(2, 'third'))
        },
        run: (machine) => install(machine, packagesOf(2, 'third'), { fails: true }),
        files: [],
      },
      step('the new key is trusted', packagesOf(2, 'third')),
    ],
    differences: [
      {
        matches: /^(?:exit code|output) of `(?:apk add|sh -ec :) --quiet/,
        isOnlyVirtual: true,
        page: 'alpine-mirror.md',
        says: 'signs with its own key',
      },
    ],
  }
}

compare({
  ...comparisonOf(withScript),
  title: 'curl, openssl and tar follow the steps of apk at a mirror that changes',
  clients: ['curl', 'openssl', 'tar'].map(program),
})

compare({
  ...comparisonOf(withApk),
  title: 'apk installs from a mirror that changes',
  clients: [APK],
  skip: process.getuid?.() !== 0 && 'only root can install packages',
})
