/**
 * Names and paths. A provider is called NAMESPACE/TYPE, and a module NAMESPACE/NAME/SYSTEM, in lowercase and without the registry's host.
 * Files lie where Artifactory has them:
 *
 *     NAMESPACE/TYPE/VERSION/terraform-provider-TYPE_VERSION_OS_ARCH.zip
 *     NAMESPACE/NAME/SYSTEM/VERSION.zip or .tar.gz
 *     NAMESPACE/NAME/SYSTEM/VERSION_packed.zip or .tar.gz     what clients get, if an upload had to be packed anew
 *
 * In a remote repository, a .json file beside each archive keeps what the upstream said about it.
 */
import semver from 'semver'
import type { VersionKey } from '../../protocol/contract/records/packages.js'

export const PROVIDER = /[A-Za-z0-9][A-Za-z0-9-]{0,63}\/[A-Za-z0-9][A-Za-z0-9-]{0,63}/
export const MODULE = /[A-Za-z0-9][\w-]{0,63}\/[A-Za-z0-9][\w-]{0,63}\/[A-Za-z0-9]{1,64}/
/** Captures type, version, platform and ending. */
export const PROVIDER_FILE = /^terraform-provider-([^_/]+)_([^_/]+)_([a-z0-9]{1,20}_[a-z0-9]{1,20})\.(zip|json)$/
export const COMMON_PLATFORM = 'linux_amd64'
export const USUAL_PLATFORMS = [COMMON_PLATFORM, 'linux_arm64', 'darwin_amd64', 'darwin_arm64', 'windows_amd64']
export const MOST_PLATFORMS = 64

const WHOLE_PROVIDER = new RegExp(`^${PROVIDER.source}$`)
const WHOLE_MODULE = new RegExp(`^${MODULE.source}$`)
const VERSION = /^\d[A-Za-z0-9.+-]{4,99}$/

export type ArchiveEnding = 'zip' | 'tar.gz'

export interface TerraformFile extends VersionKey {
  /** OS_ARCH. Only providers have one. */
  platform?: string | undefined
  ending: ArchiveEnding | 'json'
}

export function kindOf(name: string): 'providers' | 'modules' | undefined {
  return WHOLE_PROVIDER.test(name) ? 'providers' : WHOLE_MODULE.test(name) ? 'modules' : undefined
}

/** The version as clients ask for it, without the `v` of a tag. undefined: it is no semantic version. */
export function normalVersion(text: string): string | undefined {
  const version = text.replace(/^v/, '')
  return VERSION.test(version) && semver.valid(version) ? version : undefined
}

export function pathOf({ package: name, version, platform, ending }: TerraformFile): string {
  if (platform === undefined) return `${name}/${version}.${ending}`
  return `${name}/${version}/terraform-provider-${lastSegment(name)}_${version}_${platform}.${ending}`
}

/** Also reads the spellings of publishers: capitals in names, a `v` before the version, and .tgz. */
export function fileAt(path: string): TerraformFile | undefined {
  const [namespace, second = '', third = '', file = '', surplus] = path.split('/', 5)
  if (surplus !== undefined) return undefined
  const [, type, written = '', platform, ending] = PROVIDER_FILE.exec(file) ?? []
  if (type === undefined) return moduleFile(`${namespace}/${second}/${third}`, file)
  const [name, version] = [`${namespace}/${second}`, normalVersion(third)]
  const agrees = type.toLowerCase() === second.toLowerCase() && normalVersion(written) === version
  if (!kindOf(name) || version === undefined || !agrees) return undefined
  return { package: name.toLowerCase(), version, platform, ending: ending === 'zip' ? 'zip' : 'json' }
}

function moduleFile(name: string, file: string): TerraformFile | undefined {
  const [, written = '', ending] = /^(.{1,101})\.(zip|json|tar\.gz|tgz)$/.exec(file) ?? []
  const version = normalVersion(written)
  if (!kindOf(name) || version === undefined) return undefined
  return { package: name.toLowerCase(), version, ending: ending === 'zip' || ending === 'json' ? ending : 'tar.gz' }
}

/** Like `fileAt`, but only for the one spelling under which the file is stored. */
export function storedFileAt(path: string): TerraformFile | undefined {
  const file = fileAt(path)
  return file && pathOf(file) === path ? file : undefined
}

export function packedPath(uploaded: string): string {
  return uploaded.replace(/\.(?:zip|tar\.gz)$/, '_packed$&')
}

/** The upload that an archive was made from. Any other path is returned as it is. */
export function uploadedPath(path: string): string {
  return path.replace(/_packed(?=\.(?:zip|tar\.gz)$)/, '')
}

/** Whether clients read a file of this name as a part of a module's configuration. */
export function isConfiguration(name: string): boolean {
  return /^[^.].*\.(?:tf|tofu)(?:\.json)?$/.test(name)
}

export function lastSegment(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** The package behind an address such as HOST/NAMESPACE/TYPE, whose host is optional. undefined: the address is not one of a registry. */
export function packageIn(address: string, kind: 'providers' | 'modules'): string | undefined {
  const name = address.replace(/^(?:[\w-]+[.:][\w.:-]+|localhost)\//, '')
  return kindOf(name) === kind ? name.toLowerCase() : undefined
}
