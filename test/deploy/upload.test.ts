/** `cairn upload` at a real primary. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { Client, type RawRequest } from '../../deploy/client.js'
import { uploadFile } from '../../deploy/transfer/upload.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { signIn, type TestFleet, testFleet } from '../support/fleet.js'
import { zip } from '../support/zip-writer.js'
import { cairn, type Said } from './scripted.js'

/** A connection that breaks after each request that changes something, before the reply has arrived. A repeated request is answered. */
class BreakingClient extends Client {
  readonly lost = new Set<string>()

  override async raw(method: string, path: string, request?: RawRequest): Promise<Response> {
    const reply = await super.raw(method, path, request)
    const key = `${method} ${path}`
    if (method === 'GET' || this.lost.has(key)) return reply
    this.lost.add(key)
    await reply.arrayBuffer()
    throw new RegistryError('unavailable', 'The connection was lost')
  }
}

describe('cairn upload', () => {
  let fleet: TestFleet
  let token: string
  const run = (...args: string[]): Promise<Said> =>
    cairn(args, { folder: fleet.dir, environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: token } })
  const published = async (path: string) =>
    Buffer.from(await (await fetch(`${fleet.primaryUrl}/repository/${path}`)).arrayBuffer())

  before(async () => {
    fleet = await testFleet({ nodes: 0 })
    for (const [key, format] of [
      ['files', 'generic'],
      ['jars', 'maven'],
    ])
      await fleet.api('POST', '/api/v1/repositories', { key, format, repo_type: 'local', is_public: true })
    token = (await signIn(fleet.primaryUrl)).replace('Bearer ', '')
  })
  after(() => fleet.close())

  it('a POM tells the coordinates of the jar that is named before it', async () => {
    const jar = zip([{ name: 'A.class', content: 'a' }])
    await writeFile(join(fleet.dir, 'lib-1.0.jar'), jar)
    await writeFile(
      join(fleet.dir, 'lib-1.0.pom'),
      '<project><modelVersion>4.0.0</modelVersion><groupId>org.example</groupId><artifactId>lib</artifactId><version>1.0</version></project>',
    )
    const { code, out, err } = await run('upload', 'jars', 'lib-1.0.jar', 'lib-1.0.pom')
    assert.deepEqual([code, err], [0, ''])
    assert.equal(out, 'Published org.example:lib 1.0\n'.repeat(2))
    assert.deepEqual(await published('jars/org/example/lib/1.0/lib-1.0.jar'), jar)
  })

  it('says that a quarantined version waits for a review', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'wary', format: 'generic', quarantine_new_versions: true })
    await writeFile(join(fleet.dir, 'new.txt'), 'new')
    const { code, out } = await run('upload', 'wary', 'new.txt')
    assert.equal(code, 0)
    assert.match(
      out,
      /^Published new\.txt.*\nNobody can download it until it has been reviewed\. .* is quarantined in wary: /,
    )
  })

  it('fields tell what the file does not, and unknown ones are wrong usage', async () => {
    await writeFile(join(fleet.dir, 'a.txt'), 'hello')
    const { code, out } = await run('upload', 'files', 'a.txt', '--field', 'path=docs/2026/', '--json')
    assert.equal(code, 0)
    assert.deepEqual(JSON.parse(out), [{ file: 'a.txt', published: [{ package: 'docs/2026/a.txt', version: '' }] }])
    assert.equal(String(await published('files/docs/2026/a.txt')), 'hello')
    const wrong = await run('upload', 'files', 'a.txt', '--field', 'folder=docs/')
    assert.deepEqual([wrong.code, wrong.err], [2, 'cairn: There is no field "folder" here; there is path\n'])
  })

  it('publishes nothing if one of the files is missing', async () => {
    await writeFile(join(fleet.dir, 'b.txt'), 'hello')
    assert.equal((await run('upload', 'files', 'b.txt', 'nothing.txt')).code, 3)
    assert.equal((await fetch(`${fleet.primaryUrl}/repository/files/b.txt`)).status, 404)
  })

  it('names the file that is refused, with the reason', async () => {
    await writeFile(join(fleet.dir, 'c.txt'), 'hello')
    const { code, out, err } = await run('upload', 'jars', 'lib-1.0.pom', 'c.txt')
    assert.equal(code, 1)
    assert.match(err, /^cairn: c\.txt: "c\.txt" cannot be published here: file names end with \.pom, /)
    assert.equal(out, '', 'nothing was published before it')
  })

  it('continues where it was after every lost reply', async () => {
    const bytes = randomBytes(2500)
    const path = join(fleet.dir, 'large.bin')
    await writeFile(path, bytes)
    const client = new BreakingClient({ url: fleet.primaryUrl, token })
    const seen: number[] = []
    const options = { partBytes: 1000, retryMs: [0], at: (done: number) => seen.push(done) }
    const { published: versions } = await uploadFile(client, 'files', path, {}, options)
    assert.deepEqual(versions, [{ package: 'large.bin', version: '' }])
    assert.deepEqual(seen, [1000, 2000, 2500])
    assert.equal(client.lost.size, 5, 'one reply each to begin, to add three parts and to publish')
    assert.deepEqual(await published('files/large.bin'), bytes)
  })
})
