/** Cases that the script does not cover: virtual repositories with several members, replaced files, limits, and access rights. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { maven } from '../../../formats/maven.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { overtakeNextCommit } from '../../support/overtake.js'
import { ORIGIN } from '../../support/request.js'
import { zip } from '../../support/zip-writer.js'
import { jar, pluginJar, pom } from './jar.js'

const at = (key: string, path: string): string => `${ORIGIN}/repository/${key}/${path}`

async function setting(): Promise<{ fleet: MemoryFleet; ann: Send; nobody: Send }> {
  const fleet = await MemoryFleet.open()
  for (const key of ['one', 'two']) await fleet.repository(key, 'maven')
  await fleet.repository('all', 'maven', { type: 'virtual', members: ['one', 'two'] })
  await fleet.repository('loose', 'maven', { redeploy: true })
  await fleet.repository('closed', 'maven', { public: false })
  const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  return { fleet, ann, nobody: fleet.client('primary') }
}

async function stores(send: Send, url: string, body: string | Uint8Array, status = 201): Promise<void> {
  const reply = await send(url, { method: 'PUT', body })
  assert.equal(reply.status, status, `${url}: ${await reply.text()}`)
}

async function text(send: Send, url: string): Promise<string> {
  const reply = await send(url)
  assert.equal(reply.status, 200, url)
  return reply.text()
}

const all = (metadata: string, element: string): string[] =>
  [...metadata.matchAll(new RegExp(`<${element}>(.*?)</${element}>`, 'g'))].map(([, found = '']) => found)

describe('a virtual Maven repository', () => {
  it('merges the metadata of its members at every level', async () => {
    const { ann } = await setting()
    for (const [key, version, build, plugin] of [
      ['one', '1.0', '20260101.000000-1', 'red'],
      ['two', '2.0', '20260202.000000-2', 'blue'],
    ] as const) {
      await stores(ann, at(key, `g/a/${version}/a-${version}.pom`), pom('g', 'a', version))
      await stores(ann, at(key, `g/a/3-SNAPSHOT/a-3-${build}.pom`), pom('g', 'a', '3-SNAPSHOT'))
      await stores(ann, at(key, `g/a/3-SNAPSHOT/a-3-${build}.jar`), key)
      const [artifact, packaging] = [`${plugin}-maven-plugin`, '<packaging>maven-plugin</packaging>']
      await stores(ann, at(key, `g/p/${artifact}/1.0/${artifact}-1.0.jar`), pluginJar('g.p', artifact, plugin))
      await stores(ann, at(key, `g/p/${artifact}/1.0/${artifact}-1.0.pom`), pom('g.p', artifact, '1.0', packaging))
    }
    const artifact = await text(ann, at('all', 'g/a/maven-metadata.xml'))
    assert.deepEqual(all(artifact, 'version'), ['1.0', '2.0', '3-SNAPSHOT'])
    assert.deepEqual(all(artifact, 'release'), ['2.0'])
    const snapshot = await text(ann, at('all', 'g/a/3-SNAPSHOT/maven-metadata.xml'))
    assert.deepEqual(all(snapshot, 'timestamp'), ['20260202.000000'])
    assert.deepEqual(all(await text(ann, at('all', 'g/p/maven-metadata.xml')), 'prefix'), ['blue', 'red'])
    assert.equal(await text(ann, at('all', 'g/a/3-SNAPSHOT/a-3-SNAPSHOT.jar')), 'two')
    await stores(ann, at('one', 'g/a/1.1/a-1.1.pom'), pom('g', 'a', '1.1'))
    const after = await text(ann, at('all', 'g/a/maven-metadata.xml'))
    assert.deepEqual(all(after, 'version'), ['1.0', '1.1', '2.0', '3-SNAPSHOT'])
  })

  it('refuses deploys', async () => {
    const { ann } = await setting()
    await stores(ann, at('all', 'g/a/1.0/a-1.0.jar'), 'x', 405)
  })
})

describe('a hosted Maven repository', () => {
  it('keeps all files that arrive at the same time, even where files may be replaced', async () => {
    const { ann } = await setting()
    const rests = ['.pom', '.jar', ...Array.from({ length: 10 }, (_, i) => `-c${i}.jar`)]
    const body = (rest: string, content: string) => (rest === '.pom' ? pom('g', 'a', '1.0') : content)
    await Promise.all(rests.map((rest) => stores(ann, at('loose', `g/a/1.0/a-1.0${rest}`), body(rest, 'first'))))
    await stores(ann, at('loose', 'g/a/1.0/a-1.0.jar'), 'second')
    for (const rest of rests.slice(2)) assert.equal(await text(ann, at('loose', `g/a/1.0/a-1.0${rest}`)), 'first')
    assert.equal(await text(ann, at('loose', 'g/a/1.0/a-1.0.jar')), 'second')
  })

  describe('the prefix of a plugin', () => {
    const groups = at('one', 'g/maven-metadata.xml')
    const path = (version: string) => `g/x-maven-plugin/${version}/x-maven-plugin-${version}`
    const deploy = async (ann: Send, version: string) => {
      await stores(ann, at('one', `${path(version)}.jar`), pluginJar('g', 'x-maven-plugin', 'x', version))
      const body = pom('g', 'x-maven-plugin', version, '<packaging>maven-plugin</packaging>')
      await stores(ann, at('one', `${path(version)}.pom`), body)
    }
    const remove = async (ann: Send, version: string) => {
      const reply = await ann(at('one', `g/x-maven-plugin/${version}`), { method: 'DELETE' })
      assert.equal(reply.status, 204)
    }

    it('is read from a jar whose folders have the mode 0177777, like those of maven-jar-plugin 2.4', async () => {
      const { ann } = await setting()
      const old = zip([
        { name: 'META-INF/maven/g/', mode: 0o177777 },
        { name: 'META-INF/maven/plugin.xml', content: '<plugin><goalPrefix>old</goalPrefix></plugin>' },
      ])
      await stores(ann, at('one', `${path('1')}.jar`), old)
      const body = pom('g', 'x-maven-plugin', '1', '<packaging>maven-plugin</packaging>')
      await stores(ann, at('one', `${path('1')}.pom`), body)
      assert.deepEqual(all(await text(ann, groups), 'prefix'), ['old'])
    })

    it('is forgotten with the last version, and learned again', async () => {
      const { ann } = await setting()
      for (const version of ['1', '2']) await deploy(ann, version)
      await remove(ann, '1')
      assert.deepEqual(all(await text(ann, groups), 'prefix'), ['x'])
      await remove(ann, '2/')
      assert.equal((await ann(groups)).status, 404)
      await deploy(ann, '3')
      assert.deepEqual(all(await text(ann, groups), 'prefix'), ['x'])
    })

    it('stays when a version is deployed while the only other one is removed', async () => {
      const { fleet, ann } = await setting()
      await deploy(ann, '1')
      overtakeNextCommit(fleet.ledger, () => deploy(ann, '2'))
      await remove(ann, '1')
      assert.deepEqual(all(await text(ann, groups), 'prefix'), ['x'])
    })

    it('is forgotten when the last two versions are removed at the same time', async () => {
      const { fleet, ann } = await setting()
      for (const version of ['1', '2']) await deploy(ann, version)
      overtakeNextCommit(fleet.ledger, () => remove(ann, '2'))
      await remove(ann, '1')
      assert.equal((await ann(groups)).status, 404)
    })

    it('goes and comes back with a version that REST removes and restores', async () => {
      const { fleet, ann } = await setting()
      await deploy(ann, '1')
      const record = fleet.ledger.state.repository('one')
      assert.ok(record)
      const repository = fleet.primary.repository(record, fleet.gate.anonymous)
      const file = await repository.file(`${path('1')}.pom`)
      assert.ok(file)
      const { package: name, version } = file
      const commit = (steps: Step[] = [], kind: 'remove' | 'restore') =>
        fleet.ledger.commit({ scope: record.scope, steps: [...steps, { kind, package: name, version }], by: 'test' })
      await commit(await maven.removedWith?.(repository, file), 'remove')
      assert.equal((await ann(groups)).status, 404)
      await commit(await maven.restoredWith?.(repository, file), 'restore')
      assert.deepEqual(all(await text(ann, groups), 'prefix'), ['x'])
    })
  })

  it('removes all builds of a snapshot with its folder', async () => {
    const { ann } = await setting()
    for (const number of [1, 2])
      await stores(
        ann,
        at('one', `g/a/1-SNAPSHOT/a-1-20260101.00000${number}-${number}.pom`),
        pom('g', 'a', '1-SNAPSHOT'),
      )
    assert.equal((await ann(at('one', 'g/a/1-SNAPSHOT'), { method: 'DELETE' })).status, 204)
    assert.equal((await ann(at('one', 'g/a/1-SNAPSHOT/maven-metadata.xml'))).status, 404)
    assert.equal((await ann(at('one', 'g/a/maven-metadata.xml'))).status, 404)
  })

  it('removes only the file that a delete names, and stops listing a version without its POM', async () => {
    const { ann } = await setting()
    const path = (rest: string) => at('one', `g/a/1.0/a-1.0${rest}`)
    const suffixes = ['.pom', '.jar', '-sources.jar']
    const statuses = () => Promise.all(suffixes.map(async (rest) => (await ann(path(rest))).status))
    const isListed = async () => (await ann(at('one', 'g/a/maven-metadata.xml'))).ok
    for (const rest of suffixes) await stores(ann, path(rest), pom('g', 'a', '1.0'))
    assert.equal((await ann(path('-sources.jar'), { method: 'DELETE' })).status, 204)
    assert.deepEqual([await statuses(), await isListed()], [[200, 200, 404], true])
    assert.equal((await ann(path('.pom'), { method: 'DELETE' })).status, 204)
    assert.deepEqual([await statuses(), await isListed()], [[404, 200, 404], false])
    await stores(ann, path('-sources.jar'), 'other sources', 409)
    await stores(ann, path('.pom'), pom('g', 'a', '1.0'))
    assert.equal(await isListed(), true)
  })

  it('a locked version needs the BOMs that its parent imports, and one with an unknown version counts as missing', async () => {
    const { fleet, ann } = await setting()
    const imports = (...boms: [artifact: string, version: string][]) =>
      `<dependencyManagement><dependencies>${boms.map(([artifact, version]) => `<dependency><groupId>g</groupId><artifactId>${artifact}</artifactId><version>${version}</version><type>pom</type><scope>import</scope></dependency>`).join('')}</dependencies></dependencyManagement>`
    const placeholder = (name: string) => `\${${name}}`
    const parent = '<parent><groupId>g</groupId><artifactId>parent</artifactId><version>1</version></parent>'
    for (const [artifact, more] of Object.entries({
      parent: imports(['bom', placeholder('bom.version')]),
      bom: imports(['inner', '1'], ['bom', '1'], ['odd', placeholder('unset')]),
      app: `${parent}<properties><bom.version>1</bom.version></properties>`,
    }))
      await stores(ann, at('one', `g/${artifact}/1/${artifact}-1.pom`), pom('g', artifact, '1', more))
    const record = fleet.ledger.state.repository('one') ?? assert.fail()
    const repository = fleet.primary.repository(record, fleet.gate.anonymous)
    const needed = (await maven.lock?.find(repository, { package: 'g:app', version: '1', files: [] })) ?? []
    assert.deepEqual(needed.map(({ path }) => path?.split('/').at(-1) ?? 'missing').sort(), [
      'app-1.jar',
      'app-1.pom',
      'bom-1.pom',
      'inner-1.pom',
      'missing',
      'parent-1.pom',
    ])
  })

  it('accepts a deleted release again with the same files and new signatures', async () => {
    const { ann } = await setting()
    const path = (rest: string) => at('one', `g/a/1.0/a-1.0${rest}`)
    const deploy = async (signature: string) => {
      for (const [rest, body] of [
        ['.jar', 'the jar'],
        ['.jar.asc', signature],
        ['.pom', pom('g', 'a', '1.0')],
        ['.pom.asc', signature],
      ] as const)
        await stores(ann, path(rest), body)
    }
    await deploy('signed on Monday')
    assert.equal((await ann(at('one', 'g/a/1.0/'), { method: 'DELETE' })).status, 204)
    await stores(ann, path('.jar'), 'another jar', 409)
    await deploy('signed on Tuesday')
    assert.equal(await text(ann, path('.pom.asc')), 'signed on Tuesday')
    assert.deepEqual(all(await text(ann, at('one', 'g/a/maven-metadata.xml')), 'version'), ['1.0'])
    await stores(ann, path('.pom.asc'), 'signed on Wednesday', 409)
  })

  it('lists versions without a POM once the client has sent its metadata', async () => {
    const { ann } = await setting()
    const folder = at('one', 'g/a/1-SNAPSHOT')
    const build = (number: number, rest: string) => `1-20260101.00000${number}-${number}${rest}`
    const end = (...values: string[]) => {
      const rows = values.map((value) => `<snapshotVersion><value>${value}</value></snapshotVersion>`).join('')
      const versioning = `<snapshotVersions>${rows}</snapshotVersions>`
      return stores(ann, `${folder}/maven-metadata.xml`, `<metadata><versioning>${versioning}</versioning></metadata>`)
    }
    const shown = async () => all(await text(ann, `${folder}/maven-metadata.xml`), 'value')
    await stores(ann, `${folder}/a-${build(1, '.pom')}`, pom('g', 'a', '1-SNAPSHOT'))
    await stores(ann, `${folder}/a-${build(2, '-linux.jar')}`, 'linux')
    await stores(ann, `${folder}/a-${build(3, '-windows.jar')}`, 'windows')
    assert.deepEqual(await shown(), [build(1, '')])
    await end(build(1, ''), build(3, ''))
    assert.deepEqual(await shown(), [build(3, ''), build(1, '')])
    await end(build(2, ''))
    assert.deepEqual(await shown(), [build(3, ''), build(2, ''), build(1, '')])
    assert.equal(await text(ann, `${folder}/a-1-SNAPSHOT-linux.jar`), 'linux')
    // Gradle looks for the POM in the build that the metadata names as the newest.
    assert.deepEqual(all(await text(ann, `${folder}/maven-metadata.xml`), 'buildNumber'), ['1'])
    await stores(ann, at('one', 'g/b/1.0/b-1.0.zip'), 'a release without a POM')
    const versions = '<metadata><versioning><versions><version>1.0</version></versions></versioning></metadata>'
    await stores(ann, at('one', 'g/b/maven-metadata.xml'), versions)
    assert.deepEqual(all(await text(ann, at('one', 'g/b/maven-metadata.xml')), 'release'), ['1.0'])
  })

  it('refuses a POM, a checksum and metadata beyond their limits', async () => {
    const { ann } = await setting()
    const long = ' '.repeat(5 * 1024 * 1024)
    await stores(ann, at('one', 'g/a/1.0/a-1.0.pom'), pom('g', 'a', '1.0') + long, 413)
    await stores(ann, at('one', 'g/a/1.0/a-1.0.jar'), jar([]))
    await stores(ann, at('one', 'g/a/1.0/a-1.0.jar.sha1'), long, 413)
    await stores(ann, at('one', 'g/a/maven-metadata.xml'), long.repeat(4), 413)
  })

  it('asks for Basic credentials when it is private, for metadata as well', async () => {
    const { ann, nobody } = await setting()
    await stores(ann, at('closed', 'g/a/1.0/a-1.0.pom'), pom('g', 'a', '1.0'))
    for (const path of ['g/a/1.0/a-1.0.pom', 'g/a/maven-metadata.xml', 'g/none/maven-metadata.xml']) {
      const reply = await nobody(at('closed', path))
      assert.equal(reply.status, 401)
      assert.match(reply.headers.get('www-authenticate') ?? '', /^Basic realm="/)
    }
    assert.deepEqual(all(await text(ann, at('closed', 'g/a/maven-metadata.xml')), 'release'), ['1.0'])
  })
})
