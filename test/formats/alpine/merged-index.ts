/** The index of a small upstream, for the tests of virtual repositories. */
import { apkIndex, apkOf, apkStanza } from '../../support/apk-package.js'
import type { MergedIndex } from '../kit-parts/upstream.js'

export const mergedIndex: MergedIndex = {
  index: 'edge/x86_64/APKINDEX.tar.gz',
  namePattern: /^P:(\w+)/gm,
  pathOf: (name) => `edge/x86_64/${name}-1.0-r0.apk`,
  packageOf: (name) => apkOf({ name }),
  upload: { method: 'PUT', path: 'edge' },
  indexFiles(packages) {
    return { [this.index]: apkIndex(packages.map(({ name }) => apkStanza({ name }))) }
  },
}
