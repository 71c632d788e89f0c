/** `cairn apply` against a real primary: differences, problems, secrets, owners, pruning, and the start. */
import assert from 'node:assert/strict'
import { symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { consoleSession } from '../../../support/console-session.js'
import { ADMIN_PASSWORD, until } from '../../../support/fleet.js'
import { installing, pluginSource } from '../../../support/plugin.js'
import { type ApplySite, applySite } from './site.js'

const repositories = (...keys: string[]) =>
  `repositories:\n${keys.map((key) => `  - {key: ${key}, format: generic}\n`).join('')}`

describe('cairn apply', () => {
  let site: ApplySite
  before(async () => {
    site = await applySite()
  })
  after(() => site.close())
  const isMissing = (path: string) => assert.rejects(site.get(path), /404/)

  it('a dry run shows drift and ends with 8, and applying undoes only the fields that the file names', async () => {
    await site.apply('drift.yaml', 'repositories: [{key: drift, format: generic, is_public: false}]')
    await site.api('PATCH', '/api/v1/repositories/drift', { is_public: true, description: 'by hand' })
    assert.deepEqual(await site.run('drift.yaml', '--dry-run'), {
      code: 8,
      out: '~ repository drift\n    is_public: true -> false\n0 to create, 1 to update, 0 to remove, 0 unchanged\n',
      err: '',
    })
    assert.equal((await site.get('/repositories/drift')).is_public, true)
    await site.run('drift.yaml')
    const { is_public, description } = await site.get('/repositories/drift')
    assert.deepEqual([is_public, description], [false, 'by hand'])
    assert.match(JSON.stringify(await site.get('/admin/audit?action=repositories.update')), /drift\.yaml/)
  })

  it('a field that is deleted from the file returns to its default', async () => {
    const fields = 'name: N, is_public: true, quota_bytes: 9, retention: {keep_tags: [a]}'
    await site.apply('reset.yaml', `repositories: [{key: reset, format: generic, ${fields}}]`)
    await site.apply('reset.yaml', repositories('reset'))
    const { name, is_public, quota_bytes } = await site.get('/repositories/reset')
    assert.deepEqual([name, is_public, quota_bytes], ['reset', false, null])
    assert.deepEqual((await site.get('/repositories/reset/retention')).keep_tags, [])
  })

  it('another spelling of a format or an address is no drift', async () => {
    const text = 'repositories: [{key: spelled, format: docker, hosts: ["Images.Example:443"]}]'
    await site.apply('spelled.yaml', text)
    assert.equal(await site.apply('spelled.yaml', text, '--dry-run'), 'No changes, 1 unchanged\n')
  })

  it('a file understands the words and sizes of the command line', async () => {
    const text = `repositories:
  - {key: worded, format: npm, type: hosted, public: true, quota: 10GiB, allow-redeploy: true}
  - {key: worded-far, format: npm, type: remote, upstream: "${site.primaryUrl}/far/", minimum-age: 3}`
    await site.apply('worded.yaml', text)
    const [own, far] = [await site.get('/repositories/worded'), await site.get('/repositories/worded-far')]
    assert.deepEqual(
      [own.repo_type, own.is_public, own.quota_bytes, own.allow_redeploy],
      ['local', true, 10737418240, true],
    )
    assert.deepEqual([far.repo_type, far.upstream_url, far.minimum_age_days], ['remote', `${site.primaryUrl}/far/`, 3])
    assert.equal(await site.apply('worded.yaml', text, '--dry-run'), 'No changes, 2 unchanged\n')
  })

  it('a virtual repository swaps the member that takes its publishes in one run', async () => {
    const text = (member: string) =>
      `${repositories('m1', 'm2')}  - {key: m, format: generic, repo_type: virtual, members: [${member}], publish_to: ${member}}`
    await site.apply('members.yaml', text('m1'))
    await site.apply('members.yaml', text('m2'))
    const { members, publish_to } = await site.get('/repositories/m')
    assert.deepEqual([members, publish_to], [['m2'], 'm2'])
  })

  it('a file changes the exceptions of a grant, and one that knows none never opens a path', async () => {
    const text = (more = '') => `users: [{username: partly}]
grants:
  - {user: partly, repository: "*", role: reader${more}}
  - {user: partly, repository: "*", role: reader, effect: deny, path: a/}`
    const grants = async () => {
      const items: { id: string; effect: string; except: string[] }[] = Object(
        (await site.get('/grants?user=partly')).items,
      )
      return items.toSorted((a, b) => a.effect.localeCompare(b.effect))
    }
    const exceptions = async () => (await grants()).map(({ except }) => except)
    await site.apply('partly.yaml', text())
    for (const { id } of await grants()) await site.api('PATCH', `/api/v1/grants/${id}`, { except: ['a/b'] })
    await site.apply('partly.yaml', text())
    assert.deepEqual(await exceptions(), [['a/b'], []])
    await site.apply('partly.yaml', text(', except: [c, d*]'))
    assert.deepEqual(await exceptions(), [['c', 'd*'], []])
    await site.apply('partly.yaml', text())
    assert.deepEqual(await exceptions(), [[], []])
    assert.match(await site.apply('partly.yaml', text()), /No changes/)
  })

  it('a changed grant or rule replaces the earlier one without pruning', async () => {
    const text = (rights: string, rule: string) => `users: [{username: narrow}]
grants: [{user: narrow, repository: "*", ${rights}}]
rules: [{kind: block, format: npm, name: left-pad, ${rule}}]`
    await site.apply('narrow.yaml', text('role: maintainer', 'reason: a, only_reports: true'))
    await site.apply('narrow.yaml', text('actions: [write, read]', 'reason: a'))
    await site.apply('narrow.yaml', text('actions: [read]', 'reason: b'))
    const grants = JSON.stringify(await site.get('/grants?user=narrow'))
    assert.deepEqual(grants.match(/"actions":\[.*?\]/g), ['"actions":["read"]'])
    assert.deepEqual(JSON.stringify(await site.get('/rules')).match(/"reason":"\w"/g), ['"reason":"b"'])
    assert.match(await site.apply('narrow.yaml', '{}', '--prune'), /3 removed/)
  })

  for (const [what, text, expected] of [
    ['an unknown section', 'repos: []', /:3: There is no section repos\. Did you mean repositories\?/],
    [
      'an unknown field',
      '  - key: b\n    formt: npm',
      /:4: repository b: There is no field formt\. Did you mean format\?/,
    ],
    ['swapped letters in a field', '  - key: b\n    tpye: local', /:4: .*Did you mean type\?/],
    ['a field that is like no other', '  - key: b\n    colour: red', /:4: .*no field colour; there are key, format/],
    ['one field under two names', '  - {key: b, public: true, is_public: false}', /:3: .*are the same field/],
    ['an odd size', '  - key: b\n    quota: plenty', /:4: repository b: quota: .*such as 10GiB/],
    ['a bare @', 'rules:\n  - kind: block\n    name: @acme/*', /:5: .*begins with one of @.* needs quotes/],
    ['a field that is indented too little', '  - key: b\n  format: npm', /:4: .*check the indentation/],
    ['a field that is indented too much', '  - key: b\n      format: npm', /:3: .*indented like its neighbours/],
    ['an open quote', '  - key: "in-the-file', /:3: .*a quote is not closed/],
    ['an open bracket', '  - {key: b', /:3: .*a bracket or a brace is not closed/],
    ['a tag', '  - key: !secret in-the-file', /:3: .*write \{env: NAME\}/],
    [
      'a mistyped repository',
      'grants: [{user: anonymous, repository: firs, role: reader}]',
      /:3: .*no repository firs\. Did you mean first\?/,
    ],
    ['an absent schedule', 'schedules: [{kind: retention, absent: true}]', /:3: .*cannot be removed by a file/],
    ['a wrong type', '  - key: b\n    is_public: maybe', /:4: repository b: is_public: /],
    ['a missing field', '  - key: b', /:3: repository b: format/],
    ['a repeated entry', '  - {key: first, format: npm}', /:3: repository first: It is described twice/],
    ['a repeated key', 'repositories: []', /:3: .*a key is given twice/],
    ['a tab', 'users:\n\t- username: a', /:4: .*tab/],
    ['an alias of itself', 'x-a: &a [*a]', /:3: .*alias/],
    ['an unknown project', '  - key: b\n    format: npm\n    project: no1', /:5: .*There is no project no1/],
    ['an unknown group', 'grants:\n  - repository: first\n    group: no1\n    role: reader', /:5: .*no group no1/],
    [
      'a refusal of a handler',
      '  - {key: b, format: npm, repo_type: virtual, members: [first]}',
      /:3: .*holds generic/,
    ],
    ['a cycle', 'stages: [{name: a, after: b}, {name: b, after: a}]', /:3: stage a: There is no stage b/],
    ['a name with a slash', 'schedules: [{kind: a/b}]', /:3: .*cannot be a name/],
    ['a spelled secret', 'users: [{username: a, password: in-the-file}]', /:3: user a: password is a secret/],
    ['an unset variable', 'users: [{username: a, password: {env: NO}}]', /:3: .*variable NO is not set/],
    [
      'no administrator who can log in',
      'users: [{username: admin, is_admin: false}, {username: b, is_admin: true}]',
      /:3: No administrator could log in/,
    ],
  ] as const)
    it(`a file with ${what} is refused with its line, and changes nothing`, async () => {
      const errors = await site.refused('bad.yaml', repositories('first') + text)
      assert.match(errors, new RegExp(`bad\\.yaml${expected.source}`))
      assert.doesNotMatch(errors, /in-the-file/)
      await isMissing('/repositories/first')
    })

  it('a rotated password is applied once, and appears neither in the difference nor in the audit trail', async () => {
    const text = 'users: [{username: rotated, password: {file: password.txt}}]'
    for (const password of ['first hush-hush words', 'second hush-hush words']) {
      await site.write('people/password.txt', `${password}\r\n`)
      assert.match(await site.apply('people/users.yaml', text), /password: ("\(secret\)" -> )?"\(secret\)"\n/)
      await site.api('POST', '/api/v1/auth/login', { username: 'rotated', password })
      assert.match(await site.apply('people/users.yaml', text), /^No changes/)
    }
    assert.doesNotMatch(JSON.stringify(await site.get('/admin/audit')), /hush-hush/)
  })

  it("a handler's refusal does not quote the value of a reference", async () => {
    site.environment.HIDDEN = 'hush-hush'
    const errors = await site.refused('quoted.yaml', 'repositories: [{key: q, format: {env: HIDDEN}}]')
    assert.match(errors, /There is no format "\(secret\)"/)
  })

  it('a stored credential does not follow its repository to another upstream', async () => {
    const text = (url: string) =>
      `repositories: [{key: up, format: generic, repo_type: remote, upstream_url: "${url}", upstream_auth: {token: {env: UP, or_stored: true}}}]`
    site.environment.UP = 'hush-hush'
    await site.apply('up.yaml', text(`${site.primaryUrl}/a/`))
    site.environment.UP = ''
    assert.match(
      await site.refused('up.yaml', text(`${site.primaryUrl}/b/`)),
      /UP is not set, and this change needs it/,
    )
  })

  it("references in a request are not looked up in the primary's environment or files", async () => {
    await site.write('local.txt', 'a text on the disk of the primary')
    for (const description of [{ env: 'PATH' }, { file: join(site.dir, 'local.txt') }]) {
      const documents = [{ file: 'a', content: { groups: [{ name: 'curious', description }] } }]
      await assert.rejects(
        site.api('POST', '/api/v1/configuration/apply', { source: 'a', documents }),
        /422.*(not set|missing)/,
      )
    }
  })

  it('pruning leaves contents, and whatever the file did not make', async () => {
    const create = (key: string) => site.api('POST', '/api/v1/repositories', { key, format: 'generic' })
    await create('found')
    await site.apply('other/prune.yaml', repositories('foreign'))
    const more = '  - {key: indexed, format: debian}\nroles: [{name: again, actions: [read]}]'
    await site.apply('prune.yaml', repositories('found', 'full', 'empty', 'again') + more)
    await site.api('PUT', '/repository/full/a.json', {})
    for (const kind of ['repositories', 'roles']) await site.api('DELETE', `/api/v1/${kind}/again`)
    await create('again')
    await site.api('POST', '/api/v1/roles', { name: 'again', actions: ['read'] })
    assert.match(await site.apply('prune.yaml', 'repositories:'), /empty is no longer described.*No changes/s)
    assert.match(await site.refused('prune.yaml', '', '--prune'), /holds no configuration/)
    const out = await site.apply('prune.yaml', 'repositories:', '--prune')
    assert.deepEqual(out.match(/^- .*/gm), ['- repository empty', '- repository indexed'])
    assert.match(out, /The repository full is kept: It has contents/)
    await isMissing('/repositories/empty')
    for (const key of ['found', 'full', 'again', 'foreign']) await site.get(`/repositories/${key}`)
  })

  it('pruning keeps the denies and rules of a repository, group or project that it keeps', async () => {
    await site.apply(
      'kept.yaml',
      `projects: [{key: kept}]
groups: [{name: kept}]
repositories: [{key: kept, format: generic, project: kept}]
rules: [{kind: block, project: kept, format: generic, name: bad, reason: a}]
grants:
  - {user: outsider, repository: kept, effect: deny, path: hr/, actions: [read]}
  - {user: outsider, repository: "kep*", effect: deny, actions: [delete]}
  - {user: outsider, repository: "other-*", effect: deny, actions: [delete]}
  - {group: kept, repository: "*", effect: deny, actions: [write]}
users: [{username: outsider}]`,
    )
    await site.api('PUT', '/repository/kept/hr/a.json', {})
    await site.api('PATCH', '/api/v1/users/outsider', { groups: ['kept'] })
    const out = await site.apply('kept.yaml', 'users: [{username: outsider}]', '--prune')
    assert.match(out, /denies user outsider on kept.hr. is kept: It restricts the repository kept/)
    assert.deepEqual(out.match(/^- .*/gm), ['- grant that denies user outsider on other-*'])
    await site.api('DELETE', '/api/v1/repositories/kept')
    assert.doesNotMatch(await site.apply('kept.yaml', '{}', '--prune'), /is kept/)
    await isMissing('/projects/kept')
  })

  it('pruning keeps the deny of a repository that stays because the file did not make it', async () => {
    await site.api('POST', '/api/v1/repositories', { key: 'adopted', format: 'generic' })
    const deny = 'grants: [{user: anonymous, repository: adopted, effect: deny, actions: [read]}]'
    await site.apply('adopted.yaml', repositories('adopted') + deny)
    await site.apply('adopted.yaml', '{}')
    assert.match(await site.apply('adopted.yaml', '{}', '--prune'), /is kept: It restricts the repository adopted/)
    assert.match(await site.apply('adopted.yaml', repositories('adopted'), '--prune'), /^- grant that denies/)
  })

  it("pruning keeps a deny on somebody else's repository until it is told to lift it", async () => {
    await site.api('POST', '/api/v1/repositories', { key: 'hr-files', format: 'generic' })
    const deny = (repository: string) => `{user: anonymous, repository: "${repository}", effect: deny, actions: [read]}`
    await site.apply('others.yaml', `grants: [${deny('hr-files')}, ${deny('hr-*')}]`)
    const out = await site.apply('others.yaml', '{}', '--prune')
    assert.equal(out.match(/is kept: It restricts the repository hr-files.*--lift/g)?.length, 2)
    assert.match(await site.apply('others.yaml', '{}', '--prune', '--lift'), /2 removed/)
  })

  it('a file lifts only the blocks that it has listed, unless it is told to lift all', async () => {
    const text = (blocked: string) => `repositories: [{key: blocks, format: npm${blocked}}]`
    const blocked = async () =>
      Object((await site.get('/repositories/blocks')).blocked)
        .flatMap(Object.values)
        .join(' ')
    const own = ', blocked: [{name: listed, reason: a}]'
    await site.apply('blocks.yaml', text(own))
    await site.api('POST', '/api/v1/rules/blocks', {
      repository: 'blocks',
      name: 'colors',
      versions: '1.0.1',
      reason: 'b',
    })
    assert.match(await site.apply('blocks.yaml', text(own), '--prune'), /keeps blocked: colors@1.0.1,.*\nNo changes/)
    assert.equal(await blocked(), 'listed a colors 1.0.1 b')
    for (const edited of [', blocked: []', ', blocked: []', '']) {
      await site.apply('blocks.yaml', text(edited))
      assert.equal(await blocked(), 'colors 1.0.1 b')
    }
    await site.apply('blocks.yaml', text(', blocked: []'), '--lift')
    assert.equal(await blocked(), '')
  })

  it('an unchanged file leaves what was kept from retention by hand, and brings back no withdrawn exception', async () => {
    const rules = '[{name: old, keep_days: 1}]'
    const text = `repositories:
  - {key: kept, format: npm, allow_redeploy: true, retention: {rules: ${rules}}}
  - {key: aged, format: npm, repo_type: virtual, minimum_age_days: 3, minimum_age_exceptions: [a, b]}`
    await site.apply('kept.yaml', text)
    const retention = { rules: [{ name: 'old', keep_days: 1 }], keep_packages: ['precious'] }
    await site.api('PUT', '/api/v1/repositories/kept/retention', retention)
    await site.api('PATCH', '/api/v1/repositories/kept', { allow_redeploy: false })
    await site.api('PATCH', '/api/v1/repositories/aged', { minimum_age_exceptions: ['b'] })
    assert.match(await site.apply('kept.yaml', text), /keeps keep_packages: precious.*without a,.*No changes/s)
    assert.match(await site.apply('kept.yaml', text, '--lift'), /2 updated/)
  })

  it('an unchanged file puts back no member that was taken out by hand, even if it makes that repository again', async () => {
    const text = (members: string) => `repositories:
  - {key: sound, format: generic}
  - {key: tainted, format: generic}
  - {key: later, format: generic}
  - {key: group, format: generic, repo_type: virtual, members: [${members}], publish_to: tainted}`
    const group = async () => {
      const { members, publish_to } = await site.get('/repositories/group')
      return [members, publish_to]
    }
    await site.apply('group.yaml', text('tainted, sound'))
    await site.api('PATCH', '/api/v1/repositories/group', { publish_to: null })
    await site.api('DELETE', '/api/v1/repositories/group/members/tainted')
    assert.match(await site.apply('group.yaml', text('tainted, sound')), /keeps members without tainted.*No changes/s)
    await site.api('DELETE', '/api/v1/repositories/tainted')
    assert.match(await site.apply('group.yaml', text('tainted, sound, later')), /1 created/)
    assert.deepEqual(await group(), [['sound', 'later'], null])
    await site.apply('group.yaml', text('tainted, sound, later'), '--lift')
    assert.deepEqual(await group(), [['tainted', 'sound', 'later'], 'tainted'])
  })

  it('a file undoes its own measures, and its first run opens a repository that nobody has closed', async () => {
    await site.api('POST', '/api/v1/repositories', { key: 'opened', format: 'generic' })
    const text = (isDisabled: boolean) =>
      `repositories: [{key: opened, format: generic, is_public: true}]\nusers: [{username: back, is_disabled: ${isDisabled}}]`
    assert.match(await site.apply('own.yaml', text(true)), /is_public: false -> true/)
    assert.match(await site.apply('own.yaml', text(false)), /is_disabled: true -> false/)
  })

  it("a webhook's secret header does not follow it to another host, port or scheme", async () => {
    const headerAt = async (url: string, more = {}) =>
      Object(await site.api('PATCH', '/api/v1/webhooks/moved', { url, ...more })).header_name
    const header = { header: 'X-Key: hush-hush' }
    await site.api('POST', '/api/v1/webhooks', { name: 'moved', url: 'https://a.example/', is_enabled: false })
    for (const url of ['https://b.example/', 'https://a.example:8443/', 'http://a.example/']) {
      assert.equal(await headerAt('https://a.example/', header), 'X-Key')
      assert.equal(await headerAt('https://A.example:443/other'), 'X-Key')
      assert.equal(await headerAt(url), null)
    }
    const text = (url: string) => `webhooks: [{name: moved, url: "${url}", header: {env: HOOK, or_stored: true}}]`
    site.environment.HOOK = header.header
    for (const url of ['https://a.example/', 'https://b.example/']) await site.apply('moved.yaml', text(url))
    assert.equal((await site.get('/webhooks/moved')).header_name, 'X-Key')
    site.environment.HOOK = ''
    await site.apply('moved.yaml', text('https://b.example/other'))
    assert.match(await site.refused('moved.yaml', text('https://c.example/')), /HOOK is not set/)
  })

  it("an unchanged file does not bring back a webhook's secret that was rotated", async () => {
    site.environment.SIGNING = `whsec_${'A'.repeat(32)}`
    const text = 'webhooks: [{name: leaked, url: "https://a.example/", is_enabled: false, secret: {env: SIGNING}}]'
    await site.apply('leaked.yaml', text)
    await site.api('POST', '/api/v1/webhooks/leaked/rotate', { overlap_minutes: 0 })
    assert.match(await site.apply('leaked.yaml', text), /^No changes/)
  })

  it("a plugin's secrets do not follow it to other servers", async () => {
    const settings = { server: { type: 'url' }, key: { type: 'secret' } }
    const write = (hosts: string[]) =>
      site.write('asks.js', pluginSource({ name: 'asks', settings, hosts }, 'export function facts() {}'))
    const text = `plugins: [{name: asks, source: {file: asks.js}, is_enabled: true, settings: {server: "https://a.example/", key: {env: KEY, or_stored: true}}}]`
    site.environment.KEY = 'hush-hush'
    await write([])
    await site.apply('asks.yaml', text)
    const move = (server: string) => site.api('PATCH', '/api/v1/plugins/asks', { settings: { server } })
    await assert.rejects(move('https://b.example/'), /Enter its secrets again/)
    await write(['c.example'])
    site.environment.KEY = ''
    assert.match(await site.refused('asks.yaml', text), /Enter its secrets again/)
    site.environment.KEY = 'hush-hush'
    await site.apply('asks.yaml', text)
    await move('https://a.example/other')
  })

  it('the first run of a file enables a plugin that was installed by hand, and later runs leave it disabled', async () => {
    const source = pluginSource({ name: 'dormant' }, 'export function facts() {}')
    const path = '/api/v1/plugins/dormant'
    const isEnabled = async () => ((await site.api('GET', path)) as { is_enabled: boolean }).is_enabled
    await site.api('POST', '/api/v1/plugins', installing(source))
    await site.api('PATCH', path, { is_enabled: false })
    await site.write('dormant.js', source)
    const text = 'plugins: [{name: dormant, source: {file: dormant.js}, is_enabled: true}]'
    await site.apply('dormant.yaml', text)
    assert.equal(await isEnabled(), true)
    await site.api('PATCH', path, { is_enabled: false })
    await site.apply('dormant.yaml', text)
    assert.equal(await isEnabled(), false)
  })

  it('a deny is created before the grant that it narrows, and pruned after it', async () => {
    const grant = (more: string) => `{group: ordered, repository: "*", actions: [read], ${more}}`
    const group = 'groups: [{name: ordered}]'
    await site.apply(
      'order.yaml',
      `${group}\ngrants: [${['path: a/', 'effect: deny, path: a/b/', 'path: c/'].map(grant)}]`,
    )
    const grants: { id: string; effect: string }[] = Object((await site.get('/grants?group=ordered')).items)
    const deny = grants.find(({ effect }) => effect === 'deny') ?? assert.fail()
    await site.apply('order.yaml', group, '--prune')
    const newestFirst = async (action: string): Promise<string[]> =>
      Object((await site.get(`/admin/audit?action=${action}&outcome=ok`)).items).map((one: unknown) =>
        JSON.stringify(one),
      )
    assert.match((await newestFirst('grants.create'))[2] ?? '', /deny/)
    assert.match((await newestFirst('grants.delete'))[0] ?? '', new RegExp(deny.id))
  })

  it('a group that a new user lists twice is no drift', async () => {
    await site.apply('listed.yaml', 'users: [{username: listed, groups: [listed, listed]}]')
    assert.equal((await site.run('listed.yaml', '--dry-run')).code, 0)
  })

  it('pruning is refused if it would take along a grant that somebody else made', async () => {
    await site.apply('along.yaml', 'users: [{username: along}]')
    await site.api('POST', '/api/v1/grants', { user: 'along', repository: '*', role: 'reader' })
    assert.match(await site.refused('along.yaml', 'prune: true'), /would also remove the grant to user along/)
    await site.get('/users/along')
  })

  it('a file changes what another one owns only by taking it over, and the console names the owner', async () => {
    await site.apply('one.yaml', `owner: team-one\n${repositories('shared')}`)
    const text = 'owner: <two>\nrepositories: [{key: shared, description: ours}]'
    assert.match(await site.refused('two.yaml', text), /two\.yaml:2: repository shared: It belongs to team-one/)
    await site.apply('two.yaml', text, '--take-over')
    assert.match(await site.apply('one.yaml', 'owner: team-one', '--prune'), /^No changes/)
    const session = await consoleSession(site.primaryUrl, 'admin', ADMIN_PASSWORD)
    for (const page of ['/browse/shared/settings', '/browse/shared/retention', '/admin/configuration'])
      assert.match((await session.get(page)).text, /two\.yaml.{1,80}&#60;two&#62;/s)
  })

  it('two applies at once create a grant only once', async () => {
    await site.write('twice.yaml', 'groups: [{name: twice}]\ngrants: [{group: twice, repository: "*", role: reader}]')
    const both = await Promise.all([site.run('twice.yaml'), site.run('twice.yaml')])
    assert.deepEqual(both.map(({ out }) => /2 created|No changes/.exec(out)?.[0]).sort(), ['2 created', 'No changes'])
  })

  it('a folder is read with UTF-16, CRLF, several documents, anchors and JSON', async () => {
    const text =
      '\ufeffx-a: &a {description: Grüße}\r\ngroups: [{<<: *a, name: g1}]\r\n---\r\ngroups: [{name: g2}]\r\n---\r\n'
    await site.write('saved/a.YML', Buffer.from(text, 'utf16le'))
    await site.write('saved/deep/b.json', '\ufeff{\n\t"groups": [\n\t\t{"name": "g3"}\n\t]\n}')
    await site.write('saved/README.md', '# Ours')
    await site.run('--schema', 'saved/cairn.schema.json')
    assert.match((await site.run('saved')).out, /"Grüße".*3 created/s)
  })

  it('a run stops before it overwrites a block that was added after its check, and the next run keeps that block', async (t) => {
    const text = (name: string, more = '') =>
      `repositories: [{key: raced, format: npm, blocked: [{name: ${name}, reason: a}]}]\n${more}`
    const blocked = async () => JSON.stringify((await site.get('/repositories/raced')).blocked)
    await site.apply('raced.yaml', text('first'))
    const database = new pg.Client(site.databaseUrl)
    await database.connect()
    t.after(() => database.end())
    // The run writes its claim on the new group between the check and the changes.
    await database.query('begin; lock table applied_resource in exclusive mode')
    const refusal = site.refused('raced.yaml', text('second', 'groups: [{name: raced}]'))
    const waiting = `select from pg_locks where not granted and relation = 'applied_resource'::regclass`
    await until(async () => (await database.query(waiting)).rowCount === 1)
    await site.api('POST', '/api/v1/rules/blocks', {
      repository: 'raced',
      name: 'colors',
      versions: '1.0.1',
      reason: 'b',
    })
    await database.query('commit')
    assert.match(await refusal, /changed blocked since this run checked it/)
    assert.equal((await site.run('raced.yaml')).code, 0)
    assert.match(await blocked(), /^(?!.*first).*colors.*second/)
  })

  it('after an interrupted run and a restart, a file owns only what it has really created', async (t) => {
    const database = new pg.Client(site.databaseUrl)
    await database.connect()
    t.after(() => database.query('alter table password drop constraint broken').finally(() => database.end()))
    // A rehearsal copies no foreign keys, so only the real run fails.
    await database.query(
      'alter table password add constraint broken foreign key (user_name) references applied_resource not valid',
    )
    site.environment.INTERRUPTED = 'some hush-hush words'
    const people = 'groups: [{name: reached}]\nusers: [{username: interrupted, password: {env: INTERRUPTED}}]\n'
    await site.write('interrupted.yaml', people + repositories('unreached'))
    const { code, out, err } = await site.run('interrupted.yaml')
    assert.deepEqual([code, out], [6, '+ group reached\n'])
    assert.match(err, /Its log has more.*1 of 3 changes were confirmed/)
    await site.stopPrimary()
    await site.startPrimary()
    await site.api('POST', '/api/v1/repositories', { key: 'unreached', format: 'generic' })
    assert.match(await site.apply('interrupted.yaml', '{}', '--prune'), /- group reached/)
    await site.get('/repositories/unreached')
  })

  it('the primary applies a mounted ConfigMap at its start, and starts in spite of a bad one', async () => {
    const apply = join(site.dir, 'mount')
    const restartWith = async (text: string) => {
      await site.write('mount/..2026_01_01/cairn.yaml', text)
      await site.stopPrimary()
      await site.startPrimary({ apply })
    }
    await site.write('mount/..2026_01_01/cairn.yaml', '')
    await symlink('..2026_01_01', join(apply, '..data'))
    await symlink('..data/cairn.yaml', join(apply, 'cairn.yaml'))
    await restartWith(repositories('mounted', 'Bad'))
    await isMissing('/repositories/mounted')
    assert.match(JSON.stringify(await site.get('/doctor')), /cairn\.yaml:3: repository Bad/)
    await restartWith(repositories('mounted', 'dropped'))
    await restartWith('prune: true\nrepositories: [{key: mounted, format: generic, is_public: true}]')
    assert.equal((await site.get('/repositories/mounted')).is_public, true)
    await isMissing('/repositories/dropped')
  })
})
