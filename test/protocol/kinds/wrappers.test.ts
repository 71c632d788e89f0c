/** The wrappers around a member of a virtual repository keep its guards, and format modules find the members that `Repository` once had. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import type { Repository, SingleRepository } from '../../../protocol/format/repository.js'
import { ALL_PATHS, withDenies } from '../../../protocol/registry/access/path-rights.js'
import { pathSet } from '../../../protocol/registry/access/path-set.js'
import { answeringFor } from '../../../protocol/registry/catalogue/refused.js'
import { OutdatedRepository } from '../../../protocol/registry/kinds/outdated.js'
import { RestrictedRepository } from '../../../protocol/registry/kinds/screened/restricted.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { publishDocument } from '../../support/npm-package.js'
import { type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

const BLOCKED = { package: 'left', version: '1.0.0', publishedAt: '', files: [], meta: '' }

let fleet: MemoryFleet
let upstream: ScriptedUpstream

before(async () => {
  fleet = await MemoryFleet.open()
  upstream = await scriptedUpstream()
  const rules = { ...NO_RULES, blocked: [{ name: 'left', reason: 'it is broken' }] }
  await fleet.repository('plain', 'npm')
  await fleet.repository('own', 'npm')
  const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  const body = JSON.stringify(publishDocument({ name: 'left', version: '1.0.0' }))
  assert.equal((await send('/repository/own/left', { method: 'PUT', body })).status, 201)
  await fleet.repository('own', 'npm', { rules })
  const remote = { type: 'remote', upstream: upstream.url } as const
  await fleet.repository('far', 'npm', { ...remote, rules: { ...rules, reservedNames: ['ours'] } })
  await fleet.repository('ours', 'npm', { type: 'virtual', members: ['own'] })
  await fleet.repository('all', 'npm', { type: 'virtual', members: ['own', 'far'] })
})
after(async () => {
  await fleet.close()
  await upstream.close()
})

const recordOf = (key: string) => fleet.ledger.state.repository(key) ?? assert.fail(key)

function restricted(member: SingleRepository): SingleRepository {
  const layout = { folderOf: (name: string) => `${name}/`, mentioned: undefined }
  return new RestrictedRepository(member, withDenies(ALL_PATHS, [pathSet('secret/')]), layout)
}

function outdated(member: SingleRepository): SingleRepository {
  return new OutdatedRepository(member, new RegistryError('unavailable', 'It is too old'))
}

const WRAPPERS: Record<string, (member: SingleRepository) => SingleRepository> = {
  'of which some paths are denied': restricted,
  'that is stale': outdated,
}

for (const [what, wrap] of Object.entries(WRAPPERS))
  it(`a member ${what} still reserves names, refuses versions and blocks files`, async () => {
    const far = wrap(fleet.primary.screened(recordOf('far'))).screen
    assert.deepEqual([far?.reserves('ours'), far?.reserves('theirs')], [true, false])
    assert.equal(far?.judge(BLOCKED)?.rule, 'blocked')
    const file = (await fleet.primary.recorded(recordOf('own')).file('left/-/left-1.0.0.tgz')) ?? assert.fail()
    assert.equal(await wrap(fleet.primary.screened(recordOf('own'))).screen?.blocks(file), true)
  })

it('the upstream of a member is told neither a denied name nor a reserved one', async () => {
  const member = restricted(fleet.primary.screened(recordOf('far')))
  for (const name of ['secret', 'ours', 'theirs']) await member.upstream?.renew(name)
  assert.deepEqual(
    upstream.asked.map(({ path }) => path),
    ['/theirs'],
  )
})

it('a stale member gives its refusal as the answer, and its records are not read for refused versions', async () => {
  const member = outdated(fleet.primary.screened(recordOf('far')))
  await assert.rejects(async () => member.upstream?.unlessAway(member.outline('')), /It is too old/)
  assert.deepEqual(await answeringFor({ repository: member, answering: async () => [] }, 'ours'), [])
})

it('no verdict is drawn from a file that is denied', async () => {
  const file = (await fleet.primary.recorded(recordOf('own')).file('left/-/left-1.0.0.tgz')) ?? assert.fail()
  const whole = fleet.primary.screened(recordOf('own'))
  const withLicence = async () => ({ ...BLOCKED, licenceInFile: () => 'MIT' })
  const reading = Object.create(whole, { screen: { value: { withLicence } } }) as SingleRepository
  const licenceOf = async (path: string) =>
    (await restricted(reading).screen?.withLicence(BLOCKED, { ...file, path }))?.licenceInFile?.()
  assert.deepEqual([await licenceOf(file.path), await licenceOf('secret/file')], ['MIT', undefined])
})

describe('a format module that was written for an earlier release', () => {
  /** The members as such a module calls them. */
  interface FormerRepository extends Repository {
    members?: readonly FormerRepository[]
    hasRemoteMember?: boolean
    answering?(name: string): Promise<readonly FormerRepository[]>
    narrowed?(keeps: (member: { key: string }) => boolean): FormerRepository
    revalidating?(): FormerRepository
    packageOf?(path: string): string | undefined
    judge?(version: typeof BLOCKED): { rule: string } | undefined
  }
  const open = (key: string): FormerRepository => fleet.primary.repository(recordOf(key), fleet.gate.anonymous)
  const keysOf = (members: readonly Repository[] | undefined) => members?.map(({ key }) => key)

  it('finds the members of a virtual repository', async () => {
    const all = open('all')
    assert.deepEqual([keysOf(all.members), all.hasRemoteMember], [['own', 'far'], true])
    assert.deepEqual(keysOf(await all.answering?.('left')), ['own'])
    assert.deepEqual(keysOf(all.narrowed?.(({ key }) => key === 'far').members), ['far'])
    assert.deepEqual(keysOf(all.revalidating?.().members), ['own', 'far'])
    assert.deepEqual(keysOf(open('ours').revalidating?.().members), ['own'])
  })

  it('finds the rules and the upstream of a member', () => {
    const far = open('all').members?.[1]
    assert.equal(far?.judge?.(BLOCKED)?.rule, 'blocked')
    assert.equal(far?.packageOf?.('left/-/left-1.0.0.tgz'), 'left')
  })

  it('finds none of them in a hosted repository without rules', () => {
    const found = ['members', 'answering', 'judge', 'packageOf', 'revalidating'].filter((name) => name in open('plain'))
    assert.deepEqual(found, [])
  })
})
