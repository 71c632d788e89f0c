/**
 * mvn, old and new, and Gradle resolve public artifacts with empty local repositories, including Maven's own plugins. They use the
 * primary, a node, and another node that is cut off. The upstream is the repository that Maven on this machine is configured to use. The
 * tests are skipped when it is unreachable.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { type Client, JAVA_OPTIONS, missing, newHome } from './client.js'
import { GRADLE, GradleDaemon } from './gradle-daemon.js'
import { cutOff } from './nodes.js'
import { MAVENS, ResidentMaven } from './resident-maven.js'

/** One artifact has parents, a BOM and optional dependencies. Another is given as a range, so that the list of versions is read. */
const WANTED = [
  ['ch.qos.logback', 'logback-classic', '1.5.6'],
  ['com.google.guava', 'guava', '33.2.1-jre'],
  ['org.apache.commons', 'commons-lang3', '[3.12.0,3.14.0]'],
] as const
const FOUND = ['commons-lang3-3.14.0.jar', 'guava-33.2.1-jre.jar', 'logback-core-1.5.6.jar', 'slf4j-api-2.0.13.jar']
/** The "+" makes Gradle read the list of versions. The artifact has dependencies. */
const GRADLE_WANTED = ['com.squareup.okio:okio:1.+', 'junit:junit:4.13.2']
const GRADLE_FOUND = ['hamcrest-core-1.3.jar', 'junit-4.13.2.jar', 'okio-1.17.6.jar']

const repository = await configured()
const skip = repository === undefined && "Maven's repository cannot be reached from here"

describe('public artifacts through a remote repository', { skip }, () => {
  let fleet: TestFleet
  let daemon: GradleDaemon
  const residents = new Map<Client, ResidentMaven>()
  const at = (side: 'primary' | 0 | 1, key: string) =>
    `${side === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[side]}/repository/${key}`

  before(async () => {
    const upstream = new URL(repository ?? 'http://nowhere.invalid/')
    fleet = await testFleet({ nodes: 2, primary: { upstreamAllow: [upstream.hostname] } })
    daemon = new GradleDaemon(fleet.dir)
    const draft = { format: 'maven', is_public: true }
    const remote = { ...draft, repo_type: 'remote', upstream_url: upstream.href }
    await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'own', repo_type: 'local' })
    await fleet.api('POST', '/api/v1/repositories', { ...remote, key: 'public' })
    const members = ['own', 'public']
    await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'all', repo_type: 'virtual', members })
    for (const node of [0, 1])
      await until(async () => (await fetch(`${fleet.nodeUrls[node]}/api/v1/repositories/all`)).status === 200)
  })
  after(async () => {
    for (const resident of residents.values()) await resident.close()
    if (GRADLE.command) await daemon.close()
    await fleet.close()
  })

  const [[, first], , [, newest]] = MAVENS
  it(`${newest.name} resolves through the primary`, missing(newest), () => maven(newest, at('primary', 'public')))
  it(`${first.name} resolves through a virtual repository at a node`, missing(first), () => maven(first, at(0, 'all')))
  it('gradle resolves through a node', missing(GRADLE), () => gradle(at(0, 'all')))

  describe('cut off from everything, at a node that has not served it yet', () => {
    before(() => cutOff(fleet))
    it(`${first.name} resolves`, missing(first), () => maven(first, at(1, 'all')))
    it('gradle resolves', missing(GRADLE), () => gradle(at(1, 'public')))
  })

  async function maven(client: Client, url: string): Promise<void> {
    const home = await newHome(fleet.dir)
    const folder = await project({
      'pom.xml': `<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>test</artifactId>
<version>1</version><packaging>pom</packaging><dependencies>${WANTED.map(dependency).join('\n')}</dependencies></project>\n`,
      'settings.xml': `<settings><mirrors><mirror><id>cairn</id><mirrorOf>*</mirrorOf><url>${url}</url></mirror></mirrors></settings>\n`,
    })
    // The plugin is found by its prefix, and its newest version through the metadata of its group.
    const own = ['-B', '-C', '-s', join(folder, 'settings.xml'), `-Dmaven.repo.local=${join(home, 'repository')}`]
    const resident = residents.get(client) ?? new ResidentMaven(client, fleet.dir)
    residents.set(client, resident)
    const args = [...own, 'dependency:copy-dependencies', '-DoutputDirectory=out']
    const { code, output } = await resident.run(args, folder)
    assert.equal(code, 0, output)
    assert.doesNotMatch(output, /WARN.*checksum/i)
    await has(folder, FOUND)
  }

  async function gradle(url: string): Promise<void> {
    const folder = await project({
      'settings.gradle': "rootProject.name = 'consumer'\n",
      'build.gradle': `configurations { wanted }
repositories { maven { url '${url}' } }
dependencies { ${GRADLE_WANTED.map((one) => `wanted '${one}'`).join('; ')} }
task fetch(type: Copy) { from configurations.wanted; into 'out' }
`,
    })
    const { code, output } = await daemon.run(['fetch'], folder)
    assert.equal(code, 0, output)
    await has(folder, GRADLE_FOUND)
  }

  async function project(files: Record<string, string>): Promise<string> {
    const folder = await mkdtemp(join(fleet.dir, 'project-'))
    for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
    return folder
  }
})

async function has(folder: string, files: string[]): Promise<void> {
  const found = await readdir(join(folder, 'out'))
  for (const file of files) assert.ok(found.includes(file), `${file} is not among ${found.join(' ')}`)
}

function dependency([group, artifact, version]: readonly [string, string, string]): string {
  return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`
}

/** The upstream is not named here: Maven on this machine tells it, including its settings and mirrors. */
async function configured(): Promise<string | undefined> {
  try {
    const cwd = await mkdtemp(join(tmpdir(), 'cairn-maven-'))
    const expression = '-Dexpression=project.remoteArtifactRepositories[0].url'
    const { stdout } = await promisify(execFile)('mvn', ['-B', '-q', 'help:evaluate', expression, '-DforceStdout'], {
      cwd,
      env: { ...process.env, MAVEN_OPTS: [process.env.MAVEN_OPTS ?? '', ...JAVA_OPTIONS].join(' ') },
      timeout: 600_000,
    })
    const url = /https?:\/\/[\w.:/-]+/.exec(stdout)?.[0]
    if (url === undefined) return undefined
    const reply = await fetch(`${url}/junit/junit/maven-metadata.xml`, { signal: AbortSignal.timeout(10_000) })
    await reply.arrayBuffer()
    return reply.ok ? url : undefined
  } catch {
    return undefined
  }
}
