/**
 * Sign-on with a real Keycloak, which `CAIRN_TEST_KEYCLOAK` names: `https://127.0.0.1:PORT` of a `kc.sh start-dev` whose first
 * administrator is admin with the password admin. The tests make a realm of their own and remove it.
 */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { CookieJar } from '../support/cookie-jar.js'
import { type TestFleet, testFleet } from '../support/fleet.js'

const { CAIRN_TEST_KEYCLOAK: KEYCLOAK = '' } = process.env
const PROVIDERS = '/api/v1/identity-providers'
const SECRET = 'a client secret of the tests'
const PASSWORD = 'the password of ann'

describe('sign-on with Keycloak', { skip: KEYCLOAK === '' && 'CAIRN_TEST_KEYCLOAK names no Keycloak' }, () => {
  const realm = `cairn-${randomUUID()}`
  const issuer = `${KEYCLOAK}/realms/${realm}`
  let fleet: TestFleet
  let base: string
  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    base = `${fleet.primaryUrl}/admin/login`
    await keycloak('', { realm, enabled: true })
    await keycloak(`/${realm}/groups`, { name: 'größe' })
    await keycloak(`/${realm}/users`, {
      username: 'ann',
      email: 'ann@corp.test',
      firstName: 'Ann',
      lastName: 'Smith',
      enabled: true,
      groups: ['größe'],
      credentials: [{ type: 'password', value: PASSWORD }],
    })
  })
  after(async () => {
    await keycloak(`/${realm}`, undefined, 'DELETE')
    await fleet.close()
  })

  /** Logs in at Keycloak's page, and returns the page or redirect that follows. */
  const logIn = async (jar: CookieJar, provider: string) => {
    const { reply } = await jar.follow(`${base}/${provider}?next=/admin/account`)
    const [, action = ''] = /<form[^>]* action="([^"]+)"/.exec(await reply.text()) ?? []
    const form = new URLSearchParams({ username: 'ann', password: PASSWORD })
    return jar.follow(action.replaceAll('&amp;', '&'), `${base}/`, { method: 'POST', body: form })
  }

  it('OpenID Connect tells the groups, notices a wrong secret, and logs out without a question', async () => {
    await keycloak(`/${realm}/clients`, {
      clientId: 'cairn',
      secret: SECRET,
      redirectUris: [`${base}/kc/callback`],
      attributes: { 'post.logout.redirect.uris': base },
      protocolMappers: [
        {
          name: 'groups',
          protocol: 'openid-connect',
          protocolMapper: 'oidc-group-membership-mapper',
          config: { 'claim.name': 'groups', 'full.path': 'false', 'id.token.claim': 'true' },
        },
      ],
    })
    const settings = { issuer, client_id: 'cairn', client_secret: SECRET, allow_http: true }
    const wrong = { key: 'kc', kind: 'oidc', settings: { ...settings, client_secret: 'wrong' } }
    await assert.rejects(fleet.api('POST', PROVIDERS, wrong), /does not accept the client ID and secret/)
    await fleet.api('POST', PROVIDERS, { key: 'kc', kind: 'oidc', settings })
    const jar = new CookieJar()
    assert.equal((await jar.fetch((await logIn(jar, 'kc')).url)).headers.get('location'), '/admin/account')
    assert.deepEqual(((await fleet.api('GET', '/api/v1/users/ann')) as { groups: string[] }).groups, ['größe'])
    const page = await (await jar.fetch(`${fleet.primaryUrl}/admin/account`)).text()
    const [, csrf = ''] = /name="csrf" value="([^"]+)"/.exec(page) ?? []
    const form = { method: 'POST', headers: { origin: fleet.primaryUrl }, body: new URLSearchParams({ csrf }) }
    const left = await jar.follow(`${fleet.primaryUrl}/admin/logout`, undefined, form)
    const [, end = ''] = left.reply.headers.get('refresh')?.split('url=') ?? []
    assert.equal((await jar.follow(end, base)).url, base)
    assert.match(await (await jar.follow(`${base}/kc`)).reply.text(), /name="password"/)
  })

  it('SAML works with the client that Keycloak imports from our metadata, which encrypts assertions', async () => {
    const settings = { issuer, metadata_url: `${issuer}/protocol/saml/descriptor`, allow_http: true }
    await fleet.api('POST', PROVIDERS, { key: 'kc-saml', kind: 'saml', settings })
    const metadata = await (await fetch(`${base}/kc-saml/metadata`)).text()
    const client = (await keycloak(`/${realm}/client-description-converter`, metadata)) as object
    const name = { 'user.attribute': 'lastName', 'attribute.name': 'username' }
    const mapper = { name: 'name', protocol: 'saml', protocolMapper: 'saml-user-property-mapper', config: name }
    await keycloak(`/${realm}/clients`, { ...client, protocolMappers: [mapper] })
    const jar = new CookieJar()
    const answer = await (await logIn(jar, 'kc-saml')).reply.text()
    const [, SAMLResponse = ''] = /name="SAMLResponse" value="([^"]+)"/i.exec(answer) ?? []
    assert.match(Buffer.from(SAMLResponse, 'base64').toString(), /EncryptedAssertion/)
    const body = new URLSearchParams({ SAMLResponse })
    const entered = await jar.fetch(`${base}/kc-saml/callback`, { method: 'POST', body })
    assert.equal(entered.headers.get('location'), '/admin/account')
    await fleet.api('GET', '/api/v1/users/smith')
  })
})

/** Asks Keycloak's administration. A text is sent as it is. */
async function keycloak(path: string, body: unknown, method = 'POST'): Promise<unknown> {
  const grant = { grant_type: 'password', client_id: 'admin-cli', username: 'admin', password: 'admin' }
  const tokens = await fetch(`${KEYCLOAK}/realms/master/protocol/openid-connect/token`, {
    method: 'POST',
    body: new URLSearchParams(grant),
  })
  const { access_token } = (await tokens.json()) as { access_token: string }
  const reply = await fetch(`${KEYCLOAK}/admin/realms${path}`, {
    method,
    headers: {
      authorization: `Bearer ${access_token}`,
      'content-type': typeof body === 'string' ? 'text/plain' : 'application/json',
    },
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  })
  const text = await reply.text()
  assert.ok(reply.ok, `${method} ${path}: ${reply.status} ${text}`)
  return text === '' ? undefined : JSON.parse(text)
}
