/** Asks pip and uv for their sources. */
import type { AskClient, ClientSource } from '../../protocol/format/client-setup.js'

const DEFAULT_INDEX = 'its default index'
const EXTRA = 'extra index'

export async function pipSources(ask: AskClient): Promise<ClientSource[]> {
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
export async function uvSources(ask: AskClient): Promise<ClientSource[]> {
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
