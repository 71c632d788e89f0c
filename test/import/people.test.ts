import assert from 'node:assert/strict'
import { hash, pbkdf2Sync } from 'node:crypto'
import { after, before, beforeEach, describe, it } from 'node:test'
import { readApplied, writeApplied } from '../../primary/import/people/applied.js'
import { planPeople } from '../../primary/import/people/apply.js'
import { excludedAnt, includedAnt } from '../../primary/import/people/paths.js'
import type { SourcePeople, SourceRight, SourceUser } from '../../primary/import/people/people.js'
import { applySecrets } from '../../primary/import/people/secrets.js'
import type { SourceHttp } from '../../primary/import/source-http.js'
import { harborPeople } from '../../primary/import/sources/harbor/people.js'
import { ProductFormats } from '../../primary/import/sources/known-formats.js'
import { admissionOf } from '../../primary/people/identity/admission.js'
import { Federation } from '../../primary/people/identity/federation.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Action, GrantRecord } from '../../protocol/contract/records/people.js'
import { pairToken } from '../../protocol/registry/access/imported.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { basic, type PeopleWorld, peopleWorld } from './people-world.js'

const PASSWORD = 'pässword long one'
const HASH = '$apr1$abc$YAVKaC3ywcftJq44LjIHL1'

let database: TestDatabase
let world: PeopleWorld
before(async () => {
  database = await testDatabase()
})
beforeEach(async () => {
  world = await peopleWorld(database.pool)
})
after(() => database.close())

function person(name: string, more: Partial<SourceUser> = {}): SourceUser {
  return { name, kind: 'person', groups: [], ...more }
}

function reads(holder: SourceRight['holder'], more: Partial<SourceRight> = {}): SourceRight {
  return { holder, repository: 'libs', actions: ['read'], origin: 'the role r', ...more }
}

function people(users: SourceUser[], rights: SourceRight[] = []): SourcePeople {
  const groups = [...new Set(users.flatMap(({ groups }) => groups))].map((name) => ({ name }))
  return { users, groups, rights, losses: [] }
}

const DEVS = { kind: 'group', name: 'devs' } as const
const TEAM = people(
  [person('Ann', { groups: ['devs'], passwordHash: HASH }), person('bob', { groups: ['devs'] })],
  [reads(DEVS)],
)

const BOB_WRITES = reads({ kind: 'user', name: 'bob' }, { actions: ['write'] })
const SECRET = { except: [{ path: 'secret/' }] }
const ANONYMOUS = { kind: 'user', name: 'anonymous' } as const
const READ: Action[] = ['read']
const PART = { kind: 'group', name: 'devs-restricted-0a1b2c' } as const
/** Earlier releases imitated an exception like this. */
const RESTRICTED: Omit<GrantRecord, 'id'>[] = [
  { subject: PART, repository: 'libs', path: 'secret/', actions: [], effect: 'deny', denied: READ },
  { subject: PART, repository: 'libs', path: '', actions: READ },
]

function putGrant(id: string, record: GrantRecord | null) {
  return world.accounts.directory.commit([{ kind: 'access', subject: 'grant', id, record }], 'admin')
}

/** Leaves behind what a round of an earlier release left: grants of which it noted only the ids. */
async function importedEarlier(grants: Omit<GrantRecord, 'id'>[], groups = ['devs']): Promise<GrantRecord[]> {
  const { source } = world.target
  await world.apply(people(TEAM.users.map((user) => ({ ...user, groups }))))
  const records = grants.map((grant) => ({
    id: `imported-${hash('sha256', JSON.stringify([source, grant])).slice(0, 27)}`,
    ...grant,
  }))
  for (const record of records) await putGrant(record.id, record)
  const applied = await readApplied(database.pool, source)
  await writeApplied(database.pool, source, { ...applied, grant: new Map(records.map(({ id }) => [id, true])) })
  return records
}

