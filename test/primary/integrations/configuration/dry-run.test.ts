/**
 * A property of the dry run: for random files of two owners, between random changes by hand, it shows exactly the difference between the
 * exports before and after applying, and changes nothing itself. `CAIRN_SEED=7 CAIRN_FUZZ_ROUNDS=1000 npm test configuration/dry-run` tries others.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { it } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { type ConfigurationResult, configurationResult } from '../../../../protocol/rest/shapes/configuration.js'
import { type ApplySite, applySite } from './site.js'

type PlainFields = Record<string, unknown>
type PlainFile = Record<string, PlainFields[]>

const SEED = process.env.CAIRN_SEED ?? '1'
const ROUNDS = Number(process.env.CAIRN_FUZZ_ROUNDS ?? 20)
const USERS = ['ann', 'bob']
const GROUPS = ['dev', 'ops']
const KEYS = ['npm-dev', 'npm-qa', 'files-dev', 'files-qa']

let draws = 0
const random = () => createHash('sha256').update(`${SEED} ${draws++}`).digest().readUInt32BE() / 2 ** 32
const chance = (share: number) => random() < share
const oneOf = <T>(...all: T[]): T => all[Math.floor(random() * all.length)] ?? assert.fail()
const someOf = <T>(all: T[], share = 0.5): T[] => all.filter(() => chance(share))
const someFields = (fields: PlainFields): PlainFields => Object.fromEntries(someOf(Object.entries(fields), 0.4))
const subject = () => oneOf<PlainFields>({ user: oneOf(...USERS) }, { group: oneOf(...GROUPS) })

function randomGrant(): PlainFields {
  const who = chance(0.2) ? { user: 'anonymous' } : subject()
  const rights = oneOf<PlainFields>(
    { role: oneOf('reader', 'cleaner') },
    { actions: ['read'] },
    { actions: ['read'], effect: 'deny' },
  )
  return { ...who, repository: oneOf(...KEYS, ...KEYS, 'npm-*'), ...rights, ...(chance(0.2) && { path: 'docs/' }) }
}

function randomFile(url: string): PlainFile {
  const all: PlainFile = {
    roles: [{ name: 'cleaner', actions: oneOf(['read'], ['read', 'delete']) }],
    groups: GROUPS.map((name) => ({ name, ...someFields({ description: oneOf('a', 'b') }) })),
    users: USERS.map((username) => ({ username, ...someFields({ groups: someOf(GROUPS), is_disabled: chance(0.3) }) })),
    projects: [{ key: 'web', ...someFields({ members: [{ ...subject(), role: 'developer' }], quota_bytes: 5000 }) }],
    service_accounts: [{ project: 'web', username: 'web-ci', ...someFields({ role: 'reader' }) }],
    trust_rules: [
      { key: 'ci', issuer: url, claims: { repository: 'a/b' }, account: oneOf(...USERS), scopes: ['read'] },
    ],
    grants: Array.from({ length: 4 }, randomGrant),
    repositories: [
      // Only a stage creates this one.
      ...someOf([{ key: 'files-qa', absent: true }], 0.3),
      ...KEYS.slice(0, -1).map((key) => ({
        key,
        format: key.startsWith('npm') ? 'npm' : 'generic',
        ...someFields({ is_public: chance(0.5), quota_bytes: oneOf(1000, 2000), retention: { keep_tags: ['a'] } }),
        ...(chance(0.15) && { project: 'web' }),
        ...(chance(0.2) && { complete_grants: true }),
      })),
      { key: 'npm-all', format: 'npm', repo_type: 'virtual', members: someOf(['npm-dev', 'npm-qa']) },
    ],
    rules: [
      { kind: 'block', format: 'npm', name: 'colors', reason: oneOf('a', 'b'), ...someFields({ project: 'web' }) },
      { kind: 'minimum_age', repository: 'npm-all', days: oneOf(1, 2), only_reports: true },
    ],
    stages: [
      { name: 'dev', repositories: someOf(['npm-dev', 'files-dev'], 0.8) },
      { name: 'qa', after: 'dev', ...someFields({ sealed: chance(0.7), approvers: oneOf(...GROUPS) }) },
    ],
    webhooks: [{ name: 'chat', url, is_enabled: false, ...someFields({ repository: oneOf(...KEYS) }) }],
    nodes: [{ name: 'office', sync_policies: someOf(KEYS, 0.3).map((repository) => ({ repository, mode: 'eager' })) }],
  }
  const entriesOf = (entries: PlainFields[]) =>
    someOf(entries, 0.6).map((one) => (chance(0.15) ? { ...one, absent: true } : one))
  return Object.fromEntries(Object.entries(all).map(([section, entries]) => [section, entriesOf(entries)]))
}

/** The names that the manual gives to resources. */
function nameOf(section: string, one: PlainFields): string {
  const { effect, user, group, repository, path, kind, format, name, project, key, username } = one
  if (section === 'grants')
    return `${effect === 'deny' ? 'that denies' : 'to'} ${user ? `user ${user}` : `group ${group}`} on ${repository}${path ? `/${path}` : ''}`
  if (section === 'rules')
    return [kind, format, name, project && `in project ${project}`, repository && `in ${repository}`]
      .filter(Boolean)
      .join(' ')
  return section === 'service_accounts' ? `${project}/${username}` : String(key ?? username ?? name ?? kind ?? '')
}

