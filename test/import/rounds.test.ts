/** Plans and rounds, by the command, the console and REST, from a source that the tests script. */
import assert from 'node:assert/strict'
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, until } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { importFolder, importingFleet, TestImport } from '../support/importing.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { installing, pluginSource } from '../support/plugin.js'
import { openReceiver } from '../support/receiver.js'
import { type ScriptedFile, type ScriptedRepository, ScriptedSource } from '../support/scripted-source.js'

let fleet: TestFleet
let source: ScriptedSource

before(async () => {
  fleet = await importingFleet()
  source = await ScriptedSource.open()
})
after(async () => {
  source?.close()
  await fleet?.close()
})

const ask = (path: string, init: RequestInit = {}) =>
  fetch(`${fleet.primaryUrl}/repository/${path}`, { ...init, headers: { authorization: fleet.admin, ...init.headers } })
const text = async (path: string) => (await ask(path)).text()
const tagsOf = async (path: string) => JSON.parse(await text(path))['dist-tags']
const logLength = async () => ((await (await fetch(`${fleet.primaryUrl}/health`)).json()) as { number: number }).number
const repository = (key: string) => fleet.api('GET', `/api/v1/repositories/${key}`) as Promise<Record<string, unknown>>
const create = (key: string, format: string, more = {}) =>
  fleet.api('POST', '/api/v1/repositories', { key, name: key, format, repo_type: 'local', ...more })
const file = (path: string, bytes: string = path): ScriptedFile => ({ path, bytes })
const version = (number: string, ...tags: string[]): ScriptedFile => ({
  path: `left-${number}.tgz`,
  bytes: packed({ name: 'left', version: number }),
  tags,
})
const run = (args: string[], input = '') => {
  const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
  return cairn(['import', ...args], { folder: fleet.dir, environment, input })
}

/** An import of one repository, both with the name. */
async function imported(name: string, draft: Partial<ScriptedRepository>, edit = (plan: string) => plan) {
  const held = { name, format: 'generic', files: [], ...draft }
  source.repositories = [held]
  const moving = new TestImport(fleet, name)
  await moving.apply({ plan: edit((await moving.plan({ address: source.address })).plan ?? '') })
  return { moving, held: held as ScriptedRepository & { files: ScriptedFile[] } }
}

