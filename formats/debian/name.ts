/** Names of packages, and the paths of their files: pool/{package}/{version}/{file}. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { isVersion } from './version.js'

const NAME = /^[A-Za-z0-9][A-Za-z0-9.+-]{0,127}$/
const POOL = 'pool/'

/** dpkg ignores the case of names. */
export function canonicalName(name: string): string {
  return name.toLowerCase()
}

/** Prefix of the paths of a package. */
export function packagePath(name: string): string {
  return POOL + canonicalName(name)
}

export function filePath(name: string, version: string, file: string): string {
  return `${packagePath(name)}/${version}/${file}`
}

/** The package that a file belongs to by its own name: {package}_{version}_{architecture}.deb */
export function packageIn(file: string): string {
  return canonicalName(file.slice(file.lastIndexOf('/') + 1).split('_', 1)[0] ?? '')
}

/** Throws `invalid`. */
export function checkName(name = ''): string {
  if (NAME.test(name)) return name
  throw new RegistryError('invalid', `${quoted(name)} is not the name of a Debian package`, {
    code: 'invalid_control',
  })
}

/** Throws `invalid`. */
export function checkVersion(version = ''): string {
  if (isVersion(version)) return version
  throw new RegistryError('invalid', `${quoted(version)} is not the version of a Debian package`, {
    code: 'invalid_control',
  })
}
