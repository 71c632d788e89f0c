/** What is found in the files of packages and behind the links of layers, and what is named as a gap. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { formats } from '../../formats/index.js'
import { imageBudget } from '../../primary/protection/inventory/image-budget.js'
import { type ImageInventory, inventoryOf } from '../../primary/protection/inventory/image-inventory.js'
import { type BlobRole, readLayer } from '../../primary/protection/inventory/layers.js'
import { packageUrl } from '../../protocol/format/purl.js'
import { apkOf } from '../support/apk-package.js'
import { ar, controlOf, membersOf } from '../support/debian-package.js'
import { gemOf } from '../support/gem.js'
import {
  assembly,
  auditableProgram,
  bytesOf,
  goProgram,
  goWasmProgram,
  rustProgram,
} from '../support/installed-files.js'
import { xz, zstd } from '../support/packing.js'
import { assembled, rpmPackage } from '../support/rpm-package.js'
import { type Entry, tar, tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'

type Files = Record<string, Buffer | string>

const entriesOf = (files: Files) => Object.entries(files).map(([name, content]) => ({ name, content }))
const zipOf = (files: Files): Buffer => zip(entriesOf(files))
const tgzOf = (files: Files): Buffer => tgz(entriesOf(files))
const manifest = (name: string, more: object = {}): string => JSON.stringify({ name, version: '1.0.0', ...more })
const POM = { 'META-INF/maven/org.acme/logs/pom.properties': 'version=2.1\n' }
const LOGS = zipOf(POM)
const GO = goProgram(['dep\tgo.example/text\tv0.3.0\th1:x'])
const OBJECT = { name: 'a.o/', content: Buffer.from('\x7fELF'.padEnd(701, '\0')) }
const INSTALLED_PHP = `<?php return array('root' => array('name' => 'acme/app', 'pretty_version' => 'dev-main'),
  'versions' => array(
    'acme/app' => array('pretty_version' => 'dev-main'),
    'psr/log' =>
      array (
        'pretty_version' => 'v1.1.4', 'version' => '1.1.4.0'),
    'psr/log-implementation' => array('provided' => array(0 => '1.0'))));`
const IN_GO = ['go stdlib 1.22.3', 'go go.example/text v0.3.0']

function read(blob: Buffer, role: BlobRole) {
  return readLayer(bytesOf(blob), formats, new AbortController().signal, role)
}

function inFile(name: string, blob: Buffer): Promise<ImageInventory> {
  return inventoryOf(['file'], () => read(blob, { name }), imageBudget(), name)
}

function inImage(...layers: Entry[][]): Promise<ImageInventory> {
  return inventoryOf(Object.keys(layers), (at, links) => read(tgz(layers[Number(at)] ?? []), { links }), imageBudget())
}

function namesIn({ packages }: ImageInventory): string[] {
  return packages.map((one) => `${one.format} ${one.package} ${one.version}`)
}

/** The text lies across the boundary of two chunks. */
function program(text: string): Buffer {
  const bytes = Buffer.alloc(200 * 1024)
  bytes.write('\x7fELF', 'latin1')
  bytes.write(text, 65_536 - 4, 'latin1')
  return bytes
}

function dotnetHost(placeOfBundle: number): Buffer {
  const bytes = program('')
  bytes.writeUInt32LE(placeOfBundle, 1000)
  bytes.write('8b1202b96a612038727b930214d7a03213f5b9e6efae3318ee3b2dce24b36aae', 1008, 'hex')
  return bytes
}

function cpioOf(files: Files): Buffer {
  const padded = (bytes: Buffer) => Buffer.concat([bytes], Math.ceil(bytes.length / 4) * 4)
  const parts = entriesOf({ ...files, 'TRAILER!!!': '' }).flatMap(({ name, content }) => {
    const fields = [0, 0o100755, 0, 0, 1, 0, content.length, 0, 0, 0, 0, name.length + 1, 0]
    const header = `070701${fields.map((one) => one.toString(16).padStart(8, '0')).join('')}${name}\0`
    return [padded(Buffer.from(header)), padded(Buffer.from(content))]
  })
  return Buffer.concat(parts)
}

