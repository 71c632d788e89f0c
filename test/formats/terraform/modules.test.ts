/** Modules reach clients with the files that their origin has. test/clients/terraform.test.ts compares with the real clients and Git. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../../formats/index.js'
import { topFolder } from '../../../formats/terraform/archive.js'
import { imports } from '../../../formats/terraform/imported.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import { requireDownload } from '../../../protocol/registry/access/visible-files.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { inMemory } from '../../support/builds.js'
import { GitForge } from '../../support/git-forge.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { type Entry, tgz } from '../../support/tar-writer.js'
import { TerraformUpstream, unpacked } from '../../support/terraform.js'
import { bytes } from '../../support/upstream.js'
import { zip } from '../../support/zip-writer.js'

const file = (name: string, content = name): Entry => ({ name, content })
const link = (name: string, target: string): Entry => ({ name, target, type: '2' })
const hard = (name: string, target: string): Entry => ({ name, target, type: '1' })
const wrapped = (entries: Entry[]): Entry[] =>
  entries.map((one) => ({ ...one, name: `top/${one.name}`, ...(one.type === '1' && { target: `top/${one.target}` }) }))
const zipped = (entries: Entry[]): Buffer =>
  zip(
    entries.map(({ name, content = '', target }) =>
      target ? { name, content: target, mode: 0o120777 } : { name, content },
    ),
  )

const LINKED = [
  link('a/chained.tf', '../main.tf'),
  file('shared/deep/main.tf', 'code'),
  link('main.tf', 'short/main.tf'),
  link('short', './shared/deep/'),
  // The two dots apply to the folder that the link leads to.
  link('late.tf', 'short/../deep/main.tf'),
  link('README.md', 'gone.md'),
  { name: 'empty/', type: '5' },
]
const RESOLVED = {
  ...Object.fromEntries(
    ['a/chained', 'shared/deep/main', 'main', 'short/main', 'late'].map((name) => [`${name}.tf`, 'code']),
  ),
  'empty/': '',
}
const DOUBLING = Array.from({ length: 30 }, (_, i) =>
  ['a', 'b'].map((name) => link(`${i}/${name}`, `../${i + 1}`)),
).flat()
/** Git sends such folders as deltas of each other. */
const ALIKE_FOLDERS = Object.fromEntries(
  ['x', 'y'].flatMap((folder) => [...'abcdefgh', folder].map((name) => [`${folder}/${name}.tf`, name])),
)
const MANY = Array.from({ length: 300 }, (_, i) => link(`copy${i}`, 'large'))
const REFUSED: [what: string, entries: Entry[], reason: RegExp][] = [
  ['a link that leaves it', [link('a.tf', '../../b.tf')], /link that leads out/],
  ['a .tf file of an example that leaves it', [link('examples/a.tf', '../../../b.tf')], /link that leads out/],
  ['an absolute link', [link('a', '/etc')], /link that leads out/],
  ['a link that leaves it through another one', [link('a/b/up', '../..'), link('a/b/c', 'up/../x')], /link that leads/],
  ['links in a circle', [link('a', 'b'), link('b', 'a')], /link that leads in a circle/],
  ['a link to its own folder', [link('a/b', '.')], /link that leads in a circle/],
  ['a dangling .tf file', [link('a.tf', 'b.tf')], /link to a file that it lacks/],
  ['a file behind a link', [link('a', 'b'), file('a/c')], /through a link/],
  ['links that double at each level', [...DOUBLING, file('30/a')], /links resolved, has more than/],
  [
    'many links to a large file',
    [file('large', 'a'.repeat(1024 * 1024)), ...MANY],
    /links resolved, has more than 256/,
  ],
]

