/** The packages of a published .NET application, as its `deps.json` lists them. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { fieldsIn } from '../text/facts.js'
import { isObject } from '../text/json.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /\.deps\.json$/,
    bytes: 8 * 1024 * 1024,
    read: (content) => {
      const { libraries } = fieldsIn(content.toString().replace(/^\uFEFF/, ''))
      return Object.entries(isObject(libraries) ? libraries : {}).flatMap(([id, library]) => {
        const [name, version] = id.split('/')
        return name && version && isObject(library) && library.type === 'package' ? { package: name, version } : []
      })
    },
  },
]
