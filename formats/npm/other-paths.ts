/**
 * Paths of tarballs in lock files that were made with other registries:
 *
 *     /@scope/name/-/@scope/name-1.0.0.tgz    Artifactory, and old versions of Verdaccio
 *     /name/-/1.0.0/name-1.0.0.tgz            Gitea
 *     /name/-/name-1.0.0beta.tgz              the public registry, for versions that were published in another spelling
 */
import { recordedVersion, tarballPath, versionOfFile } from './name.js'

const TARBALL = /\/([^/]+)\/-\/([^/]+\.tgz)$/
const WITH_FOLDER = /^(?!\/-\/)(.+\/-\/)[@\d][^/]*\/([^/]+\.tgz)$/

export function ownPath(path: string): string {
  const plain = path.replace(WITH_FOLDER, '$1$2')
  const [end = '', name = '', file = ''] = TARBALL.exec(plain) ?? []
  const version = recordedVersion(versionOfFile(name, file, 'tgz') ?? '')
  return version === undefined ? plain : `${plain.slice(0, -end.length)}/${tarballPath(name, version)}`
}
