/**
 * The real Maven, old and new: each version deploys releases and snapshots to the primary, and resolves them from a node into an empty
 * local repository. One version does everything else, too. Maven's own plugins come from a folder that `.ci/install` fills.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { jar, pluginJar, pom } from '../formats/maven/jar.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { missing, newHome, type Ran } from './client.js'
import { cutOff } from './nodes.js'
import { MAVENS, ResidentMaven } from './resident-maven.js'

const PLUGINS = join(packageRoot(), '.build', 'clients', 'maven-plugins')
const DEPLOY = 'org.apache.maven.plugins:maven-deploy-plugin:3.1.4:deploy-file'
const COPY = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy'
const GROUP = 'test.cairn'
/** The label of the version that runs all tests. */
const THOROUGH = 'mvn-3.9'
/** Maven 3.9 waits as long as the Retry-After of a 503 says, which is a minute when the primary is away, unless that exceeds this limit. */
const IMPATIENT = '-Daether.connector.http.retryHandler.intervalMax=1000'

for (const [label, client] of MAVENS) {
  // Maven without its plugins counts as not installed.
  const only = missing(existsSync(PLUGINS) ? client : { ...client, command: undefined })
  describe(client.name, only, () => {
    let fleet: TestFleet
    let maven: ResidentMaven
    let token: string
    let deployer: string
    let reader: string
    const group = `${GROUP}.${label.replaceAll(/\W/g, '')}`
    const at = (side: 'primary' | 0 | 1, key = 'jars') =>
      `${side === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[side]}/repository/${key}`
    const path = (version: string) => `${group.replaceAll('.', '/')}/app/${version}`
    const text = async (url: string) => (await fetch(url)).text()
    const target = (url: string) => [`-Durl=${url}`, '-DrepositoryId=cairn']

    before(async () => {
      fleet = await testFleet({ nodes: 2 })
      maven = new ResidentMaven(client, fleet.dir)
      token = fleet.admin.replace('Bearer ', '')
      deployer = await newHome(fleet.dir)
      reader = await newHome(fleet.dir)
      for (const home of [deployer, reader]) await cp(PLUGINS, join(home, 'repository'), { recursive: true })
      await writeSettings(deployer, { from: at('primary'), token })
      for (const [key, is_public] of [
        ['jars', true],
        ['closed', false],
        ['more', true],
      ] as const)
        await repository({ key, is_public, repo_type: 'local' })
      await repository({ key: 'all', is_public: true, repo_type: 'virtual' })
      for (const member_key of ['more', 'jars'])
        await fleet.api('POST', '/api/v1/repositories/all/members', { member_key })
    })
    after(async () => {
      await maven.close()
      await fleet.close()
    })

    it('deploys a release with its sources, and resolves it from a node', only, async () => {
      await deploys({ version: '1.0', content: 'first' })
      assert.ok((await copied('1.0', at(0))).equals(jarOf('first')))
      assert.match(await text(`${at(0)}/${path('')}maven-metadata.xml`), /<release>1\.0<\/release>/)
      assert.ok((await copied('1.0:jar:sources', at(0), 'app-1.0-sources.jar')).equals(jarOf('sources of first')))
    })

    it('deploys snapshots, and updates to the newest build', only, async () => {
      const home = await emptyHome(at(1))
      for (const content of ['early', 'late']) {
        await deploys({ version: '2.0-SNAPSHOT', content })
        const newest = await fetch(`${at(1)}/${path('2.0-SNAPSHOT')}/app-2.0-SNAPSHOT.jar`)
        assert.deepEqual(Buffer.from(await newest.arrayBuffer()), jarOf(content))
        const got = await copied('2.0-SNAPSHOT', at(1), undefined, home)
        assert.ok(got.equals(jarOf(content)), content)
      }
      const metadata = await text(`${at(1)}/${path('2.0-SNAPSHOT')}/maven-metadata.xml`)
      assert.match(metadata, /<buildNumber>2<\/buildNumber>/)
    })

    if (label !== THOROUGH) return

    it('shows that a release exists, and the release keeps its bytes', only, async () => {
      const { code, output } = await deploy({ version: '1.0', content: 'other' })
      assert.notEqual(code, 0)
      assert.match(output, /409/)
      assert.ok((await copied('1.0', at('primary'))).equals(jarOf('first')))
    })

    it('deploys the same files again', only, () => deploys({ version: '1.0', content: 'first' }))

    it('finds the newest release in the metadata', only, async () => {
      await deploys({ version: '1.10', content: 'tenth' })
      await deploys({ version: '1.9', content: 'ninth' })
      assert.ok((await copied('RELEASE', at(0), 'app-1.10.jar')).equals(jarOf('tenth')))
    })

    it('deploys through a node', only, async () => {
      await deploys({ version: '3.0', content: 'by the node' }, at(0))
      assert.ok((await copied('3.0', at(0))).equals(jarOf('by the node')))
    })

    it('reads a private repository only with the credentials in its settings', only, async () => {
      await deploys({ version: '1.0', content: 'secret' }, at('primary', 'closed'))
      const { code, output } = await copy('1.0', await emptyHome(at(0, 'closed'), { hasToken: false }))
      assert.notEqual(code, 0)
      assert.match(output, /401|authenti|not authorized|could not find/i)
      assert.ok((await copied('1.0', at(0, 'closed'))).equals(jarOf('secret')))
    })

    it('uses a virtual repository like any other', only, async () => {
      await deploys({ version: '4.0', content: 'elsewhere' }, at('primary', 'more'))
      assert.ok((await copied('RELEASE', at(1, 'all'), 'app-4.0.jar')).equals(jarOf('elsewhere')))
      assert.ok((await copied('1.9', at(1, 'all'))).equals(jarOf('ninth')))
    })

    it('finds a plugin by its prefix', only, async () => {
      const artifact = 'hail-maven-plugin'
      const folder = await project({
        'plugin.jar': pluginJar(group, artifact, 'hail'),
        'plugin.xml': pom(group, artifact, '1.0', '<packaging>maven-plugin</packaging>'),
      })
      const files = ['-Dfile=plugin.jar', '-DpomFile=plugin.xml']
      await succeeds([DEPLOY, ...files, ...target(at('primary'))], folder, deployer)
      await fleet.settled()
      const { output } = await mvn(['hail:nothing'], folder, await emptyHome(at(0)))
      assert.match(output, new RegExp(`Could not find goal 'nothing' in plugin ${group}:${artifact}:1\\.0`))
    })

    it('resolves from a node with the primary stopped', only, async () => {
      await cutOff(fleet)
      assert.ok((await copied('1.10', at(1))).equals(jarOf('tenth')))
      assert.ok((await copied('2.0-SNAPSHOT', at(1))).equals(jarOf('late')))
      const { code, output } = await deploy({ version: '9.0', content: 'later' }, at(1))
      assert.notEqual(code, 0)
      assert.match(output, /503/)
    })

    async function repository(draft: { key: string; is_public: boolean; repo_type: string }): Promise<void> {
      await fleet.api('POST', '/api/v1/repositories', { ...draft, name: draft.key, format: 'maven' })
    }

    async function deploy({ version, content }: Draft, url = at('primary')): Promise<Ran> {
      const folder = await project({
        'app.jar': jarOf(content),
        'sources.jar': jarOf(`sources of ${content}`),
        'app.xml': pom(group, 'app', version),
      })
      const files = ['-Dfile=app.jar', '-DpomFile=app.xml', '-Dsources=sources.jar']
      return mvn([DEPLOY, ...files, ...target(url)], folder, deployer)
    }

    async function deploys(draft: Draft, url?: string): Promise<void> {
      const { code, output } = await deploy(draft, url)
      assert.equal(code, 0, output)
      await fleet.settled()
    }

    async function copy(version: string, home: string): Promise<Ran & { folder: string }> {
      const folder = await project({})
      const args = [COPY, `-Dartifact=${group}:app:${version}`, '-DoutputDirectory=out', '-Dmdep.useBaseVersion=true']
      return { ...(await mvn(args, folder, home)), folder }
    }

    async function copied(version: string, from: string, name = `app-${version}.jar`, home?: string): Promise<Buffer> {
      const { code, output, folder } = await copy(version, home ?? (await emptyHome(from)))
      assert.equal(code, 0, output)
      return readFile(join(folder, 'out', name))
    }

    async function succeeds(args: string[], cwd: string, home: string): Promise<void> {
      const { code, output } = await mvn(args, cwd, home)
      assert.equal(code, 0, output)
    }

    function mvn(args: string[], cwd: string, home: string): Promise<Ran> {
      const own = ['-B', '-U', '-s', join(home, 'settings.xml'), `-Dmaven.repo.local=${join(home, 'repository')}`]
      return maven.run([...own, IMPATIENT, ...args], cwd)
    }

    /** The home of the reader, after everything but the parts of Maven itself has been removed from its local repository. */
    async function emptyHome(from: string, { hasToken } = { hasToken: true }): Promise<string> {
      await rm(join(reader, 'repository', ...GROUP.split('.')), { recursive: true, force: true })
      await writeSettings(reader, { from, token: hasToken ? token : undefined })
      return reader
    }

    /** Everything comes from `from`, including Maven's own plugins. */
    async function writeSettings(home: string, settings: { from: string; token: string | undefined }): Promise<void> {
      const { from, token: password } = settings
      const server = `<server><id>cairn</id><username>admin</username><password>${password}</password></server>`
      const policy = '<enabled>true</enabled><updatePolicy>always</updatePolicy><checksumPolicy>fail</checksumPolicy>'
      const repository = `<id>ours</id><url>${from}</url><releases>${policy}</releases><snapshots>${policy}</snapshots>`
      await writeFile(
        join(home, 'settings.xml'),
        `<settings><servers>${password === undefined ? '' : server}</servers>
<mirrors><mirror><id>cairn</id><mirrorOf>*</mirrorOf><url>${from}</url></mirror></mirrors>
<pluginGroups><pluginGroup>${group}</pluginGroup></pluginGroups>
<profiles><profile><id>ours</id><repositories><repository>${repository}</repository></repositories>
<pluginRepositories><pluginRepository>${repository}</pluginRepository></pluginRepositories></profile></profiles>
<activeProfiles><activeProfile>ours</activeProfile></activeProfiles></settings>`,
      )
    }

    async function project(files: Record<string, string | Buffer>): Promise<string> {
      const folder = await mkdtemp(join(fleet.dir, 'project-'))
      for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
      return folder
    }
  })
}

interface Draft {
  version: string
  content: string
}

function jarOf(content: string): Buffer {
  return jar([{ name: 'content.txt', content }])
}
