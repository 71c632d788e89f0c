/** A copy of Verdaccio's folder: its configuration, its htpasswd file and its storage. What it has cached from uplinks is not copied. */
import { overlaps } from '../../../../protocol/registry/access/grant-paths.js'
import type { Source, SourceFolder, SourceRepository } from '../../source.js'
import { Tree } from '../folder/tree.js'
import { sentences } from '../product/api.js'
import { type PackageRule, readConfiguration, type VerdaccioConfiguration } from './configuration.js'
import { globOf, pathAround } from './patterns.js'
import { verdaccioPeople } from './people.js'
import { DOCUMENT_BYTES, VerdaccioStorage } from './storage.js'

const FRONT = 'verdaccio'
const NAMES_IN_A_NOTE = 20

export async function verdaccioFolder({ path, signal }: SourceFolder): Promise<Source | undefined> {
  const tree = new Tree(path, signal)
  const configuration = await readConfiguration(tree)
  if (!configuration) return undefined
  const storage = new VerdaccioStorage(tree, configuration)
  const { htpasswd } = configuration
  return {
    repositories: async () => repositoriesOf(configuration, await storage.mixedNames()),
    items: () => storage.items(),
    read: (_, { path, location = path }) => tree.read(location),
    people: async () =>
      verdaccioPeople(
        configuration,
        repositoriesOf(configuration, []),
        await storage.names(),
        htpasswd ? `${await tree.whole(htpasswd, DOCUMENT_BYTES)}` : '',
      ),
  }
}

/** Clients know Verdaccio by the root of its host, which leads to the repository that has everything. */
function repositoriesOf({ rules, uplinks }: VerdaccioConfiguration, mergedNames: string[]): SourceRepository[] {
  const used = [...new Set(rules.flatMap(({ proxy }) => proxy))]
  const remotes = used.flatMap((name): SourceRepository[] => {
    const { url, auth, headers = {} } = uplinks[name] ?? {}
    if (url === undefined) return []
    const { username, password } = URL.canParse(url) ? new URL(url) : { username: '', password: '' }
    const isBasic = password !== '' || auth?.type?.toLowerCase() === 'basic'
    const hasSecret =
      auth !== undefined || Object.keys(headers).some((header) => header.toLowerCase() === 'authorization')
    const credential = isBasic
      ? ({ kind: 'basic', username } as const)
      : hasSecret
        ? ({ kind: 'bearer' } as const)
        : undefined
    const patterns = rules.filter(({ proxy }) => proxy.includes(name)).map(({ pattern }) => pattern)
    const reservedNames = namesOf(rules, ({ proxy }) => proxy.length > 0 && !proxy.includes(name))
    const losses = sentences(
      !patterns.includes('**') &&
        `Verdaccio asks it only for ${patterns.join(', ')}. So does ${FRONT}, except for administrators and others who are given the right to read all of it`,
    )
    return [
      {
        name: `${FRONT}-${name}`,
        type: 'remote',
        format: 'npm',
        settings: { upstream: url.replace(/\/\/[^/]*@/, '//'), credential, reservedNames },
        losses,
      },
    ]
  })
  if (remotes.length === 0) return [{ name: FRONT, type: 'local', format: 'npm', settings: { hosts: ['*'] } }]
  const members = [{ name: `${FRONT}-local`, type: 'local', format: 'npm' } as const, ...remotes]
  const settings = {
    members: members.map(({ name }) => name),
    publishTo: `${FRONT}-local`,
    hosts: ['*'],
    reservedNames: rules
      .filter(({ proxy, pattern }) => proxy.length === 0 && pattern !== '**')
      .map(({ pattern }) => globOf(pattern)),
    mergedNames,
    mergesUpstreams: rules.some(({ proxy }) => proxy.length > 1) || undefined,
  }
  const named =
    mergedNames.slice(0, NAMES_IN_A_NOTE).join(', ') + (mergedNames.length > NAMES_IN_A_NOTE ? ' and others' : '')
  const losses = sentences(
    mergedNames.length > 0 &&
      `Verdaccio serves both your own versions and an uplink's of ${named}. Lock files need such names in merged_names. Take a name out if the uplink's package is a stranger's`,
  )
  return [...members, { name: FRONT, type: 'virtual', format: 'npm', settings, losses }]
}

/** Globs for the names of the chosen rules. A rule is left out if an earlier one that is not chosen takes some of its names. */
function namesOf(rules: readonly PackageRule[], isChosen: (rule: PackageRule) => boolean): string[] {
  const isShadowed = ({ pattern }: PackageRule, place: number) =>
    rules
      .slice(0, place)
      .some((earlier) => !isChosen(earlier) && overlaps(pathAround(earlier.pattern), pathAround(pattern)))
  return rules
    .filter((rule, place) => isChosen(rule) && !isShadowed(rule, place))
    .map(({ pattern }) => globOf(pattern))
    .filter((glob) => glob !== '*')
}
