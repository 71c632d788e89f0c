/**
 * Names of gems and of their files. Clients ask for a gem by a file name such as 'nokogiri-1.16.0-x86_64-linux.gem', and both names and
 * platforms may contain dashes. A file name is read in one way only, and a gem that would be found under another name is not accepted.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

/** A version of a gem for one platform. Records name it 'VERSION' or 'VERSION-PLATFORM', as the compact index does. */
export interface GemId {
  name: string
  version: string
  /** 'ruby' for gems that run everywhere. */
  platform: string
}

export const ANY_PLATFORM = 'ruby'

const MAX_NAME = 150
/** The public registry has older gems with names such as `_`, `-` and `42`, on which others depend. */
const NAME = /^(?!\.+$)[\w.-]+$/
const NEW_NAME = /^(?=.*[A-Za-z])[A-Za-z0-9][A-Za-z0-9._-]*$/
/** Only some systems have a version of their own, such as 'arm64-darwin-23'. */
const PLATFORM =
  /[A-Za-z]\w*(?:-[A-Za-z]\w*)*(?:(?<=aix|bsd|dalvik|darwin|dotnet|java|macruby|mswin32|mswin64|rubinius|solaris)-\d[\d.]*)?/
const FILE_NAME = new RegExp(`^(.+?)-(\\d+(?:\\.[0-9A-Za-z]+)*)(?:-(${PLATFORM.source}))?$`)
const MAX_FILE_NAME = 255

/** Throws `invalid`. */
export function checkName(name: string): void {
  if (!isName(name) || !NEW_NAME.test(name))
    throw new RegistryError(
      'invalid',
      `${quoted(name, MAX_NAME)} is not a name for a gem: it consists of letters, digits, dots, dashes and underscores, and has at least one letter`,
    )
}

export function isName(name: string): boolean {
  return name.length <= MAX_NAME && NAME.test(name)
}

/** Throws `invalid` if clients could not find the gem by its file name. */
export function checkFileName(gem: GemId): void {
  const found = parseFullName(fullNameOf(gem))
  if (found && found.name === gem.name && found.version === gem.version && found.platform === gem.platform) return
  const instead = found ? `, which means ${found.name} ${versionKey(found)}` : ''
  throw new RegistryError('invalid', `The gem's file would be called ${fullNameOf(gem)}.gem${instead}`)
}

/** 'moss-1.0.0-java' */
function parseFullName(fullName: string): GemId | undefined {
  if (fullName.length > MAX_FILE_NAME) return undefined
  const [, name = '', version = '', platform = ANY_PLATFORM] = FILE_NAME.exec(fullName) ?? []
  return isName(name) ? { name, version, platform } : undefined
}

export function fullNameOf(gem: GemId): string {
  return `${gem.name}-${versionKey(gem)}`
}

/** The version as records and the compact index write it. */
export function versionKey({ version, platform }: Pick<GemId, 'version' | 'platform'>): string {
  return platform === ANY_PLATFORM ? version : `${version}-${platform}`
}

/** `key`: a version as records write it. */
export function parseVersionKey(key: string): Pick<GemId, 'version' | 'platform'> {
  const dash = key.indexOf('-')
  return dash < 0
    ? { version: key, platform: ANY_PLATFORM }
    : { version: key.slice(0, dash), platform: key.slice(dash + 1) }
}

/** Path of the gem in the repository. All paths of a gem begin with its name, by which access is checked. */
export function gemPath(gem: GemId): string {
  return `${gem.name}/${fullNameOf(gem)}.gem`
}

/** Path of the specification in Ruby's own format. */
export function specPath(gem: GemId): string {
  return `${gem.name}/${fullNameOf(gem)}.gemspec.rz`
}

/** The gem that a file belongs to, such as 'moss-1.0.0.gem'; undefined if it is not a gem's file. */
export function gemInFile(file: string): GemId | undefined {
  return parseFullName(file.replace(/\.(?:gem|gemspec\.rz)$/, ''))
}

/** '' if it is not a gem's file. */
export function nameInFile(file: string): string {
  return gemInFile(file)?.name ?? ''
}
