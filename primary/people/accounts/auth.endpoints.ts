/** Logging in and out. Refusals are identical for unknown users, wrong passwords and disabled accounts. */

import { z } from 'zod'
import { refuseRestricted } from '../../../protocol/registry/access/ownership.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { time } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PrimaryAccounts } from './accounts.js'
import type { Session } from './sessions.js'

const sessionShape = z
  .object({
    access_token: z.string(),
    refresh_token: z.string(),
    token_type: z.literal('Bearer'),
    expires_in: z.number().int().meta({ description: 'Seconds' }),
  })
  .meta({ id: 'Session' })

const consoleSessionShape = z
  .object({
    id: z.string(),
    method: z
      .string()
      .meta({ description: 'How the user logged in: password, passkey, or the key of an identity provider' }),
    created_at: time,
    seen_at: time,
    remote: z.string(),
    agent: z.string(),
  })
  .meta({ id: 'ConsoleSession' })

const refreshToken = z.string().min(1).max(128)

/**
 * These endpoints identify the user by the request body. Credentials in the headers are the ones being replaced, and may have
 * expired.
 */
const LOGIN_PATHS = new Set(
  ['login', 'refresh', 'oidc/exchange', 'browser', 'browser/token'].map((path) => `${API}/auth/${path}`),
)

export function isLogIn({ path }: { path: string }): boolean {
  return LOGIN_PATHS.has(path)
}

export function authEndpoints(parts: { accounts: PrimaryAccounts; metadata: Pick<Metadata, 'access'> }) {
  const { accounts, metadata } = parts
  return [...sessionEndpoints(accounts, metadata), ...consoleEndpoints(accounts)]
}

function sessionEndpoints(accounts: PrimaryAccounts, metadata: Pick<Metadata, 'access'>) {
  return [
    endpoint({
      name: 'auth.login',
      method: 'POST',
      path: `${API}/auth/login`,
      summary: 'Opens a session with user name and password',
      access: 'anyone',
      body: z.strictObject({
        username: z.string().min(1).max(256),
        password: z.string().min(1).max(1024),
        code: z
          .string()
          .min(1)
          .max(64)
          .optional()
          .meta({ description: 'Code from the second factor, if the account has one' }),
      }),
      reply: sessionShape,
      handle: async ({ body: { username, password, code }, request, note }) => {
        // Logs only existing names, because people sometimes type their password into the user name field. The throttle keeps
        // strangers from filling the trail.
        note.user = metadata.access('user', username)?.name ?? 'anonymous'
        return sessionJson(await accounts.signIn(username, password, request.remote, code))
      },
    }),
    endpoint({
      name: 'auth.refresh',
      method: 'POST',
      path: `${API}/auth/refresh`,
      summary: 'Renews a session: returns new access and refresh tokens',
      access: 'anyone',
      body: z.strictObject({ refresh_token: refreshToken }),
      reply: sessionShape,
      handle: async ({ body, note }) => {
        const session = await accounts.sessions.refresh(body.refresh_token)
        note.user = session.user.name
        return sessionJson(session)
      },
    }),
    endpoint({
      name: 'auth.logout',
      method: 'POST',
      path: `${API}/auth/logout`,
      summary: 'Ends the session of the access token and that of the refresh token',
      access: 'anyone',
      body: z.strictObject({ refresh_token: refreshToken.optional() }),
      reply: 'empty',
      handle: async ({ body, principal }) => accounts.signOut(principal, body.refresh_token),
    }),
  ]
}

function consoleEndpoints({ consoleSessions }: PrimaryAccounts) {
  return [
    endpoint({
      name: 'sessions.list',
      method: 'GET',
      path: `${API}/auth/sessions`,
      summary: 'Lists your console sessions, newest first',
      access: 'authenticated',
      reply: z.object({ items: z.array(consoleSessionShape) }),
      handle: async ({ principal }) => {
        refuseRestricted(principal, 'see sessions')
        const sessions = await consoleSessions.list(principal.name)
        return {
          items: sessions.map(({ id, method, createdAt, seenAt, remote, agent }) => ({
            id,
            method,
            remote,
            agent,
            created_at: createdAt,
            seen_at: seenAt,
          })),
        }
      },
    }),
    endpoint({
      name: 'sessions.end',
      method: 'DELETE',
      path: `${API}/auth/sessions/{id}`,
      summary: 'Ends one of your console sessions',
      access: 'authenticated',
      reply: 'empty',
      handle: async ({ principal, params }) => {
        refuseRestricted(principal, 'end sessions')
        if (!(await consoleSessions.end(principal.name, params.id)))
          throw new RegistryError('missing', 'You have no such session')
      },
    }),
  ]
}

function sessionJson({ accessToken, refreshToken: refresh, expiresIn }: Session): z.input<typeof sessionShape> {
  return { access_token: accessToken, refresh_token: refresh, token_type: 'Bearer', expires_in: expiresIn }
}
