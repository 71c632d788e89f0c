/**
 * Docker's token flow: exchanges a user name and password, or one of Cairn's own tokens, for a bearer token. The requested scope is ignored
 * here, because access is checked for each request.
 *
 *     GET  /v2/_token?service=…&scope=…           Authorization: Basic
 *     POST /v2/_token   grant_type=password&username=…&password=…, or grant_type=refresh_token&refresh_token=…
 */

import type { RootCall } from '../../protocol/format/root-route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { ANONYMOUS_TOKEN } from '../../protocol/registry/access/token.js'
import { type BearerToken, bearerFor } from '../../protocol/registry/serving/bearer.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBody } from '../text/body.js'
import { VERSION_HEADER } from './failure.js'

/** Clients request a new token after this time. Their own token may live longer, or be revoked earlier. */
const EXPIRES_IN_SECONDS = 300
const FORM_LIMIT = 64 * 1024
/** Ollama has no passwords. It sends its public key, which begins with "ssh-ed25519" in base64, and a signature. */
const OLLAMA_KEY = 'AAAAC3NzaC1lZDI1NTE5'

export async function getToken(call: RootCall): Promise<Reply> {
  const authorization = call.request.headers.get('authorization')
  if (authorization?.startsWith(OLLAMA_KEY))
    throw new RegistryError(
      'unauthenticated',
      'Cairn does not accept the keys of Ollama. Check the name of the repository; if it is private, use a proxy that adds your token',
    )
  return exchange(call, authorization, new URLSearchParams(call.request.query))
}

export async function postToken(call: RootCall): Promise<Reply> {
  const form = new URLSearchParams((await readBody(call.request, FORM_LIMIT)).toString('utf8'))
  // An Authorization header next to the form may come from an older log-in.
  const sent = form.has('grant_type') ? undefined : call.request.headers.get('authorization')
  return exchange(call, sent ?? fromForm(form), form)
}

async function exchange(call: RootCall, authorization: string | undefined, asked: URLSearchParams): Promise<Reply> {
  const granted = authorization === undefined ? ANYBODY : await grantOrAnonymous(call, authorization, asked)
  if (!('value' in granted)) return granted
  const { value, expiresInSeconds, lasting } = granted
  const wantsLasting = asked.get('offline_token') === 'true' || asked.get('access_type') === 'offline'
  const reply = {
    token: value,
    access_token: value,
    token_type: 'Bearer',
    expires_in: expiresInSeconds ?? EXPIRES_IN_SECONDS,
    ...(lasting && wantsLasting ? { refresh_token: value } : {}),
  }
  return json(reply, 200, { ...VERSION_HEADER, 'cache-control': 'no-store' })
}

const ANYBODY: BearerToken = { value: ANONYMOUS_TOKEN, expiresInSeconds: EXPIRES_IN_SECONDS, lasting: false }

/**
 * Nobody can check a password on a node that is cut off. A client that requests a scope then gets an anonymous token, so that users who
 * have logged in can still pull public images. A client that only wants to log in is told to retry later.
 */
async function grantOrAnonymous(
  call: RootCall,
  authorization: string,
  asked: URLSearchParams,
): Promise<BearerToken | Reply> {
  try {
    return await bearerFor(call, authorization)
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind !== 'unavailable' || !asked.has('scope')) throw error
    return { ...ANYBODY, expiresInSeconds: ANYBODY_MEANWHILE_SECONDS }
  }
}

/** The shortest time that clients accept. */
const ANYBODY_MEANWHILE_SECONDS = 60

function fromForm(form: URLSearchParams): string {
  const field = (name: string) => form.get(name) ?? ''
  switch (form.get('grant_type')) {
    case 'password':
      return `Basic ${Buffer.from(`${field('username')}:${field('password')}`).toString('base64')}`
    case 'refresh_token':
      return `Bearer ${field('refresh_token')}`
    default:
      throw new RegistryError('invalid', 'grant_type is "password" or "refresh_token"', { code: 'UNSUPPORTED' })
  }
}
