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

/** Returns a sentence that says why the client would get no packages, if that is so. */
export async function accessProblem(access: ClientAccess): Promise<string | undefined> {
  const { site, key, chosen, format, authorization, known } = access
  if (/[^ -~]/.test(authorization ?? '')) return `Its token has characters that no token has; ${RECONNECT}`
  const client = clientWith(site, authorization)
  const lacksToken = `It has no token for this address; ${RECONNECT}`
  try {
    const { token } = await client.call('GET /auth/me')
    const offered = await offeredRepositories(client, [])
    const candidates = offered.filter((one) =>
      key === undefined ? one.format === format && (chosen?.includes(one.key) ?? true) : one.key === key,
    )
    if (candidates.length === 0 && authorization === undefined)
      return `It has no token for this address, or its repository is gone; ${RECONNECT}`
    const unreadable = candidates.map((repository) =>
      withMembers([known.find((one) => one.key === repository.key) ?? repository], [...known, ...offered])
        .filter((one) => !one.is_public && token && scopedPaths(token.scopes, 'read', one.key).length === 0)
        .map((one) => one.key),
    )
    if (unreadable.length > 0 && unreadable.every((keys) => keys.length > 0))
      return `Its token lacks the scope read for ${unreadable[0]?.join(', ')}; ${RECONNECT}`
    if (
      candidates.length > 0 &&
      candidates.every(({ repo_type, members }) => repo_type === 'virtual' && members.length === 0)
    )
      return authorization === undefined
        ? lacksToken
        : `Its token may read no member of ${candidates[0]?.key}; ${RECONNECT}`
    if (key !== undefined) return await tryRepositories(client, [key])
    if (candidates.length > 0) return undefined
    return chosen
      ? `The ${format} repository that it was connected to is gone, or hidden from its token; ${RECONNECT}`
      : `Its token may see no ${format} repository; ${RECONNECT}`
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return error.kind === 'unauthenticated' && authorization === undefined ? lacksToken : refusalText(error)
  }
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
