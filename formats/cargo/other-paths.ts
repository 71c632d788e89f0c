/**
 * Paths that other registries use:
 *
 *     /index/…                                 Artifactory's index
 *     /v1/crates/{name}/{version}/download     Artifactory
 *     /crates/{name}/{name}-{version}.crate    Artifactory's stored files
 *     /crates/{name}/{version}/download        Nexus
 */
import { idOf } from './name.js'

export function ownPath(path: string): string {
  return path
    .replace(/^\/index(?=\/)/, '')
    .replace(/^(?:\/v1)?\/crates\/(?=.+\/download$)/, '/api/v1/crates/')
    .replace(/^\/crates\/([^/]+)(?=\/[^/]+\.crate$)/, (_, name: string) => `/${idOf(name)}`)
}