describe('importing people and rights', () => {
  it('a plan of people writes nothing, and applying twice changes nothing', async () => {
    const untouched = world.state.configured
    const plan = await planPeople(TEAM, { ...world.target, options: {}, keys: new Map([['libs', 'libs']]) })
    assert.equal(world.state.configured, untouched)
    assert.deepEqual(await world.apply(TEAM), plan)
    assert.ok(world.may('ann', 'read', 'libs') && !world.may('ann', 'write', 'libs'))
    const applied = world.state.configured
    assert.deepEqual(await world.apply(TEAM), plan)
    assert.equal(world.state.configured, applied)
  })

  it('an existing account or group is neither taken over nor given rights, unless an option says so', async () => {
    await world.accounts.users.create({ name: 'ann', password: 'her own password', groups: ['devs'] }, 'admin')
    const { notes } = await world.apply(TEAM)
    assert.match(notes.join('\n'), /The user Ann and their rights are left out.*user\.Ann=NAME/)
    assert.match(notes.join('\n'), /The group devs is devs-\w{6} here/)
    assert.ok(!world.may('ann', 'read', 'libs') && world.may('bob', 'read', 'libs'))
    assert.ok(!world.state.access('user', 'bob')?.groups.includes('devs'))
    await world.apply({ ...TEAM, users: TEAM.users.map((user) => ({ ...user, admin: true })) }, { 'user.Ann': 'ann' })
    assert.ok(world.may('ann', 'read', 'libs') && !world.may('ann', 'write', 'libs'))
    assert.equal(await world.whoIs(basic('ann', PASSWORD)), undefined)
    assert.match((await applySecrets(`Ann:${HASH}`, world.target, 'admin')).notes[0] ?? '', /no account of that name/)
  })

  it('two users whose names become the same do not share an account', async () => {
    const rights = [reads({ kind: 'user', name: 'Ann' })]
    const { notes } = await world.apply(people([person('Ann'), person('ann'), person('Jo Ünal')], rights))
    assert.ok(!world.may('ann', 'read', 'libs'))
    assert.match(notes.join('\n'), /Ann and their rights are left out.*Jo Ünal is jo-unal here/s)
  })

  it('a later round withdraws what the source has withdrawn', async () => {
    await world.apply(
      people([...TEAM.users, person('eve', { admin: true })], [reads(DEVS, { actions: ['read', 'write'] })]),
    )
    await world.apply(people([person('Ann', { groups: ['devs'] }), person('eve')], [reads(DEVS)]))
    assert.ok(
      world.may('ann', 'read', 'libs') && !world.may('ann', 'write', 'libs') && !world.may('eve', 'read', 'libs'),
    )
    assert.equal(world.state.access('user', 'bob')?.disabled, true)
  })

  it('a later round does not undo what an administrator has done here', async () => {
    const { accounts, state } = world
    await world.apply(TEAM)
    await accounts.users.update('ann', { disabled: true, groups: [] }, 'admin')
    await accounts.users.remove('bob', 'admin')
    await accounts.groups.remove('devs', 'admin')
    const edited = state.configured
    await world.apply(TEAM)
    assert.equal(state.configured, edited)
  })

  it('a round that broke off is completed by the next, without a second group', async () => {
    let queries = 0
    const query = (text: string, values: unknown[]) =>
      text.startsWith('insert into imported_access') && ++queries === 2
        ? Promise.reject(new Error('cut'))
        : database.pool.query(text, values)
    Object.assign(world.target, { pool: { query } })
    await assert.rejects(world.apply(TEAM), /cut/)
    await world.apply(TEAM)
    assert.deepEqual(
      world.accounts.groups.list().map(({ name, members }) => [name, members]),
      [['devs', ['ann', 'bob']]],
    )
  })

  it('an exception keeps its paths from a group, but not from members who hold them by another right', async () => {
    const secret = [{ path: 'secret/' }]
    await world.apply({
      ...TEAM,
      rights: [reads(DEVS, { except: secret }), reads({ kind: 'user', name: 'bob' }, { paths: secret })],
    })
    const table = ['ann', 'bob'].map((name) =>
      ['open/a', 'secret/a'].map((path) => world.may(name, 'read', 'libs', path)),
    )
    assert.deepEqual(table, [
      [true, false],
      [true, true],
    ])
  })

  it('an anonymous right with exceptions opens the excepted paths to nobody', async () => {
    await world.accounts.users.create({ name: 'other' }, 'admin')
    await world.apply({ ...TEAM, rights: [reads({ kind: 'everybody' }, { except: [{ path: 'secret/' }] })] })
    for (const name of [undefined, 'other', 'ann']) assert.equal(world.may(name, 'read', 'libs', 'secret/a'), false)
    for (const name of [undefined, 'other', 'ann']) assert.ok(world.may(name, 'read', 'libs', 'open/a'))
    assert.equal(world.state.accessAll('grant').length, 1)
  })

  for (const edit of ['removed', 'narrowed'])
    it(`a grant that was ${edit} here does not come back when the source changes its rule`, async () => {
      const withRule = (more: Partial<SourceRight>) => ({ ...TEAM, rights: [reads(DEVS, more), BOB_WRITES] })
      await world.apply(withRule({}))
      const grant = world.state.accessAll('grant').find(({ subject }) => subject.name === 'devs') ?? assert.fail()
      await putGrant(grant.id, edit === 'removed' ? null : { ...grant, path: 'docs/' })
      for (const path of ['a/', 'a/', 'b/']) {
        const { losses } = await world.apply(withRule({ except: [{ path }] }))
        assert.ok(!world.may('ann', 'read', 'libs', 'open/a') && world.may('bob', 'write', 'libs'))
        assert.equal(losses.length, 1)
        assert.ok(losses[0]?.endsWith(`cairn grant create libs --group devs --action read --except ${path}`), losses[0])
      }
    })

  for (const log of ['has', 'has lost'])
    it(`a right that was removed after an earlier release's import stays away if the log ${log} its record`, async (t) => {
      const letters = ['a', 'b'].map((path) => ({ subject: ANONYMOUS, repository: 'libs', path, actions: READ }))
      const [removed = assert.fail()] = await importedEarlier(letters)
      await putGrant(removed.id, null)
      t.after(() => database.pool.query('delete from record'))
      if (log === 'has')
        await database.pool.query(
          `insert into record (kind, scope, name, sub, since, until, value) values ('access', $1, 'grant', $2, 1, 2, $3)`,
          [FLEET, removed.id, JSON.stringify(removed)],
        )
      const { losses } = await world.apply({ ...TEAM, rights: [reads({ kind: 'everybody' }, SECRET), BOB_WRITES] })
      assert.ok(!world.may(undefined, 'read', 'libs', 'a/x'))
      assert.match(losses.join(), /A grant for anonymous is left out/)
      assert.equal(world.may('bob', 'write', 'libs'), log === 'has')
    })

  it("an earlier release's untouched grants are replaced without a difference", async () => {
    await importedEarlier(RESTRICTED, ['devs', PART.name])
    assert.deepEqual((await world.apply({ ...TEAM, rights: [reads(DEVS, SECRET)] })).losses, [])
    assert.equal(world.state.accessAll('grant').length, 1)
    assert.ok(world.may('ann', 'read', 'libs', 'open/a') && !world.may('ann', 'read', 'libs', 'secret/a'))
  })

  it('a user who was taken out of a group that an earlier release made up does not get its right back', async () => {
    await importedEarlier(RESTRICTED, ['devs', PART.name])
    await world.accounts.users.update('ann', { groups: ['devs'] }, 'admin')
    const { losses } = await world.apply({ ...TEAM, rights: [reads(DEVS, SECRET)] })
    assert.ok(!world.may('ann', 'read', 'libs', 'open/a'))
    assert.match(losses.join(), /A grant for devs is left out/)
  })

  it("an earlier release's deny stays while it overrides a grant that was made here", async () => {
    await importedEarlier(RESTRICTED, ['devs', PART.name])
    await putGrant('own', { id: 'own', subject: DEVS, repository: '*', path: '', actions: READ })
    const round = () => world.apply({ ...TEAM, rights: [reads(DEVS, SECRET)] })
    await round()
    assert.match((await round()).losses.join(), /The imported deny for devs-restricted-\w+ in libs stays/)
    assert.ok(world.may('ann', 'read', 'libs', 'open/a') && !world.may('ann', 'read', 'libs', 'secret/a'))
    await putGrant('own', null)
    assert.deepEqual((await round()).losses, [])
    assert.equal(world.state.accessAll('grant').length, 1)
  })

  it('a user of a directory gets the prepared account only through the provider that the plan names', async () => {
    const source = people([person('Dora', { kind: 'external' })], [reads({ kind: 'user', name: 'Dora' })])
    assert.equal((await world.apply(source)).users, 0)
    await world.apply(source, { provider: 'corp' })
    const { directory, sessions, passwordLinks } = world.accounts
    const federation = new Federation({ pool: database.pool, directory, sessions, admission: () => admissionOf({}) })
    const dora = {
      provider: 'corp',
      subject: '1',
      name: 'dora',
      email: '',
      emailVerified: false,
      groups: [],
      admin: undefined,
    }
    await assert.rejects(federation.admit({ ...dora, provider: 'other' }), { code: 'name_taken' })
    assert.equal((await federation.admit(dora)).name, 'dora')
    await assert.rejects(federation.admit({ ...dora, subject: '2' }), { code: 'name_taken' })
    assert.ok(world.may('dora', 'read', 'libs'))
    assert.deepEqual(await passwordLinks.createForImported(7), [])
  })

  it('each user of a directory who loses personal rights is named, and no other', async () => {
    const users = ['dora', 'emil', 'fay'].map((name) =>
      person(name, { kind: 'external', groups: name === 'emil' ? ['devs'] : [] }),
    )
    const { losses } = await world.apply(people(users, [reads({ kind: 'user', name: 'dora' })]))
    assert.deepEqual(
      losses.map((loss) => /rights of (\w+)/.exec(loss)?.[1]),
      ['dora', 'emil'],
    )
  })

  it('an included pattern is translated only if it covers no more, and an excluded one covers no less', async () => {
    const formats = await ProductFormats.load()
    const rows: [string, string, unknown, unknown][] = [
      ['**/*', 'pypi', { path: '' }, { path: '' }],
      ['com/acme/**', 'maven', { path: 'com/acme/' }, { path: 'com/acme/' }],
      ['com/*/lib/**', 'maven', undefined, { path: 'com/*/lib/' }],
      ['com/acme/*', 'maven', undefined, { path: 'com/acme/' }],
      ['**/*-sources.jar', 'maven', undefined, { path: '*-sources.jar' }],
      ['**/docs/**', 'generic', { path: '*/docs/' }, { path: '*docs/' }],
      ['@acme/**', 'npm', { path: '@acme', exact: true }, { path: '@acme/' }],
      ['lib/-/**', 'npm', undefined, { path: 'lib', exact: true }],
      ['team/app/**', 'oci', { path: 'team/app', exact: true }, { path: 'team', exact: true }],
      ['lib/**', 'pypi', undefined, undefined],
    ]
    for (const [pattern, format, included, excluded] of rows) {
      const { grantPaths } = formats.of(format)
      assert.deepEqual(
        [includedAnt(pattern, grantPaths), excludedAnt(pattern, grantPaths)],
        [included, excluded],
        pattern,
      )
    }
  })
})

