/** Tries the header that a client would send, at the address to which it would send it. */
import { scopedPaths } from '../../../protocol/registry/access/scope.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Client } from '../../client.js'
import { connections } from '../../connections.js'
import { withMembers } from '../../sites.js'
import { type OfferedRepository, offeredRepositories, tryRepositories } from '../repositories.js'

export interface ClientAccess {
  site: string
  /** undefined: the address names no repository, as that of an image client. */
  key: string | undefined
  /** Without a key, the client needs the one of these repositories that has its format. undefined: any of that format will do. */
  chosen: readonly string[] | undefined
  format: string
  authorization: string | undefined
  /** A token does not see the members that it lacks a scope for, so they come from another list. */
  known: readonly OfferedRepository[]
}

export const RECONNECT = 'run `cairn connect`'

/** A sentence that says why the client would get no packages. */
export interface AccessProblem {
  detail: string
  /** The node refuses a repository that the client may see, so no other credentials would help. */
  isOfNode?: true
}

const LACKS_TOKEN = `It has no token for this address; ${RECONNECT}`

export async function accessProblem(access: ClientAccess): Promise<AccessProblem | undefined> {
  const { site, key, chosen, format, authorization } = access
  if (/[^ -~]/.test(authorization ?? '')) return { detail: `Its token has characters that no token has; ${RECONNECT}` }
  const client = clientWith(site, authorization)
  try {
    const { token } = await client.call('GET /auth/me')
    const offered = await offeredRepositories(client, [])
    const candidates = offered.filter((one) =>
      key === undefined ? one.format === format && (chosen?.includes(one.key) ?? true) : one.key === key,
    )
    const detail =
      candidates.length === 0
        ? await whyAbsent(client, access)
        : whyUnreadable(candidates, offered, token?.scopes, access)
    if (detail !== undefined) return { detail }
    const ofNode = await problemWithAll(client, candidates, offered)
    return ofNode === undefined ? undefined : { detail: ofNode, isOfNode: true }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return {
      detail: error.kind === 'unauthenticated' && authorization === undefined ? LACKS_TOKEN : refusalText(error),
    }
  }
}

/** A repository that is not listed is asked for by its key, so that the node gives the reason. */
async function whyAbsent(
  client: Client,
  { key, chosen, format, authorization }: ClientAccess,
): Promise<string | undefined> {
  if (authorization === undefined) return `It has no token for this address, or its repository is gone; ${RECONNECT}`
  if (key !== undefined) return tryRepositories(client, [key])
  return chosen
    ? `The ${format} repository that it was connected to is gone, or hidden from its token; ${RECONNECT}`
    : `Its token may see no ${format} repository; ${RECONNECT}`
}

function whyUnreadable(
  candidates: readonly OfferedRepository[],
  offered: readonly OfferedRepository[],
  scopes: readonly string[] | undefined,
  { known, authorization }: ClientAccess,
): string | undefined {
  const unreadable = candidates.map((repository) =>
    withMembers([known.find((one) => one.key === repository.key) ?? repository], [...known, ...offered])
      .filter((one) => !one.is_public && scopes && scopedPaths(scopes, 'read', one.key).length === 0)
      .map((one) => one.key),
  )
  if (unreadable.every((keys) => keys.length > 0))
    return `Its token lacks the scope read for ${unreadable[0]?.join(', ')}; ${RECONNECT}`
  if (!candidates.every(({ repo_type, members }) => repo_type === 'virtual' && members.length === 0)) return undefined
  return authorization === undefined
    ? LACKS_TOKEN
    : `Its token may read no member of ${candidates[0]?.key}; ask an administrator for access to one, and ${RECONNECT}`
}

/** One repository that works is enough. Its members are tried too, because a node that is cut off refuses each by its own limit. */
async function problemWithAll(
  client: Client,
  candidates: readonly OfferedRepository[],
  offered: readonly OfferedRepository[],
): Promise<string | undefined> {
  let problem: string | undefined
  for (const repository of candidates) {
    const keys = withMembers([repository], offered).map(({ key }) => key)
    problem = await tryRepositories(client, keys)
    if (problem === undefined) break
  }
  return problem
}

export function refusalText({ kind, message }: RegistryError): string {
  return kind !== 'unauthenticated' || message.includes('cairn connect') ? message : `${message}; ${RECONNECT}`
}

/** The header may also hold a password, which `Client` has no option for. */
function clientWith(url: string, authorization: string | undefined): Client {
  if (authorization === undefined) return new Client({ url, token: undefined })
  const send = (address: string, init: RequestInit) =>
    connections.send(address, { ...init, headers: { ...init.headers, authorization } })
  return new Client({ url, token: '', send })
}
