/** What is found in layers, compared with what syft finds in the same files; and how gaps and licences are told. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { compareVersions } from '../../formats/alpine/version.js'
import { formats } from '../../formats/index.js'
import { imageBudget } from '../../primary/protection/inventory/image-budget.js'
import { inventoryOf } from '../../primary/protection/inventory/image-inventory.js'
import { type LayerContents, readLayer } from '../../primary/protection/inventory/layers.js'
import { identityOf } from '../../primary/protection/sbom/identity.js'
import { spdxExpression } from '../../protocol/runtime/licences/spdx.js'
import { built, missing, newHome, program, succeeds } from '../clients/client.js'
import {
  auditableProgram,
  berkeleyOf,
  bytesOf,
  goProgram,
  ndbOf,
  sqliteStatements,
  storedHeader,
} from '../support/installed-files.js'
import { zstd } from '../support/packing.js'
import { type Entry, tar, tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'

const [syft, sqlite, oras] = [built('syft'), program('sqlite3'), built('oras')]
const headers = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, i) => storedHeader(`${prefix}${i}`, i * 97))
const jarOf = (name: string, more: { name: string; content: Buffer }[] = []) =>
  zip([
    { name: 'META-INF/MANIFEST.MF', content: 'Manifest-Version: 1.0\n' },
    {
      name: `META-INF/maven/org.acme/${name}/pom.properties`,
      content: `groupId=org.acme\nartifactId=${name}\nversion=1.5\n`,
    },
    ...more,
  ])
const CRATES = [
  { name: 'tool', version: '0.3.0', source: 'local', root: true },
  { name: 'serde_json', version: '1.0.1', source: 'registry' },
  { name: 'cc', version: '1.0.0', source: 'registry', kind: 'build' },
]
const MODULES = ['mod\tgo.example/app\t(devel)\t', 'dep\tgo.example/old\tv1.0.0\t', '=>\tgo.example/Fork\tv1.0.1\th1:x']
const FILES: Entry[] = Object.entries({
  'etc/os-release': 'ID=rocky\nVERSION_ID="9.3"\n',
  'usr/lib/sysimage/rpm/Packages.db': ndbOf(headers('ndb', 3)),
  'var/lib/rpm/Packages': berkeleyOf(headers('berkeley', 60)),
  'usr/bin/tool': auditableProgram(CRATES),
  'app/package.json': '{"name":"shop","version":"1.0.0"}',
  'app/node_modules/@acme/left/package.json': '{"name":"@acme/left","version":"1.0.0+a"}',
  'app/shop-1.5.war': jarOf('shop', [{ name: 'WEB-INF/lib/logs-1.5.jar', content: jarOf('logs') }]),
  'site-packages/Some_Tool-2.0.dist-info/METADATA': 'Name: Some_Tool\nVersion: 2.0\n',
  'gems/specifications/shine-1.0.gemspec':
    'Gem::Specification.new do |s|\n  s.name = "shine"\n  s.version = "1.0"\nend\n',
}).map(([name, content]) => ({ name, content }))

/** `step`: bytes of each chunk. */
function read(layer: Buffer, step = 65_536) {
  return readLayer(bytesOf(layer, step), formats, new AbortController().signal)
}

function stacked(layers: LayerContents[], budget = imageBudget()) {
  return inventoryOf(Object.keys(layers), async (place) => layers[Number(place)], budget)
}

async function found(layers: Entry[][], step?: number) {
  const contents = await Promise.all(layers.map((entries) => read(tar(entries), step)))
  const { packages, gaps, problem } = await stacked(contents)
  const urls = packages.map((one) => {
    const format = formats.find(({ name }) => name === one.format) ?? assert.fail(one.format)
    return identityOf(format, one, contents[0]?.system).purl ?? `${one.package} ${one.version}`
  })
  return { urls: [...new Set(urls)].sort(), packages, gaps, problem }
}