describe('the packages inside a file', () => {
  const [version, control] = membersOf(tgzOf({ './control': controlOf({ package: 'tool' }) }))
  const rpm = rpmPackage({ name: 'tool', payload: '' })
  const cases: [string, Buffer, string[]][] = [
    [
      'a.ear',
      zipOf({ 'a.war': zipOf({ 'WEB-INF/lib/logs-2.1.jar': LOGS, ...POM }), ...POM }),
      Array(3).fill('maven org.acme:logs 2.1'),
    ],
    ['launcher', Buffer.concat([Buffer.from('#!/bin/sh\n'), zipOf({ 'lib/x': LOGS })]), ['maven org.acme:logs 2.1']],
    ['wide.zip', zip(entriesOf({ '../odd\\logs.jar': LOGS }), { wide: true }), ['maven org.acme:logs 2.1']],
    ['a.tgz', tgzOf({ 'package/node_modules/pad/package.json': manifest('pad') }), ['npm pad 1.0.0']],
    [
      'a.whl',
      zipOf({
        'a/_vendor/vendor.txt': 'moss==1.2\n    fern[x]==3  # patched\nloose>=1\n',
        'a/_vendor/leaf-2.dist-info/METADATA': 'Name: leaf\nVersion: 2\n',
        'a/native.so': auditableProgram([{ name: 'serde', version: '1.0.1' }]),
      }),
      ['pypi moss 1.2', 'pypi fern 3', 'pypi leaf 2', 'cargo serde 1.0.1'],
    ],
    ['tool', GO, IN_GO],
    [
      'web.tgz',
      tgzOf({
        'go.wasm': goWasmProgram(['dep\tgo.example/text\tv0.3.0\th1:x']),
        'rust.wasm': Buffer.concat([Buffer.from('\0asm'), rustProgram()]),
      }),
      IN_GO,
    ],
    ['tool.wasm', goWasmProgram(['dep\tgo.example/text\tv0.3.0\th1:x']), IN_GO],
    [
      'runtimes.tgz',
      tgzOf({
        'jdk-21/release': 'IMPLEMENTOR="Acme"\nJAVA_VERSION="21.0.2"\n',
        'include/node/node_version.h': ['MAJOR_VERSION 20', 'MINOR_VERSION 1', 'PATCH_VERSION 0']
          .map((one) => `#define NODE_${one}\n`)
          .join(''),
        'launcher.exe': Buffer.from('\u5a4dProductName\0Launcher\0ProductVersion\0\u00001.1\0', 'utf16le'),
      }),
      ['generic openjdk 21.0.2', 'generic node 20.1.0', 'generic Launcher 1.1'],
    ],
    ['nginx', program('nginx version: nginx/1.27.10\n'), ['generic nginx 1.27.10']],
    ['busybox', program(''), ['generic busybox ']],
    [
      'lists.tgz',
      tgzOf({
        'var/lib/rpmmanifest/container-manifest-2':
          'vim\t9.0-1.cm2\t1\t1\tAcme\t2\t45\tx86_64\t2\tvim-9.0-1.cm2.src.rpm\n',
        'app/packages.lock.json': '{"dependencies":{"net8.0":{"Leaf":{"resolved":"2.0.0"},"own":{"type":"Project"}}}}',
        'php/.registry/archive_tar.reg': 'a:1:{s:7:"version";a:1:{s:7:"release";s:6:"1.4.14";}}',
      }),
      ['rpm vim 2:9.0-1.cm2.x86_64', 'nuget Leaf 2.0.0', 'generic archive_tar 1.4.14'],
    ],
    ['tool.gz', gzipSync(GO), IN_GO],
    ['universal', Buffer.concat([Buffer.from('cafebabe00000002'.padEnd(8192, '0'), 'hex'), GO]), IN_GO],
    ['padded.tgz', Buffer.concat([tgzOf({ 'logs.jar': LOGS }), Buffer.alloc(100)]), ['maven org.acme:logs 2.1']],
    ['a.crx', Buffer.concat([Buffer.from('Cr24\x03\0\0\0'), LOGS]), ['maven org.acme:logs 2.1']],
    ['unpacked.tgz', tgzOf(POM), ['maven org.acme:logs 2.1']],
    ['empty.whl', zipOf({ 'leaf-2.0.dist-info/METADATA': '' }), ['pypi leaf 2.0']],
    ['bare.whl', zipOf({ 'leaf-2.0.dist-info/RECORD': '' }), ['pypi leaf 2.0']],
    ['whole.whl', zipOf({ 'leaf-2.0.dist-info/RECORD': '', 'leaf-2.0.dist-info/METADATA': '' }), ['pypi leaf 2.0']],
    [
      'capital.zip',
      zipOf({ 'node_modules/pad/Package.json': manifest('pad'), 'docs/Package.json': manifest('a') }),
      ['npm pad 1.0.0'],
    ],
    ['plugin.zip', zipOf({ 'vendor/composer/installed.php': INSTALLED_PHP }), ['composer psr/log 1.1.4']],
    [
      'site.tgz',
      tgzOf({
        'vendor/composer/installed.php': INSTALLED_PHP,
        'vendor/composer/installed.json': '[{"name":"psr/log","version":"1.1.4"}]',
        'cache/files/psr/log/0123456789012345678901234567890123456789.zip': zipOf({
          'composer.json': manifest('psr/log'),
        }),
        'package/composer.json': manifest('acme/site'),
      }),
      ['composer psr/log 1.1.4'],
    ],
    [
      'dists.tgz',
      tgzOf({
        'a.zip': zipOf({ 'composer.json': manifest('Acme/A') }),
        'b.zip': zipOf({ 'acme-b-0a1b2c3/composer.json': '{"name":"acme/b"}' }),
      }),
      ['composer acme/a 1.0.0', 'composer acme/b '],
    ],
    ['a.apk', apkOf({ name: 'leaf' }), []],
    ['empty.tgz', tgzOf({}), []],
    ['empty.tar', Buffer.alloc(10_240), []],
    [
      'sources.zip',
      zipOf({
        'app/vendor/modules.txt': '# go.example/a v1.0.0\n## explicit\n# go.example/b v1.0.0 => go.example/c v2.0.0\n',
        'go/src/vendor/modules.txt': '# go.example/d v1.0.0\n',
        'app/vendor/serde/Cargo.toml': '[package]\nname = "serde"\nversion = "1.0.1"\n',
        'v0.3.0.zip': zipOf({ 'go.example/text@v0.3.0/go.mod': 'module go.example/text\n' }),
      }),
      ['go go.example/a v1.0.0', 'go go.example/c v2.0.0', 'cargo serde 1.0.1', 'go go.example/text v0.3.0'],
    ],
    ['tool.zip', zipOf({ 'tool.tar.zst': zstd(tar(entriesOf({ 'bin/tool.xz': xz(GO) }))) }), IN_GO],
    [
      'tool.deb',
      ar([version, control, { name: 'data.tar.xz', content: xz(tar(entriesOf({ './usr/bin/tool': GO }))) }]),
      ['debian tool 1.0', ...IN_GO],
    ],
    [
      'tool.rpm',
      Buffer.concat([rpm, gzipSync(cpioOf({ './a': 'x', './bin/tool': GO }))]),
      ['rpm tool 1.0-1.noarch', ...IN_GO],
    ],
    [
      'shine.gem',
      gemOf({ name: 'shine', version: '1.0' }, entriesOf({ 'lib/logs.jar': LOGS })),
      ['rubygems shine 1.0', 'maven org.acme:logs 2.1'],
    ],
    [
      'app.zip',
      zipOf({
        'new/app.deps.json': '{"libraries":{"Leaf/2.0.0":{"type":"package"}}}',
        'new/runtimes/Leaf.dll': assembly('2.0.0'),
        'old/Acme.Json.dll': assembly('12.0.3+abc'),
      }),
      ['nuget Leaf 2.0.0', 'nuget Acme.Json 12.0.3'],
    ],
  ]
  for (const [name, blob, expected] of cases)
    it(`the packages inside ${name} are found without a gap`, async () => {
      const found = await inFile(name, blob)
      assert.deepEqual([namesIn(found), found.gaps], [expected, []])
    })

  it('the libraries in a jar of 130 MiB inside a layer are found', async () => {
    const large = zip([
      { name: 'data', content: Buffer.alloc(130 * 1024 * 1024), stored: true },
      ...entriesOf({ 'lib/logs.jar': LOGS }),
    ])
    const layer = await read(tar([{ name: 'large-1.0.jar', content: large }]), {})
    const found = await inventoryOf(['layer'], async () => layer, imageBudget())
    assert.deepEqual(
      [found.packages.map(({ place }) => place), found.gaps],
      [['large-1.0.jar!/lib/logs.jar', 'large-1.0.jar'], []],
    )
  })

  it('a known program is listed unless a package of the distribution has installed it', async () => {
    const found = await inImage(
      entriesOf({ 'var/lib/dpkg/status': 'Package: bash\nVersion: 5.2\n' }),
      entriesOf({
        'usr/bin/bash': program('Bash version 5.2.15('),
        'usr/local/bin/bash': program('Bash version 4.4.1('),
        'usr/bin/node': program('node.js/v20.1.0\0'),
        'usr/local/bin/python3.12': program('').subarray(0, 16_000),
      }),
    )
    assert.deepEqual(namesIn(found), ['debian bash 5.2', 'generic bash 4.4.1', 'generic node 20.1.0'])
  })

  it('a jar without a POM is listed with its digest and the names in its manifest', async () => {
    const jar = zipOf({
      'META-INF/MANIFEST.MF': 'Bundle-SymbolicName: org.acme.cat-core;a:=b\nBundle-Version: 9.0.1\n',
    })
    const [found] = (await inFile('a.zip', zipOf({ 'lib/core.jar': jar }))).packages
    assert.deepEqual(
      [found?.package, found?.version, found?.aliases, found?.digest],
      ['core', '9.0.1', ['cat-core'], createHash('sha256').update(jar).digest('hex')],
    )
  })

  it('test data, entry points and parts of a runtime are not taken for published packages', async () => {
    const { packages } = await inImage(
      entriesOf({
        'node_modules/a/test/case/package.json': manifest('case'),
        'node_modules/a/hooks/package.json': manifest('a-hooks', { private: true }),
        'node_modules/a/dist/copy/package.json': manifest('copy'),
        'node_modules/a/part/package.json': '{"name":"a/part"}',
        'test/node_modules/b/package.json': manifest('b', { private: true }),
        'opt/jdk/lib/jrt-fs.jar': zipOf({ 'A.class': '' }),
      }),
    )
    assert.deepEqual(
      packages.flatMap((one) => (one.isUnpublished ? [] : one.package)),
      ['copy', 'b'],
    )
  })
})