describe('imported passwords and tokens', () => {
  it('an imported hash works under the old spelling of the name, and is replaced at the first log-in', async () => {
    const { users } = world.accounts
    await world.apply(TEAM)
    assert.equal(await world.whoIs(basic('Ann', 'a wrong one')), undefined)
    assert.equal(await users.storedHash('ann'), `imported:${HASH}`)
    assert.equal(await world.whoIs(basic('Ann', PASSWORD)), 'ann')
    await world.apply(TEAM)
    assert.match((await users.storedHash('ann')) ?? '', /^scrypt\$/)
    assert.equal(await users.hasPassword('ann', PASSWORD), true)
  })

  it('a password that was only used here follows the source, and one that was set here stays', async () => {
    const changed = `{SHA}${hash('sha1', 'the second one', 'base64')}`
    const logIns = async () => [
      await world.whoIs(basic('ann', PASSWORD)),
      await world.whoIs(basic('ann', 'the second one')),
    ]
    await world.apply(TEAM)
    assert.equal(await world.whoIs(basic('ann', PASSWORD)), 'ann')
    await world.apply(people([person('Ann', { passwordHash: changed })]))
    assert.deepEqual(await logIns(), [undefined, 'ann'])
    await world.accounts.users.setPassword('ann', 'her own password', 'ann')
    await world.apply(TEAM)
    assert.equal(await world.whoIs(basic('ann', 'her own password')), 'ann')
  })

  it("the password of a deleted user does not open the account of the name's next holder", async () => {
    const holder = (id: number) => people([person('ann', { id })], [reads({ kind: 'user', name: 'ann' })])
    await world.apply(holder(1))
    await applySecrets(`ann:${HASH}`, world.target, 'admin')
    assert.deepEqual((await world.apply(holder(1))).notes, [])
    assert.equal(await world.whoIs(basic('ann', PASSWORD)), 'ann')
    assert.match((await world.apply(holder(2))).notes.join(), /belongs to another account.*without a password: 1/)
    assert.deepEqual([await world.whoIs(basic('ann', PASSWORD)), world.may('ann', 'read', 'libs')], [undefined, true])
  })

  it('people without a hash get a link that works once, for them alone, and expires', async () => {
    const { passwordLinks: links } = world.accounts
    await world.apply(people([...TEAM.users, person('ci', { kind: 'robot' }), person('gone', { disabled: true })]))
    const [link, ...others] = await links.createForImported(7)
    assert.deepEqual([link?.user.name, others], ['bob', []])
    const ticket = link?.ticket ?? ''
    await assert.rejects(links.use(ticket.replace('bob', 'ci'), PASSWORD), { code: 'link_invalid' })
    await assert.rejects(links.use(ticket, 'short'), { code: 'password_refused' })
    const uses = await Promise.allSettled([links.use(ticket, PASSWORD), links.use(ticket, 'another password')])
    assert.deepEqual(
      uses.map(({ status }) => status),
      ['fulfilled', 'rejected'],
    )
    assert.equal(await world.whoIs(basic('bob', PASSWORD)), 'bob')
    const late = await links.create('bob', 1)
    world.clock.ms += 86_400_000
    await assert.rejects(links.userOf(late.ticket), { code: 'link_invalid' })
  })

  it('a token whose value is known works as a bearer token and as a password until it is revoked', async () => {
    const token = 'NpmToken.00000000-1111-2222-3333-444444444444'
    await world.apply(TEAM)
    const file = `name,token,expires\nbob,${token},\nAnn,${token},\nbob,short,\nbob,${token}x,2001-01-01\n`
    const { tokens, notes } = await applySecrets(file, world.target, 'admin')
    assert.deepEqual([tokens, notes.length, notes.join().includes('NpmToken')], [1, 3, false])
    assert.equal((await applySecrets(file, world.target, 'admin')).unchanged, 1)
    assert.deepEqual([await world.whoIs(`Bearer ${token}`), await world.whoIs(basic('any', token))], ['bob', 'bob'])
    const principal = await world.gate.authenticate(`Bearer ${token}`)
    await world.accounts.revokeToken(principal, principal.token?.id ?? '')
    assert.equal(await world.whoIs(basic('any', token)), undefined)
    assert.match((await applySecrets(file, world.target, 'admin')).notes[0] ?? '', /revoked here/)
    assert.equal(await world.whoIs(basic('any', token)), undefined)
  })

  it('imported tokens that a later file lacks are named, and revoked on demand', async () => {
    const [kept, gone] = ['NpmToken.00000000-1111-kept', 'NpmToken.00000000-1111-gone']
    await world.apply(TEAM)
    await applySecrets(`name,token\nbob,${kept}\nbob,${gone}`, world.target, 'admin')
    const file = `name,token\nbob,${kept}`
    assert.match((await applySecrets(file, world.target, 'admin')).notes.join(), /stay valid: 1.*--prune/)
    assert.equal((await applySecrets(file, { ...world.target, prune: true }, 'admin')).revoked, 1)
    assert.deepEqual([await world.whoIs(`Bearer ${kept}`), await world.whoIs(`Bearer ${gone}`)], ['bob', undefined])
    await applySecrets(`name,token\nbob,${gone}`, world.target, 'admin')
    assert.equal(await world.whoIs(`Bearer ${gone}`), undefined, 'an older file does not bring it back')
  })

  it('a revoked token does not come back although version 0.1.0 kept no list of the tokens that it imported', async (t) => {
    const token = 'NpmToken.00000000-1111-of-0.1.0'
    await world.apply(TEAM)
    await applySecrets(`name,token\nbob,${token}`, world.target, 'admin')
    const principal = await world.gate.authenticate(`Bearer ${token}`)
    const record = principal.token ?? assert.fail()
    await world.accounts.revokeToken(principal, record.id)
    await database.pool.query(`delete from imported_access where source like 'tokens of%'`)
    // The ledger of this test is in memory. That of a primary leaves this row behind.
    await database.pool.query(
      `insert into record (kind, scope, name, sub, since, until, value) values ('access', $1, 'token', $2, 1, 2, $3)`,
      [FLEET, record.id, JSON.stringify(record)],
    )
    t.after(() => database.pool.query('delete from record'))
    assert.match((await applySecrets(`name,token\nbob,${token}`, world.target, 'admin')).notes.join(), /revoked here/)
    assert.equal(await world.whoIs(`Bearer ${token}`), undefined)
  })

  const ann = (more: Partial<SourceUser>) => people([person('ann', more)], [reads({ kind: 'user', name: 'ann' })])
  const otherHash = `{SHA}${hash('sha1', 'the second one', 'base64')}`
  const SIGNS: [sign: string, first: SourcePeople, ...later: SourcePeople[]][] = [
    ['e-mail address has changed', ann({ email: 'ann@corp.test' }), ann({ email: 'ann.other@corp.test' })],
    ['had vanished', ann({}), people([]), ann({})],
    ['password has changed', ann({ passwordHash: HASH }), ann({ passwordHash: otherHash })],
  ]
  for (const [sign, first, ...later] of SIGNS)
    for (const isSamePerson of [true, false])
      it(`after the sign "${sign}", an account without an id is disabled until it is ${isSamePerson ? 'enabled' : 'deleted'}`, async () => {
        const token = 'NpmToken.00000000-1111-of-ann'
        const round = async () => (await world.apply(later.at(-1) ?? first)).losses.join()
        assert.match((await world.apply(first)).notes.join(), /knows users only by name/)
        await applySecrets(`name,token\nann,${token}`, world.target, 'admin')
        for (const one of later.slice(0, -1)) await world.apply(one)
        for (const _ of [1, 2]) assert.match(await round(), new RegExp(`ann is disabled here, because .*${sign}`))
        assert.equal(await world.whoIs(`Bearer ${token}`), undefined)
        if (isSamePerson) await world.accounts.users.update('ann', { disabled: false }, 'admin')
        else await world.accounts.users.remove('ann', 'admin')
        assert.equal(await round(), '')
        assert.equal(await world.whoIs(`Bearer ${token}`), isSamePerson ? 'ann' : undefined)
        assert.ok(world.may('ann', 'read', 'libs') && !world.state.access('user', 'ann')?.disabled)
      })

  it("a Harbor robot's secret works under its old name until it expires, and cannot be guessed at without end", async () => {
    const [name, secret] = ['robot$shop+ci', 'Robot0Secret']
    await world.apply(people([person(name, { kind: 'robot' })]))
    const key = pbkdf2Sync(secret, 'some salt', 4096, 16, 'sha256').toString('hex')
    const end = Math.floor(world.clock.ms / 1000) + 3600
    await applySecrets(`name,secret,salt,expires\n${name},${key},"some salt",${end}`, world.target, 'admin')
    const parallel = await Promise.all(Array.from({ length: 30 }, () => world.whoIs(basic(name, secret))))
    assert.deepEqual([...new Set(parallel)], ['robot-shop-ci'])
    assert.equal(await world.whoIs(`Bearer ${pairToken(name, secret)}`), 'robot-shop-ci')
    for (let i = 0; i < 10; i++) assert.equal(await world.whoIs(`Bearer ${pairToken(name, `guess ${i}`)}`), undefined)
    assert.equal(await world.whoIs(`bearer ${pairToken(name, secret)}`), undefined)
    assert.equal(
      (await world.gate.authenticate(`bearer ${pairToken(name, secret)}`, '192.0.2.2')).name,
      'robot-shop-ci',
    )
    world.clock.ms += 3_600_000
    await assert.rejects(async () => world.gate.authenticate(basic(name, secret), '192.0.2.2'), {
      code: 'token_expired',
    })
  })

  it("a name that Harbor has given to another account does not keep the old one's tokens", async () => {
    const token = 'NpmToken.00000000-1111-2222'
    const harborWith = (user_id: number) => {
      const get = async (address: string) => {
        const items = /users\?.*page=1(?!\d)/.test(address) ? [{ user_id, username: 'gus' }] : []
        return { status: 200, headers: new Map(), body: Buffer.from(JSON.stringify(items)) }
      }
      return harborPeople({ get } as unknown as SourceHttp, 'db_auth')
    }
    await world.apply(await harborWith(1))
    await applySecrets(`name,token\ngus,${token}`, world.target, 'admin')
    assert.equal(await world.whoIs(`Bearer ${token}`), 'gus')
    await world.apply(await harborWith(2))
    assert.equal(await world.whoIs(`Bearer ${token}`), undefined)
  })

  it("Harbor's and Artifactory's rows of users become passwords", async () => {
    await world.apply(TEAM)
    const key = pbkdf2Sync(PASSWORD, 'saltsaltsalt', 4096, 16, 'sha256').toString('hex')
    const bcrypt = 'bcrypt$$2y$04$abcdefghijklmnopqrstuu4cIdjdPB6BB8zwiqcdFkQthUzT3vuVG'
    const file = `NAME,password,salt,password_version\r\nbob,${key},saltsaltsalt,sha256\r\nAnn,${bcrypt},,\r\n`
    assert.equal((await applySecrets(file, world.target, 'admin')).passwords, 2)
    for (const name of ['ann', 'bob']) assert.equal(await world.whoIs(basic(name, PASSWORD)), name)
  })
})
