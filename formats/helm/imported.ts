/** Imports charts, and then their provenance files. The index is made here. */
import { type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { PROVENANCE_SUFFIX } from './name.js'

const INDEX = /(?:^|\/)index(?:-cache)?\.yaml$/

export const imports: ImportSupport = {
  place: ({ path }) => (INDEX.test(path) ? undefined : { stage: path.endsWith(PROVENANCE_SUFFIX) ? 1 : 0 }),
  // A chart has a further manifest once it has got its provenance file. This route removes all of them.
  remove({ package: name, path }, _, isLast) {
    if (path.endsWith(PROVENANCE_SUFFIX) && !isLast) return undefined
    const version = path.slice(`${name}/${name}-`.length, path.lastIndexOf('.tgz'))
    return sendText('DELETE', `/api/charts/${encodePath(`${name}/${version}`)}`)
  },
  products: {
    generated: /(?:^|\/)index\.yaml$/,
    packages: /\.tgz(?:\.prov)?$/,
    artifactory: { derivedProperties: ['chart'] },
    gitea: {},
  },
  folders: { clutter: INDEX, signs: [{ in: ['tar'], name: /^[^/]+\/Chart\.yaml$/ }] },
}
