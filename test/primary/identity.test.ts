import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { z } from 'zod'
import { DECLARED } from '../../primary/features.js'
import { PrimaryAccounts } from '../../primary/people/accounts/accounts.js'
import { PasswordHashes } from '../../primary/people/accounts/password.js'
import { accountName } from '../../primary/people/identity/account-name.js'
import { admissionFields } from '../../primary/people/identity/admission.js'
import type { ExternalIdentity } from '../../primary/people/identity/identity.js'
import type { ProviderKind } from '../../primary/people/identity/provider.js'
import type { GrantRecord } from '../../protocol/contract/records/people.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { testIdentity } from '../support/identity.js'
import { grant } from '../support/memory-fleet.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const PASSWORD = 'correct horse'
const ELSEWHERE = 'battery staple'
let database: TestDatabase
before(async () => {
  database = await testDatabase()
})
after(() => database.close())

const settings = z.strictObject({ ...admissionFields, realm: z.string(), bind_password: z.string().default('') })
type Settings = z.output<typeof settings>

describe('external identities', () => {
  it('the first log-in creates an account, which is found again after a change of name', async () => {
    const { federation } = await world()
    const first = await federation.admit(said({ name: 'Ann Smith' }))
    assert.equal(first.name, 'ann-smith')
    const later = await federation.admit(said({ name: 'Ann Jones', email: 'ann@jones.test' }))
    assert.deepEqual([later.name, later.email], ['ann-smith', 'ann@jones.test'])
  })

  it('the same subject at another provider gets another account', async () => {
    const { federation } = await world()
    const one = await federation.admit(said({ name: 'ann' }))
    const two = await federation.admit(said({ provider: 'corp2', name: 'ann2' }))
    assert.notEqual(one.name, two.name)
  })

  it('an identity is never linked to an account because of its name', async () => {
    const { federation } = await world()
    for (const name of ['admin', 'Admin', 'ADMIN', 'ａｄｍｉｎ', 'ädmin', '-admin-'])
      await assert.rejects(federation.admit(said({ name })), { kind: 'forbidden', code: 'name_taken' }, name)
    for (const name of ['', '///', 'anonymous', 'cairn'])
      await assert.rejects(federation.admit(said({ name })), { kind: 'forbidden', code: 'name_refused' }, name)
  })

  it('an administrator can link an identity to an existing account', async () => {
    const { federation, accounts } = await world()
    await accounts.users.create({ name: 'local', groups: ['own'] }, 'admin')
    await federation.link('corp', 'subject-1', 'local')
    const user = await federation.admit(said({ name: 'whatever', groups: ['dev'] }))
    assert.deepEqual([user.name, user.groups], ['local', ['own', 'dev']])
    assert.equal(await federation.unlink('corp', 'subject-1', 'admin'), true)
    assert.deepEqual(accounts.directory.user('local')?.groups, ['own'])
  })

  it('an identity is linked by e-mail address only if it is verified, the provider allows it, and the account is not an administrator', async () => {
    const { federation, accounts, configure } = await world()
    await accounts.users.create({ name: 'local', email: 'Local@corp.test' }, 'admin')
    await accounts.users.create({ name: 'boss', email: 'boss@corp.test', admin: true }, 'admin')
    const claims = said({ name: 'l', email: 'local@corp.test', emailVerified: true })
    assert.equal((await federation.admit({ ...claims, subject: 'a' })).name, 'l')
    await configure({ link_by_email: true })
    assert.equal((await federation.admit({ ...claims, subject: 'b', name: 'm', emailVerified: false })).name, 'm')
    await accounts.users.remove('l', 'admin')
    await accounts.users.remove('m', 'admin')
    assert.equal((await federation.admit({ ...claims, subject: 'c' })).name, 'local')
    const trap = { provider: 'corp2', name: 'trap', email: 'later@corp.test' }
    assert.equal((await federation.admit(said(trap))).name, 'trap')
    const later = { ...claims, subject: 'e', name: 'later', email: 'later@corp.test' }
    assert.equal((await federation.admit(later)).name, 'later', 'not who claimed the address before')
    const boss = await federation.admit({ ...claims, subject: 'd', name: 'n', email: 'boss@corp.test' })
    assert.deepEqual([boss.name, boss.admin], ['n', false])
  })

  it('an identity is never linked to a service account', async () => {
    const { federation, accounts, configure } = await world()
    await configure({ link_by_email: true, admin_groups: ['root'] })
    await accounts.projects.create({ key: 'bots' }, 'admin')
    await accounts.users.create({ name: 'ci-bot', email: 'ci@corp.test', project: 'bots' }, 'admin')
    const claims = { name: 'cy', email: 'ci@corp.test', emailVerified: true, groups: ['root'] }
    assert.equal((await federation.admit(said(claims))).name, 'cy')
    const bot = accounts.directory.user('ci-bot')
    assert.deepEqual([bot?.admin, bot?.groups], [false, []])
  })

  it('groups that the provider no longer reports are removed, and local groups stay', async () => {
    const { federation, accounts } = await world()
    await federation.admit(said({ name: 'ann', groups: ['dev', 'ops'] }))
    await accounts.users.update('ann', { groups: ['dev', 'ops', 'local'] }, 'admin')
    assert.deepEqual((await federation.admit(said({ groups: ['ops'] }))).groups, ['local', 'ops'])
    assert.deepEqual((await federation.admit(said({ groups: undefined }))).groups, ['local', 'ops'])
    assert.deepEqual((await federation.updateExisting(said({ groups: [] })))?.groups, ['local'])
  })

  it("groups and rights follow the provider's settings", async () => {
    const { federation, configure } = await world()
    await configure({ group_map: { 'CN=dev': ['dev'], 'CN=all': ['dev', 'all'] }, admin_groups: ['CN=root'] })
    const user = await federation.admit(said({ name: 'ann', groups: ['CN=dev', 'CN=all', 'CN=root', 'admins'] }))
    assert.deepEqual([user.groups, user.admin], [['all', 'dev'], true])
    assert.equal((await federation.admit(said({ groups: ['CN=dev'] }))).admin, false)
    await configure({ group_prefix: 'corp/' })
    assert.deepEqual((await federation.admit(said({ groups: ['a', 'b\n'] }))).groups, ['corp/a'])
  })

  it('a provider is neither switched off nor removed while no administrator could log in without it', async () => {
    const { federation, providers, accounts, configure } = await world()
    await configure({ admin_groups: ['root'] })
    await federation.admit(said({ name: 'ann', groups: ['root'] }))
    await accounts.users.update('admin', { disabled: true }, 'ann')
    const refusal = { kind: 'conflict', code: 'last_administrator' }
    await assert.rejects(providers.update('corp', { enabled: false }), refusal)
    await assert.rejects(providers.remove('corp', 'ann'), refusal)
    await providers.update('corp2', { enabled: false })
    await accounts.users.update('admin', { disabled: false }, 'ann')
    await providers.update('corp', { enabled: false })
    await providers.remove('corp', 'ann')
  })

  it('with login_groups, only members of these groups can log in and stay logged in', async () => {
    const { federation, configure, accounts } = await world()
    await federation.admit(said({ name: 'ann', groups: ['dev'] }))
    await configure({ login_groups: ['ops', 'root'] })
    for (const groups of [['dev'], ['OPS'], [], undefined]) {
      await assert.rejects(federation.admit(said({ groups })), { kind: 'forbidden', code: 'not_admitted' })
      assert.equal(await federation.updateExisting(said({ groups })), undefined)
    }
    assert.deepEqual(accounts.directory.user('ann')?.groups, [], 'tokens do not keep a group that was left')
    assert.deepEqual((await federation.admit(said({ groups: ['ops'] }))).groups, ['ops'])
  })

  it('a user whose groups cannot be known loses what the provider gave, at a log-in and between log-ins', async () => {
    const { federation, configure, accounts } = await world()
    await configure({ admin_groups: ['root'] })
    const thousands = Array.from({ length: 1001 }, (_, i) => `group-${i}`)
    const rights = () => [accounts.directory.user('ann')?.groups, accounts.directory.user('ann')?.admin]
    for (const unknown of [said({ groups: undefined, hasUnlistedGroups: true }), said({ groups: thousands })]) {
      await federation.admit(said({ name: 'ann', groups: ['dev', 'root'] }))
      await assert.rejects(federation.admit(unknown), { kind: 'forbidden' })
      assert.deepEqual(rights(), [[], false])
      assert.equal((await federation.admit(said({ groups: ['dev', 'root'] }))).admin, true)
      assert.equal(await federation.updateExisting(unknown), undefined)
      assert.deepEqual(rights(), [[], false])
    }
  })

  it('a user whose groups cannot be known escapes no deny, and is disabled if the denied group gives rights too', async () => {
    const { federation, accounts } = await world()
    const give = (id: string, more: Partial<GrantRecord>) => {
      const step = grant('', 'libs', { ...more, id, subject: { kind: 'group', name: 'guests' } })
      return accounts.directory.commit([{ ...step, id }], 'admin')
    }
    const afterRefusal = async () => {
      await federation.updateExisting(said({ groups: undefined, hasUnlistedGroups: true }))
      return [accounts.directory.user('ann')?.groups, accounts.directory.user('ann')?.disabled]
    }
    await federation.admit(said({ name: 'ann', groups: ['dev', 'guests'] }))
    await give('deny', { effect: 'deny', actions: [], denied: ['write'] })
    assert.deepEqual(await afterRefusal(), [['guests'], false])
    await give('allow', {})
    assert.deepEqual(await afterRefusal(), [['guests'], true])
  })

  it('a provider does not enable an account that an administrator has disabled after the provider once did', async () => {
    const { federation, accounts } = await world()
    await federation.admit(said({ name: 'ann' }))
    for (const byHand of [[false, true], [true]]) {
      await accounts.users.update('ann', { disabled: false }, 'admin')
      await federation.deactivate('corp', 'subject-1')
      for (const disabled of byHand) await accounts.users.update('ann', { disabled }, 'admin')
      await federation.reactivate('corp', 'subject-1')
      assert.equal(accounts.directory.user('ann')?.disabled, true)
    }
  })

  it('a disabled account stays disabled, unless the same provider disabled it and enables it again', async () => {
    const { federation, accounts } = await world()
    await federation.admit(said({ name: 'ann' }))
    await accounts.users.update('ann', { disabled: true }, 'admin')
    await assert.rejects(federation.admit(said({})), { kind: 'forbidden' })
    await federation.reactivate('corp', 'subject-1')
    assert.equal(accounts.directory.user('ann')?.disabled, true)
    await accounts.users.update('ann', { disabled: false }, 'admin')
    await federation.deactivate('corp', 'subject-1')
    await assert.rejects(federation.admit(said({})), { kind: 'forbidden' })
    await federation.reactivate('corp', 'subject-1')
    assert.equal((await federation.admit(said({}))).name, 'ann')
  })

  it("a new user with a removed user's name does not get the old identity", async () => {
    const { federation, accounts } = await world()
    await federation.admit(said({ name: 'ann' }))
    await accounts.users.remove('ann', 'admin')
    await accounts.users.create({ name: 'ann' }, 'admin')
    await assert.rejects(federation.admit(said({ name: 'ann' })), { code: 'name_taken' })
  })

  it("no account is created if the provider's settings forbid it", async () => {
    const { federation, configure } = await world()
    await configure({ create_accounts: false })
    await assert.rejects(federation.admit(said({ name: 'ann' })), { kind: 'forbidden' })
    assert.equal(await federation.updateExisting(said({ name: 'ann' })), undefined)
  })

  it('account names derived from identities are always valid', () => {
    for (const [told, name] of [
      ['Jörg Müller', 'jorg-muller'],
      ['ann@corp.test', 'ann@corp.test'],
      ['CORP\\ann', 'corp-ann'],
      ['.ann.', 'ann.'],
      ['x'.repeat(200), 'x'.repeat(63)],
    ])
      assert.equal(accountName(told ?? ''), name)
  })
})

