/** Asks Maven and Gradle for their sources. */
import { type AskClient, type ClientSource, SCRATCH } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const LIST_REPOSITORIES = `def show = { all -> all.withType(MavenArtifactRepository).each { println "cairn-source $it.url" } }
settingsEvaluated { if (it.hasProperty('dependencyResolutionManagement')) show(it.dependencyResolutionManagement.repositories) }
projectsEvaluated { it.rootProject.allprojects.each { show(it.repositories) } }
`

/** Maven's help plugin would have to be downloaded. Offline, Maven names the repository in which it would look for a missing plugin. */
export async function mavenSources(ask: AskClient): Promise<ClientSource[]> {
  const output = await ask(['--offline', '--batch-mode', '--non-recursive', 'invalid.cairn:absent:0:goal'], {
    mayFail: true,
  })
  const named = output.matchAll(/Cannot access [^\s(]+ \(([^\s()]+)\) in offline mode/g)
  return [...named].map(([, address = '']) => ({ address }))
}

export async function gradleSources(ask: AskClient): Promise<ClientSource[]> {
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
