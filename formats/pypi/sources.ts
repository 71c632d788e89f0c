/** Asks pip and uv for their sources. In a trial, they ask for a path that no route has, so no upstream is asked. */
import { join } from 'node:path'
import { ABSENT } from '../../protocol/format/absent-name.js'
import {
  type AskClient,
  authorizationIn,
  type CheckedProject,
  type ClientSource,
  type ProjectFile,
  SCRATCH,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { pathOf } from '../../protocol/format/settings-place.js'
import { UV_TOML } from './uv-settings.js'

interface UvIndex {
  address: string
  name: string | undefined
  isDefault: boolean
  /** `cairn connect` has added it for lock files or for publishing, and uv does not search it. */
  isSpare: boolean
}

const DEFAULT_INDEX = 'its default index'
const NO_INDEX = 'It is none of its indexes, so `uv sync --locked` refuses the file'
const EXTRA = 'extra index'
const REQUIREMENTS = /^(?:[\w.-]{0,40}requirements[\w.-]{0,40}|constraints)\.txt$/
const TRIAL_FILE = `${SCRATCH}/trial.txt`

export async function pipSources(ask: AskClient, _: UserMachine, project: CheckedProject): Promise<ClientSource[]> {
  const configured = await pipIndexes(ask)
  const locked = project.files(REQUIREMENTS).flatMap(({ file, text }) => {
    // pip forgets the credentials of its own index when a file names one.
    const indexes = /^(?:-i|--index-url)\b/m.test(text) ? [] : configured
    const remedy = `pip has no token for an address in a file; remove it from ${file}`
    return project.addressesIn(text).map((address) => ({ address: loggedIn(address, indexes), file, remedy }))
  })
  const args = [
    'download',
    '--requirement',
    TRIAL_FILE,
    '--retries=0',
    '--timeout=20',
    '--no-input',
    '--disable-pip-version-check',
  ]
  const variables = { PIP_REQUIRE_VIRTUALENV: '0' }
  return [...configured, ...locked].map((source) => {
    const files = { 'trial.txt': `--index-url ${source.address}\n--requirement ${absentPath(source.address)}` }
    return { ...source, trial: { args, files, variables, absent: /404 Client Error/ } }
  })
}

async function pipIndexes(ask: AskClient): Promise<ClientSource[]> {
  const lines = (await ask(['config', 'list'])).split(/\r?\n/)
  const setting = (name: string): string | undefined =>
    [':env:', 'install', 'global']
      .map((place) => `${place}.${name}='`)
      .map((start) => lines.findLast((line) => line.startsWith(start))?.slice(start.length, -1))
      .find(Boolean)
  if (/^(?:1|true|yes|on)$/i.test(setting('no-index') ?? '')) return [{ address: 'no index' }]
  const ofCommands = lines.map((line) => /^(?:download|wheel)\.(?:extra-)?index-url='([^']*)'/.exec(line)?.[1])
  const links =
    setting('find-links')
      ?.split(/\s|\\n/)
      .filter((link) => /^https?:/.test(link)) ?? []
  const extra = [setting('extra-index-url'), ...ofCommands, ...links]
    .join(' ')
    .split(/\s|\\n/)
    .filter(Boolean)
  return [{ address: setting('index-url') ?? DEFAULT_INDEX }, ...extra.map((address) => ({ address, scope: EXTRA }))]
}

