/** The archives that several formats use. Where a checksum or compression would stop nearly every damaged copy, the contents are damaged before packing. */

import { gzipSync } from 'node:zlib'
import { ArReader } from '../../formats/archive/ar.js'
import { TarReader } from '../../formats/archive/tar.js'
import { readDirectory } from '../../formats/archive/zip.js'
import { readEntries } from '../../formats/archive/zip-content.js'
import { CpioReader } from '../../formats/contents/cpio.js'
import { walkArchive } from '../../formats/contents/walk.js'
import { debOf } from '../support/debian-package.js'
import { bytesOf } from '../support/go-module.js'
import { cpioEntry } from '../support/rpm-package.js'
import { pax, tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { summed, VISITOR } from './format-targets.js'
import { type FuzzTarget, NEVER, ofBytes, writeAll } from './target.js'

const ZIP_LIMITS = { directory: 1e6, entries: 1000, name: 1000, bytes: 1e7, ratio: 100, ratioFrom: 1e6 }
const FILES = [
  { name: 'a/', content: '' },
  { name: 'a/b.txt', content: 'text '.repeat(20) },
  { name: 'a/c', content: 'stored', stored: true },
]
const TAR = tar([
  { name: 'pax', type: 'x', content: pax('path', 'a/é') + pax('size', '4') + pax('mtime', '1.5') },
  { name: 'a/b', content: 'text' },
  { name: '././@LongLink', type: 'L', content: 'a/long\0' },
  { name: 'a/c', type: '2', target: 'b' },
])
const ZIPS = [zip(FILES), zip(FILES, { wide: true, comment: 'comment' })]
const DEB = debOf({ package: 'leaf' })

export const ARCHIVES: FuzzTarget[] = [
  ofBytes(
    'tar',
    (input) => writeAll(new TarReader(VISITOR, { entries: 100, name: 1000, links: 'inside' }), summed(input)),
    TAR,
  ),
  ofBytes('ar', (input) => writeAll(new ArReader(VISITOR), input), DEB),
  ofBytes(
    'cpio',
    (input) => writeAll(new CpioReader(VISITOR, 1e6), input),
    cpioEntry('./a', 'text') + cpioEntry('TRAILER!!!', ''),
  ),
  ofBytes(
    'zip',
    async (input) => readEntries(bytesOf(input), await readDirectory(bytesOf(input), ZIP_LIMITS), VISITOR),
    ...ZIPS,
  ),
  ofBytes(
    'the contents of any file',
    (input) => walkArchive(bytesOf(summed(input)), 'file', VISITOR, NEVER),
    TAR,
    gzipSync(TAR),
    DEB,
    ...ZIPS,
  ),
]
