/** `cairn usage`: shows the space that repositories, packages and versions occupy, and what their deletion would free. */
import type { Command } from 'commander'
import type { Client } from '../client.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, size, type Terminal, tableOf } from '../terminal.js'
import { clientCommand, wholeNumber } from './options.js'

interface UsageFlags extends ClientFlags {
  leastUsed?: boolean
  limit?: number
  days?: number
}

const REPOSITORIES: Columns<ItemOf<'GET /usage'>> = {
  REPOSITORY: 'repository',
  SIZE: ({ stored_bytes }) => size(stored_bytes),
  'FREED IF DELETED': ({ own_bytes }) => size(own_bytes),
  GROWTH: ({ grown_bytes: grown }) => (typeof grown === 'number' && grown < 0 ? `-${size(-grown)}` : size(grown)),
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

export function usageCommand(terminal: Terminal): Command {
  return clientCommand(
    'usage',
    'show the space of all repositories, of the packages of one, or of the versions of a package',
  )
    .argument('[repository]')
    .argument('[package]')
    .option('--least-used', 'list the packages that nobody has downloaded for longest, instead of the largest')
    .option('--limit <number>', 'most packages or versions to list; default: 20', wholeNumber(1, 1000))
    .option('--days <number>', 'days of the growth that is shown; default: 30', wholeNumber(1, 3650))
    .action(async (key: string | undefined, name: string | undefined, flags: UsageFlags) => {
      const client = await connect(flags, terminal)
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
  print(terminal, flags, { store, repositories: found }, () => `${tableOf(REPOSITORIES, found)}\n${sentence}`)
}
