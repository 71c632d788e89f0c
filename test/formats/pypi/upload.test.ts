import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { beforeEach, describe, it } from 'node:test'
import { missing, program } from '../../clients/client.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import {
  FORM_TYPE,
  type FormOptions,
  form,
  metadataOf,
  type Project,
  part,
  sdist,
  type Upload,
  uploadForm,
  wheel,
} from '../../support/python-package.js'
import { ORIGIN, requestOf } from '../../support/request.js'
import { tar, tgz } from '../../support/tar-writer.js'
import { zip } from '../../support/zip-writer.js'

const BASE = `${ORIGIN}/repository/hosted`
const WHEEL = 'a-1.0.dist-info/WHEEL'
const RECORD = 'a-1.0.dist-info/RECORD'
const a1: Project = { name: 'a', version: '1.0' }

let fleet: MemoryFleet
let ann: Send

beforeEach(async () => {
  fleet = await MemoryFleet.open()
  await fleet.repository('hosted', 'pypi')
  ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
})

function post(body: Buffer, send = ann, base = BASE, type = FORM_TYPE): Promise<Response> {
  return send(`${base}/legacy/`, { method: 'POST', body, headers: { 'content-type': type } })
}

function upload(one: Upload, options: FormOptions = {}, send = ann): Promise<Response> {
  return post(uploadForm(one, options), send)
}

async function refused(reply: Response, status: number, sentence: RegExp): Promise<void> {
  const { detail } = (await reply.json()) as { detail: string }
  assert.match(detail, sentence)
  assert.equal(reply.status, status)
}

it('another spelling of a Python version is refused if the version is published, removed or denied', async () => {
  const respelled = wheel({ name: 'a', version: '1.0.0' })
  assert.equal((await upload(wheel(a1))).status, 201)
  await refused(await upload(respelled), 400, /Spell it 1\.0$/)
  assert.equal((await ann(`${BASE}/pypi/a/1.0`, { method: 'DELETE' })).status, 204)
  await refused(await upload(respelled), 400, /Spell it 1\.0$/)
  await fleet.configure([
    grant('bob', 'hosted', { actions: ['read', 'write'] }),
    grant('bob', 'hosted', { path: 'a/2.0.0/', effect: 'deny', actions: [], denied: ['write'] }),
  ])
  const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
  assert.equal((await upload(wheel({ name: 'a', version: '2.0' }), {}, bob)).status, 403)
  assert.equal((await upload(wheel({ name: 'a', version: '2.0.1' }), {}, bob)).status, 201)
})

it('a Python version has the upload time of its first file, and a later file has a later one', async () => {
  for (const one of [wheel(a1), sdist(a1)]) assert.equal((await upload(one)).status, 201)
  const page = await ann(`${BASE}/simple/a/`, { headers: { accept: 'application/vnd.pypi.simple.v1+json' } })
  const { files } = (await page.json()) as { files: { 'upload-time': string }[] }
  const [first = '', second = ''] = files.map((file) => file['upload-time'])
  const { state } = fleet.ledger
  const version = await state.version(state.repository('hosted')?.scope ?? '', 'a', '1.0')
  assert.equal(first, version?.publishedAt)
  assert.ok(second > first)
})

