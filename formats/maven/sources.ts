/** Sets up Maven with mirrors in its settings, and Gradle with an init script. Neither changes where a build publishes. */

import {
  type AskClient,
  type ClientSetup,
  type ClientSource,
  SCRATCH,
  type SettingsFile,
  type SetupTarget,
  section,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Maven prefers a mirror that names a repository to any pattern, so the pattern alone would lose to an existing mirror of `central`. */
const MIRRORS = { 'cairn-connect': 'external:*', 'cairn-connect-central': 'central' }

const LIST_REPOSITORIES = `def show = { all -> all.withType(MavenArtifactRepository).each { println "cairn-source $it.url" } }
settingsEvaluated { if (it.hasProperty('dependencyResolutionManagement')) show(it.dependencyResolutionManagement.repositories) }
projectsEvaluated { it.rootProject.allprojects.each { show(it.repositories) } }
`

export const setups: ClientSetup[] = [
  { programs: ['mvn'], files: mavenFiles, sources: mavenSources },
  { programs: ['gradle'], files: gradleFiles, sources: gradleSources },
]

function mavenFiles({ base, token }: SetupTarget, { home }: UserMachine): SettingsFile[] {
  const entries = [section(['settings'], '<settings>\n</settings>')]
  const add = (name: string, id: string, content: string): void => {
    const list = ['settings', `${name}s`]
    entries.push(section(list, `<${name}s>\n  </${name}s>`), {
      key: [...list, `${name} id=${id}`],
      text: `<${name}><id>${id}</id>${content}</${name}>`,
    })
  }
  for (const [id, of] of Object.entries(MIRRORS)) {
    add('mirror', id, `<mirrorOf>${of}</mirrorOf><url>${base}</url>`)
    if (token) add('server', id, `<username>token</username><password>${token}</password>`)
  }
  return [{ path: `${home}/.m2/settings.xml`, syntax: 'xml', entries }]
}

function gradleFiles(
  { base, site, otherSites, token }: SetupTarget,
  { home, environment }: UserMachine,
): SettingsFile[] {
  const logIn = `\n    if (!repository.credentials.password) repository.credentials { username = 'token'; password = '${token}' }`
  const text = `// Written by \`cairn connect\`, and removed by \`cairn connect --undo\`.
def redirect = { repositories ->
  repositories.withType(MavenArtifactRepository).all { repository ->
    def url = repository.url.toString() + '/'
    def own = ${JSON.stringify([site, ...otherSites])}.find { url.startsWith(it + '/repository/') }
    if (!own && !url.startsWith(ArtifactRepositoryContainer.MAVEN_CENTRAL_URL)) return
    repository.url = new URI(own ? '${site}' + url[own.size()..-2] : '${base}')
    if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = ${site.startsWith('http:')}${token ? logIn : ''}
  }
}
settingsEvaluated {
  if (it.hasProperty('pluginManagement')) redirect(it.pluginManagement.repositories)
  if (it.hasProperty('dependencyResolutionManagement')) redirect(it.dependencyResolutionManagement.repositories)
}
allprojects { redirect(it.buildscript.repositories); redirect(it.repositories) }
`
  const path = `${environment.GRADLE_USER_HOME || `${home}/.gradle`}/init.d/cairn-connect.gradle`
  return [{ path, syntax: 'whole', entries: [{ key: [], text }] }]
}

/** Maven's help plugin would have to be downloaded. Offline, Maven names the repository in which it would look for a missing plugin. */
async function mavenSources(ask: AskClient): Promise<ClientSource[]> {
  const output = await ask(['--offline', '--batch-mode', '--non-recursive', 'invalid.cairn:absent:0:goal'], {
    mayFail: true,
  })
  const named = output.matchAll(/Cannot access [^\s(]+ \(([^\s()]+)\) in offline mode/g)
  return [...named].map(([, address = '']) => ({ address }))
}

async function gradleSources(ask: AskClient): Promise<ClientSource[]> {
  const args = [
    '--offline',
    '--no-daemon',
    '--quiet',
    '--project-cache-dir',
    `${SCRATCH}/cache`,
    '--init-script',
    `${SCRATCH}/list.gradle`,
    'help',
  ]
  const output = await ask(args, { files: { 'list.gradle': LIST_REPOSITORIES } })
  const found = [...output.matchAll(/^cairn-source (http\S+)/gm)].map(([, address = '']) => ({ address }))
  if (found.length === 0) throw new RegistryError('missing', 'No build in this folder declares a repository')
  return found
}