describe('gaps', () => {
  const text = 'Neither of the known kinds of archives. '.repeat(3)
  const cases: [string, Buffer | string, RegExp][] = [
    ['cut.jar', LOGS.subarray(0, 60), /is damaged/],
    ['cut.war', zip([{ name: 'logs.jar', content: LOGS, stored: true }]).subarray(0, 38 + LOGS.length), /is damaged/],
    ['cut.tgz', tgzOf({ a: text }).subarray(0, 70), /is damaged/],
    ['between.tar', tar(entriesOf({ a: text }), Buffer.alloc(0)), /ends without the mark/],
    ['between.tgz', gzipSync(tar(entriesOf({ a: text }), Buffer.alloc(0))), /ends without the mark/],
    ['zeros.tgz', Buffer.alloc(9000), /packed in a way/],
    ['zeroed.tar', Buffer.concat([Buffer.alloc(4096), tar(entriesOf({ a: text }))]), /begins with zeros/],
    ['zeroed.tgz', gzipSync(Buffer.concat([Buffer.alloc(4096), tar(entriesOf({ a: text }))])), /begins with zeros/],
    [
      'gnu.a',
      ar([
        { ...OBJECT, content: Buffer.alloc(200_001) },
        { name: 'b.tgz/', content: tgzOf({}) },
      ]),
      /archive among its members/,
    ],
    [
      'bsd.a',
      ar([{ name: '#1/8', content: Buffer.concat([Buffer.from('logs.jar'), LOGS]) }]),
      /archive among its members/,
    ],
    [
      'nested.a.gz',
      gzipSync(ar([{ name: 'b.a', content: ar([OBJECT, { name: 'c', content: LOGS }]) }])),
      /archive among its members/,
    ],
    ['code.whl', zipOf({ 'leaf/__init__.py': text }), /wheel that names no package/],
    ['vendor/composer/installed.php', text, /names no package/],
    ['old', goProgram([], 0), /Go before 1\.18/],
    ['stripped.wasm', goWasmProgram([], ''), /Go program that does not name/],
    ['rusty', rustProgram(), /cargo-auditable/],
    ['a.bin', Buffer.from('377abcaf271c0004', 'hex'), /packed in a way that is not read/],
    [
      'setup.run',
      Buffer.concat([Buffer.from('#!/bin/sh\nexit\n'), tgzOf({ a: text })]),
      /packed in a way that is not read/,
    ],
    ['a.tar.lzma', text, /packed in a way that is not read/],
    ['a.rpm', Buffer.concat([assembled(Buffer.alloc(0)).subarray(0, 100)]), /is damaged/],
    ['graal', program('\0.svm_heap\0'), /native image of GraalVM/],
    ['frozen', program('MEI\x0c\x0b\x0a\x0b\x0e'), /PyInstaller/],
    ['single', dotnetHost(4096), /single-file application of \.NET/],
    ['nsis.exe', program('\xef\xbe\xad\xdeNullsoftInst'), /installer of NSIS/],
    ['launch4j.exe', Buffer.concat([program(''), LOGS, Buffer.alloc(9000)]), /has an archive attached/],
    ['long.run', Buffer.concat([Buffer.from(`#!/bin/sh\n${`${text}\n`.repeat(600)}`), tgzOf({})]), /archive attached/],
    ['base64.sh', `#!/bin/sh\n${tgzOf({ a: text }).toString('base64')}`, /packed in a way/],
    ['upx', program('').fill('UPX!', 236, 240), /packed in a way/],
    ['disk', Buffer.from(`QFI\xfb${text}`, 'latin1'), /packed in a way/],
    ['root.gz', gzipSync(Buffer.alloc(4096).fill('53ef', 1080, 1082, 'hex')), /packed in a way/],
    ['text.tar.gz', gzipSync(text), /packed in a way/],
    ['a.tar.gz.gpg', text, /packed in a way/],
    ['a.zip.002', text, /packed in a way/],
    ['initrd', Buffer.concat([cpioOf({ a: 'x' }), Buffer.alloc(8), gzipSync(cpioOf({}))]), /behind its end/],
    ['members.gz', Buffer.concat([gzipSync(text), Buffer.alloc(8), gzipSync(GO)]), /behind its end/],
    ['node_modules/a/package.json', manifest('a').slice(0, -1), /names no package/],
    ['a.egg-info/PKG-INFO', text, /names no package/],
    ['specifications/a-1.gemspec', text, /names no package/],
    ['app.deps.json', '{"libraries":', /names no package/],
    ['fat.jar', zipOf({ ...POM, 'META-INF/maven/g/a/pom.properties': '' }), /names no version/],
  ]
  for (const [name, content, reason] of cases)
    it(`${name} is named as a gap in an image and in a package`, async () => {
      const [image, file] = [await inImage([{ name, content }]), await inFile('a.zip', zipOf({ [name]: content }))]
      assert.ok(/^[ !]/.test(image.gaps[0]?.replace(`/${name}`, '') ?? ''), image.gaps[0])
      assert.ok(/^[ !]/.test(file.gaps[0]?.replace(`a.zip!/${name}`, '') ?? ''), file.gaps[0])
      for (const { gaps } of [image, file]) assert.match(gaps.join(), reason)
    })

  for (const [folder, file, manager] of [
    ['var/lib/pacman/local', 'a-1/desc', 'pacman'],
    ['opt/conda/conda-meta', 'a-1.json', 'Conda'],
    ['opt/bitnami', 'redis/.spdx-redis.spdx', 'Bitnami'],
    ['opt/homebrew/Cellar', 'a/1/.brew/a.rb', 'Homebrew'],
    ['root/.conan2', 'p/a1/p/conaninfo.txt', 'Conan'],
    ['www/wp-content/plugins', 'a/a.php', 'WordPress'],
    ['usr/lib/R/library', 'a/Meta/package.rds', 'R'],
    ['usr/lib/erlang/lib', 'a-1.0/ebin/a.app', 'Erlang'],
  ])
    it(`the packages of ${manager} are one gap, however many layers have some`, async () => {
      const files = { [`${folder}/${file}`]: 'x' }
      const gap = `/${folder} has packages of ${manager}, which are not read`
      assert.deepEqual((await inImage(entriesOf(files), entriesOf(files))).gaps, [gap])
      assert.deepEqual((await inFile('a.zip', zipOf(files))).gaps, [`a.zip!${gap}`])
    })

  it('the gap for a foreign package manager stays until all its folders are deleted', async () => {
    const files = entriesOf({ 'a/conda-meta/x.json': '', 'b/conda-meta/x.json': '', 'b/conda-meta/y.json': '' })
    const deleting = [{ name: '.wh.a' }, { name: 'b/conda-meta/.wh.x.json' }]
    assert.deepEqual((await inImage(files, deleting)).gaps, ['/b/conda-meta has packages of Conda, which are not read'])
    assert.deepEqual((await inImage(files, deleting, [{ name: '.wh.b' }])).gaps, [])
  })

  it('a layer needs no mark at its end, as container runtimes demand none', async () => {
    assert.equal((await read(tar(entriesOf({ a: text }), Buffer.alloc(0)), {})).problem, undefined)
  })

  it('the files that ordinary base images have are no gaps', async () => {
    const files = {
      'usr/share/man/man1/a.1.gz': gzipSync(text),
      'usr/share/dotnet/System.Formats.Tar.dll': assembly('8.0.0'),
      'usr/share/dotnet/apphost': dotnetHost(0),
      'usr/local/lib/libruby.so.3.4.2': rustProgram(),
      'venv/Scripts/pip.exe': Buffer.concat([program(''), zipOf({ '__main__.py': text })]),
      'usr/bin/long-script': `#!/bin/sh\n${text.repeat(600)}`,
      'app/node_modules/.vite/package.json': '{"type":"module"}',
      'app/node_modules/a/test/node_modules/b/package.json': '{',
      'opt/a.tar.gz.sha256': text,
      'usr/lib/libc.a': `!<arch>\n${text}`,
      'usr/lib/libm.a': ar([{ name: '//', content: Buffer.from('hsqs_reader.o/\n') }, OBJECT, OBJECT]),
      'usr/lib/go/src/archive/zip/testdata/cut.zip': LOGS.subarray(0, 60),
      'var/lib/apt/lists/Packages.lz4': Buffer.from('04224d18', 'hex'),
    }
    const link = { name: 'usr/share/java/gone.jar', type: '2', target: '/etc/alternatives/gone' }
    assert.deepEqual((await inImage([...entriesOf(files), link])).gaps, [])
  })
})

