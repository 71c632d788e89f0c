/** When the metadata of a local repository announces a version that is deployed file by file. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { maven } from '../../../formats/maven.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { pom } from './jar.js'

const [FIRST, SECOND] = ['20260101.000000-1', '20260102.000000-2']

/** The release 1 and the first build of 9-SNAPSHOT are complete. */
async function deployed(t: TestContext) {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const record = await fleet.repository('libs', 'maven')
  const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  const put = async (path: string, body = path) =>
    assert.equal((await ann(`/repository/libs/g/a/${path}`, { method: 'PUT', body })).status, 201, path)
  const get = async (path: string) => (await ann(`/repository/libs/g/a/${path}`)).text()
  const listed = async (element: string, folder = '') =>
    [...(await get(`${folder}maven-metadata.xml`)).matchAll(RegExp(`<${element}>(.*?)<`, 'g'))].map(([, text]) => text)
  await put('1/a-1.pom', pom('g', 'a', '1'))
  await put('1/a-1.jar')
  await put(`9-SNAPSHOT/a-9-${FIRST}.pom`, pom('g', 'a', '9-SNAPSHOT'))
  await put(`9-SNAPSHOT/a-9-${FIRST}.jar`, 'first')
  const upkeep = () => maven.upkeep?.(fleet.primary.repository(record, fleet.gate.anonymous), fleet.gate.anonymous)
  return { fleet, put, get, listed, upkeep }
}

describe('Maven metadata during a deploy', () => {
  for (const [packaging, extension] of [
    ['jar', 'jar'],
    ['bundle', 'jar'],
    ['distribution', 'tar.gz'],
  ])
    it(`a release with the packaging ${packaging} becomes the newest when its main file has arrived, not its POM`, async (t) => {
      const { put, listed } = await deployed(t)
      await put('2/a-2.pom', pom('g', 'a', '2', `<packaging>${packaging}</packaging>`))
      for (const rest of ['.pom.asc', '.module', '-sources.jar', `.${extension}.asc`]) await put(`2/a-2${rest}`)
      assert.deepEqual([await listed('release'), await listed('version')], [['1'], ['1', '2', '9-SNAPSHOT']])
      await put(`2/a-2.${extension}`)
      assert.deepEqual(await listed('release'), ['2'])
    })

  it('a snapshot build is announced when its jar has arrived, not its POM', async (t) => {
    const { put, get, listed } = await deployed(t)
    await put(`9-SNAPSHOT/a-9-${SECOND}.pom`, pom('g', 'a', '9-SNAPSHOT', '<name>second</name>'))
    assert.deepEqual(await listed('buildNumber', '9-SNAPSHOT/'), ['1'])
    assert.deepEqual(await listed('value', '9-SNAPSHOT/'), [`9-${FIRST}`, `9-${FIRST}`])
    assert.doesNotMatch(await get('9-SNAPSHOT/a-9-SNAPSHOT.pom'), /second/)
    await put(`9-SNAPSHOT/a-9-${SECOND}.jar`)
    assert.deepEqual(await listed('buildNumber', '9-SNAPSHOT/'), ['2'])
  })

  it("a release without a main file becomes the newest if it is only a POM, or when the client's metadata names it", async (t) => {
    const { put, listed } = await deployed(t)
    await put('2/a-2.pom', pom('g', 'a', '2', '<packaging>pom</packaging>'))
    await put('3/a-3.pom', pom('g', 'a', '3'))
    await put('3/a-3-linux.jar')
    assert.deepEqual(await listed('release'), ['2'])
    await put(
      'maven-metadata.xml',
      '<metadata><versioning><versions><version>3</version></versions></versioning></metadata>',
    )
    assert.deepEqual(await listed('release'), ['3'])
  })

  it('a changed POM that is sent alone and without a build is announced with the other files of the build before', async (t) => {
    const { fleet, put, get, listed, upkeep } = await deployed(t)
    const changed = (name: string) => pom('g', 'a', '9-SNAPSHOT', `<name>${name}</name>`)
    for (const rest of ['-sources.jar', '.pom.asc']) await put(`9-SNAPSHOT/a-9-${FIRST}${rest}`)
    let now = ''
    t.mock.method(fleet, 'now', () => now)
    for (const minute of ['10', '20']) {
      now = `2026-01-01T00:${minute}:00.000Z`
      await put('9-SNAPSHOT/a-9-SNAPSHOT.pom', changed(minute))
    }
    await upkeep()
    assert.deepEqual(await listed('buildNumber', '9-SNAPSHOT/'), ['1'])
    now = '2026-01-01T00:26:00.000Z'
    await upkeep()
    assert.deepEqual(await listed('buildNumber', '9-SNAPSHOT/'), ['3'])
    assert.match(await get('9-SNAPSHOT/a-9-20260101.002000-3-sources.jar'), /-1-sources\.jar$/)
    assert.doesNotMatch(await get('9-SNAPSHOT/a-9-20260101.002000-3.pom.asc'), /-1\.pom\.asc$/)
    assert.equal(await get('9-SNAPSHOT/a-9-SNAPSHOT.pom'), changed('20'))
    assert.equal(await get('9-SNAPSHOT/a-9-20260101.002000-3.jar'), 'first')
  })

  it('a release that gets neither a main file nor metadata becomes the newest after an hour', async (t) => {
    const { fleet, put, listed, upkeep } = await deployed(t)
    await put('2/a-2.pom', pom('g', 'a', '2'))
    await put('2/a-2-linux.jar')
    await put(`9-SNAPSHOT/a-9-${SECOND}.pom`, pom('g', 'a', '9-SNAPSHOT'))
    await upkeep()
    assert.deepEqual(await listed('release'), ['1'])
    t.mock.method(fleet, 'now', () => '2026-01-01T01:01:00.000Z')
    await upkeep()
    assert.deepEqual([await listed('release'), await listed('buildNumber', '9-SNAPSHOT/')], [['2'], ['1']])
  })
})
