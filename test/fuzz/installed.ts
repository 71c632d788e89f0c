/** The archives and programs in images in which several formats look for installed packages. */

import { formats } from '../../formats/index.js'
import { ar } from '../support/debian-package.js'
import { assembly, auditableProgram, goProgram, goWasmProgram } from '../support/installed-files.js'
import { tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { searchedFile } from './format-targets.js'
import { type FuzzTarget, writeAll } from './target.js'

const KINDS = formats.flatMap(({ installed = [] }) => installed)
const JAR = zip([
  { name: 'META-INF/MANIFEST.MF', content: 'Implementation-Version: 1.0\n', stored: true },
  { name: 'META-INF/maven/g/a/pom.properties', content: 'groupId=g\nartifactId=a\nversion=1.0\n' },
])
const ignore = async () => undefined

async function scan(input: Buffer): Promise<void> {
  for (const kind of KINDS) {
    const scanner = 'scan' in kind && kind.scan(input.subarray(0, 4), input.length, 'Leaf.dll')
    if (scanner)
      await writeAll({ write: (chunk) => scanner.write(chunk), end: () => scanner.end(ignore, ignore) }, input)
  }
}

export const INSTALLED: FuzzTarget[] = [
  searchedFile(
    'liba.a',
    ar([
      { name: 'a.o/', content: Buffer.from('object') },
      { name: '#1/1', content: Buffer.concat([Buffer.from('b'), JAR]) },
    ]),
  ),
  searchedFile(
    'a.tar',
    tar([
      { name: 'store/1', content: JAR },
      { name: 'b-1.0.jar', type: '1', target: 'store/1' },
      { name: 'package.json', type: '2', target: 'store/1' },
    ]),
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
