/** The entries of packages that rpmbuild made, compared with those that createrepo_c writes for the same packages. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { LISTS, type ListName, writeEntry } from '../../formats/rpm/lists.js'
import { RpmReader } from '../../formats/rpm/reader.js'
import { parseXml, type XmlNode } from '../../formats/text/xml.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { missing, newHome, program, succeeds } from './client.js'

const rpmbuild = program('rpmbuild')
const createrepo = program('createrepo_c')

const SPEC = `
Name: hello-cairn
Epoch: 2
Version: 1.5~rc1
Release: 3.el9
Summary: A package & its <tags>
License: MIT AND Apache-2.0
URL: https://cairn.example/?a=b&c
Group: Tools
Vendor: Cairn
BuildArch: noarch
BuildRequires: bash
Requires: bash >= 4, /bin/sh, /etc/hello.conf, greeting
Requires(post): coreutils
Provides: greeting = 1.5, greeting(x)
Conflicts: hello-old < 1:1.0-1
Obsoletes: hello-older <= 1
Recommends: hello-docs
Suggests: hello-extra > 3
Supplements: shell
Enhances: (a and b)
%description
Says "hello" to 世界 & others.
  In two lines.
%package libs
Summary: No files, no changes
%description libs
%install
mkdir -p %{buildroot}/usr/bin %{buildroot}/etc %{buildroot}/usr/share/hello
echo 'echo hello' > %{buildroot}/usr/bin/hello-cairn
chmod 755 %{buildroot}/usr/bin/hello-cairn
echo x > %{buildroot}/etc/hello.conf
echo x > "%{buildroot}/usr/share/hello/a <b> & c"
%post
true
%files
/usr/bin/hello-cairn
%config /etc/hello.conf
%dir /usr/share/hello
"/usr/share/hello/a <b> & c"
%ghost /var/log/hello.log
%files libs
%changelog
* Tue Dec 01 2026 A Person <a@cairn.example> - 1.5-3
- Third & last
* Tue Dec 01 2026 A Person <a@cairn.example> - 1.5-2
- Second
* Mon Nov 30 2026 B Person <b@cairn.example> - 1.5-1
- First
`

const skip = missing(rpmbuild).skip || missing(createrepo).skip

describe('the lists of an RPM repository', { skip }, () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-rpm-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  it('have the same entries as those of createrepo_c', async () => {
    const options = { cwd: folder, home: await newHome(folder) }
    const packages = join(folder, 'packages')
    await mkdir(packages)
    await writeFile(join(folder, 'hello.spec'), SPEC.trimStart())
    await succeeds(rpmbuild, ['--nodeps', '--define', `_topdir ${folder}/top`, '-ba', 'hello.spec'], options)
    for (const made of ['top/SRPMS', 'top/RPMS/noarch'])
      for (const name of await readdir(join(folder, made))) await rename(join(folder, made, name), join(packages, name))
    await succeeds(createrepo, ['--no-database', packages], options)
    const names = await readdir(join(packages, 'repodata'))
    const files = (await readdir(packages)).filter((name) => name.endsWith('.rpm'))
    assert.equal(files.length, 3)
    for (const list of LISTS) {
      const name = names.find((one) => one.endsWith(`-${list}.xml.gz`)) ?? ''
      const expected = parse(gunzipSync(await readFile(join(packages, 'repodata', name))))
      const entries = await Promise.all(files.map((file) => entryOf(packages, file, list)))
      assert.deepEqual(
        entries.map((entry) => plain(parse(Buffer.from(entry)))).sort(byText),
        expected.children.map(plain).sort(byText),
      )
    }
  })
})

async function entryOf(folder: string, name: string, list: ListName): Promise<string> {
  const bytes = await readFile(join(folder, name))
  // Small pieces cut every header somewhere.
  const pieces = Array.from({ length: Math.ceil(bytes.length / 100) }, (_, i) => bytes.subarray(100 * i, 100 * i + 100))
  const reader = new RpmReader(iterable(pieces))
  const about = JSON.parse((await reader.begin()).entry)
  const read: Uint8Array[] = []
  for await (const chunk of reader.content()) read.push(chunk)
  assert.ok(bytes.equals(Buffer.concat(read)))
  const digest = createHash('sha256').update(bytes).digest('hex') as Digest
  const file = { path: name, digest, size: bytes.length, root: '', hashes: {} }
  const publishedAt = (await stat(join(folder, name))).mtime.toISOString()
  return [...writeEntry[list]({ about, file, publishedAt })].join('').trimEnd()
}

async function* iterable(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void, undefined> {
  yield* pieces
}

function parse(text: Uint8Array): XmlNode {
  return parseXml(text, { elements: 10_000, depth: 10 })
}

/** Paths may be in any order. The space around elements does not count. */
function plain({ name, attributes, children, text }: XmlNode): unknown[] {
  const [paths, others] = [children.filter((one) => one.name === 'file'), children.filter((one) => one.name !== 'file')]
  const content = children.length > 0 ? text.trim() : text
  return [name, Object.fromEntries(attributes), content, ...others.map(plain), ...paths.map(plain).sort(byText)]
}

function byText(a: unknown, b: unknown): number {
  const [one, other] = [JSON.stringify(a), JSON.stringify(b)]
  return one < other ? -1 : one > other ? 1 : 0
}
