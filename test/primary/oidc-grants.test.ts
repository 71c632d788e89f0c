/** Refresh tokens as issued by Keycloak, Entra ID and Okta: when they are used, and what happens when a renewal fails. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { unseal } from '../../primary/database/sealing.js'
import { DECLARED } from '../../primary/features.js'
import { PrimaryAccounts } from '../../primary/people/accounts/accounts.js'
import { PasswordHashes } from '../../primary/people/accounts/password.js'
import { oidc } from '../../primary/people/identity/oidc/provider.js'
import type { IdentityProviders } from '../../primary/people/identity/providers.js'
import type { Reply } from '../../protocol/http/reply.js'
import { withRequestView } from '../../protocol/http/request.js'
import { testIdentity } from '../support/identity.js'
import { type TestIssuer, testIssuer } from '../support/issuer.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { requestOf } from '../support/request.js'
import { scimWorld, user } from '../support/scim.js'

const REGISTRY = 'http://127.0.0.1:1'
const MINUTE_MS = 60_000
const DISCOVERY = '/.well-known/openid-configuration'
const ANN = { sub: 's-ann', preferred_username: 'ann', email: 'ann@corp.test', groups: ['dev'] }
type Claims = Record<string, unknown>

let database: TestDatabase
let issuer: TestIssuer
before(async () => {
  database = await testDatabase()
  issuer = await testIssuer()
})
after(async () => {
  await database.close()
  await issuer.close()
})

describe('refresh tokens of OpenID Connect log-ins', () => {
  it('a refresh token is used after half of its lifetime', async () => {
    const { clock, providers, login, tokenRequests } = await world({ refresh_minutes: 60 })
    await login(ANN, { refresh_token: 'r1', refresh_expires_in: 1800 })
    clock.ms += 14 * MINUTE_MS
    await providers.tick()
    assert.equal(tokenRequests(), 1, 'the log-in itself')
    clock.ms += 2 * MINUTE_MS
    await renewable({ refresh_token: 'r2', refresh_expires_in: 1800 })
    await providers.tick()
    assert.equal(tokenRequests(), 2)
    await providers.tick()
    assert.equal(tokenRequests(), 2)
  })

  it('a refused refresh token ends only the session that it belongs to', async () => {
    const { clock, providers, login, sessions } = await world()
    await login({ ...ANN, sid: 'laptop' }, { refresh_token: 'r1' })
    clock.ms += 10 * MINUTE_MS
    await login(ANN, { refresh_token: 'r2' })
    clock.ms += 6 * MINUTE_MS
    issuer.answers.set('/token', { status: 400, json: { error: 'invalid_grant' } })
    await providers.tick()
    assert.deepEqual((await sessions()).length, 1)
    assert.notDeepEqual(await sessions(), ['laptop'])
  })

  it('a rotated refresh token is stored even if the rest of the renewal fails', async () => {
    const { clock, providers, login, refreshToken } = await world()
    await login(ANN, { refresh_token: 'r1' })
    clock.ms += 16 * MINUTE_MS
    await renewable({ refresh_token: 'r2', id_token: 'no token' })
    await providers.tick()
    assert.equal(await refreshToken(), 'r2', 'the ID token cannot be checked')
    const standard = (await (await fetch(issuer.url + DISCOVERY)).json()) as Claims
    issuer.answers.set(DISCOVERY, { json: { ...standard, userinfo_endpoint: `${issuer.url}/userinfo` } })
    issuer.answers.set('/userinfo', { status: 503, json: {} })
    clock.ms += 61 * MINUTE_MS
    await renewable({ refresh_token: 'r3', id_token: undefined })
    await providers.tick()
    assert.equal(await refreshToken(), 'r3', 'the userinfo endpoint is away')
  })

  it('a refresh token is deleted with its session', async () => {
    const { accounts, clock, providers, login, refreshToken, tokenRequests } = await world()
    await login(ANN, { refresh_token: 'r1' })
    await accounts.endSessions('ann')
    clock.ms += 16 * MINUTE_MS
    await providers.tick()
    assert.equal(tokenRequests(), 1, 'the log-in itself')
    assert.equal(await refreshToken(), undefined)
  })

  it('offline_access is requested only if the provider gives no refresh token without it', async () => {
    const { begin, back, login, refreshToken } = await world()
    await offering('offline_access')
    const first = await begin()
    assert.doesNotMatch(scopeOf(first), /offline_access/)
    await answering(first, ANN)
    const again = await back(first)
    assert.match(scopeOf(again), /offline_access/)
    await answering(again, ANN, { refresh_token: 'r1' })
    assert.equal((await back(again)).headers.location, '/admin/account')
    assert.equal(await refreshToken(), 'r1')
    assert.match(scopeOf(await begin()), /offline_access/, 'from then on at once')
    await login(ANN)
  })

  it('people can log in although the provider refuses offline_access', async () => {
    const { begin, back, refreshToken } = await world()
    await offering('offline_access')
    const first = await begin()
    await answering(first, ANN)
    const refused = await back(await back(first), { error: 'invalid_scope' })
    assert.doesNotMatch(scopeOf(refused), /offline_access/)
    await answering(refused, ANN)
    assert.equal((await back(refused)).headers.location, '/admin/account')
    assert.equal(await refreshToken(), undefined)
  })
})

describe('subject_claim', () => {
  it('identifies a person by a claim other than sub, and cannot be changed later', async () => {
    const { accounts, clock, login, providers } = await world({ subject_claim: 'oid' })
    await login({ ...ANN, oid: 'o-ann' }, { refresh_token: 'r1' })
    await login({ ...ANN, sub: 's-of-a-new-registration', oid: 'o-ann', groups: ['ops'] })
    assert.deepEqual(accounts.directory.user('ann')?.groups, ['ops'])
    clock.ms += 16 * MINUTE_MS
    await renewable({ id_token: await issuer.sign({ aud: 'cairn', ...ANN, groups: ['dev', 'ops'] }) })
    await providers.tick()
    assert.deepEqual(accounts.directory.user('ann')?.groups, ['dev', 'ops'], 'asked for anew')
    await assert.rejects(login(ANN), { kind: 'invalid', message: 'The provider sends no claim oid' })
    await assert.rejects(providers.update('corp', { settings: settings() }), { code: 'realm_changed' })
  })
})

describe('Entra ID with SCIM and OpenID Connect', () => {
  it('provisioned users log in by their object id, which is externalId in SCIM and oid in OpenID Connect', async () => {
    issuer.answers.clear()
    const { providers, provider, directory } = await scimWorld(database.pool, [oidc])
    const own = settings({ subject_claim: 'oid' })
    await providers.create({ key: 'entra', kind: 'oidc', title: 'Entra', enabled: true, settings: own })
    const send = await provider('corp', { log_in_with: 'entra' })
    await send('POST', '/Users', user('ann@corp.test', { externalId: 'object-of-ann' }))
    const { begin, back } = browserAt(providers, 'entra')
    const begun = await begin()
    await answering(begun, { sub: 'pairwise', oid: 'object-of-ann', preferred_username: 'ann@corp.test' })
    assert.equal((await back(begun)).headers.location, '/admin/account')
    assert.deepEqual(
      directory.all('user').map(({ name }) => name),
      ['admin', 'provider:corp', 'ann@corp.test'],
    )
  })
})

function settings(more: object = {}): Record<string, unknown> {
  return { issuer: issuer.url, client_id: 'cairn', client_secret: 's', allow_http: true, ...more }
}

async function offering(...scopes: string[]): Promise<void> {
  const standard = (await (await fetch(issuer.url + DISCOVERY)).json()) as Claims
  issuer.answers.set(DISCOVERY, { json: { ...standard, scopes_supported: ['openid', ...scopes] } })
}

/** Sets the next answers of the token endpoint. */
async function renewable(more: object): Promise<void> {
  const tokens = { access_token: 'a', token_type: 'Bearer', expires_in: 300 }
  const id_token = await issuer.sign({ aud: 'cairn', ...ANN })
  issuer.answers.set('/token', { json: { ...tokens, id_token, ...more } })
}

