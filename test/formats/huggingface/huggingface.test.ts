/** The traps of Hugging Face's protocol, and what went wrong in other registries. The upstream is a stand-in for the hub. */
import assert from 'node:assert/strict'
import { after, before, describe, it, mock } from 'node:test'
import { address } from '../../../admin/pages/address.js'
import { gitignore } from '../../../formats/huggingface/gitignore.js'
import { huggingface } from '../../../formats/huggingface.js'
import { approve, reject } from '../../../primary/packages/admission/decisions.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord, RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { sizeOf } from '../../../protocol/http/reply.js'
import { LargePackages } from '../../../protocol/registry/catalogue/large-packages.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { whyUnfit } from '../../../protocol/registry/rules/unfit.js'
import { filesOf } from '../../../protocol/rest/api/version-files.js'
import { rowsOf } from '../../../protocol/rest/api/version-rows.js'
import { commitBody, hashOf, offer, treeOf } from '../../support/hub.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { requestOf } from '../../support/request.js'
import { bytes, gated, hang, type ScriptedUpstream, scriptedUpstream, status } from '../../support/upstream.js'

const NO_RULES: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}
const MINUTE_MS = 60_000
const weights = (fill: string): Buffer => Buffer.alloc(300_000, fill)
const document = (value: unknown, headers = {}) => bytes(Buffer.from(JSON.stringify(value)), headers)