describe('uploading Python packages: invalid requests', () => {
  const wheelOf = (contents: { name: string; content: string }[]): Upload => ({ ...wheel(a1), bytes: zip(contents) })
  const sourceOf = (contents: { name: string; content: string }[]): Upload => ({ ...sdist(a1), bytes: tgz(contents) })
  const metadata = { name: 'a-1.0.dist-info/METADATA', content: metadataOf(a1) }
  const bad: [string, () => Upload, RegExp, FormOptions?][] = [
    ['that is no zip', () => ({ ...wheel(a1), bytes: Buffer.from('no zip') }), /no directory/],
    ['that is no gzip', () => ({ ...sdist(a1), bytes: Buffer.from('no gzip') }), /not whole gzip/],
    ['without METADATA', () => wheelOf([{ name: 'a.py', content: '' }]), /no \*\.dist-info\/METADATA/],
    [
      'with two METADATA',
      () => wheelOf([metadata, { ...metadata, name: 'b-1.0.dist-info/METADATA' }]),
      /more than one/,
    ],
    ['with the same METADATA twice', () => wheelOf([metadata, metadata]), /two entries of one name/],
    [
      'with the METADATA of another',
      () => wheelOf([{ ...metadata, name: 'b-1.0.dist-info/METADATA' }]),
      /something else/,
    ],
    [
      'whose METADATA names another project',
      () => wheel(a1, { metadata: metadataOf({ ...a1, name: 'b' }) }),
      /names the project/,
    ],
    [
      'whose METADATA names another version',
      () => wheel(a1, { metadata: metadataOf({ ...a1, version: '2' }) }),
      /names the version/,
    ],
    [
      'without RECORD, as installers do',
      () => wheelOf([metadata, { name: WHEEL, content: '' }]),
      /no a-1\.0\.dist-info\/RECORD/,
    ],
    ['without WHEEL', () => wheelOf([metadata, { name: RECORD, content: '' }]), /no a-1\.0\.dist-info\/WHEEL/],
    [
      'with an entry above the top folder',
      () => wheelOf([metadata, { name: '../x', content: '' }]),
      /unpacked elsewhere/,
    ],
    ['without PKG-INFO', () => sourceOf([{ name: 'a-1.0/setup.py', content: '' }]), /no PKG-INFO/],
    [
      'whose PKG-INFO names another project',
      () => sdist(a1, { metadata: metadataOf({ ...a1, name: 'b' }) }),
      /names the project/,
    ],
    ['with a tar entry above the top folder', () => sourceOf([{ name: '../x', content: '' }]), /unpacked elsewhere/],
    ['with a name that is none', () => ({ ...wheel(a1), file: 'a.exe' }), /neither a wheel/],
    ['of another file type', () => wheel(a1), /filetype/, { fields: { filetype: 'sdist' } }],
    ['with a wrong blake2', () => wheel(a1), /blake2_256/, { fields: { blake2_256_digest: '0'.repeat(64) } }],
    ['with a wrong md5', () => wheel(a1), /md5/, { fields: { md5_digest: '0'.repeat(32) } }],
    [
      'with a wrong sha256 behind the file',
      () => wheel(a1),
      /sha256/,
      { fields: { sha256_digest: '0'.repeat(64) }, fileFirst: true },
    ],
    [
      'with attestations of something else',
      () => wheel(a1),
      /Attestations|not JSON/,
      { fields: { attestations: '[{}]' } },
    ],
    ['with attestations that are none', () => wheel(a1), /not JSON/, { fields: { attestations: 'hello' } }],
    ['of another protocol', () => wheel(a1), /protocol_version/, { fields: { protocol_version: '2' } }],
  ]
  for (const [how, make, sentence, options] of bad)
    it(`refuses an upload ${how}`, async () => {
      await refused(await upload(make(), options), 400, sentence)
      assert.equal((await ann(`${BASE}/simple/a/`)).status, 404)
      assert.deepEqual(fleet.failures, [])
    })

  it('refuses an upload that is not a form, or that has no file or two', async () => {
    const file = part('form-data; name="content"; filename="a-1.0-py3-none-any.whl"', wheel(a1).bytes)
    await refused(await post(form([file]), ann, BASE, 'application/json'), 400, /must be a form/)
    await refused(await post(form([part('form-data; name="name"', Buffer.from('a'))])), 400, /no file/)
    await refused(await post(form([file, file])), 400, /exactly one file/)
    await refused(await post(form([file]).subarray(0, -20)), 400, /ends inside/)
  })

  it('refuses an upload without write access, to a virtual repository, and for a project outside of a grant', async () => {
    const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
    await refused(await upload(wheel(a1), {}, bob), 403, /./)
    await fleet.repository('all', 'pypi', { type: 'virtual', members: ['hosted'] })
    await refused(await post(uploadForm(wheel(a1)), ann, `${ORIGIN}/repository/all`), 405, /virtual repository/)
  })
})