describe('the plan', () => {
  const SECRET = 'the password at the old registry'
  let plan = ''

  it('says what maps to what, what collides and what cannot come, and writes nothing', async () => {
    keepSecrets({ password: SECRET })
    await create('taken', 'npm')
    await create('open', 'generic', { is_public: true })
    const credential = { kind: 'basic', username: 'ann' } as const
    source.repositories = [
      { name: 'All', type: 'virtual', format: 'generic', settings: { members: ['Raw', 'pods', 'far'] } },
      { name: 'Raw', format: 'generic', files: [file('a'), { ...file('b'), refusal: 'It is in quarantine' }] },
      { name: 'taken', format: 'generic', losses: ['A cleanup policy\nvalidate: true'] },
      { name: 'open', format: 'generic' },
      { name: 'pods', format: 'cocoapods' },
      { name: 'far', type: 'remote', format: 'generic', settings: { upstream: `${source.address}far/`, credential } },
    ]
    const before = await logLength()
    const said = await run([source.address, '--name', 'first', '--user', 'ann', '--requests', '2'], SECRET)
    assert.equal(said.code, 0, said.err)
    assert.equal(await logLength(), before)
    assert.match(said.out, /Raw +raw +local +generic +1 +1 B[\s\S]*cairn import apply first\.yaml/)
    plan = await readFile(join(fleet.dir, 'first.yaml'), 'utf8')
    for (const words of [
      /# b cannot come: It is in quarantine/,
      /# A cleanup policy validate: true\n +# taken is a local npm repository here, so this one is called taken-2/,
      /# open is public here/,
      /# Cairn has no format cocoapods\n[^#]*skip: true/,
      /# Its member pods does not come along/,
      /no webhooks or mails/,
      /^validate: true$/m,
      /requests: 2/,
    ])
      assert.match(plan, words)
    assert.ok(!plan.includes(SECRET))
  })

  it('a plan is refused as a whole if one entry is wrong', async () => {
    const before = await logLength()
    const moving = new TestImport(fleet, 'first')
    const wrong: [string, string, RegExp][] = [
      ['key: taken-2', 'key: taken', /at taken: taken is a local npm repository/],
      ['key: open-2', 'key: Open', /at open: A key is/],
      ['- raw', '- nowhere', /member nowhere/],
      ['requests: 2', 'requests: 0', /limits\.requests/],
      ['announce:', 'anounce:', /anounce/],
      ['name: first', 'name: [', /is not YAML/],
    ]
    for (const [right, edited, words] of wrong)
      await assert.rejects(moving.apply({ plan: plan.replace(right, edited) }), words)
    assert.equal(await logLength(), before)
  })

  it('makes remote and virtual repositories, and asks for masked secrets until it has them', async () => {
    const sent: (string | undefined)[] = []
    source.intercept = ({ headers }) => sent.push(headers.authorization) < 0
    const first = await run(['apply', 'first.yaml'])
    assert.match(first.out, /far still needs its secret/)
    assert.deepEqual(
      [first.code === 0, first.err],
      [false, 'cairn: Not everything has come: cairn import report first\n'],
    )
    assert.equal(await text('Raw/a'), 'a')
    await writeFile(join(fleet.dir, 'secrets.json'), '{"far":"of the upstream"}')
    assert.doesNotMatch((await run(['apply', 'first.yaml', '--secrets', 'secrets.json'])).out, /needs its secret/)
    await ask('all/elsewhere')
    const basic = (password: string) => `Basic ${Buffer.from(`ann:${password}`).toString('base64')}`
    assert.deepEqual(sent, [basic(SECRET), basic('of the upstream')])
  })

  it('changes nothing when it is applied again, and only what was edited otherwise', async () => {
    const moving = new TestImport(fleet, 'first')
    const before = await logLength()
    await moving.apply({ plan })
    assert.equal(await logLength(), before)
    await moving.apply({ plan: plan.replace('key: raw\n', 'key: raw\n    description: Edited\n') })
    assert.deepEqual([(await repository('raw')).description, await logLength()], ['Edited', before + 1])
  })

  it('keeps its edits when the source is read again, and takes effect only after a yes', async () => {
    const moving = new TestImport(fleet, 'first')
    source.repositories.push({ name: 'later', format: 'generic' })
    assert.match((await moving.plan({ address: source.address })).plan ?? '', /description: Edited[\s\S]*from: later/)
    await fleet.api('POST', `${moving.path}/rounds`, {})
    await moving.ended()
    await assert.rejects(repository('later'), /404/)
  })

  it('reads no folder but the one that the operator has named', async () => {
    await mkdir(importFolder(fleet), { recursive: true })
    await symlink(fleet.dir, join(importFolder(fleet), 'link'))
    for (const address of ['..', fleet.dir, 'link', 'absent'])
      await assert.rejects(new TestImport(fleet, 'folder').plan({ address }), /CAIRN_IMPORT_FOLDER/)
  })
})

