/** Turns a gem's page in an upstream's compact index into a listing, behind the door (protocol/runtime/reading). */

import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { UpstreamListing } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { plausibleTime } from '../text/time.js'
import type { GemEntry } from './entry.js'
import { gemPath, parseVersionKey, specPath } from './name.js'

const LINE = /^(\d[0-9A-Za-z._-]{0,199}) [^|]*(?:\|(.*))?$/
const BEGINNING = '1970-01-01T00:00:00.000Z'

export const readGemInfo = reader({
  module: new URL('./gem-info.reader.js', import.meta.url),
  what: "The upstream's page",
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 256 * 1024,
  read: (bytes: Buffer, name: string) => parseInfo(name, bytes),
})

/** Skips lines that cannot be read, as Bundler does with unknown fields. Throws `upstream`. */
export function parseInfo(name: string, document: Uint8Array): UpstreamListing {
  const lines = new TextDecoder().decode(document).split(/\r?\n/)
  const begin = lines.indexOf('---')
  if (begin < 0) throw new RegistryError('upstream', `The upstream's answer is not the page of the gem ${name}`)
  const urls = new Map<string, string>()
  const versions = new Map<string, OfferedVersion>()
  for (const line of lines.slice(begin + 1)) {
    const [, key = '', about = ''] = LINE.exec(line) ?? []
    if (key === '' || versions.has(key)) continue
    const gem = { name, ...parseVersionKey(key) }
    const sha256 = /(?:^|,)checksum:([0-9a-f]{64})(?:,|$)/.exec(about)?.[1]
    const created = /(?:^|,)created_at:([^,]+)/.exec(about)?.[1]
    for (const path of [gemPath(gem), specPath(gem)]) urls.set(path, urlOf(path))
    versions.set(key, {
      version: key,
      publishedAt: plausibleTime(created) ?? '',
      files: [
        { path: gemPath(gem), offered: true, ...(sha256 === undefined ? {} : { promised: { sha256 } }) },
        { path: specPath(gem), offered: true },
      ],
      meta: JSON.stringify({ line } satisfies GemEntry),
    })
  }
  const offered = [...versions.values()]
  const times = offered.map(({ publishedAt }) => publishedAt).filter((time) => time !== '')
  return { created: times.sort()[0] ?? BEGINNING, modified: '', meta: '', tags: {}, versions: offered, urls }
}

/** Where a file lies at every gem server. */
export function urlOf(path: string): string {
  const file = path.slice(path.indexOf('/') + 1)
  return file.endsWith('.gem') ? `gems/${file}` : `quick/Marshal.4.8/${file}`
}
