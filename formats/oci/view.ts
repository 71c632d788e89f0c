/**
 * The URL under which a client uses a repository: below /v2/{key}, where the key is part of every image name, or below one of the
 * repository's other URLs. Locations are relative to the host, so that they work behind any proxy.
 */
import type { RouteCall } from '../../protocol/format/route.js'

export interface RepositoryUrl {
  /** /v2/{key}, …/{key}/v2, or /v2 on the repository's own host, without a trailing slash. */
  prefix: string
  /** The prefix that the client puts before image names: '{key}/' or ''. */
  before: string
}

type AddressedCall = Pick<RouteCall<unknown>, 'request' | 'nameAtRoot'>

export function repositoryUrlOf({ request, nameAtRoot }: AddressedCall): RepositoryUrl {
  const { path } = request
  if (nameAtRoot !== undefined) return { prefix: `/v2/${nameAtRoot}`, before: `${nameAtRoot}/` }
  return { prefix: path.slice(0, path.indexOf(VERSION) + VERSION.length - 1), before: '' }
}

/** '/repository/{key}/v2/…': a key cannot contain a slash, so the first match is the API version. */
const VERSION = '/v2/'

export function manifestLocation(call: AddressedCall, name: string, digest: string): string {
  return `${repositoryUrlOf(call).prefix}/${name}/manifests/${digest}`
}

export function blobLocation(call: AddressedCall, name: string, digest: string): string {
  return `${repositoryUrlOf(call).prefix}/${name}/blobs/${digest}`
}

export function uploadLocation(call: AddressedCall, name: string, id: string): string {
  return `${repositoryUrlOf(call).prefix}/${name}/blobs/uploads/${id}`
}
