/** The settings with which a remote repository describes its download site. Lists are texts with commas between their items. */
import type { FormatSettings } from '../../../protocol/contract/records/repositories.js'
import type { FormatSetting } from '../../../protocol/format/format.js'
import { PRESETS } from './presets.js'

const GLOBS = { isForRemote: true, values: /^[^\p{Cc}\\]+$/u, problem: whyNoGlobs } as const
const NAMES = { isForRemote: true, values: /^[\w.*[\], -]+$/ } as const

export const settings = {
  preset: {
    description: 'The kind of download site, which tells what moves there, and where its checksums are',
    values: Object.keys(PRESETS),
    isForRemote: true,
  },
  moving_paths: { ...GLOBS, description: 'Globs for files that the upstream replaces, such as latest/*' },
  page_paths: { ...GLOBS, description: 'Globs for pages and indexes that change, and only name other files' },
  query_parameters: {
    ...NAMES,
    description: 'The parameters of a query that are passed on to the upstream',
    problem: (text) =>
      itemsOf(text).some((name) => name.includes('*') || /^cairn-/i.test(name))
        ? "must name each parameter, and none of Cairn's own"
        : undefined,
  },
  ignored_parameters: {
    ...NAMES,
    description: 'Globs for parameters of a query that make no difference to the upstream',
  },
  upstream_hosts: {
    description: 'Further hosts, each perhaps with a folder. Every path in the repository then begins with a host',
    values: /^[\x20-\x7e]+$/,
    isForRemote: true,
    problem: (text) => {
      const wrong = itemsOf(text).findIndex((item) => !addressOf(item))
      if (wrong < 0) return undefined
      return `must list hosts or http(s) addresses without wildcards, credentials or queries, unlike its item ${wrong + 1}`
    },
  },
} satisfies Record<string, FormatSetting>

export function listIn(given: FormatSettings | undefined, name: keyof typeof settings): string[] {
  return itemsOf(String(given?.[name] ?? ''))
}

/** The folder that an item of `upstream_hosts` names. A host without a scheme is reached by https. */
export function addressOf(item: string): URL | undefined {
  const address = `${item.includes('://') ? '' : 'https://'}${item.replace(/\/$/, '')}/`
  const url = URL.canParse(address) && !/[*?#@%\s]/.test(address) ? new URL(address) : undefined
  return url && /^https?:$/.test(url.protocol) ? url : undefined
}

function itemsOf(text: string): string[] {
  return text.split(',').flatMap((item) => item.trim() || [])
}

function whyNoGlobs(text: string): string | undefined {
  return itemsOf(text).some((glob) => /^!?\/|:\/\//.test(glob))
    ? 'must list paths within the repository, without a leading slash'
    : undefined
}