describe('packages in layers', () => {
  let dir: string
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-layers-'))
  })
  after(() => rm(dir, { recursive: true, force: true }).catch(() => undefined))

  async function foundBySyft(entries: Entry[]): Promise<string[]> {
    const root = await mkdtemp(join(dir, 'root-'))
    for (const { name, content = '' } of entries) {
      await mkdir(dirname(join(root, name)), { recursive: true })
      await writeFile(join(root, name), content)
      await chmod(join(root, name), 0o755)
    }
    const args = [`dir:${root}`, '--override-default-catalogers', 'image', '-q', '-o', 'purls']
    const variables = { SYFT_CHECK_FOR_APP_UPDATE: 'false' }
    const urls = await succeeds(syft, args, { cwd: dir, home: await newHome(dir), variables })
    return [...new Set(urls.replaceAll('%3A', ':').trim().split('\n'))].sort()
  }

  const skip = missing(syft).skip || missing(sqlite).skip || missing(oras).skip
  it('finds the same packages as syft in three databases of rpm, programs, jars and scripts', { skip }, async () => {
    await writeFile(join(dir, 'rows.sql'), sqliteStatements(headers('sqlite', 200)))
    await succeeds(sqlite, ['rpmdb.sqlite', '.read rows.sql'], { cwd: dir, home: await newHome(dir) })
    const entries = [
      ...FILES,
      { name: 'var/lib/rpm/rpmdb.sqlite', content: await readFile(join(dir, 'rpmdb.sqlite')) },
      { name: 'opt/oras', content: await readFile(oras.command?.[0] ?? '') },
    ]
    const { urls, gaps } = await found([entries])
    assert.deepEqual([urls, gaps], [await foundBySyft(entries), []])
    assert.ok(urls.length > 280, String(urls.length))
  })

  for (const [system, database, content] of [
    [
      'ID=alpine\nVERSION_ID=3.20.1\n',
      'lib/apk/db/installed',
      'P:libcrypto3\nV:3.3.1-r0\nA:x86_64\no:openssl\n\nP:musl\nV:1.2.5-r0\nA:x86_64\no:musl\n\n',
    ],
    [
      'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n',
      'var/lib/dpkg/status.d/libhole3',
      'Package: libhole3\nSource: hole (1:3.0-1)\nVersion: 1:3.0-1+b1\nArchitecture: arm64\n',
    ],
  ] as const)
    it(`writes the same package URLs as syft for ${database}`, missing(syft), async () => {
      const entries = [
        { name: 'etc/os-release', content: system },
        { name: database, content },
      ]
      assert.deepEqual((await found([entries])).urls, await foundBySyft(entries))
    })

  it('reads programs in chunks of any size, and follows replaced modules', async () => {
    const entries = [
      { name: 'a', content: goProgram(MODULES) },
      { name: 'b', content: auditableProgram(CRATES, 5000) },
    ]
    const expected = [
      'pkg:cargo/serde_json@1.0.1',
      'pkg:cargo/tool@0.3.0',
      'pkg:golang/go.example/Fork@v1.0.1',
      'pkg:golang/go.example/app',
      'pkg:golang/stdlib@1.22.3',
    ]
    for (const step of [1, 7, 130, 4096]) assert.deepEqual((await found([entries], step)).urls, expected, String(step))
  })

  it('forgets a program that an upper layer replaces by another program, a script or a link', async () => {
    const lower = ['opt/one', 'bin/two', 'bin/three'].map((name) => ({ name, content: goProgram(MODULES) }))
    const upper = [
      { name: 'opt/one', content: auditableProgram([]) },
      { name: 'bin/two', content: '#!/bin/sh\n' },
      { name: 'bin/three', type: '2', target: 'two' },
    ]
    assert.deepEqual((await found([lower, upper])).urls, [])
  })

  it('says that it has stopped at packages that lie in too many folders', async () => {
    const content = '{"name":"x","version":"1.0.0"}'
    const entries = Array.from({ length: 200 }, (_, at) => [
      { name: 'x', type: 'L', content: `${at}/${'a/'.repeat(1900)}node_modules/x/package.json` },
      { name: 'long', content },
    ])
    assert.match((await found([entries.flat()])).gaps.join(), /more than 10,000,000 entries/)
  })

  it('takes licences from the packages themselves, and from the copyright files of Debian', async () => {
    const { packages } = await found([
      Object.entries({
        'usr/share/doc/hole/copyright':
          'Files: *\nLicense: GPL-2+\n\nFiles: a\nLicense: MIT\n\nLicense: Other\n text\n',
        'var/lib/dpkg/status': 'Package: hole\nVersion: 1\n',
        'node_modules/old/package.json': '{"name":"old","version":"1.0.0","licenses":[{"type":"MIT"},"ISC"]}',
        'a.dist-info/METADATA':
          'Name: a\nVersion: 1\nLicense: Copyright\n  by us\nClassifier: License :: OSI Approved :: BSD License\n',
      }).map(([name, content]) => ({ name, content })),
    ])
    assert.deepEqual(
      packages.map(({ licences }) => licences),
      [['GPL-2+', 'MIT'], ['MIT OR ISC'], ['BSD License']],
    )
  })

  it('lists a jar without pom.properties by its name, and does not guess its group', async () => {
    const content = zip([{ name: 'META-INF/MANIFEST.MF', content: 'Implementation-Version: 2.1\n' }])
    const { urls } = await found([['lib/core-6.1.0.jar', 'lib/plain.jar'].map((name) => ({ name, content }))])
    assert.deepEqual(urls, ['core 6.1.0', 'plain 2.1'])
  })

  it('names each file that it cannot read, until an upper layer deletes the file', async () => {
    const circle = berkeleyOf(headers('berkeley', 1))
    circle.writeUInt32LE(2, 2 * 4096 + 16)
    const lower = Object.entries({
      'var/lib/rpm/Packages': circle,
      'var/lib/rpm/Packages.db': ndbOf(headers('ndb', 2)).subarray(0, 4200),
      'var/lib/rpm/rpmdb.sqlite': 'no database',
      'var/lib/rpm/rpmdb.sqlite-wal': 'changes',
      'a.jar': jarOf('a').subarray(0, 60),
      'package.json': ' '.repeat(1024 * 1024 + 1),
      old: goProgram(MODULES, 0),
      large: auditableProgram(CRATES, 17 * 1024 * 1024),
    }).map(([name, content]) => ({ name, content }))
    const { urls, gaps } = await found([lower])
    assert.deepEqual([urls, gaps.map((gap) => gap.split(' ')[0])], [[], lower.map(({ name }) => `/${name}`)])
    assert.deepEqual((await found([lower, [{ name: '.wh..wh..opq' }]])).gaps, [])
  })

  it('keeps what it found before a layer breaks off, and takes an empty layer for complete', async () => {
    const whole = tar([
      { name: 'package.json', content: '{"name":"a","version":"1"}' },
      { name: 'b', content: 'b'.repeat(9000) },
    ])
    const [cut, empty, other] = await Promise.all(
      [whole.subarray(0, 3000), Buffer.alloc(1024), Buffer.from('text')].map((one) => read(one)),
    )
    assert.deepEqual(
      [cut?.files.length, cut?.problem, empty?.problem, other?.problem],
      [1, 'The archive ends inside an entry', undefined, 'It is no archive'],
    )
  })
})

