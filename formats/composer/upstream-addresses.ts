/**
 * Where an upstream has the archive of a version: at its `dist`, at the `mirrors` of packages.json, or only in Git. A listing names the first
 * address under the archive's path, and each further one under the path and a number. Git's addresses have the form git+URL#REFERENCE.
 */

import { createHash } from 'node:crypto'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { normalize } from './version.js'

export interface ArchiveMirror {
  /** An absolute URL with Composer's placeholders. */
  url: string
  isPreferred: boolean
}

export const GIT = 'git+'
const LONGEST = 4096

/** The addresses in the order in which Composer tries them. `base`: the URL of the document with the entry. */
export function archiveAddresses(
  { dist, version }: JsonObject,
  name: string,
  base: string,
  mirrors: readonly ArchiveMirror[],
): string[] {
  if (!isObject(dist) || !dist.url) return []
  const [reference, normalized] = [stringIn(dist.reference), normalize(stringIn(version)) ?? '']
  const values: JsonObject = {
    type: dist.type,
    reference: /^[a-f0-9]*$/.test(reference) ? reference : md5(reference),
    package: name,
    version: normalized.includes('/') ? md5(normalized) : normalized,
    prettyVersion: version,
  }
  const urls = (isPreferred: boolean) => mirrors.filter((one) => one.isPreferred === isPreferred).map(({ url }) => url)
  const filled = [...urls(true).reverse(), stringIn(dist.url), ...urls(false)]
    .filter((url) => url !== '' && url.length <= LONGEST)
    .map((url) =>
      url.replace(/%(package|version|prettyVersion|reference|type)%/g, (_, key: string) =>
        stringIn(values[key]).slice(0, 256),
      ),
    )
  return [...new Set(filled.flatMap((url) => webAddress(url, base) ?? []))]
}

/** Cairn speaks neither SSH nor Git's own protocol, so it asks the same host by HTTPS. undefined: the entry has no such source. */
export function gitAddress({ source }: JsonObject, base: string): string | undefined {
  if (!isObject(source) || stringIn(source.type).toLowerCase() !== 'git') return undefined
  const [written, reference] = [stringIn(source.url), stringIn(source.reference)]
  if (reference === '' || written.length + reference.length > LONGEST) return undefined
  const overHttps = written.replace(
    /^(?:(?:ssh|git):\/\/(?:[^@/]+@)?([^:/]+)(?::\d+)?\/|[\w.-]+@([^:/]+):\/?)/,
    'https://$1$2/',
  )
  const url = /^https?:/.test(overHttps) ? webAddress(overHttps, base) : undefined
  return url && `${GIT}${url.replace(/\/?(?:#.*)?$/, '')}#${encodeURIComponent(reference)}`
}

/** The keys and addresses for a listing. Only an archive on the web gets the path itself. */
export function listedAddresses(path: string, addresses: readonly string[]): [string, string][] {
  return addresses.map((url, at) => [at === 0 && !url.startsWith(GIT) ? path : `${path} ${at}`, url])
}

/** Like Composer, Cairn takes no code over plain http from a repository that uses https. */
function webAddress(written: string, base: string): string | undefined {
  const url = URL.canParse(written, base) ? new URL(written, base) : undefined
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && base.startsWith('http:')) ? url.href : undefined
}

function md5(text: string): string {
  return createHash('md5').update(text).digest('hex')
}
