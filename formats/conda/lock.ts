/**
 * Reads explicit lists, conda-lock.yml and pixi.lock. All three name each package by its URL, of which the channel is ignored. The YAML
 * files have megabytes, so they are read by the layout in which their tools write them, and any other layout is refused.
 */

import {
  emptyContent,
  type LockContent,
  type LockSupport,
  type Platform,
  withoutRepeats,
} from '../../protocol/format/lock-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { channelPath, parseEnding } from './name.js'

interface LockedUrl {
  url: string
  /** A SHA-256 or an MD5. */
  hash: string | undefined
  isPython?: boolean
}

const SYSTEMS: Readonly<Record<string, string>> = { darwin: 'osx', windows: 'win' }
const ARCHITECTURES: Readonly<Record<string, string>> = {
  amd64: '64',
  386: '32',
  arm: 'armv7l',
  loong64: 'loongarch64',
}

export const lock: LockSupport = {
  names: 'pixi.lock, conda-lock.yml, conda-*.lock, explicit*.txt, spec-file.txt',
  files: [
    { name: /pixi\.lock/, read: (text, platform) => contentOf(itemsOf(text, 'packages'), platform) },
    { name: /(?:.*\.)?conda-lock\.ya?ml/, read: (text, platform) => contentOf(itemsOf(text, 'package'), platform) },
    {
      name: /conda-[\w-]+\.lock|(?:explicit[\w.-]*|spec-file)\.txt/,
      read: (text, platform) => contentOf(explicitUrls(text), platform),
    },
  ],
  // Clients install from a lock file without any index, so the files need not be listed.
  find: async (_, { package: name, files }) =>
    files.length === 0
      ? undefined
      : files.map(({ name: place = '', sums }) => ({ name: place, path: `${name}/${place}`, sums })),
}

function explicitUrls(text: string): LockedUrl[] {
  const lines = text.split('\n').map((line) => line.trim())
  if (!lines.includes('@EXPLICIT')) throw invalid('The list has no line @EXPLICIT; write it with conda list --explicit')
  return lines.flatMap((line): LockedUrl[] => {
    // conda-lock writes what pip installs into comments.
    if (line.startsWith('# pip ')) return [{ url: line.slice('# pip '.length), hash: undefined, isPython: true }]
    const [url = '', hash] = line.split('#')
    return url === '' || url === '@EXPLICIT' ? [] : [{ url: url.trim(), hash: hash?.replace('sha256:', '') }]
  })
}

/** Reads the fields of each item of a list at the top, and those in its `hash`. */
function itemsOf(text: string, list: string): LockedUrl[] {
  const lines = text.split('\n').map((line) => line.trimEnd())
  const start = lines.findIndex((line) => line === `${list}:` || line === `${list}: []`)
  if (start < 0) throw invalid(`The lock file has no list "${list}"`)
  const items: Map<string, string>[] = []
  let [dash, field] = ['', '']
  for (const [at, line] of lines.entries()) {
    if (at <= start || /^ *(?:#|$)/.test(line)) continue
    if (/^\w+:/.test(line)) break
    dash ||= /^ *- /.exec(line)?.[0] ?? ''
    if (dash !== '' && line.startsWith(dash)) items.push(new Map())
    else if (dash === '' || !line.startsWith(' '.repeat(dash.length)))
      throw invalid(`Line ${at + 1} of the lock file is not as its tool writes it`)
    const [, indent, key = '', value = ''] = /^( *)(\w+):(?: (.*))?$/.exec(line.slice(dash.length)) ?? []
    if (indent === '') field = key
    if (indent === '' || field === 'hash') items.at(-1)?.set(key, value.replace(/^['"]|['"]$/g, ''))
    // A long URL may stand alone on the next line.
    else if (field === 'url') items.at(-1)?.set(field, line.trim())
  }
  return items.map((item) => {
    const url = ['conda', 'conda_source', 'pypi', 'url', 'path'].map((key) => item.get(key)).find(Boolean)
    if (url === undefined) throw invalid('The lock file has a package without an address')
    const isPython = item.has('pypi') || item.get('kind') === 'pypi' || item.get('manager') === 'pip'
    return { url, hash: item.get('sha256') ?? item.get('md5'), isPython }
  })
}

function contentOf(urls: readonly LockedUrl[], platform: Platform | undefined): LockContent {
  const { locked, elsewhere, unchecked } = emptyContent()
  for (const { url, hash, isPython } of urls) {
    const path = url
      .replace(/[?#].*/s, '')
      .replace(/%2B/gi, '+')
      .replaceAll('%21', '!')
    // The rest of a URL may contain a token.
    const shown = path.split(/[/@]/).findLast(Boolean) ?? ''
    const isRemote = /(?:^|\s)(?:https?|s3|gcs|oci):\/\/|^\$/.test(url)
    const parsed = isPython ? undefined : parseEnding(path)
    if (!isRemote) elsewhere.push(shown)
    else if (!parsed) {
      const reason = isPython
        ? 'It comes from a Python index, not from a channel'
        : 'Its address is not that of a package in a channel'
      unchecked.push({ package: shown, version: '', reason })
    } else if (!platform || ['noarch', subdirOf(platform)].includes(parsed.subdir)) {
      const sums = hash ? [`${hash.length === 32 ? 'md5' : 'sha256'}:${hash.toLowerCase()}`] : []
      locked.push({ package: parsed.name, version: parsed.version, files: [{ name: channelPath(parsed.path), sums }] })
    }
  }
  return { locked: withoutRepeats(locked), elsewhere, unchecked }
}

function subdirOf({ os, architecture }: Platform): string {
  return `${SYSTEMS[os] ?? os}-${ARCHITECTURES[architecture] ?? architecture}`.replace('linux-arm64', 'linux-aarch64')
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}