describe('the budget of an image', () => {
  const APK = 'lib/apk/db/installed'
  const apkOf = (count: number) => Array.from({ length: count }, (_, i) => `P:p${i}\nV:1\n\n`).join('')

  it('counts paragraphs that name no package, and lets other work run while it reads them', async () => {
    let turns = 0
    const timer = setInterval(() => turns++, 1)
    const layer = await read(tgz([{ name: APK, content: Buffer.alloc(20_000_100, '\n') }])).finally(() =>
      clearInterval(timer),
    )
    assert.equal(layer.problem, 'The layer has more than 10,000,000 entries, which is the limit')
    assert.ok(turns > 20, String(turns))
  })

  it('one budget is shared by the layers of an image and by the images of an index', async () => {
    const layer = await read(tar([{ name: APK, content: apkOf(30_000) }]))
    const beside = { ...layer, deleted: [] }
    const sentence = 'The image has more than 50,000 packages, which is the limit'
    const both = await stacked([layer, beside])
    assert.deepEqual([both.packages.length, both.problem, both.gaps], [30_000, sentence, [sentence]])
    const budget = imageBudget()
    assert.equal((await stacked([layer], budget)).problem, undefined)
    assert.equal((await stacked([layer], budget)).problem, sentence)
  })

  it('does not count a database that an upper layer replaces, nor a layer that is named again', async () => {
    const layer = await read(tar([{ name: APK, content: apkOf(1000) }]))
    assert.equal((await stacked(Array(120).fill(layer))).problem, undefined)
    let loads = 0
    const load = async () => (++loads ? layer : undefined)
    const { packages, problem } = await inventoryOf(Array(500).fill('one'), load, imageBudget())
    assert.deepEqual([packages.length, problem, loads], [1000, undefined, 1])
  })

  it('stops unpacking a layer in zstd once the layer is over its budget', async () => {
    const layer = await read(
      zstd(
        tar([
          { name: APK, content: apkOf(50_001) },
          { name: 'rest', content: Buffer.alloc(8_000_000) },
        ]),
      ),
    )
    assert.match(layer.problem ?? '', /more than 50,000 packages/)
  })

  it('counts a long path once for each package that the file names', async () => {
    const libraries = Object.fromEntries(Array.from({ length: 7000 }, (_, i) => [`p${i}/1`, { type: 'package' }]))
    const layer = await read(tar([{ name: 'a.deps.json', content: JSON.stringify({ libraries }) }]))
    const files = layer.files.map((file) => ({ ...file, path: 'a'.repeat(4000) }))
    assert.match((await stacked([{ ...layer, files }])).problem ?? '', /16,000,000 characters of names and paths/)
  })

  it('reads a long database of paragraphs and a large jar inside a jar', async () => {
    const inner = jarOf('inner', [{ name: 'data', content: randomBytes(400_000) }])
    const { urls, gaps } = await found([
      [
        { name: APK, content: `P:long\nV:1\n${'R:file\n'.repeat(400_000)}\nP:next\nV:2\n` },
        { name: 'outer-1.5.war', content: jarOf('outer', [{ name: 'inner-1.5.jar', content: inner }]) },
      ],
    ])
    const names = urls.map((url) => url.replace(/^.*\//, ''))
    assert.deepEqual([names, gaps], [['long@1', 'next@2', 'inner@1.5', 'outer@1.5'], []])
  })

  const nested = (depth: number): Buffer =>
    jarOf('a', depth === 0 ? [] : [{ name: 'a.jar', content: nested(depth - 1) }])
  for (const [name, content, problem] of [
    ['package.json', ' '.repeat(1024 * 1024 + 1), /is larger than 1 MiB/],
    ['a.deps.json', `[${'{},'.repeat(200_000)}1]`, /more than 100,000 values/],
    ['a.jar', nested(4), /nested too deeply/],
    [APK, `${'x'.repeat(2_000_000)}\nP:hidden\nV:1\n`, /paragraph of more than 1 MiB/],
  ] as const)
    it(`makes an image unread if ${name} is over a limit of its own`, async () => {
      assert.match((await found([[{ name, content }]])).problem ?? '', problem)
    })
})

it('tells SPDX expressions from other names of licences', () => {
  const expressions = {
    mit: 'MIT',
    'GPL-2.0+': 'GPL-2.0-or-later',
    '( MIT or Apache-2.0 ) and ISC': '(MIT OR Apache-2.0) AND ISC',
    'GPL-2.0 WITH Classpath-exception-2.0': 'GPL-2.0-only WITH Classpath-exception-2.0',
  }
  for (const [text, expected] of Object.entries(expressions)) assert.equal(spdxExpression(text), expected)
  for (const text of [
    '',
    'BSD',
    'MIT ISC',
    'MIT OR',
    '(MIT',
    'MIT)',
    '()',
    'MIT WITH ISC',
    '(MIT) WITH LLVM-exception',
    'LicenseRef-a',
  ])
    assert.equal(spdxExpression(text), undefined, text)
})

it('orders versions as apk does', () => {
  const sorted = ['1.2_alpha1', '1.2_rc2', '1.2-r1', '1.2-r10', '1.2_p1', '1.2a', '1.2.1', '1.10']
  assert.deepEqual(
    sorted.toReversed().sort((a, b) => compareVersions(a, b) ?? 0),
    sorted,
  )
  assert.equal(compareVersions('1.2', 'latest'), undefined)
})
