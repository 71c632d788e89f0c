/** Lock files as the real tools write them (in locks/, shortened and without the hosts of registries), and invalid ones. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { readLockFile } from '../../deploy/lock/lock-file.js'
import { packageRoot } from '../../deploy/root.js'
import { formats } from '../../formats/index.js'
import type { LockedVersion } from '../../protocol/format/lock-file.js'

const LINUX = 'linux/amd64'
const at = (format: string, file: string): string => join(packageRoot(), 'test', 'formats', format, 'locks', file)

/** 'package version' and the first characters of each hash. */
function inShort({ package: name, version, files }: LockedVersion): string {
  const sums = files.map(({ name: file, sums: all }) =>
    [file, ...all.map((sum) => sum.slice(0, sum.indexOf(':') + 7))].filter(Boolean).join(' '),
  )
  return [name, version, ...sums.filter((sum) => sum !== '')].join(' ')
}

const TREE = [
  '@esbuild/darwin-arm64 0.21.5 sha512:0f0a97',
  '@esbuild/linux-x64 0.21.5 sha512:d6b61d',
  'is-number 6.0.0 sha512:5aed55',
  'is-odd 3.0.0 sha512:db4e2f',
  'is-odd 3.0.1 sha512:090a67',
]
const WITHOUT_SUMS = TREE.map((line) => line.replace(/ sha512.*$/, ''))
const LINUX_ONLY = (line: string): boolean => !line.includes('darwin')

