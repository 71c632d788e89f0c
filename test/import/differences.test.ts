/** Whatever differs from the source after a round is named, and the last round succeeds only if all of it was accepted. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { importReport } from '../../protocol/rest/shapes/imports.js'
import { type TestFleet, until } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { packed } from '../support/npm-package.js'
import { type ScriptedFile, type ScriptedRepository, ScriptedSource } from '../support/scripted-source.js'
import { cairn } from './command.js'
import { notesOf, visitorOf } from './products/visitor.js'

let fleet: TestFleet
let source: ScriptedSource
let here: ReturnType<typeof visitorOf>

before(async () => {
  fleet = await importingFleet({ nodes: 1 })
  source = await ScriptedSource.open()
  here = visitorOf(fleet)
})
after(async () => {
  source?.close()
  await fleet?.close()
})

const run = (...args: string[]) => cairn(fleet, ['import', ...args])
const file = (path: string, bytes = path): ScriptedFile => ({ path, bytes })
const lost = (path: string): ScriptedFile => ({ path, bytes: undefined })
const version = (number: string, ...tags: string[]): ScriptedFile => ({
  path: `left-${number}.tgz`,
  bytes: packed({ name: 'left', version: number }),
  tags,
})

/** `openAfter` runs a round, and returns the names of the differences that are not accepted. */
async function imported(name: string, draft: Partial<ScriptedRepository>, ...others: ScriptedRepository[]) {
  const held: ScriptedRepository = { name, format: 'generic', ...draft }
  source.repositories = [held, ...others]
  const moving = new TestImport(fleet, name)
  const { plan } = await moving.run({ address: source.address })
  const openAfter = async (options: object = { last: true }) => {
    const { differences, state, rounds } = await moving.round(options)
    const open = (await moving.report()).flatMap(({ difference: one }) => (one && !one.is_accepted ? one.name : []))
    assert.deepEqual([differences.open, state === 'finished'], [open.length, rounds[0]?.is_last && open.length === 0])
    return open
  }
  return { moving, held, openAfter, plan: plan ?? '' }
}

describe('repositories that differ from the source of an import', () => {
  it('a new repository is named everywhere, and the last round fails until the printed command has brought it', async () => {
    const { moving } = await imported('grown', {})
    source.repositories.push({ name: 'Fresh', format: 'generic', files: [file('a')] })
    for (const args of [['round', '--quick'], ['status'], ['report']])
      assert.match((await run(...args, 'grown')).out, /Fresh\W+The source has this repository, and the plan does not/)
    const last = await run('round', 'grown', '--last')
    assert.notEqual(last.code, 0)
    assert.match(last.err, /Do not switch yet/)
    await run(...(/cairn import (plan .*)/.exec(last.out)?.[1]?.split(' ') ?? []))
    await moving.apply()
    assert.deepEqual([(await run('round', 'grown', '--last')).code, await here.text('fresh/a')], [0, 'a'])
  })

  it('a vanished repository stays in a new plan, and loses its files only on demand', async () => {
    const { moving, openAfter } = await imported('vanished', { files: [file('a')] })
    source.repositories = []
    assert.match(notesOf(await moving.run({ address: source.address })), /no longer has vanished/)
    assert.deepEqual([await openAfter(), await here.status('vanished/a')], [['vanished'], 200])
    assert.deepEqual([await openAfter({ force_deletions: true }), await here.status('vanished/a')], [[], 404])
    assert.deepEqual(await openAfter(), [])
  })

  it('a renamed repository keeps its journal once the plan has the new name', async () => {
    const { moving, held, openAfter, plan } = await imported('former', { files: [file('a'), file('b')] })
    Object.assign(held, { name: 'latter', files: [file('a')] })
    assert.deepEqual(await openAfter(), ['former', 'latter'])
    const { rounds } = await moving.apply({ plan: plan.replace('from: former', 'from: latter') })
    assert.deepEqual([rounds[0]?.files, await here.status('former/b'), await openAfter()], [0, 404, []])
  })

  it('a repository that was made anew with another type at the source, or was deleted here, is named', async () => {
    const { held, openAfter } = await imported('dropped', {})
    held.type = 'virtual'
    assert.deepEqual(await openAfter(), ['dropped/:type'])
    await fleet.api('DELETE', '/api/v1/repositories/dropped')
    assert.deepEqual(await openAfter(), ['dropped'])
  })

  it('settings that changed at the source are named and come with a new plan, which opens nothing', async () => {
    const members = ['tuned']
    const front = { name: 'front', type: 'virtual', format: 'generic', settings: { members } } as const
    const { moving, held, openAfter } = await imported('tuned', {}, front)
    await fleet.api('PATCH', '/api/v1/repositories/tuned', { quota_bytes: 1_000_000 })
    held.settings = { public: true, redeploy: true }
    members.push('second')
    source.repositories.push({ name: 'second', format: 'generic', files: [file('a')] })
    assert.deepEqual(await openAfter(), ['second', 'tuned/:public', 'tuned/:redeploy', 'front/:members'])
    await moving.run({ address: source.address })
    assert.deepEqual([await openAfter(), await here.text('front/a')], [['tuned/:public'], 'a'])
    await fleet.api('PATCH', '/api/v1/repositories/tuned', { is_public: true })
    assert.deepEqual(await openAfter(), [])
  })

  it('a listing that failed is in the report until a round has listed everything', async () => {
    const { openAfter, held } = await imported('unlisted', { files: [file('a')] })
    held.isBroken = true
    for (const options of [{ last: true }, { quick: true }, { retry: {} }])
      assert.deepEqual(await openAfter(options), ['unlisted'])
    held.isBroken = false
    assert.deepEqual(await openAfter({ retry: {} }), [])
  })

  it('quarantined versions and a missing secret of an upstream hold up the last round only', async () => {
    const settings = { upstream: source.address, credential: { kind: 'bearer' } } as const
    const far = { name: 'far', type: 'remote', format: 'npm', settings } as const
    const { held, openAfter } = await imported('waiting', { format: 'npm' }, far)
    await fleet.api('PATCH', '/api/v1/repositories/waiting', { hold_new_versions: true })
    held.files = [version('1.0.0')]
    assert.deepEqual([await openAfter({}), await openAfter()], [[], ['waiting/:quarantine', 'far/:secret']])
  })

  it('a round names rights that cannot come, and the report gives no all-clear after a round that failed', async (t) => {
    t.after(() => Object.assign(source, { people: undefined }))
    const { moving } = await imported('rights', {})
    source.people = async () => ({ users: [], groups: [], rights: [], losses: ['The role odd stays behind.'] })
    assert.match((await run('round', 'rights')).out, /The role odd stays behind/)
    source.people = () => Promise.reject(new Error('The list of rights is broken'))
    await assert.rejects(moving.round({ last: true }))
    assert.match((await run('report', 'rights')).err, /^Round 3 has not run to its end/)
  })
})

