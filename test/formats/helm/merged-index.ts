/** The index of a small upstream, for the tests of virtual repositories. */
import { chart } from '../../support/chart.js'
import type { MergedIndex } from '../kit-parts/upstream.js'

export const mergedIndex: MergedIndex = {
  index: 'index.yaml',
  isMergedOnRequest: true,
  namePattern: /(\w+)-1\.0\.0\.tgz/g,
  pathOf: (name) => `${name}/${name}-1.0.0.tgz`,
  packageOf: (name) => chart({ name, version: '1.0.0' }),
  upload: { method: 'POST', path: 'api/charts' },
  indexFiles(packages) {
    const entries = packages.map(({ name, path, sum }) => [
      name,
      [{ name, version: '1.0.0', urls: [path], digest: sum }],
    ])
    return { [this.index]: JSON.stringify({ entries: Object.fromEntries(entries) }) }
  },
}
