/** The index of a small upstream, for the tests of virtual repositories. */

import { gzipSync } from 'node:zlib'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { rpmPackage } from '../../support/rpm-package.js'
import type { MergedIndex } from '../kit-parts/upstream.js'

export const mergedIndex: MergedIndex = {
  index: 'repodata/repomd.xml',
  listIn: (repomd) => /href="([^"]*primary[^"]*)"/.exec(repomd)?.[1] ?? '',
  namePattern: /<name>(\w+)</g,
  pathOf: (name) => `${name}-1.0-1.noarch.rpm`,
  packageOf: (name) => rpmPackage({ name }),
  upload: { method: 'PUT', path: 'upload' },
  indexFiles(packages) {
    const entries = packages.map(
      ({ name, path, sum }) =>
        `<package type="rpm"><name>${name}</name><arch>noarch</arch><version ver="1.0" rel="1"/><checksum type="sha256">${sum}</checksum><location href="${path}"/><format></format></package>`,
    )
    const list = gzipSync(`<metadata>${entries.join('')}</metadata>`)
    const data = `<checksum type="sha256">${sha256(list)}</checksum><location href="repodata/primary.xml.gz"/>`
    return { [this.index]: `<repomd><data type="primary">${data}</data></repomd>`, 'repodata/primary.xml.gz': list }
  },
}
