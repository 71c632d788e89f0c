/** Imports module zips from the layout of a proxy, byte for byte, since go.sum files name them. The other files follow from the zip. */
import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'

export const imports: ImportSupport = {
  place({ path }) {
    const [group = '', file] = path.split('/@v/')
    if (file === undefined) return path.endsWith('/@latest') ? undefined : {}
    return file.endsWith('.zip') ? { group } : undefined
  },
  requests(file) {
    const { path } = file.item
    if (!path.includes('/@v/')) return undefined
    return onlyRequest({ ...sendWhole('PUT', `/${encodePath(path)}`, file), query: 'verbatim=true' })
  },
}
