/** The files and programs in images that name installed packages. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import { readLayer } from '../../primary/protection/inventory/layers.js'
import { missing, program } from '../clients/client.js'
import { ar, controlOf } from '../support/debian-package.js'
import {
  assembly,
  auditableProgram,
  berkeleyOf,
  bytesOf,
  goProgram,
  goWasmProgram,
  ndbOf,
  sqliteStatements,
  storedHeader,
} from '../support/installed-files.js'
import { metadataOf } from '../support/python-package.js'
import { tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { type FuzzTarget, writeAll } from './target.js'

const KINDS = formats.flatMap(({ installed = [] }) => installed)
const HEADERS = [storedHeader('leaf', 0), storedHeader('moss', 5000)]
const JAR = zip([
  { name: 'META-INF/MANIFEST.MF', content: 'Implementation-Version: 1.0\n', stored: true },
  { name: 'META-INF/maven/g/a/pom.properties', content: 'groupId=g\nartifactId=a\nversion=1.0\n' },
])
const ignore = async () => undefined

function file(path: string, ...samples: FuzzTarget['samples']): FuzzTarget {
  const kind = KINDS.filter((one) => 'path' in one).find((one) => one.path.test(path)) ?? assert.fail(path)
  return { name: path, samples, throwsAnything: true, read: (input) => kind.read(input, path, ignore, ignore) }
}

/** A package's file, with all archives inside it. */
function blob(name: string, ...samples: FuzzTarget['samples']): FuzzTarget {
  const read = (input: Buffer) => readLayer(bytesOf(input), formats, new AbortController().signal, { name })
  return { name, samples, read }
}

/** SQLite itself writes the sample. */
function sqliteDatabase(): FuzzTarget {
  const path = 'var/lib/rpm/rpmdb.sqlite'
  const sqlite = program('sqlite3')
  if (!sqlite.command) return { ...file(path), ...missing(sqlite) }
  const folder = mkdtempSync(join(tmpdir(), 'cairn-fuzz-'))
  try {
    execFileSync(sqlite.name, ['rpmdb'], { cwd: folder, input: sqliteStatements([...HEADERS, ...HEADERS]) })
    return file(path, readFileSync(join(folder, 'rpmdb')))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function scan(input: Buffer): Promise<void> {
  for (const kind of KINDS) {
    const scanner = 'scan' in kind && kind.scan(input.subarray(0, 4), input.length, 'Leaf.dll')
    if (scanner)
      await writeAll({ write: (chunk) => scanner.write(chunk), end: () => scanner.end(ignore, ignore) }, input)
  }
}

export const INSTALLED: FuzzTarget[] = [
  file('lib/apk/db/installed', 'P:leaf\nV:1.0-r1\nA:x86_64\nL:MIT\no:moss\n\nP:fern\nV:2-r0\n'),
  file('var/lib/dpkg/status', controlOf({ package: 'leaf', more: 'Status: install ok installed\nSource: s (1)\n\n' })),
  file(
    'usr/share/doc/leaf/copyright',
    'Format: https://example.test/copyright-format/1.0/\n\nFiles: *\nLicense: MIT or GPL-2+\n',
  ),
  file('var/lib/rpm/Packages', berkeleyOf(HEADERS)),
  file('var/lib/rpm/Packages.db', ndbOf(HEADERS)),
  sqliteDatabase(),
  file('var/lib/rpmmanifest/container-manifest-2', 'leaf\t1.0-1\t1\t1\tAcme\t2\t45\tx86_64\t2\tleaf-1.0-1.src.rpm\n'),
  file('app/packages.lock.json', '{"dependencies":{"net8.0":{"Leaf":{"resolved":"2.0.0"}}}}'),
  file('vendor/composer/installed.json', '{"packages":[{"name":"a/leaf","version":"v1.0","license":["MIT"]}]}'),
  file(
    'vendor/composer/installed.php',
    "<?php return array('versions' => array('a/leaf' => array('pretty_version' => 'v1.0')));",
  ),
  blob('a.zip', zip([{ name: 'composer.json', content: '{"name":"a/leaf","version":"v1.0"}', stored: true }])),
  blob(
    'liba.a',
    ar([
      { name: 'a.o/', content: Buffer.from('object') },
      { name: '#1/1', content: Buffer.concat([Buffer.from('b'), JAR]) },
    ]),
  ),
  file('php/.registry/leaf.reg', 'a:1:{s:7:"release";s:5:"1.0.0";}'),
  blob('a-1.0.jar', JAR, zip([{ name: 'lib/b-1.0.jar', content: JAR, stored: true }])),
  blob(
    'a.tar',
    tar([
      { name: 'store/1', content: JAR },
      { name: 'b-1.0.jar', type: '1', target: 'store/1' },
      { name: 'package.json', type: '2', target: 'store/1' },
    ]),
  ),
  file('vendor/modules.txt', '# example.test/leaf v1.0.0\n## explicit\n# example.test/a v1.0.0 => ./a\n'),
  file('vendor/leaf/Cargo.toml', '[package]\nname = "leaf"\nversion = "1.0.0"\n'),
  file('META-INF/maven/g/a/pom.properties', 'version=1.0\n'),
  file('pip/_vendor/vendor.txt', 'leaf==1.0\n    moss[fern]==2.0  # patched\n'),
  file('leaf.nuspec', '<package><metadata><id>Leaf</id><version>1.0.0</version></metadata></package>'),
  file(
    'metadata',
    '--- !ruby/object:Gem::Specification\nname: leaf\nversion: !ruby/object:Gem::Version\n  version: 1.0\n',
  ),
  file('leaf-1.0.0/Cargo.toml', '[package]\nname = "leaf"\nversion = "1.0.0"\n'),
  file(
    'node_modules/leaf/package.json',
    '{"name":"leaf","version":"1.0.0","license":{"type":"MIT"},"author":{"name":"A"}}',
  ),
  file('app/a.deps.json', '{"libraries":{"Leaf/1.0.0":{"type":"package"}}}'),
  file('leaf-1.0.dist-info/METADATA', metadataOf({ name: 'leaf', version: '1.0' })),
  file(
    'specifications/leaf-1.0.gemspec',
    '  s.name = "leaf".freeze\n  s.version = "1.0"\n  s.licenses = ["MIT".freeze]\n',
  ),
  {
    name: 'programs of Go, Rust and .NET',
    samples: [
      assembly('1.2.3'),
      goProgram(['dep\texample.test/leaf\tv1.0.0\th1:a']),
      goWasmProgram(['dep\texample.test/leaf\tv1.0.0\th1:a']).subarray(65_000).fill('\0asm', 0, 4),
      auditableProgram([{ name: 'leaf', version: '1.0.0', source: 'registry' }]),
    ],
    throwsAnything: true,
    read: scan,
  },
]