describe('files that differ from the source of an import', () => {
  it('a replaced file follows the source, also at a node and after a deletion, while clients still cannot replace it', async () => {
    const { held, openAfter } = await imported('final', { files: [file('a', 'first')], settings: { public: true } })
    const atNode = (text: string) =>
      until(async () => (await (await fetch(`${fleet.nodeUrls[0]}/repository/final/a`)).text()) === text)
    await atNode('first')
    for (const text of ['second', undefined, 'third']) {
      held.files = text ? [file('a', text)] : []
      assert.deepEqual(await openAfter(), [])
      if (text) await atNode(text)
    }
    assert.equal(await here.status('final/a', undefined, { method: 'PUT', body: 'mine' }), 409)
  })

  it('a version that was rebuilt under another path at the source is replaced within one round', async () => {
    const { held, openAfter } = await imported('rebuilt', { format: 'npm', files: [version('1.0.0')] })
    held.files = [
      { path: 'new/left-1.0.0.tgz', bytes: packed({ name: 'left', version: '1.0.0', description: 'Rebuilt' }) },
    ]
    assert.deepEqual(await openAfter(), [])
    assert.match(await here.text('rebuilt/left'), /Rebuilt/)
  })

  it('two repositories of the source with one key never overwrite each other', async () => {
    const twin = { name: 'twin', format: 'generic', files: [file('a', 'other'), file('b')] }
    const { moving, plan, openAfter } = await imported('merged', { files: [file('a'), file('b')] }, twin)
    await moving.apply({ plan: plan.replace('key: twin', 'key: merged') })
    twin.files[1] = file('b', 'other')
    assert.deepEqual(await openAfter(), ['twin/a', 'twin/b'])
    assert.deepEqual([await here.text('merged/a'), await here.text('merged/b')], ['a', 'b'])
  })

  it('an immutable tag follows the source, and a tag that was set here is named until both agree', async () => {
    const draft = { format: 'npm', files: [version('1.0.0', 'latest')], settings: { immutableTags: ['latest'] } }
    const { held, openAfter } = await imported('pinned', draft)
    const setTag = (tag: string, to: string) =>
      here.status(`pinned/-/package/left/dist-tags/${tag}`, undefined, { method: 'PUT', body: `"${to}"` })
    await setTag('next', '1.0.0')
    held.files = [version('1.0.0'), version('2.0.0', 'latest', 'next')]
    assert.deepEqual(await openAfter(), ['pinned/left-2.0.0.tgz'])
    assert.deepEqual(JSON.parse(await here.text('pinned/left'))['dist-tags'], { latest: '2.0.0', next: '1.0.0' })
    await setTag('next', '2.0.0')
    assert.deepEqual([await openAfter(), await setTag('latest', '1.0.0')], [[], 409])
  })

  it('the last round names a file that was overwritten here while the source stayed the same', async () => {
    const { openAfter } = await imported('edited', { files: [file('a'), file('b')], settings: { redeploy: true } })
    await here.status('edited/a', undefined, { method: 'PUT', body: 'mine' })
    assert.deepEqual([await openAfter(), await here.text('edited/a')], [['edited/a'], 'mine'])
    await here.status('edited/a', undefined, { method: 'PUT', body: 'a' })
    assert.deepEqual(await openAfter(), [])
  })

  it('the last round names tags that were moved or removed here while the source stayed the same', async () => {
    const files = [version('1.0.0', 'old', 'stable'), version('2.0.0', 'latest')]
    const { openAfter } = await imported('retagged', { format: 'npm', files })
    const tags = 'retagged/-/package/left/dist-tags'
    await here.status(`${tags}/stable`, undefined, { method: 'PUT', body: '"2.0.0"' })
    await here.status(`${tags}/old`, undefined, { method: 'DELETE' })
    assert.deepEqual(await openAfter(), ['retagged/left/:tags/old', 'retagged/left/:tags/stable'])
    assert.deepEqual(JSON.parse(await here.text(tags)), { latest: '2.0.0', stable: '2.0.0' })
  })

  it('a file that was removed here is named, and returns only by a retry of that file', async () => {
    const { openAfter } = await imported('pruned', { files: [file('a')] })
    await here.status('pruned/a', undefined, { method: 'DELETE' })
    for (const options of [{ last: true }, { last: true }, { retry: {} }])
      assert.deepEqual([await openAfter(options), await here.status('pruned/a')], [['pruned/a'], 404])
    assert.deepEqual(await openAfter({ retry: { repository: 'pruned', path: 'a' } }), [])
    assert.equal(await here.text('pruned/a'), 'a')
  })

  it('an accepted name covers a file, a folder or a repository, and nothing that merely begins alike', async () => {
    const { moving, held, plan, openAfter } = await imported('named', { files: [file('kept')] })
    held.files = ['a', 'ab', 'old/1', 'old/2'].map(lost)
    source.repositories.push({ name: 'named-2', format: 'generic' }, { name: 'named/a', format: 'generic' })
    await moving.apply({ plan: plan.replace('deletions: true', 'deletions: false') })
    const paged = []
    for (let next: string | null = ''; next !== null;) {
      const page = importReport.parse(
        await fleet.api('GET', `${moving.path}/report?limit=1${next && `&after=${next}`}`),
      )
      paged.push(...page.items)
      next = page.next
    }
    assert.deepEqual([paged.length, paged], [7, await moving.report()])
    assert.match((await run('accept', 'named', 'nmaed/a')).err, /does not begin with the name of a repository/)
    await run('accept', 'named', 'named/a', 'named/old/')
    assert.deepEqual(await openAfter(), ['named-2', 'named/ab', 'named/kept'])
    assert.match((await run('accept', 'named', 'named')).out, /1 open, 6 accepted/)
    await run('accept', 'named', 'named-2')
    assert.equal((await run('round', 'named', '--last')).code, 0)
    await run('accept', 'named', '--undo', 'named')
    assert.deepEqual(await openAfter(), ['named/ab', 'named/kept'])
  })

  it('many files that the source has lost do not keep every later round from ending', async (t) => {
    t.after(() => Object.assign(source, { intercept: () => false }))
    const { moving, held, plan } = await imported('damaged', {})
    source.intercept = (_, response) => Boolean(response.writeHead(500).end())
    held.files = Array.from({ length: 15 }, (_, n) => file(`a${n}`))
    await moving.apply({ plan: plan.replace('requests: 8', 'requests: 64') })
    held.files.push(...held.files.map(({ path }) => file(`b${path}`)))
    assert.equal((await moving.round()).differences.open, 30)
  })
})

