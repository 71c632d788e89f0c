/** Sets up pip and uv. Poetry and PDM take their sources from each project. */
import {
  type AskClient,
  type ClientSetup,
  type ClientSource,
  type SettingsFile,
  type SetupTarget,
  section,
  type UserMachine,
} from '../../protocol/format/client-setup.js'

const DEFAULT_INDEX = 'its default index'
const EXTRA = 'extra index'

export const setups: ClientSetup[] = [
  { programs: ['pip', 'pip3'], files: pipFiles, sources: pipSources },
  { programs: ['uv'], files: uvFiles, sources: uvSources },
]

function indexUrl({ base, token }: SetupTarget): string {
  return `${token === undefined ? base : base.replace('://', `://__token__:${token}@`)}/simple/`
}

function pipFiles(target: SetupTarget, { home, configHome, environment, exists, read }: UserMachine): SettingsFile[] {
  const { protocol, host } = new URL(target.base)
  const entries = [
    section(['global'], '[global]'),
    { key: ['global', 'index-url'], text: `index-url = ${indexUrl(target)}` },
  ]
  const trusting = (present = 'trusted-host ='): string =>
    present.split(/[\s=]/).includes(host) ? present : `${present} ${host}`
  if (protocol === 'http:') entries.push({ key: ['global', 'trusted-host'], text: trusting })
  const onMac = `${home}/Library/Application Support/pip`
  const usual = `${exists(onMac) ? onMac : `${configHome}/pip`}/pip.conf`
  // A new file would hide settings of the one that pip reads now.
  const path = [environment.PIP_CONFIG_FILE, usual, `${home}/.pip/pip.conf`].find((one) => one && exists(one)) ?? usual
  for (const name of commandsWithIndex(read(path)))
    entries.push({ key: [name, 'index-url'], text: `index-url = ${indexUrl(target)}` })
  return [{ path, syntax: 'python-ini', entries }]
}

/** The section of a command overrides the global one. */
function commandsWithIndex(text: string): string[] {
  const found: string[] = []
  let command: string | undefined
  for (const line of text.split('\n').map((one) => one.trim())) {
    if (line.startsWith('[')) command = /^\[(install|download|wheel)\]/.exec(line)?.[1]
    else if (command && /^index[-_]url/i.test(line)) found.push(command)
  }
  return found
}

function uvFiles(target: SetupTarget, { configHome, environment }: UserMachine): SettingsFile[] {
  const index = 'index default=true'
  const entries = [
    section([index], '[[index]]\ndefault = true'),
    { key: [index, 'url'], text: `url = "${indexUrl(target)}"` },
  ]
  return [{ path: environment.UV_CONFIG_FILE || `${configHome}/uv/uv.toml`, syntax: 'toml', entries }]
}

async function pipSources(ask: AskClient): Promise<ClientSource[]> {
  const lines = (await ask(['config', 'list'])).split('\n')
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
async function uvSources(ask: AskClient): Promise<ClientSource[]> {
  const dump = (await ask(['pip', 'install', '--offline', '--show-settings', 'any'])).replace(/\s/g, '')
  const [, locations] = dump.split('IndexLocations{indexes:[')
  if (locations === undefined) return []
  if (locations.includes('no_index:true')) return [{ address: 'no index' }]
  const indexes = (locations.split('flat_index:')[0] ?? '')
    .split('Index{')
    .slice(1)
    .map((index) => ({
      address: index.split('given:Some("')[1]?.split('"')[0] ?? '',
      isDefault: index.includes('default:true'),
    }))
  if (indexes.some(({ address }) => address === '')) return []
  return [
    { address: indexes.find(({ isDefault }) => isDefault)?.address ?? DEFAULT_INDEX },
    ...indexes.filter(({ isDefault }) => !isDefault).map(({ address }) => ({ address, scope: EXTRA })),
  ]
}
