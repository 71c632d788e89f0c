/**
 * Paths of distributions in lock files that were made with other indexes. The file's name says where it is here.
 *
 *     /packages/{name}/{version}/{file}        Nexus
 *     /packages/packages/ab/cd/{hash}/{file}   Artifactory, remote repositories
 *     /{Name}/{version}/{file}                 Artifactory, local repositories: the name is not normalised
 *     /files/{name}/{version}/{file}           Gitea
 *     /packages/{file}                         pypiserver
 */
import { normalName } from './name.js'
import { readOfferedName } from './offered-name.js'

const IN_FOLDER = /^\/(?:(?:packages|files)\/)?(?<project>[^/]+)\/[^/]+\/(?<file>[^/]+?)(?<part>\.metadata)?$/
const ANYWHERE = /^\/packages\/(?:.+\/)?(?<file>[^/]+?)(?<part>\.metadata)?$/

export function ownPath(path: string): string {
  const { project, file = '', part = '' } = (IN_FOLDER.exec(path) ?? ANYWHERE.exec(path))?.groups ?? {}
  const name = normalName(project ?? projectOf(file))
  const isOwn = path.startsWith(`/${name}/`) && path.split('/').length === 4
  const found = isOwn ? undefined : readOfferedName(name, file)
  return found ? `/${found.path}${part}` : path
}

/** The name of a wheel's project has no dash; that of a source archive may. */
function projectOf(file: string): string {
  return (file.endsWith('.whl') ? /^[^-]+/ : /^.+(?=-\d)/).exec(file)?.[0] ?? ''
}
