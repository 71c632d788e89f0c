/** Finds the writer whose entries a purge removes. The writer need not exist any more, because its entries outlive it. */

import { type CacheRemoval, PRIMARY_MACHINE } from '../../../protocol/contract/records/build-cache.js'
import { cleanFacts } from '../../../protocol/contract/wire/build-step.js'
import { isTokenText, tokenHash, tokenId } from '../../../protocol/registry/access/token.js'
import type { purgeFields } from '../../../protocol/rest/resources/cache.js'
import type { ValuesOf } from '../../../protocol/rest/resources/field.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export type PurgedWriter = Pick<CacheRemoval, 'of' | 'name'>

export interface CachePurge {
  writers: PurgedWriter[] | 'all'
  /** Such as 'the entries of the account ci'. It never holds a secret. */
  words: string
  /** A sentence for a name that may be mistyped. */
  doubt?: string
}

const UNKNOWN_TOKEN =
  'There is no such token now, so tokens that were made with it may be missed. Purge its account if it has leaked.'

/** Throws `invalid`. */
export function purgeOf(
  { all, ...named }: ValuesOf<typeof purgeFields>,
  metadata: Pick<Metadata, 'access' | 'accessAll'>,
): CachePurge {
  const { job, token, account, node } = named
  if ([job, token, account, node, all || undefined].filter((given) => given !== undefined).length !== 1)
    throw new RegistryError('invalid', 'A purge needs exactly one of job, token, account, node and all')
  if (/cairn_[\w-]{43}/.test(job ?? account ?? node ?? ''))
    throw new RegistryError('invalid', 'That is the secret of a token. Purge its entries with token')
  if (job !== undefined) return ofWriter('job', runAddress(job.trim()))
  if (account !== undefined) return ofWriter('account', account, !metadata.access('user', account))
  if (token !== undefined) {
    const id = isTokenText(token.trim()) ? tokenId(tokenHash(token.trim())) : token.trim()
    const known = metadata.access('token', id)
    if (known) return { ...ofWriter('token', id), writers: [{ of: 'token', name: known.family ?? id }] }
    if (/^[0-9a-f]{32}$/.test(id)) return { ...ofWriter('token', id), doubt: UNKNOWN_TOKEN }
    throw new RegistryError('invalid', 'The id of a token has 32 hexadecimal digits, as `cairn token list` shows them')
  }
  if (node === undefined) return { writers: 'all', words: 'all entries' }
  // A node that was set up again has the name of its predecessor, and the entries of both go.
  const ids = metadata.accessAll('node').flatMap(({ id, name }) => (id === node || name === node ? [id] : []))
  if (node === PRIMARY_MACHINE) ids.push(PRIMARY_MACHINE)
  if (ids.length === 0) throw new RegistryError('invalid', `There never was a node ${node}`, { code: 'node_missing' })
  return { writers: ids.map((name) => ({ of: 'node', name })), words: `the entries of the node ${node}` }
}

function ofWriter(of: PurgedWriter['of'], name: string, isUnknown = false): CachePurge {
  const doubt = `There is no such ${of} now, so check the spelling unless it is gone.`
  return { writers: [{ of, name }], words: `the entries of the ${of} ${name}`, ...(isUnknown && { doubt }) }
}

/** Entries name the page of the whole run, while a browser often shows that of one job or attempt. */
function runAddress(job: string): string {
  if (/^#?\d+$/.test(job)) throw new RegistryError('invalid', 'Give the address of the run or pipeline, not its number')
  if (!/^https?:\/\//.test(job)) return job
  const { url } = cleanFacts({ url: job })
  if (url === undefined || /\/-\/jobs\/\d+/.test(url))
    throw new RegistryError('invalid', 'Give the address of the whole run or pipeline, without a password')
  return /^.*\/(?:actions\/runs|-\/pipelines)\/\d+(?=\/|$)/.exec(url)?.[0] ?? url
}
