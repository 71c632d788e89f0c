/** The index of a small upstream, for the tests of virtual repositories. */

import { gzipSync } from 'node:zlib'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { debOf } from '../../support/debian-package.js'
import type { MergedIndex } from '../kit-parts/upstream.js'

export const DEBIAN_LIST = 'main/binary-amd64/Packages.gz'

export const mergedIndex: MergedIndex = {
  index: 'dists/stable/Release',
  listIn: () => `dists/stable/${DEBIAN_LIST}`,
  namePattern: /^Package: (\w+)/gm,
  pathOf: (name) => `pool/${name}_1.0_amd64.deb`,
  packageOf: (name) => debOf({ package: name, architecture: 'amd64' }),
  upload: { method: 'PUT', path: 'pool/stable/main/upload' },
  indexFiles(packages) {
    const stanzas = packages.map(
      (one) => `Package: ${one.name}\nVersion: 1.0\nFilename: ${one.path}\nSHA256: ${one.sum}\n`,
    )
    const list = gzipSync(stanzas.join('\n'))
    return {
      [this.index]: `SHA256:\n ${sha256(list)} ${list.length} ${DEBIAN_LIST}\n`,
      [`dists/stable/${DEBIAN_LIST}`]: list,
    }
  },
}
