/** Parses the target of a file command: `repository/path/in/it`, or the URL of a file. */

import type { RegistryError } from '../../protocol/runtime/errors.js'
import { usageError } from '../exit-code.js'

export interface FileTarget {
  /** Key of the repository. undefined: the URL does not name one. */
  key: string | undefined
  /** Path inside the repository, decoded, without a slash at the beginning. */
  path: string
  /** Path of the URL, encoded, with a slash at the beginning. */
  urlPath: string
  /** URL of the registry. undefined: the one from the settings. */
  origin: string | undefined
}

/** Throws `invalid`. */
export function parseTarget(text: string): FileTarget {
  if (/^https?:\/\//i.test(text)) return fromUrl(text)
  const slash = text.indexOf('/')
  const [key, path] = slash < 0 ? [text, ''] : [text.slice(0, slash), text.slice(slash + 1)]
  if (key === '') throw usage(text)
  return { key, path, urlPath: repositoryPath(key, path), origin: undefined }
}

/** The URL path of a file, with each segment encoded. */
export function repositoryPath(key: string, path: string): string {
  return `/repository/${encodeURIComponent(key)}/${path.split('/').map(encodeURIComponent).join('/')}`
}

/** The path below which a proxy serves the registry. */
const PREFIX = /^((?:\/[A-Za-z0-9._~-]+){0,8}?)\/(?:repository|artifactory|api\/v1\/repositories)\//
const REPOSITORY = /^\/(?:repository|artifactory)\/([^/]+)\/(.+)$/
const DOWNLOAD = /^\/api\/v1\/repositories\/([^/]+)\/(?:download|artifacts)\/(.+)$/

function fromUrl(text: string): FileTarget {
  if (!URL.canParse(text)) throw usage(text)
  const { origin, pathname: whole, search, username } = new URL(text)
  const [, prefix = ''] = PREFIX.exec(whole) ?? []
  const pathname = whole.slice(prefix.length)
  if (username !== '') throw usageError('Credentials do not belong into a URL; use `cairn login` or CAIRN_TOKEN')
  const [, key, path = ''] = REPOSITORY.exec(pathname) ?? DOWNLOAD.exec(pathname) ?? []
  return { key: key && decode(key), path: decode(path), urlPath: pathname + search, origin: origin + prefix }
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    throw usage(text)
  }
}

function usage(text: string): RegistryError {
  return usageError(`"${text}" is neither repository/path nor a URL`)
}
