/**
 * Credentials that automated systems depend on are reported before they expire: in the console, `cairn status`, the metrics
 * and the log.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type ExpiringCredential, ExpiringCredentials } from '../../primary/people/accounts/expiring.js'
import { oidc } from '../../primary/people/identity/oidc/provider.js'
import { saml } from '../../primary/people/identity/saml/provider.js'
import { cairn } from '../deploy/scripted.js'
import { selfSigned } from '../support/certificate.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { type TestIssuer, testIssuer } from '../support/issuer.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { idpMetadata, samlKeys } from '../support/saml.js'
import { scimWorld } from '../support/scim.js'

const DAY_MS = 86_400_000
const LIFETIME = { days: 90, mostDays: 365 }

let issuer: TestIssuer
before(async () => {
  issuer = await testIssuer()
})
after(() => issuer.close())

describe('expiring credentials', () => {
  let database: TestDatabase
  let dir: string
  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-expiring-'))
  })
  after(async () => {
    await database.close()
    await rm(dir, { recursive: true })
  })

  it('the list contains SCIM tokens, provider secrets and certificates, join keys and TLS certificates', async () => {
    const { look, providers, provider } = await world()
    await provider('scim')
    const secret = { client_secret: 's', client_secret_expires: '2099-01-31' }
    const settings = { issuer: issuer.url, client_id: 'cairn', allow_http: true, ...secret }
    await providers.create({ key: 'entra', kind: 'oidc', title: '', enabled: true, settings })
    const { certificate } = await samlKeys()
    const metadata = idpMetadata('https://idp.test', 'https://idp.test', [certificate])
    const other = { issuer: 'https://idp.test', metadata }
    await providers.create({ key: 'adfs', kind: 'saml', title: '', enabled: true, settings: other })
    const joining = `insert into node_join (id, secret_hash, name, repositories, created_at, expires_at, ephemeral)
      values ('n1', 'x', 'ci', '{}', now(), now() + interval '30 days', true)`
    await database.pool.query(joining)
    const { all } = await look()
    const named = all.map(({ of, credential }) => `${of}: ${credential}`).sort()
    assert.deepEqual(named, [
      'adfs: Certificate of this registry',
      'adfs: Certificate that the identity provider signs with',
      'ci: Join key',
      "clients' port: TLS certificate",
      'entra: Client secret',
      'provider:scim: Token provisioning',
    ])
    assert.equal(all.find(({ of }) => of === 'entra')?.until, '2099-01-31T00:00:00.000Z')
  })

  it('a credential is reported weeks before it expires, once a day, until it has a successor', async () => {
    const { look, clock, provider, accounts, by, federation } = await world()
    await provider('scim')
    const keeping = accounts.tokensFor(await federation.providerAccount('scim', 'admin'))
    const [token] = keeping.list()
    await keeping.revoke(by, token?.id ?? '')
    const made = await keeping.create(by, { name: 'entra', scopes: ['scim'], expiresInDays: 90 })
    const stateOfToken = async () => (await look()).all.find(({ of }) => of === 'provider:scim')?.state
    assert.equal(await stateOfToken(), 'valid')
    clock.ms += 70 * DAY_MS
    assert.equal(await stateOfToken(), 'due')
    assert.deepEqual((await look()).told, [], 'told of already')
    clock.ms += DAY_MS
    assert.ok((await look()).told.includes('Token entra'))
    clock.ms += 20 * DAY_MS
    assert.equal(await stateOfToken(), 'expired')
    await keeping.create(by, { name: 'entra', scopes: ['scim'], expiresInDays: 365 })
    assert.equal(await stateOfToken(), 'valid')
    assert.equal(made.token.name, 'entra')
  })

  async function world() {
    await database.pool.query('delete from node_join')
    const clock = { ms: Date.now() }
    const made = await scimWorld(database.pool, [oidc, saml], LIFETIME)
    const certFile = join(dir, 'cert.pem')
    await selfSigned(join(dir, 'key.pem'), certFile)
    const told: ExpiringCredential[] = []
    const expiring = new ExpiringCredentials({
      ...made,
      pool: database.pool,
      certificates: new Map([["clients' port", certFile]]),
      onDue: (credential) => void told.push(credential),
      nowMs: () => clock.ms,
    })
    const look = async () => {
      told.length = 0
      await expiring.refresh()
      return { all: await expiring.list(), told: told.map(({ credential }) => credential) }
    }
    return { ...made, clock, look }
  }
})

describe('a credential that is due for renewal', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
  })
  after(() => fleet.close())

  it('is shown in REST, in the console, in the metrics and by cairn status', async () => {
    const soon = new Date(Date.now() + 2 * DAY_MS).toISOString().slice(0, 10)
    const settings = { issuer: issuer.url, client_id: 'x', allow_http: true, client_secret_expires: soon }
    await fleet.api('POST', '/api/v1/identity-providers', { key: 'entra', kind: 'oidc', settings })
    const { items } = (await fleet.api('GET', '/api/v1/expiring-credentials')) as { items: object[] }
    const secret = { credential: 'Client secret', of: 'entra', expires_at: `${soon}T00:00:00.000Z`, state: 'due' }
    assert.deepEqual(items[0], secret)
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const { text } = await admin.get('/admin/expiring')
    assert.match(text, /Client secret<\/th><td[^>]*>entra<\/td>.*renew soon/)
    const metrics = await (await fetch(`${fleet.primaryUrl}/metrics`)).text()
    assert.match(metrics, /^cairn_credentials_due\{part="primary"\} 1$/m)
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    const { out } = await cairn(['status'], { folder: tmpdir(), environment })
    assert.match(out, /^Client secret +entra +\S+ +due$/m)
  })
})
