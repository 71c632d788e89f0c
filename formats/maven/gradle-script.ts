/** The init script with which `cairn connect` leads Gradle's builds from the public repository, and from the primary, to the node. */
import type { ClientRepository } from '../../protocol/format/package-client.js'

export function gradleScript(repository: ClientRepository): string {
  const { base, site, otherSites, user, token, sendsToken, isHttp } = repository
  const logIn = `\n    if (lacksLogIn(repository)) repository.credentials { username = '${user}'; password = '${token}' }`
  return `// Written by \`cairn connect\`, and removed by \`cairn connect --undo\`.
def sites = ${JSON.stringify([site, ...otherSites])}
// Gradle throws if the build has credentials of another kind, or takes them from properties that are not set.
def lacksLogIn = { try { !it.credentials.password } catch (RuntimeException ignored) { false } }
def redirect = { repositories ->
  repositories.withType(MavenArtifactRepository).all { repository ->
    def url = repository.url.toString() + '/'
    def own = sites.find { url.startsWith(it + '/repository/') }
    if (!own && !url.startsWith(ArtifactRepositoryContainer.MAVEN_CENTRAL_URL)) return
    repository.url = new URI(own ? '${site}' + url[own.size()..-2] : '${base}')
    if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = ${isHttp}${sendsToken ? logIn : ''}
  }
}
settingsEvaluated {
  if (it.hasProperty('pluginManagement')) redirect(it.pluginManagement.repositories)
  if (it.hasProperty('dependencyResolutionManagement')) redirect(it.dependencyResolutionManagement.repositories)
}
allprojects { redirect(it.buildscript.repositories); redirect(it.repositories) }${publishingScript(repository)}`
}

/** A build that publishes to one of the user's repositories, at any address of the fleet, does so at the node. */
function publishingScript({ site, user, isHttp, publishing }: ClientRepository): string {
  if (!publishing) return ''
  return `
allprojects { project ->
  project.pluginManager.withPlugin('maven-publish') {
    // Gradle 4 refuses to configure this extension after it has been read.
    project.publishing { it.repositories.withType(MavenArtifactRepository).all { repository ->
      def url = repository.url.toString() + '/'
      def key = ${JSON.stringify(publishing.keys)}.find { key -> sites.any { url.startsWith(it + '/repository/' + key + '/') } }
      if (!key || !lacksLogIn(repository)) return
      repository.url = new URI('${site}/repository/' + key)
      if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = ${isHttp}
      repository.credentials { username = '${user}'; password = '${publishing.token}' }
    } }
  }
}`
}
