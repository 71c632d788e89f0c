/** The readers of Debian, with valid inputs for the fuzzer. */

import { parseChanges } from '../../../formats/debian/changes.js'
import { parseControl } from '../../../formats/debian/control.js'
import { DebReader } from '../../../formats/debian/deb.js'
import { readOffer as readDebianOffer } from '../../../formats/debian/offer.js'
import { parseRelease } from '../../../formats/debian/upstream.js'
import { installedFile, readFacts, readPackage, SUM } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, streamOf } from '../../fuzz/target.js'
import { controlOf, debOf, uploadOf } from '../../support/debian-package.js'

export function readers(): FuzzTarget[] {
  const deb = debOf({ package: 'leaf' })
  const changes = [...uploadOf('leaf')].flatMap(([name, bytes]) => (name.endsWith('.changes') ? [bytes] : []))
  return [
    ofBytes('Debian packages', (input) => readPackage(new DebReader(streamOf(input))), deb),
    ofBytes(
      'control files',
      parseControl,
      controlOf({ package: 'leaf', more: ' more\n .\nDepends: a (>= 1) | b\nSource: s (1)\n' }),
    ),
    ofBytes('.changes files', parseChanges, ...changes),
    ofBytes(
      'Release files',
      (input) => parseRelease('dists/a/Release', input),
      `Suite: a\nSHA256:\n ${SUM} 12 main/binary-amd64/Packages.gz\n`,
    ),
    ofBytes(
      'Debian lists',
      (input) => readFacts('debian', 'leaf', readDebianOffer(input)),
      controlOf({ package: 'leaf', more: `Depends: a (>= 1) | b\nFilename: pool/a.deb\nSize: 1\nSHA256: ${SUM}\n` }),
    ),
    installedFile(
      'var/lib/dpkg/status',
      controlOf({ package: 'leaf', more: 'Status: install ok installed\nSource: s (1)\n\n' }),
    ),
    installedFile(
      'usr/share/doc/leaf/copyright',
      'Format: https://example.test/copyright-format/1.0/\n\nFiles: *\nLicense: MIT or GPL-2+\n',
    ),
  ]
}
