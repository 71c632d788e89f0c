/**
 * Paths of tarballs in lock files that were made with other registries:
 *
 *     /@scope/name/-/@scope/name-1.0.0.tgz    Artifactory, and old versions of Verdaccio
 *     /name/-/1.0.0/name-1.0.0.tgz            Gitea
 */
const WITH_FOLDER = /^(?!\/-\/)(.+\/-\/)[@\d][^/]*\/([^/]+\.tgz)$/

export function ownPath(path: string): string {
  return path.replace(WITH_FOLDER, '$1$2')
}
