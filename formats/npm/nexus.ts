/**
 * Names npm packages in the REST calls of Nexus that Cairn answers. The scope is the group: `@acme/tool` has the group `acme` and the name
 * `tool`. A package without a scope has an empty group.
 */
import { hasSuffix, type NexusNaming } from '../../protocol/format/nexus-naming.js'

export const nexus: NexusNaming = {
  of: ({ package: full, version }) => {
    const [, group = '', name = full] = /^@([^/]+)\/(.+)$/.exec(full) ?? []
    return { group, name, isPrerelease: hasSuffix(version) }
  },
}
