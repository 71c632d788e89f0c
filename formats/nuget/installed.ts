/** The packages of a published .NET application, and the runtime that it brings along, as its `deps.json` lists them. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { fieldsIn } from '../text/facts.js'
import { isObject } from '../text/json.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /\.deps\.json$/,
    bytes: 8 * 1024 * 1024,
    isWhole: true,
    read: (content) => {
      const { libraries } = fieldsIn(content.toString().replace(/^\uFEFF/, ''))
      return Object.entries(isObject(libraries) ? libraries : {}).flatMap(([id, library]) => {
        const [name, version] = id.replace(/^runtimepack\./, '').split('/')
        const isPackage = isObject(library) && (library.type === 'package' || library.type === 'runtimepack')
        return name && version && isPackage ? { package: name, version } : []
      })
    },
  },
]