it('the export for the way back holds only what was published here', async () => {
  const { moving, held } = await imported('back', { files: [file('early')] })
  held.files?.push(file('late'))
  await moving.round()
  await here.status('back/own', undefined, { method: 'PUT', body: 'own' })
  const printed = /cairn (export .*)/.exec((await run('since', 'back')).err)?.[1] ?? ''
  assert.match((await cairn(fleet, printed.split(' '))).out, /versions 1, files 1, 3 B/)
})

it('a plan is read from a Markdown fence, with no-break spaces and with emptied fields', async () => {
  const { plan } = await imported('pasted', { settings: { description: 'Old' } })
  const apply = async (text: string) => {
    await writeFile(join(fleet.dir, 'pasted.yaml'), text)
    return (await run('apply', 'pasted.yaml')).err
  }
  const emptied = plan.replace('description: Old', 'description:').replace('accept: []', 'accept:')
  for (const text of [plan.replaceAll(' ', '\u00a0'), `\`\`\`yaml\n${emptied}\`\`\`\n`])
    assert.equal(await apply(text), '')
  assert.equal((await here.json('repositories/pasted')).description, '')
  assert.equal((await run('accept', 'pasted', 'pasted')).code, 0)
  assert.match(await apply('Here is the plan\nname: pasted'), /not YAML .* line 1/)
})