describe('links in layers', () => {
  const STORE = entriesOf({ 'store/1': manifest('pad'), 'store/2': GO, 'store/3': zipOf({ 'A.class': '' }) })
  const hard = (name: string, target: string): Entry => ({ name, type: '1', target })
  const PAD = hard('app/node_modules/pad/package.json', './store/1')
  const places = ({ packages, gaps }: ImageInventory) => [
    ...packages.map((one) => `${one.package} ${one.place}`),
    ...gaps,
  ]

  it('hard links keep their packages when an upper layer deletes the store', async () => {
    const links = [
      PAD,
      hard('b/package.json', 'store/1'),
      hard('bin/tool', 'store/2'),
      hard('beans-5.3.jar', 'store/3'),
    ]
    assert.deepEqual(places(await inImage([...STORE, ...links], [{ name: '.wh.store' }])).sort(), [
      'beans beans-5.3.jar',
      'go.example/text bin/tool',
      'pad app/node_modules/pad/package.json',
      'pad b/package.json',
      'stdlib bin/tool',
    ])
  })

  it('hard and symbolic links lead to files of lower layers', async () => {
    const symbolic = { ...PAD, type: '2', target: '../../../store/1' }
    for (const link of [PAD, symbolic])
      assert.deepEqual(places(await inImage(STORE.slice(0, 1), [{ name: 'other' }], [link])), [`pad ${PAD.name}`])
  })

  it('a link whose file no layer has is a gap until it is deleted', async () => {
    assert.deepEqual(places(await inImage([PAD])), [`/${PAD.name} is a link to a file that was not found`])
    assert.deepEqual(places(await inImage([PAD], [{ name: '.wh.app' }])), [])
  })
})

it('the qualifiers of a package URL are sorted by their keys', () => {
  const qualifiers = { 'compiler.version': '13', compiler: 'gcc' }
  assert.equal(
    packageUrl({ name: 'conan' }, { package: 'a', version: '1' }, { qualifiers }),
    'pkg:conan/a@1?compiler=gcc&compiler.version=13',
  )
})
