/** The packages of a published .NET application, and the runtime that it brings along, as its `deps.json` lists them. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { objectInFile } from '../text/installed.js'
import { isObject } from '../text/json.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /\.deps\.json$/,
    bytes: 8 * 1024 * 1024,
    isWhole: true,
    *read(content) {
      const { libraries } = objectInFile(content)
      if (!isObject(libraries)) return
      for (const id of Object.keys(libraries)) {
        const library = libraries[id]
        const [name, version] = id.replace(/^runtimepack\./, '').split('/', 2)
        const isPackage = isObject(library) && (library.type === 'package' || library.type === 'runtimepack')
        yield name && version && isPackage ? { package: name, version } : undefined
      }
    },
  },
]
