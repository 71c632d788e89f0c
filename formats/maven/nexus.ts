/** The coordinates of a file in the calls of Nexus. */
import type { NexusNaming } from '../../protocol/format/nexus-naming.js'

export const nexus: NexusNaming = {
  of: ({ package: both, version, path }) => {
    const [group = '', name = ''] = both.split(':')
    const [baseVersion = '', file = ''] = path.split('/').slice(-2)
    const [classifier = '', ...endings] = file.slice(`${name}-${version}`.length).split('.')
    return {
      group,
      name,
      baseVersion,
      classifier: classifier.slice(1),
      extension: endings.join('.'),
      isPrerelease: baseVersion.endsWith('SNAPSHOT'),
    }
  },
  paths: (group, name) => [`${group.replaceAll('.', '/')}/${name}/`],
}