async function answering(begun: Reply, claims: Claims, more: object = {}): Promise<void> {
  const nonce = new URL(begun.headers.location ?? '').searchParams.get('nonce')
  await renewable({ id_token: await issuer.sign({ aud: 'cairn', nonce, ...claims }), ...more })
}

function scopeOf({ headers }: Reply): string {
  return new URL(headers.location ?? '').searchParams.get('scope') ?? ''
}

async function world(more: object = {}) {
  await database.pool.query(
    'truncate identity, identity_provider, identity_grant, used_once, console_session, password, refresh_token',
  )
  issuer.answers.clear()
  const clock = { ms: Date.now() }
  const ledger = await MemoryLedger.open()
  const accounts = new PrimaryAccounts({
    declared: DECLARED,
    pool: database.pool,
    ledger,
    metadata: ledger.state,
    key: Buffer.alloc(32, 7),
    hashes: new PasswordHashes(1024),
  })
  const { providers } = testIdentity(database.pool, accounts, [oidc], () => clock.ms)
  await providers.create({ key: 'corp', kind: 'oidc', title: 'Corp', enabled: true, settings: settings(more) })
  // The connection test sends a token request, too.
  issuer.asked.length = 0
  const { begin, back } = browserAt(providers, 'corp')
  const login = async (claims: Claims, tokens: object = {}) => {
    const begun = await begin()
    await answering(begun, claims, tokens)
    assert.equal((await back(begun)).headers.location, '/admin/account')
  }
  const rowsOf = async (query: string) => (await database.pool.query(query)).rows
  return {
    accounts,
    clock,
    providers,
    begin,
    back,
    login,
    tokenRequests: () => issuer.asked.filter((path) => path === '/token').length,
    sessions: async () => (await rowsOf('select * from console_session')).map((row) => row.provider_session),
    refreshToken: async () => {
      const [grant] = await rowsOf('select sealed from identity_grant where sealed is not null')
      return grant && unseal(Buffer.alloc(32, 7), 'grant/corp', grant.sealed)
    },
  }
}

/** A minimal browser that visits the provider's page and returns. */
function browserAt(providers: Pick<IdentityProviders, 'handle'>, provider: string) {
  const get = async (target: string, cookie = '') => {
    const request = requestOf('GET', target, { headers: { cookie } })
    const reply = await providers.handle(withRequestView(request, { origin: REGISTRY, remote: '127.0.0.1' }))
    return reply ?? assert.fail(target)
  }
  const begin = () => get(`/admin/login/${provider}?next=/admin/account`)
  /** Returns from the provider's page that `begun` opened. */
  const back = ({ headers }: Reply, answer: Record<string, string> = { code: 'x' }) => {
    const state = new URL(headers.location ?? '').searchParams.get('state') ?? ''
    const query = new URLSearchParams({ ...answer, state })
    return get(`/admin/login/${provider}/callback?${query}`, headers['set-cookie']?.split(';')[0])
  }
  return { begin, back }
}
