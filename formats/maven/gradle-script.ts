/** The init script with which `cairn connect` leads Gradle's builds from the public repository, and from the primary, to the node. */
import type { ClientRepository } from '../../protocol/format/package-client.js'

export function gradleScript({ base, site, otherSites, user, token, sendsToken, isHttp }: ClientRepository): string {
  const logIn = `\n    if (!repository.credentials.password) repository.credentials { username = '${user}'; password = '${token}' }`
  return `// Written by \`cairn connect\`, and removed by \`cairn connect --undo\`.
def redirect = { repositories ->
  repositories.withType(MavenArtifactRepository).all { repository ->
    def url = repository.url.toString() + '/'
    def own = ${JSON.stringify([site, ...otherSites])}.find { url.startsWith(it + '/repository/') }
    if (!own && !url.startsWith(ArtifactRepositoryContainer.MAVEN_CENTRAL_URL)) return
    repository.url = new URI(own ? '${site}' + url[own.size()..-2] : '${base}')
    if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = ${isHttp}${sendsToken ? logIn : ''}
  }
}
settingsEvaluated {
  if (it.hasProperty('pluginManagement')) redirect(it.pluginManagement.repositories)
  if (it.hasProperty('dependencyResolutionManagement')) redirect(it.dependencyResolutionManagement.repositories)
}
allprojects { redirect(it.buildscript.repositories); redirect(it.repositories) }`
}
