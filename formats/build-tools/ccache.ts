/** The HTTP storage of ccache, in its layouts `subdirs` and `flat`. It extends its manifests, which its keys do not tell from results. */

import type { BuildTool } from '../../protocol/format/build-tool.js'

export const ccache: BuildTool = {
  name: 'ccache',
  entryAt: (path) =>
    /^[0-9a-v]{2}\/?[0-9a-v]{20,126}$/.test(path) ? { key: path.replace('/', ''), isReplaceable: true } : undefined,
}
