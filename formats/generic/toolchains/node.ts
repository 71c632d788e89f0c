/** `.nvmrc` and `.node-version`, and the files of the release of Node that they mean. */
import type { LockContent, LockedVersion, NeededFile, Platform } from '../../../protocol/format/lock-file.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../../text/json.js'
import { sumInText } from '../site/checksums.js'
import { platformsFor } from './platforms.js'
import { ifOffered, needed, textAt } from './site-files.js'

export const NODE = 'node'

interface NodeRelease {
  version: string
  /** The name of its line with long-term support, in lowercase. */
  lts: string | undefined
}

const WANTED = /^(?:v?\d{1,4}(?:\.\d{1,4}){0,2}|node|stable|latest|current|lts|lts\/(?:\*|-\d{1,2}|[a-z]{1,30}))$/
const INDEXES = ['index.tab', 'index.json']

/** nvm allows comments and further settings in the file. */
export function readNodeVersion(text: string): LockContent {
  const lines = text.split(/[\r\n]+/).map((line) => line.split('#')[0]?.trim().toLowerCase() ?? '')
  const [version, ...others] = lines.filter((line) => line !== '' && !line.includes('='))
  if (version === undefined || others.length > 0)
    throw new RegistryError('invalid', 'The file must name exactly one version of Node')
  if (WANTED.test(version)) return { locked: [{ package: NODE, version, files: [] }], elsewhere: [] }
  const reason = 'It is no version, and no name of a line of releases'
  return { locked: [], elsewhere: [], unchecked: [{ package: NODE, version: version.slice(0, 100), reason }] }
}

/** nvm takes the archive in xz where it can, mise the one in gzip, and node-gyp the headers. */
export async function findNode(
  repository: Repository,
  { version: wanted, files: pinned }: LockedVersion,
  platform: Platform | undefined,
): Promise<NeededFile[] | undefined> {
  const version = resolved(wanted, await releasesIn(repository))
  const list = `${version}/SHASUMS256.txt`
  const sums = version === undefined ? undefined : await textAt(repository, list)
  if (sums === undefined) return undefined
  const listed = (names: string[]) =>
    names.flatMap((name) => {
      const sum = sumInText(sums, name, false)
      const own = pinned.find((file) => file.name?.endsWith(`/${name}`))?.sums ?? []
      return sum ? needed(`${version}/${name}`, ...(own.length > 0 ? own : [`${sum.algorithm}:${sum.hex}`])) : []
    })
  const builds = platformsFor(platform).flatMap(({ node }) =>
    listed([...['tar.gz', 'tar.xz', 'zip'].map((ending) => `node-${version}-${node}.${ending}`), `${node}/node.lib`]),
  )
  if (builds.length === 0) return [{ name: `a build of Node ${version} for this platform`, path: undefined, sums: [] }]
  const headers = listed([`node-${version}-headers.tar.gz`])
  return [...builds, ...headers, needed(list), ...(await ifOffered(repository, INDEXES))]
}

/** The newest comes first. */
async function releasesIn(repository: Repository): Promise<NodeRelease[]> {
  const release = (version: unknown, lts: unknown): NodeRelease => ({
    version: String(version),
    lts: typeof lts === 'string' && lts !== '-' ? lts.toLowerCase() : undefined,
  })
  const table = await textAt(repository, 'index.tab')
  if (table !== undefined) {
    const [head = [], ...rows] = table.split('\n').map((row) => row.split('\t'))
    return rows.map((row) => release(row[0], row[head.indexOf('lts')]))
  }
  const rows = parseJson((await textAt(repository, 'index.json')) ?? '[]', "Node's index.json")
  return Array.isArray(rows) ? rows.filter(isObject).map(({ version, lts }) => release(version, lts)) : []
}

function resolved(wanted: string, all: readonly NodeRelease[]): string | undefined {
  const numbers = /^v?(\d.*)/.exec(wanted)?.[1]
  if (numbers?.split('.').length === 3) return `v${numbers}`
  const releases = all
    .filter(({ version }) => /^v\d+\.\d+\.\d+$/.test(version))
    .sort((a, b) => b.version.localeCompare(a.version, 'en', { numeric: true }))
  if (numbers !== undefined) return releases.find(({ version }) => version.startsWith(`v${numbers}.`))?.version
  if (!wanted.startsWith('lts')) return releases[0]?.version
  const [, named = '*'] = wanted.split('/')
  const lines = [...new Set(releases.flatMap(({ lts }) => lts ?? []))]
  const line = /^[a-z]/.test(named) ? named : lines[named === '*' ? 0 : -Number(named)]
  return releases.find(({ lts }) => line !== undefined && lts === line)?.version
}
