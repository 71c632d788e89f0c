/** Says what a user should know about the token that the clients get. */
import { scopedPaths, scopesAdminister } from '../../protocol/registry/access/scope.js'
import type { ConnectSession } from './logging-in.js'
import type { OfferedRepository } from './repositories.js'

const SOON_MS = 14 * 86_400_000

/** `unreadable`: the keys of the private repositories in which the token's scopes allow no download. */
export async function tokenNotes(
  { client, token: value, source, login }: ConnectSession,
  repositories: readonly OfferedRepository[],
): Promise<{ notes: string[]; unreadable: string[] }> {
  const { token } = value === undefined ? { token: null } : await client.call('GET /auth/me')
  if (!token) return { notes: [], unreadable: [] }
  const unreadable = repositories
    .filter(({ key, is_public }) => !is_public && scopedPaths(token.scopes, 'read', key).length === 0)
    .map(({ key }) => key)
  const remedy =
    source === 'login'
      ? 'Connect again when the primary is up to date and can be reached'
      : 'After `cairn login`, they get one that only reads'
  const endsAt = login?.machine?.expiresAt ?? ''
  const notes = [
    unreadable.length > 0 &&
      `The token lacks the scope read for ${unreadable.join(', ')}, so the clients get no packages from there.`,
    scopesAdminister(token.scopes) &&
      !login?.isWorkload &&
      `The clients get a token with all your rights, which any install script can read. ${remedy}.`,
    Date.parse(endsAt) < Date.now() + SOON_MS &&
      `Your log-in ends on ${endsAt.slice(0, 10)}, and the clients' tokens with it; \`cairn login\` extends them.`,
  ]
  return { notes: notes.filter((note) => note !== false), unreadable }
}