describe('identity providers', () => {
  it('hide their secrets, and keep secrets that a change omits', async () => {
    const { providers, pool, opened } = await world()
    await providers.create(draft('ldap1', { realm: 'one', bind_password: 'hidden-secret' }))
    assert.equal(JSON.stringify(providers.list()).includes('hidden-secret'), false)
    const { rows } = await pool.query("select settings, sealed from identity_provider where key = 'ldap1'")
    assert.equal(JSON.stringify(rows).includes('hidden-secret'), false)
    await providers.update('ldap1', { settings: { realm: 'one', group_prefix: 'x/' } })
    assert.deepEqual(opened.at(-1), {
      ...settings.parse({ realm: 'one' }),
      group_prefix: 'x/',
      bind_password: 'hidden-secret',
    })
    await assert.rejects(providers.update('ldap1', { settings: { realm: 'two' } }), { code: 'realm_changed' })
  })

  it('refuse invalid settings with the reason, and keep the old ones', async () => {
    const { providers } = await world()
    await assert.rejects(providers.create(draft('bad', { realm: 'broken' })), {
      kind: 'invalid',
      message: /no such realm/,
    })
    await assert.rejects(providers.create(draft('bad', { realm: 'x', other: 1 })), {
      kind: 'invalid',
      message: /other/,
    })
    await assert.rejects(providers.create({ ...draft('bad', { realm: 'x' }), kind: 'saml' }), { kind: 'invalid' })
    assert.deepEqual(
      providers.list().map(({ key }) => key),
      ['corp', 'corp2'],
    )
  })

  it('check passwords of accounts without a local one, and do not affect other accounts while unreachable', async () => {
    const { providers, accounts, gate, faults } = await world()
    await providers.create(draft('a-down', { realm: 'down' }))
    const session = await accounts.signIn('eve', ELSEWHERE, '192.0.2.1')
    assert.equal(session.user.name, 'eve')
    assert.equal(faults.length, 1)
    assert.equal((await gate.authenticate(basic('frank', ELSEWHERE))).name, 'frank', 'the first log-in, by Basic')
    const before = faults.length
    assert.equal((await gate.authenticate(basic('admin', PASSWORD))).name, 'admin')
    assert.equal(faults.length, before, 'whoever has a password here does not wait for the directory')
    await assert.rejects(accounts.signIn('admin', ELSEWHERE), { kind: 'unauthenticated' })
    await assert.rejects(accounts.signIn('eve', 'wrong'), { kind: 'unavailable' })
    await providers.remove('a-down', 'admin')
    await assert.rejects(accounts.signIn('eve', 'wrong'), { kind: 'unauthenticated' })
    for (const blank of ['', ' ', '\0'])
      await assert.rejects(accounts.signIn('eve', blank), { kind: 'unauthenticated' })
    assert.deepEqual(
      asked.filter((password) => password.trim() === '' || password.includes('\0')),
      [],
    )
  })

  it('are restored after a restart', async () => {
    const one = await world()
    await one.configure({ group_prefix: 'kept/' })
    const again = testIdentity(database.pool, one.accounts, [kind([])])
    await again.providers.start()
    assert.deepEqual(again.providers.list(), one.providers.list())
    assert.deepEqual(again.faults, [])
  })
})