describe('rounds', () => {
  it('follow new, replaced and deleted files, and never touch what was published here', async () => {
    const names = ['same', 'replaced', 'deleted', 'replaced-here', 'deleted-but-replaced-here']
    const { moving, held } = await imported('raws', {
      settings: { redeploy: true },
      files: names.map((name) => file(name)),
    })
    for (const name of ['replaced-here', 'deleted-but-replaced-here', 'both'])
      await ask(`raws/${name}`, { method: 'PUT', body: 'here' })
    held.files = [
      file('same'),
      file('new'),
      ...['replaced', 'replaced-here', 'both'].map((name) => file(name, 'there')),
    ]
    source.requested.length = 0
    const { rounds } = await moving.round()
    assert.deepEqual([rounds[0]?.files, rounds[0]?.removed, rounds[0]?.failed], [2, 1, 2])
    assert.ok(!source.requested.includes('raws/same'))
    const now = ['new', 'replaced', 'replaced-here', 'deleted-but-replaced-here', 'both'].map((name) =>
      text(`raws/${name}`),
    )
    assert.deepEqual(await Promise.all(now), ['new', 'there', 'here', 'here', 'here'])
    assert.equal((await ask('raws/deleted')).status, 404)
    const report = (await moving.report()).map(({ outcome, path }) => `${outcome} ${path}`)
    assert.deepEqual(report, ['failed both', 'kept deleted-but-replaced-here', 'failed replaced-here'])
    const { out, err } = await run(['since', 'raws'])
    assert.deepEqual(out.match(/\S+$/gm), ['replaced-here', 'deleted-but-replaced-here', 'both'])
    assert.match(err, /cairn export .* --since 20/)
  })

  it('follow moved tags, also back after a quick round, unless a tag was moved here', async () => {
    const files = [version('1.0.0', 'latest', 'old', 'stable'), version('2.0.0')]
    const { moving, held } = await imported('tags', { format: 'npm', files })
    await ask('tags/-/package/left/dist-tags/stable', { method: 'PUT', body: '"2.0.0"' })
    held.files.push(version('3.0.0', 'latest', 'stable'))
    held.changed = held.files.slice(2)
    await moving.round({ quick: true })
    assert.deepEqual(await tagsOf('tags/left'), { latest: '3.0.0', old: '1.0.0', stable: '2.0.0' })
    assert.match((await moving.report())[0]?.reason ?? '', /The tag stable was set here/)
    held.files[2] = version('3.0.0')
    await moving.round()
    assert.equal((await tagsOf('tags/left')).latest, '1.0.0')
    held.files[0] = version('1.0.0', 'latest')
    await moving.round()
    assert.deepEqual(await tagsOf('tags/left'), { latest: '1.0.0', stable: '2.0.0' })
  })

  it('keep and name a file that the source no longer lists but still serves', async (t) => {
    const { moving, held } = await imported('lagging', {
      files: ['served', 'other', 'deleted'].map((one) => file(one)),
    })
    held.files = []
    source.intercept = ({ url = '' }, response) => !url.endsWith('deleted') && !!response.end('served')
    t.after(() => Object.assign(source, { intercept: () => false }))
    const { rounds, differences } = await moving.round({ last: true })
    assert.deepEqual([rounds[0]?.removed, differences.open, await text('lagging/served')], [2, 1, 'served'])
    assert.match((await moving.report())[0]?.reason ?? '', /still serves it.*--force-deletions/)
    assert.equal((await moving.round({ force_deletions: true })).rounds[0]?.removed, 1)
  })

  it('keep and name an unlisted file that the source refuses to send, and remove one that it lacks', async (t) => {
    const { moving, held } = await imported('refusing', { files: ['401', '403', '451', '404'].map((one) => file(one)) })
    held.files = []
    source.intercept = ({ url = '' }, response) =>
      /4\d\d$/.test(url) && !!response.writeHead(Number(url.slice(-3))).end()
    t.after(() => Object.assign(source, { intercept: () => false }))
    assert.equal((await moving.round()).rounds[0]?.removed, 1)
    const report = await moving.report()
    assert.deepEqual(report.map(({ path }) => path).sort(), ['401', '403', '451'])
    for (const { reason } of report) assert.match(reason ?? '', /did not answer whether.*--force-deletions/)
  })

  it('delete nothing after a broken listing, and most files only when told to', async () => {
    const { moving, held } = await imported('many', { files: Array.from({ length: 30 }, (_, n) => file(`f${n}`)) })
    held.isBroken = true
    assert.match((await moving.round()).repositories[0]?.problem ?? '', /could not be listed/)
    Object.assign(held, { isBroken: false, files: [] })
    assert.equal((await moving.round()).rounds[0]?.removed, 0)
    assert.match((await moving.report())[0]?.reason ?? '', /cairn import round many --force-deletions/)
    assert.match((await run(['round', 'many', '--force-deletions', '--last'])).out, /30 removed[\s\S]*many: finished/)
  })

  it('report each file that did not come, with a command that tries it again', async () => {
    const wrong = { ...file("it's wrong"), digests: { sha256: '0'.repeat(64) } }
    const odd = { ...file('odd'), digests: { sha256: 'none', md5: '' }, size: undefined, publishedAt: 'never' }
    const files = [
      wrong,
      odd,
      { ...file('short'), digests: {}, size: 9 },
      file('../up'),
      { path: 'lost', bytes: undefined },
    ]
    const { moving, held } = await imported('faults', { files })
    const report = await moving.report()
    const reasons = [/relative segment/, /lists the sha256 0+ and sent/, /answered 404/, /lists 9 bytes and sent 5/]
    assert.equal(report.length, reasons.length)
    for (const [i, words] of reasons.entries()) assert.match(report[i]?.reason ?? '', words)
    assert.equal((await ask("faults/it's wrong")).status, 404)
    assert.ok((await run(['report', 'faults'])).out.includes(`cairn import retry -- faults faults 'it'\\''s wrong'`))
    held.files[4] = file('lost', '')
    source.requested.length = 0
    await run(report[2]?.retry?.split(' ').slice(2) ?? [])
    assert.deepEqual([source.requested, (await ask('faults/lost')).status], [['faults/lost'], 200])
  })

  it('never have more requests open at the source than the limit, and go on after a stop', async () => {
    const waiting: (() => void)[] = []
    let [open, most, answered] = [0, 0, 0]
    source.repositories = [
      { name: 'slow', format: 'generic', files: Array.from({ length: 40 }, (_, n) => file(`f${n}`)) },
    ]
    const moving = new TestImport(fleet, 'slow')
    await moving.plan({ address: source.address, limits: { requests: 3 } })
    source.intercept = async () => {
      most = Math.max(most, ++open)
      if (++answered > 20) await new Promise<void>((resolve) => waiting.push(resolve))
      await new Promise(setImmediate)
      open--
      return false
    }
    await fleet.api('POST', `${moving.path}/apply`, {})
    await until(async () => waiting.length === 3)
    await assert.rejects(moving.round(), /is at work/)
    assert.match((await run(['status', 'slow'])).out, /slow: \d+\/40 files/)
    await run(['stop', 'slow'])
    assert.deepEqual([(await moving.ended()).state, most], ['stopped', 3])
    source.intercept = () => false
    assert.equal((await moving.round()).repositories[0]?.copied.files, 40)
  })

  it('follow by themselves if the plan says so, until the last one', async () => {
    const { moving } = await imported('again', {}, (plan) => plan.replace('every_minutes: 0', 'every_minutes: 60'))
    assert.ok(Date.parse((await moving.ended()).next_round_at ?? '') > Date.now())
    assert.equal((await moving.round({ last: true })).next_round_at, null)
    assert.match((await run(['status'])).out, /again .* finished/)
    await run(['forget', 'again'])
    assert.doesNotMatch((await run(['status'])).out, /again/)
  })

  it('keep the date that a cooldown sees', async () => {
    const files = [{ ...version('1.0.0'), publishedAt: '2020-01-01' }, version('2.0.0')]
    await imported('dated', { format: 'npm', files, settings: { public: true } })
    const upstream = `${fleet.primaryUrl}/repository/dated/`
    await create('patient', 'npm', { repo_type: 'remote', upstream_url: upstream, cooldown_days: 7 })
    assert.deepEqual(Object.keys(JSON.parse(await text('patient/left')).versions), ['1.0.0'])
  })

  it('cause no webhooks and skip the quarantine only while the plan says so, which its status tells', async (t) => {
    const receiver = await openReceiver()
    t.after(() => receiver.close())
    await fleet.api('POST', '/api/v1/webhooks', { name: 'all', url: receiver.url, events: ['version.published'] })
    await create('quiet', 'npm')
    await fleet.api('PATCH', '/api/v1/repositories/quiet', { hold_new_versions: true })
    const held = { name: 'quiet', format: 'npm', files: [version('1.0.0', 'latest')] }
    source.repositories = [held]
    const moving = new TestImport(fleet, 'quiet')
    const plan = (await moving.plan({ address: source.address })).plan ?? ''
    // A plan without the field is one from before validators were the default.
    const skipping = await moving.apply({ plan: plan.replace('validate: true', '') })
    assert.deepEqual(skipping.skipped_validators, [{ repository: 'quiet', validators: ['quarantine'] }])
    assert.match((await run(['status', 'quiet'])).out, /Versions for quiet skip quarantine/)
    assert.match(
      (await moving.plan({ address: source.address })).plan ?? '',
      /SKIP these validators: quarantine.*\nvalidate: false/s,
    )
    held.files.push(version('2.0.0'))
    assert.deepEqual(
      (await moving.apply({ plan: plan.replace('announce: false', 'announce: true') })).skipped_validators,
      [],
    )
    const body = JSON.stringify(publishDocument({ name: 'left', version: '3.0.0' }))
    await ask('quiet/left', { method: 'PUT', body, headers: { 'content-type': 'application/json' } })
    await until(async () => receiver.received.at(-1)?.event.data.version === '3.0.0')
    assert.deepEqual(
      receiver.received.map(({ event }) => event.data.version),
      ['2.0.0', '3.0.0'],
    )
    assert.deepEqual(Object.keys(JSON.parse(await text('quiet/left')).versions), ['1.0.0'])
  })

  it('meet the plugins under a new plan, also in a repository that the import creates', async (t) => {
    const code = `export const validate = ({ version }) => ({ '2.0.0': { refuse: 'too new' }, '3.0.0': { hold: 'odd' } })[version]`
    await fleet.api('POST', '/api/v1/plugins', installing(pluginSource({ name: 'picky' }, code)))
    t.after(() => fleet.api('DELETE', '/api/v1/plugins/picky'))
    const files = [version('1.0.0'), version('2.0.0'), { ...version('3.0.0', 'latest'), deprecated: 'use right' }]
    const { moving } = await imported('judged', { format: 'npm', files })
    const { plan, repositories } = await moving.ended()
    assert.match(plan ?? '', /meet these validators: picky/)
    assert.deepEqual(
      (await moving.report()).map(({ reason }) => reason),
      ['left@2.0.0 is refused in judged: picky: too new'],
    )
    assert.equal(repositories[0]?.quarantined, 1)
    assert.deepEqual(Object.keys(JSON.parse(await text('judged/left')).versions), ['1.0.0'])
    await fleet.api('POST', '/api/v1/repositories/judged/quarantine/approve', { versions: ['left@3.0.0'] })
    const approved = JSON.parse(await text('judged/left'))
    assert.deepEqual([approved['dist-tags'].latest, approved.versions['3.0.0'].deprecated], ['3.0.0', 'use right'])
    files.splice(0, 3, version('1.0.0', 'latest'))
    await moving.round({ force_deletions: true })
    assert.deepEqual(await moving.report(), [])
    assert.deepEqual(Object.keys(JSON.parse(await text('judged/left')).versions), ['1.0.0'])
  })
})

