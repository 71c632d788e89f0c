/** Reads the service index of an upstream: where its resources are. */

import type { AskUpstream } from '../../protocol/format/consult.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { parseAnswer } from '../text/upstream-answer.js'

export const SERVICE_INDEX = 'index.json'

/** In place of the upstream's address. Resources have absolute URLs; those without a host mean nothing. */
export const UPSTREAM = new URL('http://upstream.invalid/')

/** URLs by type. */
export type Resources = ReadonlyMap<string, URL>

/** Versions of a resource, the best first. Clients choose in the same way. */
const VERSIONS = ['/3.6.0', '/6.7.0', '/Versioned', '/3.5.0', '/3.4.0', '/3.0.0', '/3.0.0-rc', '/3.0.0-beta', '']

export function resourceAt(resources: Resources | undefined, name: string): URL | undefined {
  const version = VERSIONS.find((each) => resources?.has(name + each))
  const url = version === undefined ? undefined : resources?.get(name + version)
  return url && new URL(url)
}

/** `at`: the URL of the document. Throws `invalid`. */
function parseResources(document: unknown, at: URL): Resources {
  if (!isObject(document) || !Array.isArray(document.resources))
    throw new RegistryError('invalid', 'A service index must have resources')
  const found = new Map<string, URL>()
  for (const resource of document.resources.filter(isObject)) {
    const url = linkFrom(at, resource['@id'])
    for (const type of [resource['@type']].flat())
      if (url && typeof type === 'string' && !found.has(type)) found.set(type, url)
  }
  return found
}

/** undefined: the upstream has no service index. */
export async function askServiceIndex(ask: AskUpstream): Promise<Resources | undefined> {
  const answer = await ask({ path: SERVICE_INDEX })
  // Feeds of version 2 take the name for a query that they do not know.
  const document = answer.status === 400 || answer.status === 406 ? undefined : await parseAnswer(answer)
  return document === undefined ? undefined : parseResources(document, UPSTREAM)
}

export function readResources(document: Uint8Array, at: URL): Resources {
  return parseResources(parseJson(document, "The upstream's service index"), at)
}
