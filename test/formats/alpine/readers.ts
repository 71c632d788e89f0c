/** The readers of Alpine, with valid inputs for the fuzzer. */

import { signedIndex } from '../../../formats/alpine/index-archive.js'
import { ApkReader } from '../../../formats/alpine/package.js'
import { checkPackageInfo, parsePackageInfo } from '../../../formats/alpine/pkginfo.js'
import { offers as alpineOffers } from '../../../formats/alpine/upstream.js'
import { installedFile, readFacts, readPackage } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, streamOf } from '../../fuzz/target.js'
import { apkIndex, apkOf, apkStanza } from '../../support/apk-package.js'

export function readers(): FuzzTarget[] {
  return [
    ofBytes('Alpine packages', (input) => readPackage(new ApkReader(streamOf(input))), apkOf({ name: 'leaf' })),
    ofBytes('Alpine indexes', signedIndex, apkIndex([apkStanza({ name: 'leaf' })])),
    ofBytes(
      "Alpine's .PKGINFO",
      (input) => checkPackageInfo(parsePackageInfo(input.toString(), 'Q1')),
      'pkgname = leaf\npkgver = 1.0-r0\narch = all\nsize = 1\ndepend = moss>1\n',
    ),
    ofBytes(
      'Alpine stanzas',
      (input) => readFacts('alpine', 'leaf', alpineOffers.read(input, 'x86/APKINDEX.tar.gz')),
      'P:leaf\nV:1.0-r0\nA:x86\nU:https://leaf.test\nD:moss>1 !fern\n\n',
    ),
    installedFile('lib/apk/db/installed', 'P:leaf\nV:1.0-r1\nA:x86_64\nL:MIT\no:moss\n\nP:fern\nV:2-r0\n'),
  ]
}