const asked: string[] = []

function kind(opened: Settings[]): ProviderKind<Settings> {
  return {
    kind: 'ldap',
    settings,
    secrets: ['bind_password'],
    realm: ({ realm }) => realm,
    check: async ({ realm }) => {
      if (realm === 'broken') throw new RegistryError('invalid', 'There is no such realm')
    },
    open: (key, chosen) => {
      opened.push(chosen)
      return {
        password: async (user, password) => {
          asked.push(password)
          if (chosen.realm === 'down') throw new RegistryError('unavailable', 'Nobody answers')
          return password === ELSEWHERE
            ? said({ provider: key, subject: user, name: user, groups: ['dev'] })
            : undefined
        },
      }
    },
  }
}

async function world() {
  await database.pool.query('truncate identity, identity_provider, password, refresh_token')
  const ledger = await MemoryLedger.open()
  const opened: Settings[] = []
  const accounts: PrimaryAccounts = new PrimaryAccounts({
    declared: DECLARED,
    pool: database.pool,
    ledger,
    metadata: ledger.state,
    key: Buffer.alloc(32, 7),
    hashes: new PasswordHashes(1024),
    checkWithProviders: (user, password) => identity.providers.password(user, password),
  })
  await accounts.createFirstAdministrator(PASSWORD)
  const identity = testIdentity(database.pool, accounts, [kind(opened)])
  const { providers } = identity
  await providers.create(draft('corp', { realm: 'corp' }))
  await providers.create(draft('corp2', { realm: 'corp2' }))
  return {
    ...identity,
    opened,
    accounts,
    pool: database.pool,
    gate: new Gate(ledger.state, accounts),
    configure: (changes: object) => providers.update('corp', { settings: { realm: 'corp', ...changes } }),
  }
}

function draft(key: string, chosen: Record<string, unknown>) {
  return { key, kind: 'ldap', title: key, enabled: true, settings: chosen }
}

function said(parts: Partial<ExternalIdentity>): ExternalIdentity {
  return {
    provider: 'corp',
    subject: 'subject-1',
    name: 'ann',
    email: '',
    emailVerified: false,
    groups: undefined,
    admin: undefined,
    ...parts,
  }
}

function basic(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
}
