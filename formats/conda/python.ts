/** Many conda packages are Python packages that were packed anew. The folder with their metadata tells which one, as it does for pip. */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { Repackaging } from '../../protocol/format/repackaging.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { parsePath } from './name.js'

/** Vendored packages lie deeper, and are not installed under their own names. */
const METADATA = /(?:^|\/)site-packages\/([^/-]{1,200})-(\d[^/-]{0,100})(?:-[^/]{1,100})?\.(?:dist|egg)-info(?:\/|$)/
const MOST_PACKAGES = 1000

export const repackaging: Repackaging = {
  format: 'pypi',
  namesOf: (name) => [...new Set([name, name.replace(/^(?:python|py)-|-(?:python|base|core|cpu|gpu)$/, '')])],
  async packagesIn(path, bytes, signal) {
    const found = new Map<string, VersionKey>()
    if (!parsePath(path)) return []
    const { visitInstalled } = await import('./package.js')
    await visitInstalled(path, bytes, signal, (installed) => {
      const [, name, version] = METADATA.exec(installed) ?? []
      if (name === undefined || version === undefined) return
      found.set(`${name} ${version}`, { package: name, version })
      if (found.size > MOST_PACKAGES) throw pastLimit('The package', MOST_PACKAGES, 'Python packages')
    })
    return [...found.values()]
  },
}
