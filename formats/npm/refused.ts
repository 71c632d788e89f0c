/** Routes of the public npm registry that this registry does not offer. Each reply says what to use instead. */

import { type FormatRoute, read, write } from '../../protocol/format/route.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { NAME } from './name.js'

const STAGING =
  'There is no staged publishing here: publish with `npm publish`, to a repository of its own if somebody is to approve it'
const TRUST = 'Which CI jobs may publish is set for the whole registry, by an administrator: `cairn trust set`'
const TEAMS = 'Teams and organisations are groups and grants here, changed through the REST interface'
const BATCH = 'Several packages cannot be published in one request here: publish them without --batch'

const OF_PACKAGE = { params: { package: NAME }, subject: ({ package: name = '' }: Record<string, string>) => name }

export const refusedRoutes: FormatRoute[] = [
  read('/-/stage', refuse(STAGING)),
  write('POST', '/-/stage/package/:package', refuse(STAGING), OF_PACKAGE),
  read('/-/package/:package/trust', refuse(TRUST), OF_PACKAGE),
  write('POST', '/-/package/:package/trust', refuse(TRUST), OF_PACKAGE),
  write('PUT', '/-/team/:scope/:team/package', refuse(TEAMS)),
  write('DELETE', '/-/team/:scope/:team/package', refuse(TEAMS)),
  write('PUT', '/-/pnpm/v1/publish', refuse(BATCH)),
]

function refuse(sentence: string): () => Promise<never> {
  return () => Promise.reject(new RegistryError('unsupported', sentence))
}