/** The export as pairs of a title and fields, with what the lists of REST say about stages and trust rules. */
async function resourcesOf(site: ApplySite): Promise<[string, PlainFields][]> {
  const { owner: _, adopt: __, schedules: ___, ...sections } = await site.get('/configuration')
  const users: PlainFields[] = Object((await site.get('/users')).items)
  const stages: PlainFields[] = Object(sections.stages ?? [])
  sections.trust_rules = Object((await site.get('/trust-rules')).items).map((rule: PlainFields) => ({
    ...rule,
    has_lost_account: !users.some(({ username }) => username === rule.account),
  }))
  sections.repositories = Object(sections.repositories ?? []).map((one: PlainFields) => {
    const stage = stages.find(({ repositories }) => Object(repositories).includes(one.key))
    return { ...one, stage: stage?.name, sealed: stage?.sealed === true }
  })
  return Object.entries(sections).flatMap(([section, entries]) =>
    [entries].flat().map((entry): [string, PlainFields] => {
      const { unknown: _unknown, ...fields } = Object(entry)
      return [`${section} ${nameOf(section, fields)}`, fields]
    }),
  )
}

/** Takes the resources from before through the changes of a dry run, and fails unless that leads to those from after. */
function assertForetold(
  before: [string, PlainFields][],
  { changes }: ConfigurationResult,
  after: [string, PlainFields][],
): void {
  const isSame = (a: unknown, b: unknown) => isDeepStrictEqual(a ?? null, b ?? null)
  const take = (from: [string, PlainFields][], title: string, fits: (fields: PlainFields) => boolean) => {
    const index = from.findIndex(([other, fields]) => other === title && fits(fields))
    return index < 0 ? undefined : from.splice(index, 1)[0]?.[1]
  }
  const added = [...after]
  const gone = before.filter(([title, fields]) => !take(added, title, (other) => isDeepStrictEqual(other, fields)))
  for (const { action, section, name, fields } of changes) {
    const title = `${section} ${name}`
    const has = (side: 'before' | 'after') => (values: PlainFields) =>
      fields.every((one) => one[side] === '(secret)' || isSame(values[one.field], one[side]))
    // A group that exists only because somebody is in it is not exported.
    const implied: PlainFields | undefined =
      section === 'groups' && !before.some(([other]) => other === title) ? { name, description: '' } : undefined
    const old = action === 'create' ? {} : (take(gone, title, has('before')) ?? implied)
    const now = action === 'remove' ? {} : take(added, title, has('after'))
    assert.ok(old && now, `This did not happen: ${action} ${title} ${JSON.stringify(fields)}`)
    const differing = Object.keys({ ...old, ...now }).filter((field) => !isSame(old[field], now[field]))
    if (action === 'update') assert.deepEqual(fields.map(({ field }) => field).sort(), differing.sort(), title)
  }
  assert.deepEqual({ gone, added }, { gone: [], added: [] })
}

it(`a dry run shows exactly what applying changes, and changes nothing (CAIRN_SEED=${SEED})`, async (t) => {
  const site = await applySite()
  t.after(() => site.close())
  await site.api('POST', '/api/v1/edge-nodes', { name: 'office' })
  const send = async (route: string, body: object) => {
    const request = {
      method: 'POST',
      headers: { authorization: site.admin, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    }
    const reply = await fetch(`${site.primaryUrl}/api/v1/configuration/${route}`, request)
    if (![200, 422].includes(reply.status)) assert.fail(`${await reply.text()} for ${request.body}`)
    return configurationResult.parse(await reply.json())
  }
  const seen = new Set<string>()
  for (let round = 0; round < ROUNDS; round++) {
    // A grant that names something unknown is refused, which is as good as no change.
    for (const grant of [randomGrant(), randomGrant()])
      await site.api('POST', '/api/v1/grants', grant).catch(() => undefined)
    const before = await resourcesOf(site)
    const owned: PlainFields[] = Object((await site.get('/configuration/resources?limit=1000')).items)
    const [file, owner] = [randomFile(site.primaryUrl), oneOf('a', 'a', 'b')]
    const options = { source: owner, prune: chance(0.3), take_over: chance(0.5), lift: chance(0.3) }
    const head = { file: 'head', content: { adopt: chance(0.3) } }
    const body = { ...options, documents: [{ file: 'random', content: file }, head] }
    let dry = await send('plan', body)
    // Entries with problems are taken out, until the rest can be applied.
    while (dry.problems.some(({ path }) => path.length > 1)) {
      const refused = new Set(dry.problems.map(({ path }) => path.slice(0, 2).join()))
      for (const [section, entries] of Object.entries(file))
        file[section] = entries.filter((_, i) => !refused.has(`${section},${i}`))
      dry = await send('plan', body)
    }
    try {
      assert.deepEqual(await resourcesOf(site), before)
      assert.deepEqual(await send('apply', body), dry)
      assertForetold(before, dry, await resourcesOf(site))
      for (const { section, name, action, is_consequence } of dry.changes) {
        seen.add(`${action}${is_consequence ? ' as a consequence' : ''}`)
        // Several grants may have one name, and different owners.
        const others = owned.filter((one) => one.section === section && one.name === name && one.owner !== owner)
        const namesakes = before.filter(([title]) => title === `${section} ${name}`)
        assert.ok(
          options.take_over || action === 'create' || others.length < Math.max(1, namesakes.length),
          `${name} is another owner's`,
        )
      }
    } catch (error) {
      t.diagnostic(`Round ${round}: ${JSON.stringify(body)} was foretold as ${JSON.stringify(dry)}`)
      throw error
    }
  }
  assert.equal(seen.size, 6, `The rounds had only these kinds of changes: ${[...seen]}`)
})
