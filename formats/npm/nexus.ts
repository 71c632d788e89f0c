/** In the calls of Nexus, the scope of a package is its group. */
import { hasSuffix, type NexusNaming } from '../../protocol/format/nexus-naming.js'

export const nexus: NexusNaming = {
  of: ({ package: full, version }) => {
    const [, group = '', name = full] = /^@([^/]+)\/(.+)$/.exec(full) ?? []
    return { group, name, isPrerelease: hasSuffix(version) }
  },
}
