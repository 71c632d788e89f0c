/** `cairn usage`: shows the space that repositories, packages and versions occupy, what their deletion would free, and when the disk and the quotas will be full. */
import type { Command } from 'commander'
import { diskSentence } from '../../protocol/rest/shapes/disk.js'
import { basisWords, fullWords } from '../../protocol/rest/shapes/forecast.js'
import type { QuotaForecast } from '../../protocol/rest/shapes/usage-history.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, ifOlderPrimary } from '../client.js'
import type { ItemOf, ReplyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, size, type Terminal, tableOf } from '../terminal.js'
import { clientCommand, wholeNumber } from './options.js'

interface UsageFlags extends ClientFlags {
  leastUsed?: boolean
  limit?: number
  days?: number
  history?: boolean
}

const REPOSITORIES: Columns<ItemOf<'GET /usage'>> = {
  REPOSITORY: 'repository',
  SIZE: ({ stored_bytes }) => size(stored_bytes),
  'FREED IF DELETED': ({ own_bytes }) => size(own_bytes),
  GROWTH: ({ grown_bytes: grown }) => change(grown),
  QUOTA: ({ quota_bytes }) => size(quota_bytes),
  'LAST DOWNLOAD': 'last_download_at',
}

const PACKAGES: Columns<ItemOf<'GET /repositories/{key}/usage'>> = {
  PACKAGE: 'package',
  SIZE: ({ bytes }) => size(bytes),
  'FREED IF DELETED': ({ own_bytes }) => size(own_bytes),
  FILES: 'files',
  'LAST DOWNLOAD': 'last_download_at',
}

const VERSIONS: Columns<ItemOf<'GET /repositories/{key}/usage/versions'>> = {
  VERSION: 'version',
  TAGS: 'tags',
  SIZE: ({ bytes }) => size(bytes),
  'FREED IF DELETED': ({ own_bytes }) => size(own_bytes),
  PUBLISHED: 'published_at',
}

const QUOTAS: Columns<QuotaForecast> = {
  'QUOTA OF': ({ kind, key }) => `${kind} ${key}`,
  USED: ({ used_bytes }) => size(used_bytes),
  QUOTA: ({ quota_bytes }) => size(quota_bytes),
  'GROWTH A DAY': ({ growth_bytes_per_day }) => change(growth_bytes_per_day),
  'FULL ON': (quota) => fullWords(quota, quota.quota_bytes - quota.used_bytes),
}

const DAYS: Columns<ReplyOf<'GET /usage/history'>['days'][number]> = {
  DAY: 'day',
  SIZE: ({ stored_bytes }) => size(stored_bytes),
  DOWNLOADS: 'downloads',
}

export function usageCommand(terminal: Terminal): Command {
  return clientCommand(
    'usage',
    'show the space of all repositories, of the packages of one, or of the versions of a package',
  )
    .argument('[repository]')
    .argument('[package]')
    .option('--least-used', 'list the packages that nobody has downloaded for longest, instead of the largest')
    .option('--limit <number>', 'most packages or versions to list; default: 20', wholeNumber(1, 1000))
    .option('--history', 'list the size and the downloads of each day')
    .option('--days <number>', 'days of the growth or the history that is shown; default: 30', wholeNumber(1, 3650))
    .action(async (key: string | undefined, name: string | undefined, flags: UsageFlags) => {
      if (flags.history && name !== undefined)
        throw new RegistryError('invalid', '--history shows the registry or a repository, so leave out the package')
      const client = await connect(flags, terminal)
      if (flags.history) return history(client, key, flags, terminal)
      if (key === undefined) return repositories(client, flags, terminal)
      const { limit = 20 } = flags
      if (name === undefined) {
        const query = { order: flags.leastUsed ? 'least_used' : 'largest', limit }
        const { items } = await client.call('GET /repositories/{key}/usage', { key, query })
        return print(terminal, flags, items, () => tableOf(PACKAGES, items))
      }
      const query = { package: name, limit }
      const { items } = await client.call('GET /repositories/{key}/usage/versions', { key, query })
      print(terminal, flags, items, () => tableOf(VERSIONS, items))
    })
}

async function repositories(client: Client, flags: UsageFlags, terminal: Terminal): Promise<void> {
  const found = await client.all('GET /usage', { query: { limit: 1000, days: flags.days ?? 30 } })
  const { store } = await client.call('GET /usage', { query: { limit: 1 } })
  const sentence = store
    ? `The content store held ${size(store.bytes)} at ${store.at}.`
    : 'The content store is measured by garbage collection, which has not run yet (cairn job run garbage).'
  const disk = await client.call('GET /disk')
  const quotas = await client.all('GET /usage/quotas', { query: { limit: 1000 } }).catch(ifOlderPrimary)
  print(terminal, flags, { store, repositories: found, disk, quotas }, () =>
    [
      `${tableOf(REPOSITORIES, found)}\n${sentence}`,
      ...quotaTable(quotas ?? []),
      `${size(disk.free_bytes)} of ${size(disk.total_bytes)} are free. ${diskSentence(disk, Date.now())}\n${basisWords(disk, size)}`,
    ].join('\n\n'),
  )
}

async function history(client: Client, key: string | undefined, flags: UsageFlags, terminal: Terminal): Promise<void> {
  const query = { days: flags.days ?? 30 }
  if (key === undefined) {
    const found = await client.call('GET /usage/history', { query })
    return print(terminal, flags, found, () => tableOf(DAYS, found.days))
  }
  const found = await client.call('GET /repositories/{key}/usage/history', { key, query })
  print(terminal, flags, found, () =>
    [
      tableOf({ ...DAYS, 'THROUGH VIRTUAL': 'downloads_through_virtual' }, found.days),
      ...quotaTable(found.quotas),
      basisWords(found, size),
    ].join('\n\n'),
  )
}

function quotaTable(quotas: readonly QuotaForecast[]): string[] {
  return quotas.length === 0 ? [] : [tableOf(QUOTAS, quotas)]
}

function change(bytes: number | null): string {
  return bytes !== null && bytes < 0 ? `-${size(-bytes)}` : size(bytes)
}