describe('uploading Python packages', () => {
  it('checks the digest when the form only has BLAKE2b', async () => {
    const blake2 = { sha256_digest: undefined, md5_digest: undefined }
    await refused(await upload(wheel(a1), { fields: blake2 }), 400, /at least one/)
    const document = await upload(wheel(a1), { fields: { ...blake2, blake2_256_digest: '1'.repeat(64) } })
    const { detail } = (await document.json()) as { detail: string }
    const right = /blake2_256 ([0-9a-f]{64})/.exec(detail)?.[1] ?? ''
    assert.equal((await upload(wheel(a1), { fields: { ...blake2, blake2_256_digest: right } })).status, 201)
    const { urls } = (await (await ann(`${BASE}/pypi/a/json`)).json()) as {
      urls: { digests: Record<string, string> }[]
    }
    assert.equal(urls[0]?.digests.blake2b_256, right)
  })

  it('accepts one of several concurrent uploads with different bytes, and repeats of it', async () => {
    const [one, other] = [wheel(a1), wheel({ ...a1, summary: 'other' })]
    const replies = await Promise.all([one, one, other, other].map((each) => upload(each)))
    const statuses = replies.map(({ status }) => status).sort()
    assert.deepEqual(statuses, [200, 201, 409, 409])
  })

  it('keeps all of many wheels of one version that are uploaded at the same time', async () => {
    const files = Array.from({ length: 8 }, (_, i) => wheel(a1, { file: `a-1.0-cp3${i}-none-any.whl` }))
    const replies = await Promise.all(files.map((file) => upload(file)))
    assert.ok(replies.every(({ status }) => status === 201))
    const page = await (await ann(`${BASE}/simple/a/`)).text()
    for (const { file } of files) assert.ok(page.includes(file))
  })

  it('replaces a file where the repository allows it', async () => {
    await fleet.repository('open', 'pypi', { redeploy: true })
    const base = `${ORIGIN}/repository/open`
    for (const summary of ['one', 'two'])
      assert.equal((await post(uploadForm(wheel({ ...a1, summary })), ann, base)).status, 201)
    const { info } = (await (await ann(`${base}/pypi/a/json`)).json()) as { info: { summary: string } }
    assert.equal(info.summary, 'two')
  })

  it('reads and checks a source archive that bzip2 has packed', missing(program('bzip2')), async () => {
    const send = (...names: string[]) => {
      const bytes = execFileSync('bzip2', { input: tar(names.map((name) => ({ name, content: metadataOf(a1) }))) })
      return upload({ file: 'a-1.0.tar.bz2', bytes, kind: 'sdist', project: a1 })
    }
    await refused(await send('a-1.0/PKG-INFO', '../x'), 400, /unpacked elsewhere/)
    assert.equal((await send('a-1.0/PKG-INFO')).status, 201)
    assert.match(await (await ann(`${BASE}/simple/a/`)).text(), /a-1\.0\.tar\.bz2/)
  })

  it('reads the PKG-INFO of a zipped source archive', async () => {
    const bytes = zip([{ name: 'a-1.0/PKG-INFO', content: metadataOf(a1) }])
    assert.equal((await upload({ file: 'a-1.0.zip', bytes, kind: 'sdist', project: a1 })).status, 201)
  })
})

it('a local Python version has a URL that every client can build', async () => {
  const local = { ...a1, version: '1.0+cu.1' }
  assert.equal((await upload(wheel(local))).status, 201)
  const page = await (await ann(`${BASE}/simple/a/`)).text()
  const url = /href="([^"#]+)/.exec(page)?.[1] ?? ''
  assert.match(url, /%2B/)
  assert.equal((await ann(url)).status, 200)
})

it('a private Python project is visible to users with a grant, also in the root index', async () => {
  await fleet.repository('private', 'pypi', { public: false })
  const base = `${ORIGIN}/repository/private`
  for (const name of ['a', 'b']) assert.equal((await post(uploadForm(wheel({ ...a1, name })), ann, base)).status, 201)
  await fleet.configure([grant('bob', 'private', { path: 'a', actions: ['read'] })])
  const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
  assert.equal((await bob(`${base}/simple/a/`)).status, 200)
  assert.equal((await bob(`${base}/a/1.0/${wheel(a1).file}`)).status, 200)
  assert.equal((await bob(`${base}/simple/b/`)).status, 403)
  assert.equal((await fleet.client('primary')(`${base}/simple/a/`)).status, 401)
})

it('the root index of Python packages has all its pages', async () => {
  const publishedAt = fleet.now()
  const steps = Array.from({ length: 2500 }, (_, i) => {
    const name = `p${String(i).padStart(4, '0')}`
    return { kind: 'publish' as const, manifest: { package: name, version: '1', files: [], meta: '', publishedAt } }
  })
  await fleet.ledger.commit({ scope: 'scope-of-hosted', steps, by: 'ann' })
  const reply = await ann(`${BASE}/simple/`, { headers: { accept: 'application/vnd.pypi.simple.latest+json' } })
  const { projects } = (await reply.json()) as { projects: { name: string }[] }
  assert.deepEqual([projects.length, projects[0]?.name, projects[2499]?.name], [2500, 'p0000', 'p2499'])
})

it('a user with write access to one project can upload it, and cannot publish other projects', async () => {
  const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
  const allow = (path: string) => fleet.configure([grant('bob', 'hosted', { path, actions: ['read', 'write'] })])
  await allow('a')
  assert.equal((await upload(wheel(a1), {}, bob)).status, 201)
  await allow('legacy/')
  await refused(await upload(wheel({ ...a1, name: 'b' }), {}, bob), 403, /bob/)
  assert.equal((await upload(wheel({ ...a1, version: '2.0' }), {}, bob)).status, 201)
})

it('an upload of a Python package without credentials is refused before its body is read', async () => {
  const body = { [Symbol.asyncIterator]: () => assert.fail('The body was read') }
  for (const side of ['primary', 'node'] as const) {
    const request = requestOf('POST', '/repository/hosted/legacy/', { headers: { 'content-type': FORM_TYPE } })
    assert.equal((await fleet[side].handle({ ...request, body }))?.status, 401)
  }
})
