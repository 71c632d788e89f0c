/** `cairn cache`: creates build caches, shows their use, and purges entries. */

import type { Command } from 'commander'
import { cacheResource, type ShownCache } from '../../protocol/rest/resources/cache.js'
import {
  type CacheUse,
  hitRateInWords,
  type ShownCacheCounts,
  timeSavedInWords,
} from '../../protocol/rest/shapes/cache-use.js'
import { amount } from '../../protocol/runtime/amount.js'
import { ago, type Columns, type Terminal, tableOf } from '../terminal.js'
import { cacheGoCommand } from './cache-go.js'
import { operation } from './operation.js'
import { commandGroup } from './rest.js'

const COUNTS: Columns<ShownCacheCounts> = {
  'HIT RATE': hitRateInWords,
  HITS: 'hits',
  MISSES: 'misses',
  WRITES: 'writes',
  'TIME SAVED': timeSavedInWords,
}

export function cacheCommand(terminal: Terminal): Command {
  return commandGroup('cache', 'manage the caches of build tools such as Gradle, Bazel and ccache', terminal, [
    operation(cacheResource, 'create', 'create <key>', { says: (cache) => warned(`Created ${cache.key}`, cache) }),
    operation(cacheResource, 'list', 'list'),
    operation(cacheResource, 'get', 'show <key>', { says: settingsText }),
    operation(cacheResource, 'update', 'update <key>', { says: (cache) => warned(`Changed ${cache.key}`, cache) }),
    operation(cacheResource, 'use', 'stats <key>', { says: useText }),
    operation(cacheResource, 'purge', 'purge <key>', { says: ({ summary }) => summary }),
    operation(cacheResource, 'delete', 'remove <key>'),
    cacheGoCommand(terminal),
  ])
}

function settingsText(cache: ShownCache): string {
  const { key, description, project, sources, branches, accounts, fillers, removals = [] } = cache
  const fields = {
    key,
    description,
    public: cache.public ? 'yes' : 'no',
    project,
    sources,
    branches,
    accounts,
    fillers,
  }
  const lines = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name.padEnd(13)}${[value].flat().join(', ') || '-'}`)
  if (removals.length > 0) lines.push('', tableOf({ PURGED: 'of', NAME: 'name', AT: 'at', BY: 'by' }, removals))
  return warned(lines.join('\n'), cache)
}

function useText(use: CacheUse): string {
  const { key, days, entries, size_bytes, tools, machines } = use
  const lines = [
    `${key} holds ${entries} ${entries === 1 ? 'entry' : 'entries'} (${amount(size_bytes)}) on all machines together.`,
    `Hit rate in the last ${days} days: ${hitRateInWords(use)}. Time saved: ${timeSavedInWords(use)}.`,
  ]
  if (tools.length > 0) lines.push('', tableOf({ TOOL: 'tool', ...COUNTS }, tools))
  const columns: Columns<CacheUse['machines'][number]> = {
    MACHINE: 'name',
    ...COUNTS,
    ENTRIES: 'entries',
    SIZE: (machine) => amount(machine.size_bytes),
    REPORTED: ({ reported_at }) => ago(Math.max(0, Math.round((Date.now() - Date.parse(reported_at)) / 1000))),
    PROBLEM: 'problem',
  }
  if (machines.length > 0) lines.push('', tableOf(columns, machines))
  return warned(lines.join('\n'), use)
}

function warned(text: string, { warnings = [] }: Pick<ShownCache, 'warnings'>): string {
  return [text, ...warnings.map((warning) => `Warning: ${warning}`)].join('\n')
}