describe('Terraform modules', () => {
  let fleet: MemoryFleet
  let upstream: TerraformUpstream
  let ann: Send
  let count = 0

  /** Returns the name of a new module of the upstream. `source`: its address at the forge, which serves the archive. */
  function offer(archive: Buffer, source = 'git::NAME?ref=v1'): string {
    const name = `big/m${++count}/aws`
    upstream.module(name, '1.0.0', source.replace('NAME', upstream.forge.url + name))
    for (const end of ['/archive/v1.tar.gz', '.tgz', '.zip']) upstream.forge.answer(`/${name}${end}`, bytes(archive))
    return name
  }
  const upload = (name: string, body: Buffer) =>
    ann(`/repository/own/${name}/1.0.0.${body[0] === 0x1f ? 'tar.gz' : 'zip'}`, { method: 'PUT', body })
  const locate = (key: string, name: string, send = ann) => send(`/repository/${key}/v1/modules/${name}/1.0.0/download`)
  const bodyOf = async (reply: Promise<Response>) => Buffer.from(await (await reply).arrayBuffer())

  /** What a client gets, which must be the same at both machines. */
  async function installed(key: string, name: string): Promise<{ folder: string; files: Record<string, string> }> {
    const results = []
    for (const side of ['primary', 'node'] as const) {
      const reply = await locate(key, name, fleet.client(side, `Bearer ${await fleet.token('ann')}`))
      const url = new URL(reply.headers.get('x-terraform-get') ?? assert.fail(await reply.text()))
      const [path, folder = ''] = url.pathname.split('//')
      results.push({ folder, files: await unpacked(await bodyOf(fleet.client(side)(path + url.search))) })
    }
    assert.deepEqual(results[0], results[1])
    return results[0] ?? assert.fail()
  }

  async function stored(path: string, content: Buffer): Promise<RecordedFile> {
    return { path, ...(await fleet.blobs.write(singleChunk(content), { limit: content.length })) }
  }

  /** Records a mirrored module as earlier versions did: the forge's archive as it came. */
  async function cachedEarlier(key: string, archive: Buffer): Promise<string> {
    const name = offer(archive)
    await ann(`/repository/${key}/${name}/1.0.0.json`)
    const held = await stored(`${name}/1.0.0.tar.gz`, archive)
    const steps = [{ kind: 'hold' as const, package: name, version: '1.0.0', file: held }]
    await fleet.ledger.commit({ scope: `scope-of-${key}`, by: 'test', steps })
    return name
  }

  before(async () => {
    ;[fleet, upstream] = [await MemoryFleet.open(), await TerraformUpstream.open()]
    ann = fleet.client('node', `Bearer ${await fleet.token('ann')}`)
    await fleet.repository('own', 'terraform', { public: false })
    await fleet.repository('far', 'terraform', { type: 'remote', upstream: upstream.registry.url })
    await fleet.repository('all', 'terraform', { type: 'virtual', members: ['own', 'far'] })
  })
  after(() => Promise.all([fleet.close(), upstream.close()]))

  it('links to files and folders become copies, in mirrored and uploaded archives of both kinds', async () => {
    const names = [offer(tgz(wrapped(LINKED))), offer(tgz(LINKED), 'NAME.tgz'), offer(zipped(LINKED), 'NAME.zip')]
    for (const archive of [tgz(LINKED), tgz(wrapped(LINKED)), zipped(LINKED), zipped(wrapped(LINKED))]) {
      names.push(`acme/m${++count}/aws`)
      assert.equal((await upload(`acme/m${count}/aws`, archive)).status, 201)
    }
    for (const name of names) assert.deepEqual(await installed('all', name), { folder: '', files: RESOLVED }, name)
  })

  it('hard links become copies, and programs stay executable', async () => {
    const program = { ...file('run'), patch: (header: Buffer) => void header.write('0000755', 100) }
    const entries = [file('main.tf'), hard('b/two.tf', 'main.tf'), program, hard('again', 'run')]
    await upload('acme/hard/aws', tgz(wrapped(entries)))
    const files = { 'main.tf': 'main.tf', 'b/two.tf': 'main.tf', 'run*': 'run', 'again*': 'run' }
    assert.deepEqual((await installed('own', 'acme/hard/aws')).files, files)
    await upload('acme/run/aws', zip([{ name: 'top/main.tf' }, { name: 'top/run', mode: 0o100755 }]))
    assert.deepEqual(Object.keys((await installed('own', 'acme/run/aws')).files), ['main.tf', 'run*'])
  })

  it('looping and escaping links among tests, examples, documentation and hidden files are left out', async () => {
    const looping = [file('main.tf'), link('test/fixtures/module', '../..'), link('examples/self', 'self')]
    const all = wrapped([...looping, link('docs/logo.png', '/home/ann/logo.png'), link('.config', '../../shared')])
    assert.equal((await upload('acme/looping/aws', tgz(wrapped(looping)))).status, 201)
    assert.equal((await upload('acme/escaping/aws', zipped(all))).status, 201)
    for (const name of [offer(tgz(all)), 'acme/looping/aws', 'acme/escaping/aws'])
      assert.deepEqual((await installed('all', name)).files, { 'main.tf': 'main.tf' }, name)
  })

  for (const [what, entries, reason] of REFUSED)
    it(`a module with ${what} is refused with the reason, in a status whose body clients print`, async () => {
      const all = wrapped([file('main.tf'), ...entries])
      for (const reply of [await locate('all', offer(tgz(all))), await upload('acme/bad/aws', zipped(all))]) {
        assert.match(await reply.text(), reason)
        assert.ok(reply.status >= 400 && reply.status < 500)
      }
    })

  it('a subfolder has the path that it has at the origin, and keeps the files beside it', async () => {
    const entries = wrapped([file('shared/a.tf'), link('sub/a.tf', '../shared/a.tf')])
    const files = { 'shared/a.tf': 'shared/a.tf', 'sub/a.tf': 'shared/a.tf' }
    assert.deepEqual(await installed('far', offer(tgz(entries), 'git::NAME//sub?ref=v1')), { folder: 'sub', files })
    // Without Cairn, clients get the folder of an ordinary archive, too.
    assert.equal((await installed('far', offer(tgz(entries), 'NAME.tgz//*/sub'))).folder, 'top/sub')
  })

  it('nodes of earlier versions find the new archive and no folder, from the first file of the record and of the archive', async (t) => {
    for (const entries of [LINKED, [file('only/main.tf')]]) {
      const archive = await bodyOf(ann(`/repository/far/${offer(tgz(wrapped(entries)))}/1.0.0.tar.gz`))
      assert.equal(await topFolder(inMemory(archive), 'tar.gz', t.signal), '')
    }
    await upload('acme/first/aws', tgz(wrapped(LINKED)))
    const { files, meta } =
      (await fleet.ledger.state.version('scope-of-own', 'acme/first/aws', '1.0.0')) ?? assert.fail()
    assert.deepEqual(await unpacked(await bodyOf(ann(`/repository/own/${files[0]?.path}`))), RESOLVED)
    assert.doesNotMatch(meta, /folder/)
  })

  it('versions that were served before keep their folder, and get their links resolved or are refused', async () => {
    const files = Object.fromEntries(Object.entries(RESOLVED).map(([name, text]) => [`top/${name}`, text]))
    assert.deepEqual(await installed('all', await cachedEarlier('far', tgz(wrapped(LINKED)))), { folder: 'top', files })
    const manifest = {
      package: 'acme/early/aws',
      version: '1.0.0',
      files: [await stored('acme/early/aws/1.0.0.tar.gz', tgz(wrapped(LINKED)))],
      meta: '{"folder":"top"}',
      publishedAt: fleet.now(),
    }
    await fleet.ledger.commit({ scope: 'scope-of-own', by: 'test', steps: [{ kind: 'publish', manifest }] })
    assert.equal((await upload('acme/early/aws', tgz(wrapped(LINKED)))).status, 200)
    assert.deepEqual(await installed('own', 'acme/early/aws'), { folder: 'top', files })
    const circle = await cachedEarlier('far', tgz(wrapped([file('main.tf'), link('a', 'a')])))
    assert.match(await (await locate('far', circle)).text(), /circle/)
  })

  it('a mirror that follows changed files keeps the folder of a version that it has served', async () => {
    await fleet.repository('moving', 'terraform', { type: 'remote', upstream: upstream.registry.url, redeploy: true })
    const name = await cachedEarlier('moving', tgz(wrapped([file('main.tf', 'old')])))
    upstream.forge.answer(`/${name}/archive/v1.tar.gz`, bytes(tgz(wrapped([file('main.tf', 'new')]))))
    fleet.nowMs += 86_400_000
    assert.deepEqual(await installed('moving', name), { folder: 'top', files: { 'top/main.tf': 'new' } })
  })

  it('an upload keeps its bytes, and what was made from it shares its denies and its removal', async () => {
    const [name, body] = ['acme/kept/aws', tgz(LINKED)]
    const [path, packed] = [`${name}/1.0.0.tar.gz`, `${name}/1.0.0_packed.tar.gz`]
    await upload(name, body)
    assert.deepEqual(await bodyOf(ann(`/repository/own/${path}`)), body)
    assert.equal(imports.place?.({ path: packed }), undefined)
    await fleet.configure([
      grant('bob', 'own', { actions: ['read'] }),
      grant('bob', 'own', { path, effect: 'deny', actions: [], denied: ['read'] }),
    ])
    assert.equal(
      (await fleet.client('node', `Bearer ${await fleet.token('bob')}`)(`/repository/own/${packed}`)).status,
      403,
    )
    const bob = await fleet.gate.authenticate(`Bearer ${await fleet.token('bob')}`)
    const parts = { gate: fleet.gate, metadata: fleet.ledger.state, formats }
    const opened = fleet.primary.repository(parts.metadata.repository('own') ?? assert.fail(), bob)
    await assert.rejects(
      requireDownload(parts, bob, opened, packed),
      { kind: 'missing' },
      'REST does not send it either',
    )
    assert.equal((await ann(`/repository/own/${path}`, { method: 'DELETE' })).status, 204)
    assert.equal((await ann(`/repository/own/${packed}`)).status, 404)
    assert.equal((await upload(name, body)).status, 201)
  })

  it("the checksum in a module's address is compared with the download, and is not sent to its server", async () => {
    const archive = tgz(LINKED)
    for (const sum of [`sha256:${sha256(archive)}`, createHash('md5').update(archive).digest('hex').toUpperCase()])
      assert.deepEqual((await installed('far', offer(archive, `NAME.tgz?checksum=${sum}`))).files, RESOLVED)
    for (const sum of [`sha256:${sha256('other')}`, `sha1:${sha256(archive)}`, 'file:./SUMS'])
      assert.match(await (await locate('far', offer(archive, `NAME.tgz?checksum=${sum}`))).text(), /sha256|checksum/i)
    assert.ok(!upstream.forge.asked.some(({ path }) => path.includes('checksum')))
  })

  it("a module is refused if the forge's archive may lack files that a clone has", async () => {
    const withFile = (name: string, text: string) => tgz(wrapped([file('main.tf'), file(name, text)]))
    for (const [name, text] of [
      ['.gitattributes', '* text=auto\r\ndatabase.tf export-ignore\r\n'],
      ['modules/a/.gitattributes', '/policies export-ignore'],
      ['.gitattributes', 'examples/*.tf export-ignore'],
      ['.gitattributes', 'version.txt export-subst'],
      ['lambda.zip', `version https://git-lfs.example/spec/v1\noid sha256:${sha256('code')}\nsize 4\n`],
      ['.gitmodules', '[submodule "a"]\n\tpath = modules/a\n'],
    ] as const)
      for (const module of [offer(withFile(name, text)), await cachedEarlier('far', withFile(name, text))])
        assert.match(await (await locate('far', module)).text(), /differs from a clone/, text)
    const harmless =
      '# a.tf export-ignore\n/.github export-ignore\ntests/ export-ignore\n*.md export-ignore\nb -export-ignore'
    assert.equal((await locate('far', offer(withFile('.gitattributes', harmless)))).status, 200)
  })

  for (const access of ['filtering Git', 'Git', 'loose objects', 'raw files'] as const)
    it(`a module whose .gitattributes excludes itself and needed files is refused, at a forge with ${access}`, async (t) => {
      const forge = await GitForge.open(t, access)
      const answer = async (files: Record<string, string>) => {
        const source = await forge.commit({ ...ALIKE_FOLDERS, 'main.tf': 'a', 'sub/b.tf': '$Format:%H$', ...files })
        return (await locate('far', offer(Buffer.alloc(0), source))).text()
      }
      const hidden = (rule: string) => `.gitattributes export-ignore\n${rule}\n`
      assert.match(await answer({ '.gitattributes': hidden('sub export-ignore') }), /from a clone.*sub/)
      assert.match(await answer({ 'sub/.gitattributes': hidden('b.tf export-subst') }), /from a clone.*sub\/b\.tf/)
      const harmless = { '.gitattributes': hidden('/examples export-ignore'), 'examples/a/main.tf': 'a' }
      assert.match(await answer(harmless), /"location"/)
    })

  it('a module is made from its commit if the Git server has no archives, unless a clone would convert its files', async (t) => {
    const forge = await GitForge.open(t, 'Git alone')
    const offered = async (files: Record<string, string>, more = '') =>
      offer(Buffer.alloc(0), (await forge.commit(files)) + more)
    const files = { '.gitattributes': 'sub export-ignore\n', 'main.tf': 'a', 'sub/b.tf': 'b' }
    assert.deepEqual(await installed('far', await offered(files, '//sub')), { folder: 'sub', files })
    const converted = await offered({ '.gitattributes': '*.ps1 text eol=crlf\n', 'main.tf': 'a' })
    assert.match(await (await locate('far', converted)).text(), /sent no archive.*eol=crlf/)
    assert.match(await (await locate('far', await offered(files, '?ref=gone'))).text(), /answered 404/)
  })

  it('a module is refused if the forge fails at Git and has no raw files either', async (t) => {
    const source = await (await GitForge.open(t, 'broken Git')).commit({ 'main.tf': 'a' })
    assert.match(await (await locate('far', offer(Buffer.alloc(0), source))).text(), /neither by Git nor by raw files/)
  })
})