/** uv shows its settings only as a dump of its structures, with the indexes in the order of their priority. */
export async function uvSources(
  ask: AskClient,
  machine: UserMachine,
  project: CheckedProject,
): Promise<ClientSource[]> {
  const dump = (await ask(['pip', 'install', '--offline', '--show-settings', 'any'])).replace(/\s/g, '')
  const [, locations] = dump.split('IndexLocations{indexes:[')
  if (locations === undefined) return []
  if (locations.includes('no_index:true')) return [{ address: 'no index' }]
  const indexes = (locations.split('flat_index:')[0] ?? '').split('Index{').slice(1).map(uvIndexOf)
  if (indexes.some(({ address }) => address === '')) return []
  const { environment, read } = machine
  const settings = [
    ...Object.entries(environment).flatMap(([name, value = '']) => (name.startsWith('UV_') ? value : [])),
    ...[join(project.folder, 'uv.toml'), join(project.folder, 'pyproject.toml'), pathOf(UV_TOML, machine)].map(read),
  ].join('\n')
  for (const index of indexes) {
    index.address = unmasked(index.address, settings)
    const variable = `UV_INDEX_${index.name?.toUpperCase().replace(/\W/g, '_')}`
    const logIn = ['USERNAME', 'PASSWORD'].map((part) => encodeURIComponent(environment[`${variable}_${part}`] ?? ''))
    if (logIn[1]) index.address = withLogIn(index.address, `${logIn.join(':')}@`)
  }
  const locks = project.lockFiles(/^uv\.lock$/)
  const others = project.files(new RegExp(`^pylock.*\\.toml$|${REQUIREMENTS.source}`))
  const locked = [...locks, ...others].flatMap(({ file, text }) =>
    project.addressesIn(text).map((address): ClientSource => {
      const isIndex = indexes.some((index) => withLogIn(index.address, '').startsWith(`${address}/`))
      const isRefused = file === 'uv.lock' && !isIndex && text.includes(`registry = "${address}/`)
      return { address, file, ...(isRefused && { problem: `${NO_INDEX}; run \`cairn connect\`, or \`uv lock\`` }) }
    }),
  )
  // Without a default index in its settings, uv uses the public one, which the dump does not name.
  const foreign = indexes.some(({ isDefault }) => isDefault) ? foreignIndexes(locks, project, locations) : []
  const searched = indexes.filter(({ isDefault, isSpare }) => !isDefault && !isSpare)
  const args = ['pip', 'compile', '--no-cache', '--no-python-downloads', '--no-index', TRIAL_FILE]
  return [
    { address: indexes.find(({ isDefault }) => isDefault)?.address ?? DEFAULT_INDEX },
    ...searched.map(({ address }) => ({ address, scope: EXTRA })),
    ...locked,
    ...foreign,
  ].map((source) => {
    const address = loggedIn(source.address, indexes)
    const files = { 'trial.txt': `absent @ ${absentPath(address)}/-/-/absent-0-py3-none-any.whl` }
    return { ...source, address, trial: { args, files, variables: { UV_HTTP_RETRIES: '0' }, absent: /\(404 / } }
  })
}

/** The indexes outside the fleet that `uv.lock` names and uv's settings do not, as in a project that was locked before connecting. */
function foreignIndexes(locks: readonly ProjectFile[], project: CheckedProject, locations: string): ClientSource[] {
  const known = locations.replace(/\/\/[^/"]*@/g, '//')
  return locks.flatMap(({ file, text }) => {
    const named = new Set(text.match(/(?<=\bregistry = ")https?:[^"]+/g))
    const unknown = [...named].filter((address) => !known.includes(address.replace(/\/$/, '')))
    // The members of a workspace may have indexes of their own, which the settings of its root do not show.
    if (/^members = /m.test(text) && unknown.length < named.size) return []
    return unknown
      .filter((address) => project.addressesIn(address).length === 0)
      .map((address) => ({ address, file, problem: `${NO_INDEX}; run \`uv lock\`` }))
  })
}

function uvIndexOf(dump: string): UvIndex {
  const name = /IndexName\("([^"]+)"/.exec(dump)?.[1]
  return {
    address: dump.split('given:Some("')[1]?.split('"')[0] ?? '',
    name,
    isDefault: dump.includes('default:true'),
    isSpare:
      dump.includes('explicit:true') && (name?.startsWith('cairn-') === true || dump.includes('publish_url:Some')),
  }
}

/** uv hides the passwords of URLs, so they are looked up in its settings. One that is not found there is left out. */
function unmasked(address: string, settings: string): string {
  if (!address.includes('****@')) return address
  const bare = withLogIn(address, '')
  const lines = settings.split('\n').filter((line) => !/^\s*#/.test(line))
  const urls = lines.join(' ').match(/https?:\/\/[^\s"']+/g) ?? []
  return urls.find((url) => url !== bare && withLogIn(url, '') === bare) ?? bare
}

/** Both clients send the credentials of an index to all URLs of its server. */
function loggedIn(address: string, indexes: readonly { address: string }[]): string {
  if (!URL.canParse(address) || authorizationIn(address)) return address
  const { origin } = new URL(address)
  const index = indexes.find((one) => authorizationIn(one.address) && new URL(one.address).origin === origin)
  if (!index) return address
  const { username, password } = new URL(index.address)
  return withLogIn(address, `${username}:${password}@`)
}

function withLogIn(address: string, logIn: string): string {
  return address.replace(/\/\/(?:[^/]*@)?/, () => `//${logIn}`)
}

function absentPath(address: string): string {
  return `${address.replace(/(?:\/simple)?\/?$/, '')}/-/${ABSENT}`
}
