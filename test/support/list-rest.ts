/** REST for pages that list repositories, of a registry without files. */

import type { ReadOptions } from '../../protocol/rest/api/read-options.js'
import { readEndpoints } from '../../protocol/rest/api/reads.js'
import { type Api, serveApi } from '../../protocol/rest/api/serve.js'

export function listRest(parts: Pick<ReadOptions, 'metadata' | 'gate' | 'formats'>): Api {
  // Only endpoints about files ask for the rest.
  const endpoints = readEndpoints(parts as ReadOptions).filter(({ name }) => !name.startsWith('search.'))
  return serveApi(endpoints, parts)
}
