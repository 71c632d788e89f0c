/** Asks Maven and Gradle for their sources. In a trial, they resolve an artifact that does not exist. */
import { join } from 'node:path'
import { ABSENT } from '../../protocol/format/absent-name.js'
import {
  type AskClient,
  basicAuthorization,
  type ClientSource,
  type ClientTrial,
  SCRATCH,
  type UserMachine,
} from '../../protocol/format/client-setup.js'

const ARTIFACT = `invalid.cairn:${ABSENT}:0`
const LIST_REPOSITORIES = `def logIn = { try { it.credentials.with { password ? "$username:$password".bytes.encodeBase64() : 'none' } } catch (RuntimeException ignored) { 'other' } }
def show = { all -> all.withType(MavenArtifactRepository).each { println "cairn-source $it.url \${logIn(it)}" } }
settingsEvaluated { if (it.hasProperty('dependencyResolutionManagement')) show(it.dependencyResolutionManagement.repositories) }
projectsEvaluated { it.rootProject.allprojects.each { show(it.repositories) } }
`
const GRADLE_TRIAL = `repositories { maven { repository ->
  repository.url = new URI(System.getenv('CAIRN_TRIAL_URL'))
  if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = true
  def logIn = new String((System.getenv('CAIRN_TRIAL_LOGIN') ?: '').decodeBase64()).split(':', 2)
  if (logIn.size() == 2) repository.credentials { username = logIn[0]; password = logIn[1] }
} }
configurations.detachedConfiguration(dependencies.create('${ARTIFACT}')).resolve()
`
const GRADLE = ['--no-daemon', '--quiet', '--project-cache-dir', `${SCRATCH}/cache`]

/** Maven's help plugin would have to be downloaded. Offline, Maven names the repository in which it would look for a missing plugin. */
export async function mavenSources(ask: AskClient, machine: UserMachine): Promise<ClientSource[]> {
  const goal = ['--batch-mode', '--non-recursive', `${ARTIFACT}:goal`]
  const output = await ask(['--offline', ...goal], { mayFail: true })
  const named = [...output.matchAll(/Cannot access ([^\s(]+) \(([^\s()]+)\) in offline mode/g)]
  // Maven first loads the project. It reads parents that it already has from the tail, and writes nothing there.
  const stores = [`-Dmaven.repo.local=${SCRATCH}`, `-Dmaven.repo.local.tail=${join(machine.home, '.m2', 'repository')}`]
  // Unless the repository is a mirror, this filter makes Maven 3.10 fetch the upstream's list of groups instead of the artifact.
  const args = ['--update-snapshots', '-Daether.remoteRepositoryFilter.prefixes=false', ...stores, ...goal]
  return named.map(([, id = '', address = '']) => {
    // The same goal asks all repositories, of which some may lie outside the fleet.
    const isAlone = named.every((other) => other[2] === address)
    return {
      address,
      authorization: serverLogIn(id, machine),
      trial: isAlone ? { args, absent: /Could not find artifact/ } : undefined,
    }
  })
}

/** Returns undefined if the password is encrypted, or may stand in another file. */
function serverLogIn(id: string, { home, environment, read }: UserMachine): string | undefined {
  const parts = read(join(home, '.m2', 'settings.xml')).split('<!--')
  const text = parts.map((part, i) => (i === 0 ? part : part.slice(part.indexOf('-->') + 1))).join('')
  const field = (server: string, name: string): string | undefined =>
    server
      .split(`<${name}>`)[1]
      ?.split('<')[0]
      ?.trim()
      .replace(/\$\{env\.(\w+)\}/g, (_, variable: string) => environment[variable] ?? '')
  const servers = text
    .split('<server>')
    .slice(1)
    .map((rest) => rest.split('</server>')[0] ?? '')
  const server = servers.find((one) => field(one, 'id') === id) ?? ''
  const password = field(server, 'password')
  return password && !/[{&]/.test(password) ? basicAuthorization(field(server, 'username') ?? '', password) : undefined
}

/** Where no build declares a repository, Gradle is asked about one that uses Maven Central. */
export async function gradleSources(ask: AskClient): Promise<ClientSource[]> {
  const own = await declaredRepositories(ask, [], {})
  const usual = { 'settings.gradle': '', 'build.gradle': 'repositories { mavenCentral() }' }
  return own.length > 0 ? own : declaredRepositories(ask, ['--project-dir', SCRATCH], usual)
}

async function declaredRepositories(
  ask: AskClient,
  options: string[],
  build: Record<string, string>,
): Promise<ClientSource[]> {
  const args = ['--offline', ...GRADLE, ...options, '--init-script', `${SCRATCH}/list.gradle`, 'help']
  const output = await ask(args, { files: { ...build, 'list.gradle': LIST_REPOSITORIES } })
  return [...output.matchAll(/^cairn-source (http\S+) (\S+)/gm)].map(([, address = '', logIn = '']): ClientSource => {
    if (logIn === 'other') return { address }
    const pair = logIn === 'none' ? '' : logIn
    return { address, authorization: pair ? `Basic ${pair}` : null, trial: gradleTrial(address, pair) }
  })
}

function gradleTrial(address: string, logIn: string): ClientTrial {
  return {
    args: [...GRADLE, '--project-dir', SCRATCH, 'help'],
    files: { 'settings.gradle': '', 'build.gradle': GRADLE_TRIAL },
    variables: { CAIRN_TRIAL_URL: address, CAIRN_TRIAL_LOGIN: logIn },
    absent: /Could not find invalid/,
  }
}
