/** Maven, Gradle and Ivy on a machine of a comparison. Each is given one repository, and asks no other. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../../deploy/root.js'
import { type Client, JAVA_OPTIONS, type Ran } from '../../clients/client.js'
import { GRADLE } from '../../clients/gradle-daemon.js'
import type { ComparedMachine } from '../comparing/comparison.js'

const CLIENTS = join(packageRoot(), '.build', 'clients')
const MAVEN_SCRIPT = join(CLIENTS, 'apache-maven-3', 'bin', 'mvn')
const IVY_JAR = '/usr/share/java/ivy.jar'

export const MAVEN: Client = { name: 'mvn', command: existsSync(MAVEN_SCRIPT) ? [MAVEN_SCRIPT] : undefined }
export const IVY: Client = {
  name: 'ivy',
  command: existsSync(IVY_JAR) ? ['java', ...JAVA_OPTIONS, '-jar', IVY_JAR] : undefined,
}
/** Maven notes the time of each download in these files, and Cairn writes the metadata of an artifact anew. */
export const MAVEN_NOTES =
  /\/(?:_remote\.repositories|resolver-status\.properties|maven-metadata-[^/]*|[^/]*\.lastUpdated)$/

/** Copies the dependencies to `out`, with `repository` as the local repository. Each is `group:artifact:version[:type[:classifier]]`. */
export async function copyWithMaven(
  machine: ComparedMachine,
  dependencies: readonly string[],
  { isTransitive = true } = {},
): Promise<Ran> {
  const exclusions = '<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>'
  const elements = dependencies.map((one) => {
    const [group, artifact, version, type = 'jar', classifier = ''] = one.split(':')
    return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version><type>${type}</type><classifier>${classifier}</classifier>${isTransitive ? '' : exclusions}</dependency>`
  })
  await machine.write({
    'pom.xml': `<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>test</artifactId><version>1</version>
<repositories><repository><id>central</id><url>${machine.url}</url></repository></repositories>
<dependencies>${elements.join('\n')}</dependencies></project>`,
    'settings.xml': `<settings><mirrors><mirror><id>only</id><mirrorOf>*</mirrorOf><url>${machine.url}</url></mirror></mirrors></settings>`,
  })
  const properties = [
    `-Dmaven.repo.local=${join(machine.project, 'repository')}`,
    `-Dmaven.repo.local.tail=${join(CLIENTS, 'maven-plugins')}`,
    '-Daether.dependencyCollector.impl=bf',
    '-Daether.dependencyCollector.bf.threads=8',
    '-DoutputDirectory=out',
    '-Dmdep.prependGroupId',
  ]
  const goal = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies'
  return machine.run(MAVEN, ['-B', '-U', '-ntp', '-s', 'settings.xml', '-gs', 'settings.xml', ...properties, goal])
}

/** One daemon serves all machines, but each has caches of its own below `folder`. */
export function runGradle(machine: ComparedMachine, folder: string, args: string[]): Promise<Ran> {
  const caches = join(folder, encodeURIComponent(machine.url))
  machine.mask(caches, '<caches>')
  const own = [
    '--daemon',
    '--console=plain',
    '-g',
    caches,
    '--project-cache-dir',
    join(caches, 'project'),
    ...daemonIn(folder),
  ]
  return machine.run(GRADLE, [...args, ...own], { variables: { GRADLE_OPTS: JAVA_OPTIONS.join(' ') } })
}

function daemonIn(folder: string): string[] {
  return [
    `-Dorg.gradle.daemon.registry.base=${join(folder, 'gradle-daemon')}`,
    '-Dorg.gradle.daemon.idletimeout=600000',
    `-Dorg.gradle.jvmargs=${JAVA_OPTIONS.join(' ')}`,
  ]
}
