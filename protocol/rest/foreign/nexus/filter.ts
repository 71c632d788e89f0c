/** The parameters of Nexus's search. A value matches exactly unless it has wildcards, and an empty one asks for assets without that part. */

import type { Format } from '../../../format/format.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { ScannedRepository } from '../scan.js'
import { LONGEST_PATTERN, literalPrefix, matchesWildcards, type StepCounter } from '../wildcards.js'
import type { NexusAsset } from './assets.js'
import { pathPrefix } from './naming.js'

type Coordinate = 'group' | 'name' | 'version' | 'baseVersion' | 'classifier' | 'extension'

/** The coordinate that each parameter compares, and the only format that has the parameter. */
const COORDINATES: Readonly<Record<string, readonly [Coordinate, format?: string]>> = {
  group: ['group'],
  name: ['name'],
  version: ['version'],
  'maven.groupId': ['group', 'maven'],
  'maven.artifactId': ['name', 'maven'],
  'maven.baseVersion': ['baseVersion', 'maven'],
  'maven.classifier': ['classifier', 'maven'],
  'maven.extension': ['extension', 'maven'],
  'npm.scope': ['group', 'npm'],
  'nuget.id': ['name', 'nuget'],
  'docker.imageName': ['name', 'oci'],
  'docker.imageTag': ['version', 'oci'],
  'yum.name': ['name', 'rpm'],
}
const CHECKSUMS = ['sha256', 'sha1', 'sha512', 'md5'] as const

export const FILTER_PARAMETERS = [...Object.keys(COORDINATES), ...CHECKSUMS, 'q', 'keyword', 'prerelease']

export interface AssetFilter {
  /** They cover the paths of all files that match. */
  prefixes: string[]
  isMatch: (asset: NexusAsset) => boolean
}

/** Throws `invalid`. */
export function checkFilter(query: URLSearchParams): void {
  const long = FILTER_PARAMETERS.find((name) => (query.get(name) ?? '').length > LONGEST_PATTERN)
  if (long) throw new RegistryError('invalid', `"${long}" has more than ${LONGEST_PATTERN} characters`)
  if (!['', 'true', 'false'].includes(query.get('prerelease') ?? ''))
    throw new RegistryError('invalid', '"prerelease" must be true or false')
}

export async function filterFor(
  query: URLSearchParams,
  repository: ScannedRepository,
  counter: StepCounter,
): Promise<AssetFilter> {
  const { format } = repository
  const patterns: [Coordinate, string][] = []
  for (const [parameter, [coordinate, only = format.name]] of Object.entries(COORDINATES)) {
    const given = query.get(parameter)
    if (given && only !== format.name) return { prefixes: [], isMatch: () => false }
    if (given !== null) patterns.push([coordinate, coordinate === 'name' ? spelled(format, given) : given])
  }
  const sums = CHECKSUMS.flatMap((name) => query.get(name)?.toLowerCase() || [])
  const prerelease = query.get('prerelease')
  // nexus3-cli asks for a folder or a file with its path as a quoted keyword.
  const [, folder] = /^"\/?([^"]*)"$/.exec(query.get('keyword') ?? '') ?? []
  const text = [query.get('q'), folder === undefined ? query.get('keyword') : ''].join(' ')
  const words = [...new Set(text.toLowerCase().split(/[\s"]/).filter(Boolean))].map((word) => `*${word}*`)
  const isMatch = (asset: NexusAsset) => {
    const { file, path, group, version, isPrerelease = false } = asset
    const texts = words.length === 0 ? [] : [path, group, file.package, version].map((part) => part.toLowerCase())
    return (
      patterns.every(([coordinate, pattern]) =>
        valuesOf(asset, coordinate).some((value) => matchesWildcards(pattern, value, counter)),
      ) &&
      sums.every((sum) => sum === file.digest || Object.values(file.hashes).includes(sum)) &&
      (!prerelease || prerelease === String(isPrerelease)) &&
      (folder === undefined || matchesWildcards(`${folder}*`, path, counter)) &&
      words.every((word) => texts.some((part) => matchesWildcards(word, part, counter)))
    )
  }
  const { group, name } = Object.fromEntries(patterns)
  // The paths of images begin with v2/ for clients only.
  const prefix = (format.root ? '' : literalPrefix(folder ?? '')) || pathPrefix(format, group, name)
  // Packages of upstreams may be recorded with other punctuation.
  const terms = { name: name ? `*${name.toLowerCase()}*`.replace(/[^a-z0-9]+/g, '*') : undefined, checksum: sums[0] }
  return { prefixes: prefix === '' ? await repository.prefixesFor(terms) : [prefix], isMatch }
}

function valuesOf(asset: NexusAsset, coordinate: Coordinate): string[] {
  if (coordinate === 'name') return [spelled(asset.repository.format, asset.name)]
  // 1.0-SNAPSHOT finds its builds.
  return coordinate === 'version' ? [asset.version, asset.baseVersion ?? asset.version] : [asset[coordinate] ?? '']
}

/** Newer versions of Nexus begin the names of plain files with a slash. */
function spelled({ isPlain, grammar }: Format, name: string): string {
  return isPlain ? name.replace(/^\//, '') : (grammar?.name?.(name) ?? name)
}
