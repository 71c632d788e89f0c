/** Imports packages, and then their symbols. A yanked version is unlisted. */
import { type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'

export const imports: ImportSupport = {
  place: ({ path }) =>
    /\.(?:nuspec|nupkg\.sha512|json)$/.test(path) ? undefined : { stage: path.endsWith('.snupkg') ? 1 : 0 },
  yank: ({ package: id, version }, reason) =>
    sendText(reason === undefined ? 'POST' : 'DELETE', `/v2/package/${encodePath(`${id}/${version}`)}`),
}