describe('Hugging Face', () => {
  let fleet: MemoryFleet
  let hub: ScriptedUpstream
  let send: Send
  const get = (path: string, method = 'GET') => send(`/repository/${path}`, { method })
  const text = async (path: string) => (await get(path)).text()
  const outcome = async (path: string) => get(path).then((reply) => [reply.status, reply.headers.get('x-error-code')])
  const post = (path: string, body: string) => send(`/repository/${path}`, { method: 'POST', body })
  const mirror = (key: string, more: Partial<RepositoryRecord> = {}) =>
    fleet.repository(key, 'huggingface', { type: 'remote', upstream: hub.url, ...more })
  const recorded = (key: string) => fleet.primary.recorded(fleet.ledger.state.repository(key) ?? assert.fail(key))
  const commit = async (key: string, name: string, files: Parameters<typeof commitBody>[0]): Promise<string> => {
    const reply = await (await post(`${key}/api/models/${name}/commit/main`, commitBody(files))).text()
    return JSON.parse(reply).commitOid ?? assert.fail(reply)
  }
  const factsOf = async (key: string, name: string, id: string) =>
    huggingface.facts?.((await recorded(key).version(name, id)) ?? assert.fail(id), undefined)
  const paths = async (key: string, name: string) =>
    (await text(`${key}/api/models/${name}/tree/main`)).match(/(?<="path":")[^"]+/g)
  const block = (key: string, rule: { versions?: string }, more: Partial<RepositoryRules> = {}) =>
    fleet.repository(key, 'huggingface', {
      rules: { ...NO_RULES, ...more, blocked: [{ name: '*', ...rule, reason: 'no' }] },
    })

  before(async () => {
    fleet = await MemoryFleet.open()
    hub = await scriptedUpstream(status(401))
    send = fleet.client('node', `Bearer ${await fleet.token('ann')}`)
    await mirror('hub')
    await fleet.repository('own', 'huggingface')
    await fleet.repository('all', 'huggingface', { type: 'virtual', members: ['own', 'hub'] })
  })
  after(() => Promise.all([fleet.close(), hub.close()]))

  describe('reports about other registries and mirrors', () => {
    it('HEAD does not wait for the file (gpustack#1490)', async () => {
      offer(hub, 'a/slow', { w: weights('slow') })
      hub.answer(`/cdn/${hashOf(weights('slow'))}`, hang)
      assert.equal((await get('hub/a/slow/resolve/main/w', 'HEAD')).headers.get('x-linked-size'), '300000')
      assert.ok(!hub.asked.some(({ path }) => path.startsWith('/a/slow/')))
    })

    it('a probe for an optional file costs no request to the upstream (huggingface_hub#3594)', async () => {
      const sha = offer(hub, 'a/probed', { a: 'a' })
      await get('hub/api/models/a/probed')
      const asked = hub.asked.length
      const { headers } = await get('hub/a/probed/resolve/main/custom_generate/generate.py', 'HEAD')
      assert.deepEqual(
        [headers.get('x-error-code'), headers.get('x-repo-commit'), hub.asked.length],
        ['EntryNotFound', sha, asked],
      )
    })

    it('a file names its commit, cold and cached (huggingface_hub#1796)', async () => {
      const sha = offer(hub, 'a/pinned', { w: weights('pinned') })
      for (const method of ['HEAD', 'GET', 'GET', 'HEAD'])
        assert.equal((await get(`all/a/pinned/resolve/${sha}/w`, method)).headers.get('x-repo-commit'), sha)
    })

    it('no document hints at Xet (artifact-keeper#3334)', async () => {
      offer(hub, 'a/hinted', { w: weights('hinted') })
      const api = 'hub/api/models/a/hinted'
      for (const reply of [
        await get(api),
        await get(`${api}/tree/main`),
        await post(`${api}/paths-info/main`, '{"paths":"w"}'),
      ]) {
        const body = await reply.text()
        assert.match(body, /"pointerSize":131/)
        assert.doesNotMatch(body, /xet/i)
      }
    })

    it('a file that the hub keeps in Xet comes through Cairn (nexus-public#648)', async () => {
      offer(hub, 'a/bridged', { w: weights('bridged') })
      const reply = await get('hub/a/bridged/resolve/main/w')
      assert.equal(hashOf(await reply.text()), hashOf(weights('bridged')))
      assert.doesNotMatch([...reply.headers.keys()].join(), /xet|location/)
    })

    it('?blobs=True gives sizes after the plain document was cached (nexus-public#610)', async () => {
      offer(hub, 'a/Gem-GGUF', { 'q4.gguf': weights('q4') })
      await get('hub/api/models/a/Gem-GGUF')
      assert.equal(JSON.parse(await text('hub/api/models/a/Gem-GGUF?blobs=True')).siblings[0].size, 300_000)
    })

    it('an unknown query does not hide a local model (huggingface_hub#2974)', async () => {
      const sha = await commit('own', 'we/asked', { a: 'a' })
      assert.equal(JSON.parse(await text('own/api/models/we/asked/revision/main?expand=xetEnabled')).sha, sha)
    })

    it('an old name without an owner leads to the model (nexus-public#828)', async () => {
      offer(hub, 'a/gpt', { 'config.json': '{}' })
      hub.answer('/api/models/gpt/revision/main', status(307, { location: '/api/models/a/gpt/revision/main' }))
      assert.equal(await text('hub/gpt/resolve/main/config.json'), '{}')
    })

    it('a long tree is complete although its pages link to another host (hf-mirror-site#65)', async () => {
      const tree = `/api/datasets/a/long/tree/${offer(hub, 'datasets/a/long', {})}`
      const link = `<http://localhost:${hub.port}/elsewhere?cursor=2>; rel="next"`
      hub.answer(`${tree}?recursive=true&expand=false`, document(treeOf({ a: 'a' }), { link }))
      hub.answer(`${tree}?cursor=2`, document(treeOf({ b: 'b' })))
      const reply = await get(`hub${tree}`)
      assert.deepEqual([await reply.json(), reply.headers.get('link')], [treeOf({ a: 'a', b: 'b' }), null])
    })

    it('another spelling of a name gets the same files (unsloth#2506)', async () => {
      offer(hub, 'a/Cased-8B', { a: 'a' })
      for (const name of ['a/Cased-8B', 'a/cased-8b']) assert.equal(await text(`all/${name}/resolve/main/a`), 'a')
    })

    it('a cold file has a length and begins at once, even if the upstream tells none (hf-proxy#12)', async () => {
      const body = weights('cold')
      offer(hub, 'a/cold', { w: body })
      let end = (): unknown => undefined
      hub.answer(`/cdn/${hashOf(body)}`, (_, response) => {
        response.write(body.subarray(0, 1000))
        end = () => response.end(body.subarray(1000))
      })
      const reply = await fleet.node.handle(requestOf('GET', '/repository/hub/a/cold/resolve/main/w'))
      end()
      assert.equal(sizeOf(reply?.body), body.length)
      assert.equal(hashOf(await text('hub/a/cold/resolve/main/w')), hashOf(body))
    })
  })

  it('a mirror follows a branch, and fetches only what a new commit has changed', async () => {
    const w = weights('same')
    const first = offer(hub, 'A/Moving', { w, c: 'one' })
    for (const file of ['w', 'c', 'c', 'c']) await get(`hub/A/Moving/resolve/main/${file}`)
    fleet.nowMs += 60 * MINUTE_MS
    await get('hub/api/models/A/Moving')
    assert.equal(hub.asked.filter(({ path }) => path.includes('Moving/tree')).length, 1)
    offer(hub, 'A/Moving', { renamed: w, c: 'two' })
    fleet.nowMs += 2 * MINUTE_MS
    assert.equal(await text('hub/A/Moving/resolve/main/c'), 'two')
    assert.equal(await text(`hub/a/moving/resolve/${first}/c`), 'one')
    assert.equal(hashOf(await text('hub/a/moving/resolve/main/renamed')), hashOf(w))
    assert.equal(hub.count(`/cdn/${hashOf(w)}`), 1)
  })

  it('a mirror serves pull requests, and web pages that a commit lists', async () => {
    const sha = offer(hub, 'a/page', { 'a.html': '<html>', b: '<html >' }, {}, 'refs/pr/1')
    hub.answer(`/a/page/resolve/${sha}/a.html`, bytes(Buffer.from('<html>'), { 'content-type': 'text/html' }))
    const reply = await get('hub/a/page/resolve/refs%2Fpr%2F1/a.html')
    assert.deepEqual([await reply.text(), reply.headers.get('content-type')], ['<html>', 'application/octet-stream'])
    assert.equal(await text('hub/a/page/resolve/refs/pr/1/b'), '<html >')
  })

  it('wrong and lost bytes are refused, but never as an entry that does not exist', async () => {
    const sha = offer(hub, 'a/wrong', { small: 'right', large: Buffer.from('right'), lost: 'lost' })
    for (const file of ['small', 'large']) {
      hub.answer(`/a/wrong/resolve/${sha}/${file}`, bytes(Buffer.from('wrong')))
      assert.deepEqual(await outcome(`hub/a/wrong/resolve/main/${file}`), [502, null])
    }
    hub.answer(`/a/wrong/resolve/${sha}/lost`, status(404))
    assert.deepEqual(await outcome('hub/a/wrong/resolve/main/lost'), [404, null])
  })

  it("a tree that leads out of the client's folder is refused", async () => {
    offer(hub, 'a/outside', { '../a': 'a' })
    assert.deepEqual(await outcome('hub/api/models/a/outside'), [502, null])
  })

  it('an entry without a usable hash fails alone, and so does a ref', async () => {
    const sha = offer(hub, 'a/odd', { good: 'good' })
    const odd = [{ type: 'file', path: 'bad', oid: 'none' }, { type: 'submodule', path: 'm' }, null]
    hub.answer(
      `/api/models/a/odd/tree/${sha}?recursive=true&expand=false`,
      document([...odd, ...treeOf({ good: 'good' })]),
    )
    hub.answer('/api/models/a/odd/refs', document({ branches: [{ name: 'lost' }, { name: 'dev', targetCommit: sha }] }))
    assert.equal(await text('hub/a/odd/resolve/main/good'), 'good')
    assert.equal((await get('hub/a/odd/resolve/main/bad', 'HEAD')).status, 502)
    assert.deepEqual((await text('hub/api/models/a/odd/refs')).match(/(?<="name":")\w+/g), ['dev', 'main'])
  })

  it('a backslash in a path reveals no hidden repository, and cannot be uploaded', async () => {
    await fleet.repository('hidden', 'huggingface', { public: false })
    for (const authorization of [undefined, 'Bearer wrong'])
      for (const key of ['hidden', 'absent'])
        assert.equal(
          (await fleet.client('node', authorization)(`/repository/${key}/a/b/resolve/main/a%5Cb`)).status,
          400,
        )
    assert.equal((await send('/repository/own/a/b/resolve/main/a%5Cb', { method: 'PUT', body: 'a' })).status, 400)
  })

  it('a token of the hub counts as none, and reaches neither the upstream nor a reply', async () => {
    await fleet.repository('closed', 'huggingface', { public: false })
    offer(hub, 'a/open', { a: 'a' })
    for (const token of [`hf_${'k'.repeat(34)}`, 'hf_oauth_a.b-c'])
      for (const side of ['primary', 'node'] as const) {
        const loggedIn = fleet.client(side, `Bearer ${token}`)
        assert.equal(await (await loggedIn('/repository/all/a/open/resolve/main/a')).text(), 'a')
        for (const refused of [
          await loggedIn('/repository/closed/api/models/a/open'),
          await loggedIn('/repository/own/api/whoami-v2'),
          await loggedIn('/repository/own/a/b/resolve/main/a', { method: 'PUT', body: 'a' }),
        ])
          assert.deepEqual([refused.status, (await refused.text()).includes(token)], [401, false])
        await loggedIn('/repository/hub/api/models?search=open')
        assert.ok(!JSON.stringify([hub.asked, fleet.failures.map(String)]).includes(token))
      }
  })

  it('a node that is cut off checks a card without credentials, alike for hidden and absent repositories', async (t) => {
    fleet.cutOff = true
    t.after(() => Object.assign(fleet, { cutOff: false }))
    const check = async (key: string, content: string) =>
      (
        await fleet.client('node')(`/repository/${key}/api/validate-yaml`, {
          method: 'POST',
          body: JSON.stringify({ content }),
        })
      ).status
    for (const key of ['closed', 'absent'])
      assert.deepEqual(
        [await check(key, '---\nlicense: mit\n---'), await check(key, '---\nlicense: [\n---')],
        [200, 400],
      )
  })

  it('small files go by LFS if their type, their bytes or .gitattributes say so', async () => {
    await commit('own', 'we/modes', { '.gitattributes': '*.csv filter=lfs -text\nsmall/*.csv -filter\n*.md text\n' })
    const files = ['a.parquet', 'd/a.csv', 'binary', 'small/a.csv', 'a.md'].map((path) => ({
      path,
      size: 2,
      sample: btoa(path === 'binary' ? 'a\0' : 'ab'),
    }))
    const plan = await (await post('own/api/models/we/modes/preupload/main', JSON.stringify({ files }))).text()
    assert.deepEqual(plan.match(/lfs|regular/g), ['lfs', 'lfs', 'lfs', 'regular', 'regular'])
  })

  it('a model without main, as after the promotion of a tag, names the revisions that it has', async () => {
    const version = await commit('own', 'we/promoted', { a: 'a' })
    const tag = (name: string, at: string | null) =>
      ({ kind: 'tag', package: 'we/promoted', tag: name, version: at }) as const
    await recorded('own').target?.commit([tag('v2', version), tag('main', null)], fleet.gate.anonymous)
    assert.match(await text('own/api/models/we/promoted'), /Name one of its revisions: v2/)
  })

  it('gated and private models are shared only while the mirror is set to', async () => {
    offer(hub, 'a/gated', { a: 'a', w: weights('gated') }, { gated: 'manual' })
    offer(hub, 'a/private', { a: 'a' }, { private: true })
    for (const choice of [undefined, 'share', 'refuse']) {
      await mirror('hub', choice ? { settings: { gated_models: choice } } : {})
      for (const path of ['hub/a/gated', 'all/a/private'])
        assert.deepEqual(await outcome(`${path}/resolve/main/a`), choice === 'share' ? [200, null] : [403, 'GatedRepo'])
    }
    assert.deepEqual(await outcome(`all/a/gated/-/blobs/${hashOf(weights('gated'))}`), [403, 'GatedRepo'])
  })

  it('a commit ages from when it was first seen, and its branch stays with the last one meanwhile', async (t) => {
    t.mock.method(fleet, 'now', () => new Date(fleet.nowMs).toISOString())
    await mirror('aged', { rules: { ...NO_RULES, cooldownDays: 1 } })
    offer(hub, 'a/aged', { a: 'old' })
    assert.match(await text('aged/a/aged/resolve/main/a'), /first seen here/)
    const young = offer(hub, 'a/aged', { a: 'new' })
    fleet.nowMs += 1440 * MINUTE_MS
    assert.equal(await text('aged/a/aged/resolve/main/a'), 'old')
    assert.deepEqual(await outcome(`aged/a/aged/resolve/${young}/a`), [403, null])
    fleet.nowMs += 1440 * MINUTE_MS
    assert.equal(await text('aged/a/aged/resolve/main/a'), 'new')
  })

  it('a client resumes a file that is still arriving, also while another digest is blocked', async () => {
    const [good, bad] = [weights('0123456789'), weights('blocked')]
    await mirror('resumed', { rules: { ...NO_RULES, blocked: [{ digest: hashOf(bad) as Digest, reason: 'no' }] } })
    offer(hub, 'a/resumed', { good, bad })
    const { answer, open } = gated(good, 100_000)
    hub.answer(`/cdn/${hashOf(good)}`, answer)
    const part = (range: string) => send('/repository/resumed/a/resumed/resolve/main/good', { headers: { range } })
    const early = await part('bytes=50003-50005')
    assert.deepEqual([early.status, await early.text()], [206, '345'])
    const rest = part('bytes=50006-')
    open()
    assert.equal(hashOf(await (await rest).text()), hashOf(good.subarray(50_006)))
    assert.deepEqual(await outcome('resumed/a/resumed/resolve/main/bad'), [403, null])
    assert.deepEqual(
      [good, bad].map((one) => hub.count(`/cdn/${hashOf(one)}`)),
      [1, 0],
    )
  })

  it('not even its publisher reaches a blob of a quarantined or blocked commit by its hash', async () => {
    for (const [i, rules] of [{ holdsNew: true as const }, { blocked: [{ licence: 'mit', reason: 'no' }] }].entries()) {
      const body = '---\nlicense: mit\n---\n'
      await fleet.repository(`shut${i}`, 'huggingface', { rules: { ...NO_RULES, ...rules } })
      await send(`/repository/shut${i}/we/shut/resolve/main/README.md`, { method: 'PUT', body })
      for (const method of ['HEAD', 'GET'])
        assert.equal((await get(`shut${i}/we/shut/-/blobs/${hashOf(body)}`, method)).status, 403)
    }
  })

  it('blocks and denies hold under other spellings, old names and the paths of blobs', async () => {
    const w = weights('bad')
    offer(hub, 'a/Bad', { w }, { cardData: { license: 'cc-by-nc-4.0' } })
    offer(hub, 'former', { w }, { id: 'a/Bad' })
    const blocks = [{ name: 'A/Bad' }, { licence: 'CC-BY-NC*' }, undefined]
    for (const [i, rule] of blocks.entries()) {
      await mirror(`strict${i}`, { rules: { ...NO_RULES, blocked: rule ? [{ ...rule, reason: 'no' }] : [] } })
      if (!rule)
        await fleet.configure([grant('ann', `strict${i}`, { effect: 'deny', denied: ['read'], path: 'a/Bad' })])
      for (const path of [
        'a/Bad/resolve/main/w',
        'A/BAD/resolve/main/w',
        'former/resolve/main/w',
        `a/bad/-/blobs/${hashOf(w)}`,
      ])
        assert.deepEqual(await outcome(`strict${i}/${path}`), [403, null], `${i} ${path}`)
      assert.ok(!(await get(`strict${i}/former/-/blobs/${hashOf(w)}`)).ok)
    }
  })

  it("a local model hides the upstream's, which never learns its name", async () => {
    offer(hub, 'We/Secret', { a: 'theirs' }, {}, 'dev')
    await commit('own', 'we/secret', { a: 'ours' })
    assert.deepEqual(await outcome('all/We/Secret/resolve/dev/a'), [404, 'RevisionNotFound'])
    await fleet.catalogue.settled()
    assert.match(await text('all/api/models?search=We/Secret'), /^\[\{"id":"we\/secret"/)
    assert.match(await text('all/api/models?author=We&search=Secret'), /^\[\{"id":"we\/secret"/)
    assert.ok(!hub.asked.some(({ path }) => /secret/i.test(path)))
  })

  it("one pattern reserves an owner's models, data sets and spaces", async () => {
    await mirror('reserved', { rules: { ...NO_RULES, reservedNames: ['corp/*'] } })
    for (const kind of ['models', 'datasets', 'spaces', 'kernels']) await get(`reserved/api/${kind}/Corp/plan`)
    await fleet.client('primary')('/repository/reserved/api/organizations/Corp/overview')
    assert.ok(!hub.asked.some(({ path }) => /corp/i.test(path)))
    offer(hub, 'datasets/a/free', { a: 'a' })
    assert.equal(await text('reserved/datasets/a/free/resolve/main/a'), 'a')
  })

  it("a search lists local models before the upstream's", async () => {
    await commit('own', 'we/fern', { 'README.md': '---\ntags: [green]\n---\n' })
    hub.answer('/api/models?filter=green', document([{ id: 'a/leaf' }, { id: 'We/Fern' }]))
    await fleet.catalogue.settled()
    assert.deepEqual((await text('all/api/models?filter=green')).match(/(?<="id":")[^"]+/g), ['we/fern', 'a/leaf'])
    assert.equal(await text('own/api/datasets?filter=green'), '[]')
  })

  it('the facts of a commit have its card, its licence and a warning about code', async () => {
    const card = `---\nresults:\n${'- &a 1\n'.repeat(5000)}license: other\nlicense_name: acme-1\n---\n# Title\n`
    const files = { 'README.md': card, 'pytorch_model.bin': 'p', 'openvino_model.bin': 'o', 'model.safetensors': 's' }
    const mirrored = offer(hub, 'a/card', files, { tags: ['license:acme-1'] })
    const warning = 'Files of these types can run code when they are loaded: pytorch_model.bin.'
    for (const facts of [
      await factsOf('own', 'we/card', await commit('own', 'we/card', files)),
      await factsOf('hub', 'a/card', mirrored),
    ])
      assert.deepEqual(facts, { licence: 'acme-1', readme: '# Title', warning })
  })

  describe('in quarantine', () => {
    const decide = (verdict: typeof approve, name: string, version: string) =>
      verdict(
        fleet.admission.contextOf(recorded('held').record),
        { package: name, version },
        { by: 'ann', reason: 'seen' },
      )
    before(() => fleet.repository('held', 'huggingface', { rules: { ...NO_RULES, holdsNew: true } }))

    it('an upload in several commits is approved with its last one', async () => {
      await commit('held', 'we/two', { a: 'a' })
      const last = await commit('held', 'we/two', { b: 'b' })
      assert.match(await text('held/we/two/resolve/main/a'), /quarantine/)
      await decide(approve, 'we/two', last)
      assert.deepEqual(await paths('held', 'we/two'), ['a', 'b'])
    })

    it('a commit of thousands of files is reviewed and approved in small proposals', async (t) => {
      const files = Object.fromEntries(Array.from({ length: 2100 }, (_, n) => [`${n}.txt`, `row ${n}`]))
      const id = await commit('held', 'we/many', files)
      const { scope } = fleet.ledger.state.repository('held') ?? assert.fail()
      const { review } = (await fleet.ledger.state.version(scope, 'we/many', id)) ?? assert.fail()
      assert.ok(JSON.stringify(review).length < 1000)
      const proposals = t.mock.method(fleet.ledger, 'commit')
      await decide(approve, 'we/many', id)
      assert.ok(proposals.mock.calls.every(({ arguments: [{ steps }] }) => steps.length < 1100))
      for (const n of [0, 999, 1500, 2099]) assert.equal(await text(`held/we/many/resolve/main/${n}.txt`), `row ${n}`)
    })

    const refusals: Record<string, (name: string, version: string) => unknown> = {
      rejected: (name, version) => decide(reject, name, version),
      removed: (name, version) =>
        recorded('held').target?.commit([{ kind: 'remove', package: name, version }], fleet.gate.anonymous),
      blocked: (_, versions) => block('held', { versions }, { holdsNew: true }),
    }
    for (const [how, refuse] of Object.entries(refusals))
      it(`no later commit brings back the files of a ${how} one`, async () => {
        const name = `we/${how}`
        await decide(approve, name, await commit('held', name, { a: 'a' }))
        const bad = await commit('held', name, { bad: 'bad' })
        await commit('held', name, { b: 'b' })
        const heir = await commit('held', name, { c: 'c' })
        await refuse(name, bad)
        await assert.rejects(decide(approve, name, heir), new RegExp(`${bad}, which \\w+ ${how}`))
        await decide(approve, name, await commit('held', name, { d: 'd' }))
        assert.deepEqual(await paths('held', name), ['a', 'd'])
      })

    it('no waiting commit brings back the files of one that was blocked after its approval', async () => {
      const name = 'we/regretted'
      await decide(approve, name, await commit('held', name, { a: 'a' }))
      const versions = await commit('held', name, { bad: 'bad' })
      await decide(approve, name, versions)
      const heirs = [await commit('held', name, { b: 'b' }), await commit('held', name, { b: 'replaced' })]
      await block('held', { versions }, { holdsNew: true })
      for (const heir of heirs)
        await assert.rejects(decide(approve, name, heir), new RegExp(`${versions}, which is blocked`))
      await decide(approve, name, await commit('held', name, { c: 'c' }))
      assert.deepEqual(await paths('held', name), ['a', 'c'])
    })

    it('a rejected deletion is not approved with the next commit', async () => {
      const name = 'we/spared'
      await decide(approve, name, await commit('held', name, { a: 'a', k: 'k' }))
      const deletion = await commit('held', name, { k: null })
      const heir = await commit('held', name, { w: 'w' })
      await decide(reject, name, deletion)
      await assert.rejects(decide(approve, name, heir), /was rejected/)
    })

    it('a branch cannot be tagged or deleted while its commit waits', async () => {
      const [name, api] = ['we/early', 'held/api/models/we/early']
      await decide(approve, name, await commit('held', name, { a: 'old' }))
      await post(`${api}/branch/side`, '{}')
      const { commitOid } = JSON.parse(await (await post(`${api}/commit/side`, commitBody({ a: 'new' }))).text())
      assert.match(await (await post(`${api}/tag/side`, '{"tag":"v2"}')).text(), /by its id/)
      assert.equal((await get(`${api}/branch/side`, 'DELETE')).status, 409)
      await post(`${api}/tag/${commitOid}`, '{"tag":"v2"}')
      await decide(approve, name, commitOid)
      assert.equal(await text(`held/${name}/resolve/v2/a`), 'new')
      assert.equal((await get(`${api}/branch/side`, 'DELETE')).status, 200)
    })

    it('an approval does not release a file that the approved commit has deleted', async () => {
      const first = await commit('held', 'we/undone', { bad: 'bad', a: 'a' })
      const second = await commit('held', 'we/undone', { bad: null })
      await assert.rejects(decide(approve, 'we/undone', second), /Decide about that first/)
      await decide(approve, 'we/undone', await commit('held', 'we/undone', { a: 'other' }))
      assert.deepEqual(await outcome(`held/we/undone/resolve/${first}/bad`), [403, null])
    })
  })

  it('a block cannot name a branch, a short id or an id in capitals', () => {
    const id = 'ab12'.repeat(10)
    for (const versions of ['main', 'v1*', id.slice(0, 8), id.toUpperCase(), `${id} main`])
      assert.match(whyUnfit({ versions }, huggingface) ?? '', /40 digits/, versions)
    for (const versions of [id, `=${id}, ab12*`, '*']) assert.equal(whyUnfit({ versions }, huggingface), undefined)
  })

  it('a long commit is not read again for each of its files, until it is removed', async (t) => {
    const name = 'we/long'
    const files = Array.from({ length: 1000 }, (_, i) => [`${'f'.repeat(250)}${i}`, 'a'])
    const version = await commit('own', name, { ...Object.fromEntries(files), a: 'a', b: 'b' })
    await get(`own/${name}/resolve/main/a`)
    const reads = t.mock.method(fleet.ledger.rows, 'get')
    assert.equal(await text(`own/${name}/resolve/main/b`), 'b')
    assert.ok(!reads.mock.calls.some(({ arguments: [key] }) => key?.sub === version))
    await recorded('own').target?.commit([{ kind: 'remove', package: name, version }], fleet.gate.anonymous)
    assert.equal((await get(`own/${name}/resolve/${version}/b`)).status, 404)
  })

  it('a branch without an allowed commit starts again without files, and refuses the blocked ones', async () => {
    const files = { good: 'good', bad: 'bad' }
    await fleet.repository('mended', 'huggingface')
    const versions = await commit('mended', 'we/two', files)
    await block('mended', {})
    await assert.rejects(commit('mended', 'we/two', { n: 'n' }), /is blocked/)
    await block('mended', { versions })
    assert.equal(
      (await post('mended/api/models/we/two/commit/main', commitBody(files, { summary: 'Again' }))).status,
      403,
    )
    await commit('mended', 'we/two', { n: 'n' })
    assert.deepEqual(await paths('mended', 'we/two'), ['n'])
  })

  it('a first validator also holds the commit whose lookup is under way', async (t) => {
    t.after(() => fleet.admission.setValidators([]))
    await mirror('raced')
    const answer = document({ sha: offer(hub, 'a/raced', { a: 'a' }) })
    hub.answer('/api/models/a/raced/revision/main', (...exchange) => {
      const validate = async () => ({ verdict: 'hold', reason: 'too new' }) as const
      fleet.admission.setValidators([
        { name: 'gate', mustAgree: true, appliesTo: ({ key }) => key === 'raced', validate },
      ])
      answer(...exchange)
    })
    assert.match(await text('raced/a/raced/resolve/main/a'), /quarantined in raced: gate: too new/)
  })

  it('commits and branches start from the commit that readers get while a later one is blocked', async () => {
    const api = 'skipped/api/models/we/two'
    await fleet.repository('skipped', 'huggingface')
    const parentCommit = await commit('skipped', 'we/two', { w: 'w' })
    const versions = await commit('skipped', 'we/two', { bad: 'bad' })
    await block('skipped', { versions })
    assert.equal((await post(`${api}/branch/side`, '{}')).status, 200)
    assert.equal((await post(`${api}/commit/main`, commitBody({ n: 'n' }, { parentCommit }))).status, 200)
    assert.deepEqual(await (await get(`${api}/tree/main`)).json(), treeOf({ n: 'n', w: 'w' }))
    assert.deepEqual(await (await get(`${api}/tree/side`)).json(), treeOf({ w: 'w' }))
  })

  it('a minimum age makes no commit lose the files of the one before it', async (t) => {
    t.mock.method(fleet, 'now', () => new Date(fleet.nowMs).toISOString())
    await fleet.repository('young', 'huggingface', { rules: { ...NO_RULES, cooldownDays: 1 } })
    await commit('young', 'we/young', { a: 'a' })
    fleet.nowMs += 1441 * MINUTE_MS
    await commit('young', 'we/young', { 'b.pkl': 'b' })
    const last = await commit('young', 'we/young', { c: 'c' })
    assert.match((await factsOf('young', 'we/young', last))?.warning ?? '', /b.pkl/)
  })

  it('removing the newest commit moves its branches back, but not its Git tags', async () => {
    const [name, repository] = ['we/rewound', recorded('own')]
    await commit('own', name, { k: 'k' })
    const version = await commit('own', name, { leak: 'leak' })
    assert.ok((await post(`own/api/models/${name}/tag/main`, '{"tag":"v1"}')).ok)
    const file = (await repository.file(`${name}/-/commits/${version}`)) ?? assert.fail()
    const steps = (await huggingface.removedWith?.(repository, file)) ?? []
    await repository.target?.commit([...steps, { kind: 'remove', package: name, version }], fleet.gate.anonymous)
    await commit('own', name, { n: 'n' })
    assert.deepEqual(await (await get(`own/api/models/${name}/tree/main`)).json(), treeOf({ k: 'k', n: 'n' }))
    assert.deepEqual(await outcome(`own/${name}/resolve/v1/k`), [404, 'RevisionNotFound'])
  })

  it('the address that a client prints after an upload describes the commit, and leads a browser to its page', async () => {
    const reply = await post('own/api/datasets/we/linked/commit/main', commitBody({ a: 'a' }))
    const { commitOid, commitUrl } = JSON.parse(await reply.text())
    assert.equal(JSON.parse(await (await send(new URL(commitUrl).pathname)).text()).sha, commitOid)
    const { headers } = await send(new URL(commitUrl).pathname, { headers: { accept: 'text/html,*/*' } })
    assert.equal(
      headers.get('location'),
      new URL(address.package('own', 'datasets/we/linked', commitOid), commitUrl).href,
    )
  })

  it('equal files of a commit are stored once', async (t) => {
    const writes = t.mock.method(fleet.blobs, 'write')
    await commit('own', 'we/equal', { a: 'twin', b: 'twin', c: 'twin' })
    assert.equal(writes.mock.callCount(), 2, 'one file and the entry of the commit')
  })

  it('the hash of a file in another model gives no access to it', async () => {
    await send('/repository/own/we/rich/resolve/main/w', { method: 'PUT', body: weights('rich') })
    const reply = await post('own/api/models/we/poor/commit/main', commitBody({ w: weights('rich') }))
    assert.match(await reply.text(), /have not been uploaded/)
    await commit('own', 'we/rich', { copy: weights('rich') })
  })

  it('retention and upkeep remove only the blobs that no commit needs', async () => {
    await fleet.repository('kept', 'huggingface')
    const first = await commit('kept', 'we/kept', { same: 'same', a: 'the first' })
    await commit('kept', 'we/kept', { a: 'second' })
    await send(`/repository/kept/we/kept/-/blobs/${hashOf('x')}`, { method: 'PUT', body: 'x' })
    const repository = recorded('kept')
    const sizes = async () =>
      (await repository.files({ prefix: 'we/kept/-/blobs', limit: 9 })).map(({ size }) => size).sort()
    const removal = await (await huggingface.retainable?.(repository, 'we/kept'))?.removal(new Set([first]))
    await repository.target?.commit(removal?.get(first) ?? [], fleet.gate.anonymous)
    await huggingface.upkeep?.(repository, fleet.gate.anonymous)
    assert.deepEqual(await sizes(), [1, 4, 6])
    const later = mock.method(fleet, 'now', () => '2026-01-03T00:00:00.000Z')
    await huggingface.upkeep?.(repository, fleet.gate.anonymous).finally(() => later.mock.restore())
    assert.deepEqual(await sizes(), [4, 6])
  })

  it('a list of models chooses files by globs, and a glob without a file counts as missing', async () => {
    offer(hub, 'a/Listed', { 'config.json': '{}', 'w.bin': 'w' }, {}, 'v1')
    const { lock = assert.fail() } = huggingface
    const [locked = assert.fail()] = lock.files[0]?.read('# ours\na/Listed@v1 *.json *.gguf\n').locked ?? []
    const needed = (await lock.find(recorded('hub'), locked))?.map(({ name, path }) => [name, path !== undefined])
    assert.deepEqual(needed, [
      ['config.json', true],
      ['*.gguf', false],
    ])
  })

  it('a second look at a model reads none of its commits, and a page looks up only its own files', async (t) => {
    await fleet.repository('shown', 'huggingface', { public: true })
    for (const name of ['a', 'b', 'c']) await commit('shown', 'we/large', { [name]: name.repeat(10) })
    const parts: ViewParts = {
      gate: fleet.nodeGate,
      formats: [huggingface],
      open: (record, principal) => fleet.node.repository(record, principal),
      catalogue: {
        largePackages: new LargePackages(),
        refusedVersions: new LargePackages(),
        recorded: (record) => fleet.node.recorded(record),
        offers: { versions: async () => [] },
      },
    }
    const view = CatalogueView.of(parts, recorded('shown').record, fleet.nodeGate.anonymous)
    const known = async () => (await view.knownPackage('we/large')) ?? assert.fail()
    const sizes = async () =>
      known().then(async (one) => (await rowsOf(view, one.entry, one.versions)).map(({ bytes }) => bytes))
    const history = async () => JSON.parse(await text('shown/api/models/we/large/commits/main')).length
    assert.deepEqual([await sizes(), await history()], [[10, 20, 30], 3])
    const reads = [t.mock.method(fleet.ledger.state, 'versions'), t.mock.method(huggingface, 'facts' as never)]
    assert.deepEqual([await sizes(), await history()], [[10, 20, 30], 3])
    assert.deepEqual(
      reads.map(({ mock }) => mock.callCount()),
      [0, 0],
    )
    await commit('shown', 'we/large', { a: null })
    assert.deepEqual([await sizes(), await history()], [[10, 20, 30, 20], 4])

    const { newest } = await known()
    const paths = async (after: string | undefined, most: number) =>
      (await filesOf(view, newest, { after, most })).map(({ path }) => path)
    const all = await paths(undefined, 9)
    assert.deepEqual(
      [all.length, await paths(undefined, 2), await paths(all[1], 2)],
      [3, all.slice(0, 2), all.slice(2)],
    )
  })

  it('a folder counts once against the budget of .gitignore', async () => {
    const isIgnored = gitignore('x'.repeat(30_000))
    const folder = `${'f'.repeat(30)}/`.repeat(16)
    for (let i = 0; i < 20; i++) assert.equal(await isIgnored(folder + i), false)
  })

  it('.gitignore is refused once its comparisons are spent, however short its rules are', async () => {
    const isIgnored = gitignore(`*[${'b'.repeat(63)}a]x\n`.repeat(20))
    const judgeAll = async () => {
      for (let i = 0; i < 1000; i++) await isIgnored('a'.repeat(200) + i)
    }
    await assert.rejects(judgeAll(), /The work for .gitignore has more than 50,000,000 comparisons/)
  })

  it('.gitignore leaves out the files that `git check-ignore` names', async () => {
    const isIgnored = gitignore('# a\n.env\n*.py[cod]\n/top\nlogs/\n!logs/a\nrun-?/**\n**/x/*.k\n!keep.pyc\n[!a-c].t\n')
    for (const path of '.env a/.env a.pyc top top/a logs/a a/logs/b run-1/a/b x/a.k a/b/x/a.k d.t'.split(' '))
      assert.ok(await isIgnored(path), path)
    for (const path of 'env a.py a/top logs run-1 run-10/a x/a/b.k keep.pyc b.t'.split(' '))
      assert.ok(!(await isIgnored(path)), path)
  })
})
