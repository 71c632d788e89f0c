import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { documentPathOf, filePathOf } from '../../bench/company/formats/makers.js'
import { sentEntry } from '../../bench/company/formats/npm.js'
import { IMAGE_MANIFEST } from '../../bench/company/formats/oci.js'
import { fleetSteps, mayRead, repositorySteps, scopeOf, tokenText } from '../../bench/company/people.js'
import { history, type PlannedPackage, planCompany, sizesAt, versionName } from '../../bench/company/plan.js'
import { writeInto } from '../../bench/company/writer.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const plan = planCompany({ ...sizesAt(0), versions: 200, largestPackage: 3, largestImage: 3 })

describe('the plan of the company', () => {
  it('plans the promised numbers of versions and repositories, and a long tail', () => {
    const { packages, repositories, virtual, largestImage, largestPackage } = planCompany(sizesAt(1))
    const versionsOf = (format: string) =>
      packages.reduce((sum, { repository, versions }) => sum + (repository.format === format ? versions : 0), 0)
    assert.deepEqual(['npm', 'maven', 'pypi', 'oci'].map(versionsOf), [400_000, 300_000, 150_000, 150_000])
    assert.deepEqual([repositories.length, virtual.members.length], [5000, 50])
    assert.deepEqual([largestPackage.versions, largestImage.versions], [10_000, 20_000])
    assert.ok(packages.filter(({ versions }) => versions <= 10).length > packages.length / 2)
  })

  it('gives the same history each time', () => {
    assert.deepEqual([...history(planCompany(plan.sizes))], [...history(plan)])
  })
})

describe('the generated company', () => {
  let database: TestDatabase
  let fleet: TestFleet
  const samples = ['npm', 'maven', 'pypi', 'oci'].flatMap(
    (format) => plan.packages.findLast((one) => one.repository.format === format && one.versions >= 2) ?? [],
  )
  const twinOf = (one: PlannedPackage): PlannedPackage => ({
    ...one,
    repository: { ...one.repository, key: `${one.repository.key}-twin` },
  })

  before(async () => {
    database = await testDatabase()
    fleet = await testFleet({ primary: { databaseUrl: database.url } })
    await fleet.stopPrimary()
    await writeInto(
      `${fleet.dir}/primary`,
      async (writer) => {
        await writer.configure([
          ...fleetSteps(plan),
          ...samples.flatMap((one) => repositorySteps(twinOf(one).repository)),
        ])
        await writer.publish(history(plan))
      },
      database.url,
    )
    await fleet.startPrimary()
  })
  after(async () => {
    await fleet.close()
    await database.close()
  })

  /** Sends a request as the user who publishes the package, and returns the body of the reply. */
  async function send({ repository }: PlannedPackage, path: string, init: RequestInit = {}): Promise<Buffer> {
    const authorization = `Bearer ${tokenText(Number(repository.publisher.split('-')[1]))}`
    const reply = await fetch(fleet.primaryUrl + path, { ...init, headers: { ...init.headers, authorization } })
    const body = Buffer.from(await reply.arrayBuffer())
    assert.ok(reply.ok, `${path}: ${reply.status} ${body.toString('utf8', 0, 300)}`)
    return body
  }

  /** Downloads a generated version, and publishes it in the twin repository with the requests of its usual client. */
  async function republish(one: PlannedPackage, index: number): Promise<void> {
    const twin = twinOf(one)
    const version = versionName(index)
    const [from, to] = [filePathOf(one, index), filePathOf(twin, index)]
    const bytes = await send(one, from, { headers: { accept: `${IMAGE_MANIFEST}, */*` } })
    const put = (path: string, body: Buffer | string, type: string) =>
      send(twin, path, { method: 'PUT', body, headers: { 'content-type': type } })
    const { format, key } = twin.repository
    if (format === 'npm') {
      const document = {
        name: one.name,
        'dist-tags': { latest: version },
        versions: { [version]: sentEntry({ package: one, version, publishedAt: '' }) },
        _attachments: { [`${one.name}-${version}.tgz`]: { data: bytes.toString('base64'), length: bytes.length } },
      }
      await put(documentPathOf(twin), JSON.stringify(document), 'application/json')
    } else if (format === 'maven') {
      await put(to, bytes, 'application/java-archive')
      await put(to.replace(/jar$/, 'pom'), await send(one, from.replace(/jar$/, 'pom')), 'text/xml')
    } else if (format === 'pypi') {
      const body = new FormData()
      const sha256_digest = createHash('sha256').update(bytes).digest('hex')
      for (const [field, value] of Object.entries({ name: one.name, version, sha256_digest })) body.set(field, value)
      body.set('content', new Blob([bytes]), from.split('/').at(-1))
      await send(twin, `/repository/${key}/`, { method: 'POST', body })
    } else {
      const { config, layers } = JSON.parse(bytes.toString()) as Record<string, { digest: string }[]>
      for (const { digest } of [layers ?? [], config ?? []].flat()) {
        const body = await send(one, `/v2/${one.repository.key}/${one.name}/blobs/${digest}`)
        await send(twin, `/v2/${key}/${one.name}/blobs/uploads/?digest=${digest}`, { method: 'POST', body })
      }
      await put(to, bytes, IMAGE_MANIFEST)
    }
  }

  /** The log entries and the rows of a package, with its earlier rows, but without scopes, times and log numbers. */
  async function traces({ repository, name }: PlannedPackage): Promise<unknown[]> {
    const scope = scopeOf(repository.key)
    const { rows } = await database.pool.query<{ text: string }>(
      `select text from (
         select 0 as part, number, convert_from(body, 'UTF8') as text from log where scope = $1
         union all select 1, since, json_build_array(kind, name, sub, until is null, value::json)::text from record where scope = $1
       ) as traces order by part, number, text`,
      [scope],
    )
    const isOwn = new RegExp(`${name.split(':').at(-1)}\\b`)
    return rows
      .map(({ text }) => text.replaceAll(scope, '').replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, ''))
      .map((text) => JSON.parse(text.replace(/"(first|last|number)":\d+/g, '"$1":0')) as Record<string, unknown>)
      .filter((one) => isOwn.test(JSON.stringify(Array.isArray(one) ? one[1] : (one.package ?? one.manifest))))
  }

  for (const one of samples)
    it(`holds the same log entries and rows for ${one.repository.format} as publishing over HTTP leaves`, async () => {
      for (let index = 0; index < one.versions; index++) await republish(one, index)
      const generated = await traces(one)
      assert.ok(generated.length > 2 * one.versions)
      assert.deepEqual(generated, await traces(twinOf(one)))
    })

  it('lets a user read exactly the repositories that the plan says', async () => {
    const headers = { authorization: `Bearer ${tokenText(1)}` }
    const outcomes = new Set<boolean>()
    for (const one of plan.packages) {
      const reply = await fetch(fleet.primaryUrl + documentPathOf(one), { headers })
      await reply.arrayBuffer()
      assert.equal(reply.ok, mayRead(plan, 1, one.repository), documentPathOf(one))
      outcomes.add(reply.ok)
    }
    assert.equal(outcomes.size, 2)
  })
})
