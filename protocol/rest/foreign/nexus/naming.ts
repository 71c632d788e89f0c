/** How Nexus names the packages of each format: by group, name and version, and some attributes of its own. */

import type { FileRecord } from '../../../contract/records/packages.js'
import type { Format } from '../../../format/format.js'
import { literalPrefix } from '../wildcards.js'

/** A part that the format lacks is ''. */
export interface NexusCoordinates {
  group: string
  name: string
  version: string
  isPrerelease?: boolean
  /** Only Maven has these. */
  baseVersion?: string
  classifier?: string
  extension?: string
}

interface NexusNaming {
  of(file: FileRecord): Partial<NexusCoordinates>
  /** The prefix of the paths of all files whose group and name match the patterns. */
  prefix?(group: string, name: string): string
}

const NAMINGS: Readonly<Record<string, NexusNaming>> = {
  generic: {
    of: ({ path }) => ({ group: `/${path.split('/').slice(0, -1).join('/')}`, name: path }),
    prefix: (group, name) => literalPrefix(name) || literalPrefix(group).slice(1),
  },
  maven: {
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
    prefix: (group, name) => literalPrefix(`${group.replaceAll('.', '/')}/${name}/`),
  },
  npm: {
    of: ({ package: full, version }) => {
      const [, group = '', name = full] = /^@([^/]+)\/(.+)$/.exec(full) ?? []
      return { group, name, isPrerelease: hasSuffix(version) }
    },
  },
  // Cairn's versions end with the architecture.
  rpm: { of: ({ version }) => ({ version: version.replace(/\.\w{1,32}$/, '') }) },
  conan: { of: ({ path }) => ({ name: path.slice(0, path.indexOf('/')) }) },
  nuget: { of: ({ version }) => ({ isPrerelease: hasSuffix(version) }) },
}

export function coordinatesOf(format: Format, file: FileRecord): NexusCoordinates {
  const { package: name, version } = format.grammar?.release?.(file.package) ?? file
  return { group: '', name, version, ...NAMINGS[format.name]?.of(file) }
}

export function pathPrefix(format: Format, group = '*', name = '*'): string {
  return NAMINGS[format.name]?.prefix?.(group, name) ?? ''
}

export function nexusFormat({ name, alias = name }: Format): string {
  // Nexus has the same names for these as Cairn.
  return ['alpine', 'gitlfs', 'huggingface', 'rubygems'].includes(name) ? name : alias
}

function hasSuffix(version: string): boolean {
  return /^[\d.]+-/.test(version)
}
