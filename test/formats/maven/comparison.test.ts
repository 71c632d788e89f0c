/** Maven, Gradle and Ivy at a tree of files with the oddities of real upstreams. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { GRADLE, GradleDaemon } from '../../clients/gradle-daemon.js'
import { ivyDescriptor, type MavenSite, mavenSite } from '../../support/maven-site.js'
import { bytes, status } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'
import { copyWithMaven, IVY, MAVEN, MAVEN_NOTES, runGradle } from './clients.js'
import { jar, pom } from './jar.js'

const PAGE = 'maven.md'

const jarOf = (note: string) => jar([{ name: 'note.txt', content: note }])
const metadata = (versioning: string, more = '') => `<metadata>${more}<versioning>${versioning}</versioning></metadata>`
const versions = (...all: string[]) => `<versions>${all.map((one) => `<version>${one}</version>`).join('')}</versions>`
const needs = (artifact: string, version: string) =>
  `<dependencies><dependency><groupId>org.far</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency></dependencies>`

/** `build`: the version in the names of the files. */
function deploy(site: MavenSite, artifact: string, version: string, { more = '', build = version } = {}): string {
  const stem = `org/far/${artifact}/${version}/${artifact}-${build}`
  site.put(`${stem}.pom`, pom('org.far', artifact, version, more))
  site.put(`${stem}.jar`, jarOf(stem))
  return stem
}

function deploySnapshot(
  site: MavenSite,
  artifact: string,
  timestamp: string,
  number: number,
  base = '2.0-SNAPSHOT',
): void {
  const build = base.replace('SNAPSHOT', `${timestamp}-${number}`)
  deploy(site, artifact, base, { build })
  // Maven takes a build without a time for a release.
  if (!timestamp.includes('.')) deploy(site, artifact, build)
  const snapshot = `<snapshot><timestamp>${timestamp}</timestamp><buildNumber>${number}</buildNumber></snapshot>`
  // Its own version differs from that of its folder, as at some upstreams.
  const document = metadata(
    `${snapshot}<lastUpdated>2020010${number}000000</lastUpdated>`,
    '<version>0-SNAPSHOT</version>',
  )
  site.put(`org/far/${artifact}/${base}/maven-metadata.xml`, document)
}

function offerForIvy(site: MavenSite, revision: string): void {
  const descriptor = ivyDescriptor(`org.ivy:leaf:${revision}`)
  site.put(`org.ivy/leaf/${revision}/ivys/ivy.xml`, descriptor)
  site.put(`org.ivy/leaf/${revision}/jars/leaf.jar`, jarOf(revision))
}

async function oddSite(folder: string) {
  const [site, other] = [await mavenSite(), await mavenSite()]
  for (const version of ['1.0', '1.1+2']) deploy(site, 'moss', version)
  site.put('org/far/moss/maven-metadata.xml', metadata(versions('1.0', '1.1+2', '1.0')))
  deploy(site, 'stem', '1.0', { more: needs('moss', '[1.0,2)') })
  deploy(site, 'libstdc++', '1.0')
  site.put('org/far/libstdc++/maven-metadata.xml', metadata(versions('1.0')))
  deploy(site, 'new', '1.0')
  deploy(site, 'old', '1.0', {
    more: '<distributionManagement><relocation><artifactId>new</artifactId></relocation></distributionManagement>',
  })
  deploySnapshot(site, 'fern', '20200101.000000', 1)
  // JitPack names a build after its commit.
  deploySnapshot(site, 'branch', '7d2306cde8', 1, 'main-SNAPSHOT')
  deploy(site, 'plain', '1-SNAPSHOT')
  site.remove(`${deploy(site, 'no-pom', '1.0')}.pom`)
  site.remove(`${deploy(site, 'no-sum', '1.0')}.jar.sha1`)
  site.answer(`/${deploy(site, 'wrong-sum', '1.0')}.jar.sha1`, bytes(Buffer.from('0'.repeat(40))))
  // Gradle's plugin portal has a marker for each id, and redirects to another host for the files.
  const marker = 'org.far.tide.gradle.plugin'
  site.put(
    `org/far/tide/${marker}/1.0/${marker}-1.0.pom`,
    pom('org.far.tide', marker, '1.0', `<packaging>pom</packaging>${needs('tide', '1.0')}`),
  )
  const descriptor = {
    name: 'META-INF/gradle-plugins/org.far.tide.properties',
    content: 'implementation-class=org.gradle.api.plugins.BasePlugin',
  }
  const plugin = `${deploy(site, 'tide', '1.0')}.jar`
  for (const one of [site, other]) one.put(plugin, jar([descriptor]))
  site.answer(`/${plugin}`, status(303, { location: other.url + plugin }))
  for (const revision of ['1.2', '1.10']) offerForIvy(site, revision)
  const close = async () => void (await Promise.all([site.close(), other.close()]))
  return { ...site, folder, close }
}

