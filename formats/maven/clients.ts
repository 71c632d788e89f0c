/**
 * The guide adds the repository to a project. `cairn run` and `cairn connect` leave projects alone, so they give Maven mirrors, and Gradle
 * gets an init script. A build goes on naming the repository to which it publishes.
 */
import { linesOf, shell } from '../../protocol/format/client-guide.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  destinationsOf,
  only,
  type PackageClient,
} from '../../protocol/format/package-client.js'
import { gradleScript } from './gradle-script.js'

const ANY_ARTIFACT = { name: 'com.example:your-library', version: '1.0.0' }
const SETTINGS_PATH = '~/.m2/settings.xml'
const RUN_SETTINGS = 'settings.xml'
const SETTINGS: ClientFile = {
  syntax: 'xml',
  name: SETTINGS_PATH,
  places: [SETTINGS_PATH],
  temporary: { name: RUN_SETTINGS },
}
const INIT_SCRIPT = 'init.d/cairn-connect.gradle'
/** Maven prefers a mirror that names a repository to any pattern, so the pattern alone would lose to an existing mirror of `central`. */
const MIRRORS = { 'cairn-connect': 'external:*', 'cairn-connect-central': 'central' }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { name, version } = repository.package ?? ANY_ARTIFACT
  const [group = '', artifact = ''] = name.split(':')
  return [maven, gradle, sbt].map((client) => client(repository, { group, artifact, version }))
}

type WantedArtifact = Record<'group' | 'artifact' | 'version', string>

/** No entry in the settings of Maven or Gradle adds an authority to Java's list without replacing that. */
function trustNote({ authorities, host, platform }: ClientRepository): { note?: string } {
  if (authorities === undefined) return {}
  const store = { win32: 'Windows-ROOT', darwin: 'KeychainStore' }[platform]
  const option = store ? `, or put -Djavax.net.ssl.trustStoreType=${store} into JAVA_TOOL_OPTIONS` : ''
  return {
    note: `Java may not know the certificate authority of ${host}. If so, add it with \`keytool -importcert -cacerts\`${option}.`,
  }
}

function maven(repository: ClientRepository, wanted: WantedArtifact): PackageClient {
  const { base, key, user, token, folder } = repository
  // mvn.cmd keeps a path with spaces together in quotation marks, and the script for other systems does not.
  const runSettings = repository.platform === 'win32' ? `"${folder}/${RUN_SETTINGS}"` : `${folder}/${RUN_SETTINGS}`
  const server = (id: string, password = token): ClientSetting => ({
    file: SETTINGS,
    key: ['settings', 'servers', `server id=${id}`],
    value: { username: user, password },
    isCredential: true,
  })
  const mirror = (id: string, mirrorOf: string): ClientSetting => ({
    file: SETTINGS,
    key: ['settings', 'mirrors', `mirror id=${id}`],
    value: { mirrorOf, url: base },
  })
  return {
    name: 'Maven',
    settings: [
      { file: { syntax: 'xml', name: 'pom.xml' }, key: ['repositories', `repository id=${key}`], value: { url: base } },
      { ...server(key), only: ['guide', 'run'] },
      ...only('run', mirror(key, '*'), { variable: 'MAVEN_ARGS', value: `-s ${runSettings}` }),
      ...only('connect', ...Object.entries(MIRRORS).flatMap(([id, of]) => [mirror(id, of), server(id)])),
      // Maven finds the server by the id that the project gives to the repository, which is its key in the guide.
      ...destinationsOf(repository).map((one) => server(one.key, one.token)),
    ],
    install: linesOf(
      'pom.xml, under <dependencies>',
      '<dependency>',
      `  <groupId>${wanted.group}</groupId>`,
      `  <artifactId>${wanted.artifact}</artifactId>`,
      `  <version>${wanted.version}</version>`,
      '</dependency>',
    ),
    publish: shell(`mvn deploy -DaltDeploymentRepository=${key}::default::${base}`),
    // biome-ignore lint/suspicious/noTemplateCurlyInString: Maven fills it in.
    ciToken: '${env.CAIRN_TOKEN}',
    connect: {
      programs: ['mvn'],
      downloadEnding: '.jar',
      ...trustNote(repository),
      publishes: 'separately',
      sources: async (ask, machine) => (await import('./sources.js')).mavenSources(ask, machine),
    },
  }
}

function gradle(repository: ClientRepository, { group, artifact, version }: WantedArtifact): PackageClient {
  const { base, user, token, isHttp, sendsToken } = repository
  const build = 'build.gradle.kts'
  const insecure = isHttp ? '; isAllowInsecureProtocol = true' : ''
  const credentials = `; credentials { username = "${user}"; password = "${token}" }`
  const source = (logsIn: boolean) => `  maven { url = uri("${base}")${insecure}${logsIn ? credentials : ''} }`
  return {
    name: 'Gradle',
    settings: [
      { file: { name: build }, value: `repositories {\n${source(sendsToken)}\n}` },
      {
        file: { places: [`$GRADLE_USER_HOME/${INIT_SCRIPT}`, `~/.gradle/${INIT_SCRIPT}`] },
        value: gradleScript(repository),
      },
    ],
    install: linesOf(build, `dependencies { implementation("${group}:${artifact}:${version}") }`),
    publish: linesOf(`${build}, for gradle publish`, 'publishing { repositories {', source(true), '} }'),
    // biome-ignore lint/suspicious/noTemplateCurlyInString: Kotlin fills it in.
    ciToken: '${System.getenv("CAIRN_TOKEN")}',
    connect: {
      programs: ['gradle'],
      downloadEnding: '.jar',
      ...trustNote(repository),
      publishes: 'separately',
      sources: async (ask) => (await import('./sources.js')).gradleSources(ask),
    },
  }
}

function sbt(repository: ClientRepository, { group, artifact, version }: WantedArtifact): PackageClient {
  const { base, key, hostname, user, token, isHttp } = repository
  const file = { name: 'build.sbt' }
  const named = `"${key}" at "${base}"`
  const resolver = isHttp ? `(${named}).withAllowInsecureProtocol(true)` : named
  const logIn = (password: string) => `credentials += Credentials("Cairn", "${hostname}", "${user}", ${password})`
  return {
    name: 'sbt',
    settings: [
      { file, value: `resolvers += ${resolver}` },
      { file, value: logIn(`"${token}"`), isCredential: true },
    ],
    install: linesOf(file.name, `libraryDependencies += "${group}" % "${artifact}" % "${version}"`),
    publish: linesOf(`${file.name}, for sbt publish`, `publishTo := Some(${resolver})`, 'publishMavenStyle := true'),
    ci: linesOf(file.name, logIn('sys.env("CAIRN_TOKEN")')),
  }
}
