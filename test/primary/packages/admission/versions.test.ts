/** What becomes of older versions, tags and further files while a version is judged or held. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { approve, fingerprintOf } from '../../../../primary/packages/admission/decisions.js'
import type { Step } from '../../../../protocol/contract/records/changes.js'
import { rowKey } from '../../../../protocol/contract/records/rows.js'
import { blockJudge } from '../../../../protocol/registry/rules/block.js'
import { REVIEW_PATH } from '../../../../protocol/stores/metadata/review-mark.js'
import { digestOf } from '../../../formats/oci/sample.js'
import type { Send } from '../../../support/memory-fleet.js'
import { packed, publishDocument } from '../../../support/npm-package.js'
import { FORM_TYPE, sdist, type Upload, uploadForm, wheel } from '../../../support/python-package.js'
import { admittingFleet, HOLDING, PASS } from './admitting-fleet.js'

const HOLD = { verdict: 'hold', reason: 'look at it' } as const
const REFUSE = { verdict: 'refuse', reason: 'not this' } as const
const OWN = '/repository/own'
const JSON_TYPE = { 'content-type': 'application/json' }

const publish = (send: Send, version: string, tag = 'latest', more = {}) =>
  send(`${OWN}/left`, {
    method: 'PUT',
    headers: JSON_TYPE,
    body: JSON.stringify(publishDocument({ name: 'left', version, ...more }, { tag })),
  })
const packument = async (send: Send, base = OWN) =>
  (await (await send(`${base}/left?write=true`)).json()) as {
    _rev: string
    versions: Record<string, unknown>
    'dist-tags': object
  }
const upload = (send: Send, file: Upload) =>
  send(`${OWN}/legacy/`, { method: 'POST', headers: { 'content-type': FORM_TYPE }, body: uploadForm(file) })

describe('held versions of npm', () => {
  it('tags stay with old versions until the release, and then with the newest', async (t) => {
    const { fleet, ann, validate, decide } = await admittingFleet(t)
    await fleet.repository('own', 'npm')
    validate('own', ({ version }) => (version.startsWith('1.') ? PASS : HOLD))
    await publish(ann, '1.0.0')
    await publish(ann, '1.1.0', 'next')
    const reply = await publish(ann, '2.0.0')
    assert.equal(reply.headers.get('npm-notice'), 'left@2.0.0 is quarantined in own: gate: look at it')
    await publish(ann, '2.1.0', 'next')
    await publish(ann, '3.0.0')
    assert.deepEqual((await packument(ann))['dist-tags'], { latest: '1.0.0', next: '1.1.0' })
    await decide('release', 'own', '3.0.0')
    await decide('release', 'own')
    assert.deepEqual((await packument(ann))['dist-tags'], { latest: '3.0.0', next: '2.1.0' })
  })

  it('unpublishing one version leaves those that are held', async (t) => {
    const { fleet, ann, validate, underReview } = await admittingFleet(t)
    await fleet.repository('own', 'npm')
    validate('own', ({ version }) => (version === '2.0.0' ? HOLD : PASS))
    for (const version of ['1.0.0', '1.1.0', '2.0.0']) await publish(ann, version)
    const document = await packument(ann)
    delete document.versions['1.0.0']
    const reply = await ann(`${OWN}/left/-rev/${document._rev}`, {
      method: 'PUT',
      headers: JSON_TYPE,
      body: JSON.stringify(document),
    })
    assert.equal(reply.status, 201)
    assert.deepEqual(
      (await underReview('own')).map(({ version }) => version),
      ['2.0.0'],
    )
  })

  it('a validator gets facts and entries, once for each of several publishes at the same time', async (t) => {
    const { fleet, ann, validate } = await admittingFleet(t)
    await fleet.repository('own', 'npm')
    const asked = validate('own', () => PASS)
    const versions = ['1.0.0', '1.1.0', '1.2.0', '1.3.0']
    const replies = await Promise.all(
      versions.map((version) =>
        publish(ann, version, 'latest', { license: 'MIT', description: version, dependencies: { right: '^1' } }),
      ),
    )
    assert.deepEqual(
      replies.map(({ status }) => status),
      [201, 201, 201, 201],
    )
    assert.deepEqual([...new Set(asked.map(({ version }) => version))].sort(), versions)
    const [
      {
        facts,
        files: [{ path } = assert.fail()],
        entries,
        readEntry,
        read,
      } = assert.fail(),
    ] = asked
    assert.deepEqual([facts.licence, facts.dependencies], ['MIT', [{ name: 'right', range: '^1', kind: 'runtime' }]])
    assert.deepEqual(
      (await entries(path, t.signal))?.entries.map((entry) => entry.path),
      ['package/package.json', 'package/README.md'],
    )
    assert.equal(String((await readEntry(path, 'package/README.md', 4, t.signal))?.bytes), '# le')
    assert.equal(await read('another/file', 10, t.signal), undefined)
  })

  it('a validator that throws lets nothing in', async (t) => {
    const { fleet, ann, validate } = await admittingFleet(t)
    await fleet.repository('own', 'npm')
    validate('own', () => Promise.reject(new Error('broken')))
    assert.equal((await publish(ann, '1.0.0')).status, 500)
    assert.equal((await ann(`${OWN}/left`)).status, 404)
  })

  it('no byte of a large file of an upstream is sent before the verdict, and the version is unlisted after it', async (t) => {
    const { fleet, ann, validate, front } = await admittingFleet(t)
    await fleet.repository('own', 'npm')
    const manifest = { name: 'left', version: '2.0.0' }
    const tarball = packed(manifest, [{ name: 'package/noise', content: randomBytes(400_000) }])
    await publish(ann, '1.0.0')
    await ann(`${OWN}/left`, {
      method: 'PUT',
      headers: JSON_TYPE,
      body: JSON.stringify(publishDocument(manifest, { tarball })),
    })
    await fleet.repository('far', 'npm', { type: 'remote', upstream: (await front()) + OWN })
    validate('far', () => REFUSE)
    assert.equal((await ann('/repository/far/left/-/left-2.0.0.tgz')).status, 403)
    const { versions, 'dist-tags': tags } = await packument(ann, '/repository/far')
    assert.deepEqual([Object.keys(versions), tags], [['1.0.0'], { latest: '1.0.0' }])
  })

  it('the row of a held version matches an ordinary block, which is all that older nodes know', async (t) => {
    const { fleet, ann, decide } = await admittingFleet(t)
    const { scope, rules } = await fleet.repository('own', 'npm', HOLDING)
    const judge = blockJudge('own', rules?.blocked[0] ?? assert.fail(), {})
    const row = async () => (await fleet.ledger.rows.get(rowKey('version', scope, 'left', '1.0.0'))) ?? assert.fail()
    await publish(ann, '1.0.0')
    assert.match(JSON.stringify(judge(await row(), 0)), /held for review/)
    await decide('release', 'own')
    assert.equal(judge(await row(), 0), undefined)
    assert.equal((await row()).files.length, 1)
  })

  it('what a node returns from a lease is held instead of refused, and cannot release anything', async (t) => {
    const { fleet, ann, validate, underReview } = await admittingFleet(t)
    const { scope } = await fleet.repository('own', 'npm')
    await publish(ann, '1.0.0')
    const { first: _, ...known } = (await fleet.ledger.state.version(scope, 'left', '1.0.0')) ?? assert.fail()
    const at = fleet.now()
    const lease = { id: 'l', node: 'n', scope, prefixes: [''], createdAt: at, until: at, promised: at }
    await fleet.configure([{ kind: 'access', subject: 'lease', id: 'l', record: lease }])
    validate('own', () => REFUSE)
    const giveBack = (number: number, step: Step) =>
      fleet.admission.commit({ scope, by: 'ann', steps: [step], returned: { id: 'l', number, at } })
    const files = known.files.map((file) => ({ ...file, path: 'left/-/left-2.0.0.tgz' }))
    await giveBack(1, { kind: 'publish', manifest: { ...known, version: '2.0.0', files } })
    await assert.rejects(giveBack(2, { kind: 'withdraw', package: 'left', version: '2.0.0', path: REVIEW_PATH }), {
      kind: 'forbidden',
    })
    assert.deepEqual(
      (await underReview('own')).map(({ version, review }) => [version, review.state]),
      [['2.0.0', 'held']],
    )
  })
})

describe('versions with several files', () => {
  const project = { name: 'left', version: '1.0' }
  const [first, second] = [sdist(project), wheel(project)]
  const listed = async (send: Send) =>
    [...(await (await send(`${OWN}/simple/left/`)).text()).matchAll(/>(left-[^<]+)</g)].map(([, file]) => file)

  it('a later file that is refused or rejected leaves the version as it was', async (t) => {
    const { fleet, ann, validate, decide } = await admittingFleet(t)
    await fleet.repository('own', 'pypi')
    await upload(ann, first)
    const asked = validate('own', () => REFUSE)
    assert.equal((await upload(ann, second)).status, 403)
    const isNew = (name: string) => asked[0]?.files.find(({ path }) => path.endsWith(name))?.isNew
    assert.deepEqual([isNew(first.file), isNew(second.file)], [false, true])
    assert.deepEqual(await listed(ann), [first.file])
    validate('own', () => HOLD)
    assert.equal((await upload(ann, second)).status, 201)
    assert.deepEqual(await listed(ann), [])
    await decide('reject', 'own')
    assert.deepEqual(await listed(ann), [first.file])
  })

  it('a release of the files that were listed fails after another one has arrived, and a rejected version takes none', async (t) => {
    const { fleet, ann, underReview, decide } = await admittingFleet(t)
    const context = fleet.admission.contextOf(await fleet.repository('own', 'pypi', HOLDING))
    await upload(ann, first)
    const [seen = assert.fail()] = await underReview('own')
    assert.notEqual(fingerprintOf({ ...seen, meta: '{}' }), fingerprintOf(seen), 'the entry in the index counts, too')
    await upload(ann, second)
    await assert.rejects(approve(context, seen, { by: 'rita', reason: '', fingerprint: fingerprintOf(seen) }), {
      code: 'changed',
    })
    await decide('reject', 'own')
    const third = await upload(ann, wheel(project, { file: 'left-1.0-py2-none-any.whl' }))
    assert.match(await third.text(), /left@1.0 was rejected in own: looked at it/)
  })

  it('a rejection brings back the file that was replaced', async (t) => {
    const { fleet, ann, validate, decide } = await admittingFleet(t)
    await fleet.repository('own', 'generic', { redeploy: true })
    await ann(`${OWN}/a.txt`, { method: 'PUT', body: 'old' })
    validate('own', () => HOLD)
    await ann(`${OWN}/a.txt`, { method: 'PUT', body: 'new' })
    assert.equal((await ann(`${OWN}/a.txt`)).status, 403)
    await decide('reject', 'own')
    assert.equal(await (await ann(`${OWN}/a.txt`)).text(), 'old')
  })

  const pom = '<project><groupId>org.example</groupId><artifactId>app</artifactId><version>1.0</version></project>'
  const deploy = (send: Send, ending: string) =>
    send(`${OWN}/org/example/app/1.0/app-1.0.${ending}`, { method: 'PUT', body: ending === 'pom' ? pom : 'a jar' })

  for (const [early, late] of [
    ['jar', 'pom'],
    ['pom', 'jar'],
  ] as const)
    it(`Maven's ${early} goes with the refusal of its ${late}`, async (t) => {
      const { fleet, ann, validate } = await admittingFleet(t)
      await fleet.repository('own', 'maven')
      validate('own', ({ isComplete }) => (isComplete ? REFUSE : PASS))
      assert.deepEqual([(await deploy(ann, early)).status, (await deploy(ann, late)).status], [201, 403])
      for (const path of [`1.0/app-1.0.${early}`, 'maven-metadata.xml'])
        assert.equal((await ann(`${OWN}/org/example/app/${path}`)).status, 404)
    })

  for (const [verdict, after] of [
    ['wait', 200],
    ['hold', 403],
  ] as const)
    it(`a jar with the verdict ${verdict} is withheld, and gives ${after} once a POM has come that passes`, async (t) => {
      const { fleet, ann, validate } = await admittingFleet(t)
      await fleet.repository('own', 'maven')
      validate('own', ({ isComplete }) => (isComplete ? PASS : { verdict, reason: 'no POM' }))
      const jar = async () => (await fleet.client('node')(`${OWN}/org/example/app/1.0/app-1.0.jar`)).status
      assert.deepEqual([(await deploy(ann, 'jar')).status, await jar()], [201, 403])
      const completing = await deploy(ann, 'pom')
      assert.deepEqual(
        [completing.status, completing.headers.has('x-cairn-held'), await jar()],
        [201, after === 403, after],
      )
    })

  it('Maven deploys files in parallel to a held version, and finds no metadata meanwhile', async (t) => {
    const { fleet, ann, underReview } = await admittingFleet(t)
    await fleet.repository('own', 'maven', HOLDING)
    await Promise.all(['jar', 'pom', 'war'].map((ending) => deploy(ann, ending)))
    assert.deepEqual(
      (await underReview('own')).map(({ files }) => files.length),
      [3],
    )
    const metadata = `${OWN}/org/example/app/maven-metadata.xml`
    assert.deepEqual([(await ann(metadata)).status, (await fleet.client('node')(metadata)).status], [404, 404])
  })
})

describe('held images', () => {
  const TYPE = 'application/vnd.oci.image.'
  const push = async (send: Send, reference: string | undefined, kind: string, fields: object) => {
    const mediaType = `${TYPE}${kind}.v1+json`
    const body = JSON.stringify({ schemaVersion: 2, mediaType, ...fields })
    const reply = await send(`${OWN}/v2/app/manifests/${reference ?? digestOf(body)}`, {
      method: 'PUT',
      body,
      headers: { 'content-type': mediaType },
    })
    assert.equal(reply.status, 201)
    return { mediaType, digest: digestOf(body), size: body.length }
  }
  const image = async (send: Send, architecture: string, tag?: string, layers: object[] = []) => {
    const body = JSON.stringify({ os: 'linux', architecture })
    await send(`${OWN}/v2/app/blobs/uploads/?digest=${digestOf(body)}`, { method: 'POST', body })
    return push(send, tag, 'manifest', {
      config: { mediaType: `${TYPE}config.v1+json`, digest: digestOf(body), size: body.length },
      layers,
    })
  }
  const pull = async (send: Send, reference: string) => {
    const reply = await send(`${OWN}/v2/app/manifests/${reference}`)
    return reply.ok ? digestOf(await reply.text()) : reply.status
  }

  it('a tag stays with the old image while the new one, or a part of it, is held', async (t) => {
    const { fleet, ann, validate, decide } = await admittingFleet(t)
    await fleet.repository('own', 'oci')
    const asked = validate('own', ({ facts }) => (facts.platforms?.includes('linux/arm64') ? HOLD : PASS))
    const old = await image(ann, 'amd64', 'stable')
    const arm = await image(ann, 'arm64')
    const index = await push(ann, 'stable', 'index', { manifests: [old, arm] })
    await push(ann, 'fresh', 'index', { manifests: [old, arm] })
    assert.deepEqual(
      asked.map(({ version }) => version),
      [old.digest, arm.digest, index.digest],
    )
    const pulled = () => Promise.all(['stable', 'fresh', arm.digest].map((reference) => pull(ann, reference)))
    assert.deepEqual(await pulled(), [old.digest, 403, 403])
    await decide('release', 'own', index.digest)
    assert.deepEqual(await pulled(), [index.digest, index.digest, arm.digest])
  })

  it('the layers of a refused image are withheld until an image that may be used has them', async (t) => {
    const { fleet, ann, validate } = await admittingFleet(t)
    await fleet.repository('own', 'oci')
    const layers = ['shared', 'own'].map((body) => ({
      mediaType: `${TYPE}layer.v1.tar`,
      digest: digestOf(body),
      size: body.length,
      body,
    }))
    const named = layers.map(({ body: _, ...descriptor }) => descriptor)
    for (const { digest, body } of layers)
      await ann(`${OWN}/v2/app/blobs/uploads/?digest=${digest}`, { method: 'POST', body })
    const statuses = () =>
      Promise.all(
        layers.map(async ({ digest }) => (await fleet.client('node')(`${OWN}/v2/app/blobs/${digest}`)).status),
      )
    await image(ann, 'amd64', 'old', named.slice(0, 1))
    validate('own', () => REFUSE)
    await assert.rejects(image(ann, 'arm64', 'new', named), { actual: 403 })
    assert.deepEqual(await statuses(), [200, 403])
    validate('own', () => PASS)
    await image(ann, 'arm64', 'new', named)
    assert.deepEqual(await statuses(), [200, 200])
  })

  it('only those layers of a held image are withheld that no usable image has, and pushing clients still find them', async (t) => {
    const { fleet, ann, validate, decide } = await admittingFleet(t)
    await fleet.repository('own', 'oci')
    const body = '{}'
    const shared = { mediaType: `${TYPE}layer.v1.tar`, digest: digestOf(body), size: body.length }
    await ann(`${OWN}/v2/app/blobs/uploads/?digest=${shared.digest}`, { method: 'POST', body })
    await image(ann, 'amd64', 'old', [shared])
    validate('own', () => HOLD)
    await image(ann, 'arm64', 'new', [shared])
    const own = digestOf(JSON.stringify({ os: 'linux', architecture: 'arm64' }))
    const status = async (send: Send, digest: string, method = 'GET') =>
      (await send(`${OWN}/v2/app/blobs/${digest}`, { method })).status
    assert.deepEqual([await status(ann, shared.digest), await status(ann, own)], [200, 403])
    assert.deepEqual([await status(ann, own, 'HEAD'), await status(fleet.client('node'), own, 'HEAD')], [200, 403])
    assert.equal((await ann(`${OWN}/v2/other/blobs/uploads/?mount=${own}&from=app`, { method: 'POST' })).status, 202)
    await decide('release', 'own')
    assert.equal(await status(ann, own), 200)
  })
})
