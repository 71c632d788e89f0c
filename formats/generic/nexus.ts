/** In the calls of Nexus, a file's folder is its group, and its whole path is its name. */
import type { NexusNaming } from '../../protocol/format/nexus-naming.js'

export const nexus: NexusNaming = {
  of: ({ path }) => ({ group: `/${path.split('/').slice(0, -1).join('/')}`, name: path }),
  paths: (group, name) => [name, group.startsWith('/') ? group.slice(1) : ''],
}