describe('reading lock files', () => {
  const readings: [format: string, file: string, found: string[], platform?: string][] = [
    ['npm', 'package-lock-v1.json', TREE],
    ['npm', 'package-lock-v2.json', TREE],
    ['npm', 'package-lock-v3.json', TREE],
    ['npm', 'package-lock-v3.json', TREE.filter(LINUX_ONLY), LINUX],
    ['npm', 'pnpm-lock-v5.yaml', TREE],
    ['npm', 'pnpm-lock-v6.yaml', TREE],
    ['npm', 'pnpm-lock-v9.yaml', TREE],
    ['npm', 'pnpm-lock-v9.yaml', TREE.filter(LINUX_ONLY), LINUX],
    ['npm', 'yarn-v1.lock', TREE],
    ['npm', 'yarn-v4.lock', WITHOUT_SUMS],
    ['npm', 'yarn-v4.lock', WITHOUT_SUMS.filter(LINUX_ONLY), LINUX],
    ['cargo', 'Cargo-v4.lock', ['itoa 1.0.11 sha256:49f1f1', 'semver 1.0.20 sha256:836fa6']],
    [
      'go',
      'go.sum',
      [
        'example.test/BurntSushi/toml v1.2.1 zip h1:9F2/+D mod h1:CxXYIN',
        'example.test/pkg/errors v0.9.1 zip h1:FEBLx1 mod h1:bwawxf',
      ],
    ],
    [
      'conan',
      'conan.lock',
      ['fern/1.0 d6606c02f0a1ff105248352c2d464cc2', 'moss/2.1@corp/stable 96950f5f8a0ab830e3b8a3953f4d90a1'],
    ],
    [
      'rubygems',
      'Gemfile.lock',
      [
        'leaf 1.0.1 sha256:49f1f1',
        'leaf 1.0.1-arm64-darwin',
        'leaf 1.0.1-x64-mingw-ucrt',
        'leaf 1.0.1-x86_64-linux sha256:836fa6',
        'moss 1.10.0',
      ],
    ],
    [
      'rubygems',
      'Gemfile.lock',
      ['leaf 1.0.1 sha256:49f1f1', 'leaf 1.0.1-x86_64-linux sha256:836fa6', 'moss 1.10.0'],
      LINUX,
    ],
    ['maven', 'gradle.lockfile', ['example.test:lib 1.2', 'example.test:util 2.0-jre']],
    [
      'maven',
      'verification-metadata.xml',
      ['example.test:lib 1.2 lib-1.2.jar sha256:aaaaaa sha256:bbbbbb lib-1.2.pom sha1:111111'],
    ],
  ]
  for (const [format, file, found, platform] of readings)
    it(`reads ${file}${platform ? ` for ${platform}` : ''}`, async () => {
      const { locked, elsewhere } = await readLockFile(at(format, file), { format, platform })
      assert.deepEqual(locked.map(inShort).sort(), [...found].sort())
      assert.deepEqual(elsewhere, [])
    })

  it('reads Chart.lock, and reports charts from folders', async () => {
    const { locked, elsewhere } = await readLockFile(at('helm', 'Chart.lock'), { format: 'helm' })
    assert.deepEqual(locked.map(inShort), ['base 1.10.0', 'common 2.0.1'])
    assert.deepEqual(elsewhere, ['beside (file://../beside)'])
  })

  it('finds the same hashes in uv.lock, pylock.toml, poetry.lock and requirements.txt', async () => {
    const sumsOf = async (file: string, name: string): Promise<string[]> => {
      const { locked } = await readLockFile(at('pypi', file), { format: 'pypi' })
      return (locked.find((one) => one.package === name)?.files ?? []).flatMap(({ sums }) => sums).sort()
    }
    const sums = await sumsOf('uv.lock', 'markupsafe')
    assert.equal(sums.length, 5)
    for (const file of ['pylock.toml', 'poetry.lock', 'requirements.txt'])
      assert.deepEqual(await sumsOf(file, 'markupsafe'), sums, file)
    assert.equal((await sumsOf('uv.lock', 'zope-interface')).length, 2)
    assert.deepEqual(await sumsOf('requirements.txt', 'zope-interface'), await sumsOf('uv.lock', 'zope-interface'))
  })

  it('reads the checksums at the end of a Cargo.lock in the first format, and reports crates from Git', async () => {
    const { locked, elsewhere } = await readLockFile(at('cargo', 'Cargo-v1.lock'), { format: 'cargo' })
    assert.deepEqual(locked.map(inShort), ['itoa 1.0.11 sha256:49f1f1'])
    assert.deepEqual(elsewhere, ['taken (git+https://example.test/taken?rev=abc#abc)'])
  })

  const texts: [what: string, format: string, file: string, text: string, found: string[], elsewhere: string[]][] = [
    [
      'folders, links, bundles, aliases and Git repositories',
      'npm',
      'package-lock.json',
      JSON.stringify({
        lockfileVersion: 3,
        packages: {
          '': {},
          'packages/own': { version: '1.0.0' },
          'node_modules/own': { resolved: 'packages/own', link: true },
          'node_modules/a': { version: '1.0.0', resolved: 'https://example.test/any/where/@s%2fa/-/a-1.0.0.tgz' },
          'node_modules/a/node_modules/b': { version: '2.0.0', inBundle: true },
          'node_modules/c': { name: 'd', version: '3.0.0' },
          'node_modules/e': { version: '4.0.0', resolved: 'git+ssh://git@example.test/e.git#abc' },
          'node_modules/f': {
            version: '5.0.0',
            resolved: 'https://example.test/download/f/5.0.0',
            integrity: 'sha1-AAAAAAAAAAAAAAAAAAAAAAAAAAA=',
          },
          'node_modules/g': { version: '6.0.0', resolved: 'https://example.test/g/archive/abc' },
        },
      }),
      ['@s/a 1.0.0', 'd 3.0.0', 'f 5.0.0 sha1:000000'],
      ['e (git+ssh://git@example.test/e.git#abc)', 'g (https://example.test/g/archive/abc)'],
    ],
    [
      'packages for several frameworks, and projects',
      'nuget',
      'packages.lock.json',
      JSON.stringify({
        version: 1,
        dependencies: {
          '.NETCoreApp,Version=v3.1': {
            'Some.Package': { type: 'Direct', requested: '[1.0.0, )', resolved: '1.0.0', contentHash: 'AAAA' },
            own: { type: 'Project', dependencies: { Other: '2.0.0' } },
          },
          '.NETStandard,Version=v2.0': {
            'Some.Package': { type: 'Direct', requested: '[1.0.0, )', resolved: '1.0.0', contentHash: 'AAAA' },
            Other: { type: 'Transitive', resolved: '2.0.0-Beta' },
          },
        },
      }),
      ['other 2.0.0-beta', 'some.package 1.0.0 sha512:000000 nuget:AAAA'],
      [],
    ],
    [
      'gems from Git',
      'rubygems',
      'Gemfile.lock',
      'GIT\n  remote: https://example.test/a.git\n  specs:\n    a (0.1)\n\nGEM\n  specs:\n    b (1.0)\n      a\n\nDEPENDENCIES\n  a!\n  b\n',
      ['b 1.0'],
      ['a 0.1 (git)'],
    ],
    [
      'references of images',
      'oci',
      'images.txt',
      `# ours\nlocalhost:5000/team/app:1.0\nexample.test/app@sha256:${'a'.repeat(64)}\nteam/base\n`,
      ['app sha256:aaaaaaa', 'team/app 1.0', 'team/base latest'].map((line) => line.replace('aaaaaaa', 'a'.repeat(64))),
      [],
    ],
    [
      'requirements without hashes, with markers, extras, options and URLs',
      'pypi',
      'requirements-dev.txt',
      '--index-url https://example.test/simple\nA_b[extra]==1.0.0 ; python_version > "3"  # why\n-e .\nc @ https://example.test/c.whl\n./d.whl\n',
      ['a-b 1.0.0'],
      ['-e .', 'c @ https://example.test/c.whl', './d.whl'],
    ],
  ]
  for (const [what, format, file, text, found, elsewhere] of texts)
    it(`reads ${what}`, () => {
      const reader = formats.find(({ name }) => name === format)?.lock?.files.find(({ name }) => name.test(file))
      const content = reader?.read(text)
      assert.deepEqual(content?.locked.map(inShort).sort(), found)
      assert.deepEqual(content?.elsewhere, elsewhere)
    })

  it('requirements are read as pip reads them, and each that names no version is reported', () => {
    const rows: [line: string, found: string, unchecked?: string][] = [
      ['a==1.0', 'a 1.0'],
      ['a (== 1.0)', 'a 1.0'],
      ['a [x, y] === 1.0', 'a 1.0'],
      ['a>=0.9,==1.0', 'a 1.0'],
      [
        `a==1.0 \\\n    --hash=sha256:${'A'.repeat(64)} \\\n    --hash=sha512:bb\n    # via c`,
        'a 1.0 sha256:aaaaaa sha512:bb',
      ],
      ['a==1.0 \\', 'a 1.0'],
      ['# a==1.0 \\\nb==2.0', 'b 2.0'],
      ['--pre\n-i https://example.test/simple\n--no-binary :all:', ''],
      ['a', '', 'a : It is not pinned to a version'],
      ['a>=3', '', 'a >=3: It is not pinned to a version'],
      ['a==1.*', '', 'a ==1.*: It is not pinned to a version'],
      ['a=1.2.0', '', 'a =1.2.0: It is not pinned to a version'],
      ['a=1.2.0=py37_0', '', 'a =1.2.0=py37_0: It is not pinned to a version'],
      ['a ; python_version == "3.8"', '', 'a : It is not pinned to a version'],
      ['a b', '', 'a b : This line is no requirement'],
      ['<<<<<<< HEAD', '', '<<<<<<< HEAD : This line is no requirement'],
      ['--requires a', '', '--requires a : This line is no requirement'],
    ]
    const reader = formats.find(({ name }) => name === 'pypi')?.lock?.files.find(({ name }) => name.test('a.txt'))
    for (const [line, found, reported = ''] of rows) {
      const { locked, elsewhere, unchecked = [] } = reader?.read(`${line}\n`) ?? assert.fail()
      const said = unchecked.map((one) => `${one.package} ${one.version}: ${one.reason}`).join()
      assert.deepEqual([locked.map(inShort).join(), said, elsewhere], [found, reported, []], line)
    }
  })

  const nameless: [format: string, file: string, text: string][] = [
    [
      'npm',
      'package-lock.json',
      JSON.stringify({ lockfileVersion: 3, packages: { 'node_modules/a': { peer: true } } }),
    ],
    ['npm', 'yarn.lock', '# yarn lockfile v1\n\na@^1.0.0:\n\tversion "1.0.1"\n'],
    ['npm', 'pnpm-lock.yaml', "lockfileVersion: '9.0'\npackages:\n  a:\n    resolution: {integrity: sha512-AA}\n"],
    ['nuget', 'packages.lock.json', JSON.stringify({ dependencies: { net45: { a: { type: 'Direct' } } } })],
    ['pypi', 'uv.lock', 'version = 1\n[[package]]\nname = "a"\nsource = { registry = "https://example.test" }\n'],
    ['cargo', 'Cargo.lock', '[[package]]\nname = "a"\nsource = "registry+https://example.test"\n'],
  ]
  for (const [format, file, text] of nameless)
    it(`reports an entry without a version in ${file}`, () => {
      const reader = formats.find(({ name }) => name === format)?.lock?.files.find(({ name }) => name.test(file))
      const { locked, elsewhere, unchecked } = reader?.read(text) ?? assert.fail()
      assert.deepEqual([locked, elsewhere, unchecked?.map((one) => one.package)], [[], [], ['a']])
    })

  describe('files on the disk', () => {
    let folder: string
    before(async () => {
      folder = await mkdtemp(join(tmpdir(), 'cairn-locks-'))
    })
    after(() => rm(folder, { recursive: true }))
    const write = async (file: string, content: string | Buffer): Promise<string> => {
      await mkdir(dirname(join(folder, file)), { recursive: true })
      await writeFile(join(folder, file), content)
      return join(folder, file)
    }

    it('a lock file means the same in every encoding and with all line ends', async () => {
      for (const [format, file] of [
        ['npm', 'package-lock-v3.json'],
        ['npm', 'pnpm-lock-v9.yaml'],
        ['npm', 'yarn-v1.lock'],
        ['npm', 'yarn-v4.lock'],
        ['pypi', 'requirements.txt'],
        ['pypi', 'poetry.lock'],
        ['cargo', 'Cargo-v4.lock'],
        ['go', 'go.sum'],
        ['rubygems', 'Gemfile.lock'],
        ['helm', 'Chart.lock'],
        ['conan', 'conan.lock'],
        ['maven', 'gradle.lockfile'],
        ['maven', 'verification-metadata.xml'],
      ] as const) {
        const text = await readFile(at(format, file), 'utf8')
        const wanted = await readLockFile(at(format, file), { format })
        const windows = Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
        const saved = [windows, Buffer.from(windows).swap16(), `\ufeff${text}`, text.replaceAll('\n', '\r')]
        for (const content of saved)
          assert.deepEqual(await readLockFile(await write(file, content), { format }), wanted, file)
      }
    })

    it('a file without any version is an error, and so is a binary one', async () => {
      for (const [format, file, text] of [
        ['pypi', 'requirements.txt', ''],
        ['pypi', 'requirements.txt', '# nothing\n--pre\n'],
        ['go', 'go.sum', ''],
        ['npm', 'package-lock.json', '{"lockfileVersion":3,"packages":{}}'],
        ['rubygems', 'Gemfile.lock', 'DEPENDENCIES\n  moss\n'],
      ] as const)
        await assert.rejects(readLockFile(await write(file, text), { format }), {
          kind: 'missing',
          code: 'no_versions',
          message: /^No version of a package was found in .*, so nothing was checked$/,
        })
      const binary = await write('requirements.txt', Buffer.from('a==1\n', 'utf16le'))
      await assert.rejects(readLockFile(binary, { format: 'pypi' }), { message: /requirements\.txt is no text/ })
    })

    it('follows included requirements and constraints, relative to the file that names them', async () => {
      await write('deep/base.txt', '-r "more of it.txt"\nb==2\nd\n-r ../requirements.txt\n')
      await write('deep/more of it.txt', 'c==3\n')
      await write('pins.txt', 'd==4\ne>=5\n')
      const text = 'a==1\nf>=6\n-r deep/base.txt\n--constraint=pins.txt\n-r https://example.test/g.txt\n'
      const { locked, unchecked } = await readLockFile(await write('requirements.txt', text), { format: 'pypi' })
      assert.deepEqual(locked.map(inShort).sort(), ['a 1', 'b 2', 'c 3', 'd 4'])
      assert.deepEqual(
        unchecked.map((one) => one.package),
        ['f', '-r https://example.test/g.txt'],
      )
      await rm(join(folder, 'pins.txt'))
      await assert.rejects(readLockFile(join(folder, 'requirements.txt'), { format: 'pypi' }), {
        kind: 'missing',
        message: /pins\.txt cannot be read/,
      })
    })
  })

  const bad: [format: string, file: string, text: string][] = [
    ['npm', 'package-lock.json', '{'],
    ['npm', 'package-lock.json', '[]'],
    ['npm', 'package-lock.json', '{"name":"a"}'],
    ['npm', 'pnpm-lock.yaml', 'a: b'],
    ['npm', 'pnpm-lock.yaml', "lockfileVersion: '9.0'\npackages:\n    a@1.0.0:\n        resolution: {}\n"],
    ['npm', 'pnpm-lock.yaml', "lockfileVersion: '9.0'\npackages:\n  a@1.0.0:\n    resolution: {}\n<<<<<<< HEAD\n"],
    ['rubygems', 'Gemfile.lock', 'GEM\n  specs:\n    moss 1.0\n\nDEPENDENCIES\n'],
    ['npm', 'yarn.lock', 'a: b'],
    ['pypi', 'uv.lock', 'a = "b"'],
    ['pypi', 'poetry.lock', '[[package]'],
    ['cargo', 'Cargo.lock', ''],
    ['composer', 'composer.lock', '{}'],
    ['composer', 'composer.lock', '{"packages":[{"version":"1.0"}]}'],
    ['conan', 'conan.lock', '{"version":"0.5"}'],
    ['conan', 'conan.lock', '{"requires":["fern"]}'],
    ['conan', 'conan.lock', '{"requires":[{"toString":1}]}'],
    ['go', 'go.sum', 'not a sum'],
    ['maven', 'gradle.lockfile', 'not:coordinates'],
    ['maven', 'verification-metadata.xml', '<project/>'],
    ['maven', 'verification-metadata.xml', '<!DOCTYPE a><verification-metadata/>'],
    ['nuget', 'packages.lock.json', '{}'],
    ['oci', 'images.txt', 'Not An Image'],
  ]
  for (const [format, file, text] of bad)
    it(`refuses ${file} with ${text.slice(0, 20)}`, () => {
      const reader = formats.find(({ name }) => name === format)?.lock?.files.find(({ name }) => name.test(file))
      assert.ok(reader)
      assert.throws(() => reader.read(text), { kind: 'invalid' })
    })

  it('reports a file name that no lock file has, and accepts another name in its place', async () => {
    await assert.rejects(readLockFile(at('npm', 'yarn-v1.lock'), { format: 'cargo' }), {
      code: 'usage',
      message: /yarn-v1.lock is not called like a lock file of cargo \(Cargo.lock\)/,
    })
    const text = await readFile(at('cargo', 'Cargo-v4.lock'), 'utf8')
    assert.match(text, /itoa/)
    const { locked } = await readLockFile(at('cargo', 'Cargo-v4.lock'), { format: 'cargo', name: 'Cargo.lock' })
    assert.equal(locked.length, 2)
  })
})
