/** `mvn compile`, which fetches its plugins too, and Gradle resolving the class path. Each build starts a new virtual machine. */
import { join } from 'node:path'
import { JAVA_OPTIONS, program } from '../../../test/clients/client.js'
import { runs } from '../../projects/project.js'
import type { BuildClient, BuildFolder } from './client.js'

const STORE_PASSWORD = 'public'
const PLUGINS = { 'maven-resources-plugin': '3.3.1', 'maven-compiler-plugin': '3.13.0' }

const common = {
  format: 'maven',
  projects: [
    {
      name: 'library',
      dependencies:
        'com.google.guava:guava:33.2.1-jre com.fasterxml.jackson.core:jackson-databind:2.17.2 ch.qos.logback:logback-classic:1.5.6',
      added: 'org.apache.httpcomponents.client5:httpclient5:5.3.1',
    },
    {
      name: 'service',
      dependencies: 'org.springframework.boot:spring-boot-starter-web:2.7.18 org.postgresql:postgresql:42.7.3',
      added: 'org.flywaydb:flyway-core:9.22.3',
    },
  ],
  results: /\.jar$/,
} as const

export const maven: BuildClient = {
  ...common,
  name: 'maven',
  program: program('mvn'),
  build: async (build) => {
    await build.write({
      'pom.xml': pom(build.dependencies),
      'src/main/java/App.java': 'class App {}\n',
      'settings.xml': `<settings><localRepository>${build.folder}/repository</localRepository>
        <mirrors><mirror><id>bench</id><mirrorOf>*</mirrorOf><url>${build.registry}</url></mirror></mirrors></settings>`,
    })
    await build.run(['-B', '-q', '-s', 'settings.xml', 'compile'], { MAVEN_OPTS: await javaOptions(build) })
  },
}

export const gradle: BuildClient = {
  ...common,
  name: 'gradle',
  program: program('gradle'),
  results: /^libraries\//,
  build: async (build) => {
    await build.write({
      'settings.gradle': '',
      'build.gradle': `repositories { maven { url '${build.registry}' } }
        configurations { libraries }
        dependencies { libraries ${build.dependencies.map((dependency) => `'${dependency}'`).join(', ')} }
        task resolve(type: Copy) { from configurations.libraries; into 'libraries' }`,
    })
    const args = ['--no-daemon', '--quiet', '-g', join(build.folder, 'gradle'), 'resolve']
    await build.run(args, { GRADLE_OPTS: await javaOptions(build) })
  },
}

async function javaOptions({ folder, authority }: BuildFolder): Promise<string> {
  const store = join(folder, 'authorities.p12')
  const args = ['-importcert', '-noprompt', '-file', authority, '-keystore', store, '-storepass', STORE_PASSWORD]
  await runs('keytool', args, { cwd: folder })
  const trust = [`-Djavax.net.ssl.trustStore=${store}`, `-Djavax.net.ssl.trustStorePassword=${STORE_PASSWORD}`]
  return [...JAVA_OPTIONS, ...trust].join(' ')
}

function pom(dependencies: readonly string[]): string {
  const needed = dependencies.map((dependency) => `<dependency>${coordinates(dependency)}</dependency>`)
  const plugins = Object.entries(PLUGINS).map(
    ([name, version]) => `<plugin>${coordinates(`org.apache.maven.plugins:${name}:${version}`)}</plugin>`,
  )
  return `<project><modelVersion>4.0.0</modelVersion>${coordinates('example:app:1')}
    <dependencies>${needed.join('')}</dependencies><build><plugins>${plugins.join('')}</plugins></build></project>`
}

function coordinates(text: string): string {
  const [group, artifact, version] = text.split(':')
  return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`
}