function publishMore(site: MavenSite): void {
  deploy(site, 'moss', '1.2')
  site.put('org/far/moss/maven-metadata.xml', metadata(versions('1.0', '1.1+2', '1.2')))
  deploySnapshot(site, 'fern', '20200102.000000', 2)
  deploySnapshot(site, 'branch', 'abcdef0123', 2, 'main-SNAPSHOT')
  site.put('org/far/plain/1-SNAPSHOT/plain-1-SNAPSHOT.jar', jarOf('rebuilt'), new Date('2021-01-01'))
  offerForIvy(site, '1.11')
}

const assertCopied = async ({ project }: ComparedMachine, file: string, note: string) =>
  assert.deepEqual(await readFile(join(project, 'out', file)), jarOf(note))

const WANTED = ['stem:1.0', 'old:1.0', 'fern:2.0-SNAPSHOT', 'branch:main-SNAPSHOT', 'plain:1-SNAPSHOT'].map(
  (one) => `org.far:${one}`,
)

compare({
  format: 'maven',
  title: 'Maven',
  clients: [MAVEN],
  upstream: oddSite,
  steps: [
    {
      title: 'resolves ranges, snapshots, a relocation, and artifacts that lack a POM or a checksum',
      async run(machine) {
        await copyWithMaven(machine, [...WANTED, 'org.far:no-pom:1.0', 'org.far:no-sum:1.0'])
        await assertCopied(machine, 'org.far.moss-1.1+2.jar', 'org/far/moss/1.1+2/moss-1.1+2')
      },
      files: ['out', 'repository'],
      unsteady: MAVEN_NOTES,
    },
    {
      title: 'follows a release and new builds of snapshots',
      change: publishMore,
      async run(machine) {
        await copyWithMaven(machine, WANTED)
        await assertCopied(machine, 'org.far.moss-1.2.jar', 'org/far/moss/1.2/moss-1.2')
      },
      files: ['out', 'repository'],
      unsteady: MAVEN_NOTES,
    },
  ],
  differences: [
    {
      matches:
        /: - .*(?:Could not validate integrity of download from \S+no-sum|no checksums available|RunnableErrorForwarder)|no-sum-1\.0\.jar\.sha1: added/,
      page: PAGE,
      says: 'Cairn computes all checksum files',
    },
  ],
})

const GRADLE_PROJECT = {
  'settings.gradle': 'pluginManagement { repositories { maven { url System.getProperty("repository") } } }',
  'build.gradle': `plugins { id 'org.far.tide' version '1.0' }
repositories {
  maven { url System.getProperty("repository") }
  ivy { url System.getProperty("repository"); layout 'ivy' }
}
configurations { wanted }
dependencies { ${[...WANTED, 'org.far:libstdc++:1.+', 'org.far:wrong-sum:1.0', 'org.ivy:leaf:1.+'].map((one) => `wanted '${one}'`).join('; ')} }
task fetch(type: Sync) {
  from { configurations.wanted.resolvedConfiguration.lenientConfiguration.getFiles(Specs.satisfyAll()) }
  into 'out'
}`,
}

async function fetchWithGradle(machine: ComparedMachine, folder: string, newest: string): Promise<void> {
  await machine.write(GRADLE_PROJECT)
  await runGradle(machine, folder, ['fetch', '--refresh-dependencies', `-Drepository=${machine.url}`])
  await assertCopied(machine, `leaf-${newest}.jar`, newest)
}

compare<MavenSite & { folder: string }>({
  format: 'maven',
  title: 'Gradle',
  clients: [GRADLE],
  async upstream(folder) {
    const site = await oddSite(folder)
    return { ...site, close: () => new GradleDaemon(folder).close().finally(site.close) }
  },
  steps: [
    {
      title: "applies a plugin of a portal, and resolves from Maven's layout and from Ivy's",
      run: (machine, { folder }) => fetchWithGradle(machine, folder, '1.10'),
      files: ['out'],
    },
    {
      title: 'follows releases and new builds of snapshots',
      change: publishMore,
      run: (machine, { folder }) => fetchWithGradle(machine, folder, '1.11'),
      files: ['out'],
    },
  ],
  differences: [
    {
      matches: /^file out\/wrong-sum-1\.0\.jar: missing/,
      page: PAGE,
      says: 'contradicts its checksum file is refused',
    },
  ],
})

compare({
  format: 'maven',
  title: 'Ivy',
  clients: [IVY],
  upstream: oddSite,
  steps: [
    {
      title: 'finds the latest release in the folder of a module',
      async run(machine) {
        const module = `${machine.url}[organisation]/[module]/[revision]`
        await machine.write({
          'settings.xml': `<ivysettings><settings defaultResolver="only"/><resolvers><url name="only">
<ivy pattern="${module}/ivys/ivy.xml"/><artifact pattern="${module}/[type]s/[artifact].[ext]"/></url></resolvers></ivysettings>`,
        })
        const wanted = [
          '-dependency',
          'org.ivy',
          'leaf',
          'latest.release',
          '-retrieve',
          'out/[artifact]-[revision].[ext]',
        ]
        await machine.run(IVY, ['-settings', 'settings.xml', '-cache', 'cache', ...wanted])
      },
      files: ['out', 'out/leaf-1.10.jar'],
    },
  ],
})
