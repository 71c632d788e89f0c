/**
 * `npm login` with a browser: POST /-/v1/login, after which npm shows `loginUrl` and asks at `doneUrl` until it gets a token. If the first
 * request is refused, npm asks for a user name and password.
 */
import type { TokenRecord } from '../../protocol/contract/records/people.js'
import type { ClientBrowserLogins } from '../../protocol/format/accounts.js'
import type { RootCall } from '../../protocol/format/root-route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { siteUrl } from '../../protocol/http/request.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readJson } from '../text/body.js'
import { isObject } from '../text/json.js'

export const DONE_PATH = '/-/npm/v1/login/done'

const BODY_LIMIT = 4096
const NO_STORE = { 'cache-control': 'no-store' }

export async function beginBrowserLogin(call: RootCall): Promise<Reply> {
  const { request } = call
  // Jobs that type a password into npm's prompts have no browser.
  if (/ ci\//.test(request.headers.get('user-agent') ?? '')) throw noBrowserLogin()
  const sent = await readJson(request, BODY_LIMIT)
  const hostname = isObject(sent) && typeof sent.hostname === 'string' ? sent.hostname : undefined
  const client = { program: 'npm', format: 'npm', hostname, sentWith: await presentToken(call) }
  const { pageUrl, code, secret } = loginsOf(call).begin(request, client)
  // Not every client prints the notice, but all print the URL. The page never sees its fragment.
  const urls = {
    loginUrl: `${pageUrl}#type-the-code-${code}`,
    doneUrl: `${siteUrl(request)}${DONE_PATH}?secret=${secret}`,
  }
  return json(urls, 200, { ...NO_STORE, 'npm-notice': `Type this code in the browser: ${code}` })
}

export async function finishBrowserLogin(call: RootCall): Promise<Reply> {
  const { request, forward } = call
  if (forward) return forward(request)
  const token = await loginsOf(call).collect(new URLSearchParams(request.query).get('secret') ?? '', request)
  return token === undefined ? json({}, 202, { ...NO_STORE, 'retry-after': '1' }) : json({ token }, 200, NO_STORE)
}

/** npm sends the token that it has. One that has ended is the usual reason to log in, so it is no error. */
async function presentToken(call: RootCall): Promise<TokenRecord | undefined> {
  try {
    return (await call.principal()).token
  } catch (error) {
    if (error instanceof RegistryError) return undefined
    throw error
  }
}

function loginsOf({ accounts }: RootCall): ClientBrowserLogins {
  if (accounts.browserLogins) return accounts.browserLogins
  throw noBrowserLogin()
}

function noBrowserLogin(): RegistryError {
  return new RegistryError('missing', 'There is no log-in by browser here; use a user name and password')
}