it('the console leads from the source to the report', async () => {
  const credential = { kind: 'bearer' } as const
  source.repositories = [
    { name: 'shown', format: 'generic', files: [file('a'), { path: '<b>lost', bytes: undefined }] },
    { name: 'beyond', type: 'remote', format: 'generic', settings: { upstream: source.address, credential } },
  ]
  const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
  const moving = new TestImport(fleet, 'shown')
  const post = async (path: string, form: Record<string, string>) => {
    const { status, text: page } = await admin.post(`/admin/imports${path}`, form)
    assert.equal(status, 303, page)
    return moving.ended()
  }
  const page = async (path: string) => (await admin.get(`/admin/imports${path}`)).text
  const { plan } = await post('', { do: 'plan', name: 'shown', address: source.address, requests: '4', options: 'a=b' })
  assert.match(await page('/shown'), /Review the plan/)
  assert.match(await page('/shown/plan'), /holds 2 files[\s\S]*beyond: token/)
  const applied = await post('/shown/plan', { do: 'apply', plan: plan ?? '', 'secret:beyond': 'of-the-upstream' })
  assert.deepEqual(applied.secrets, [])
  assert.match(await page('/shown/report'), /&#60;b&#62;lost[\s\S]*did not come/)
  assert.equal(
    (await post('/shown/report', { do: 'retry', repository: 'shown', path: '<b>lost' })).rounds[0]?.failed,
    1,
  )
  assert.equal((await post('/shown', { do: 'round', of: 'last' })).state, 'copied')
  assert.match(await page('/shown'), /Do not switch yet.*1 open difference.*shown\/&#60;b&#62;lost/s)
  assert.equal((await post('/shown', { do: 'plan' })).state, 'planned')
  await post('/shown/report', { do: 'accept', difference: 'shown/<b>lost' })
  assert.match(await page('/shown/report'), /No longer accept/)
  assert.match((await moving.apply()).plan ?? '', /a: b/)
  assert.equal((await post('/shown', { do: 'round', of: 'last' })).state, 'finished')
  assert.match(await page('/shown/since'), /cairn export back --since/)
  assert.match(await page(''), /shown[\s\S]*finished/)
})

it('the form of a new import keeps what was typed and gives the reason, and a failed import can be edited', async () => {
  const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
  assert.match((await admin.get('/admin/imports?new=yes')).text, /source=nexus"><strong>Nexus 3/)
  assert.match((await admin.get('/admin/imports?new=yes&source=harbor')).text, /value="harbor" selected/)
  const typed = { do: 'plan', name: 'lost', address: `${source.address}nowhere/`, kind: 'harbor', options: 'a=b' }
  const mistakes: [object, RegExp][] = [
    [{ name: 'Old Nexus' }, /“Name” must be 1 to 63 of a-z/],
    [{ requests: '0' }, /“Requests at once” must be at least 1\./],
    [{ kind: 'other' }, /There is no kind of source/],
    [{ options: 'a' }, /must have the form name=value/],
    [{ address: typed.address.replace('//', '//bob:hunter2@') }, /neither credentials nor a query/],
  ]
  for (const [mistake, reason] of mistakes) {
    const { status, text: page } = await admin.post('/admin/imports', { ...typed, ...mistake })
    assert.equal(status, 400)
    assert.match(page, reason)
    assert.ok(page.includes(`value="${typed.address}"`))
    assert.doesNotMatch(page, /hunter2/)
  }
  await admin.post('/admin/imports', typed)
  assert.equal((await new TestImport(fleet, 'lost').ended()).state, 'failed')
  assert.match((await admin.get('/admin/imports/lost')).text, /edit=lost">Edit and try again/)
  const { text: form } = await admin.get('/admin/imports?new=yes&edit=lost')
  assert.match(form, /value="lost".*nowhere\/".*value="harbor" selected.*a=b</s)
})
