/** The path of a module's version: {module}/@v/{version}.{zip, mod or info}, with both names escaped. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { escapeCase, unescapeCase } from './escape.js'
import { faultOfMajor, faultOfModule } from './path.js'
import { faultOfPseudo, type GoVersion, parseVersion } from './version.js'

/** Matches the path of a module in a route. */
export const MODULE = /[^@]+/

/** The file of a module that a request names; not checked yet. */
export interface ModuleFile {
  module: string
  /** A version, or a text that a client uses as one. */
  version: string
  kind: 'zip' | 'mod' | 'info'
}

/** Returns undefined when no module can have such a path. */
export function parseModuleFile(module: string, file: string): ModuleFile | undefined {
  const [, escaped = '', kind] = /^(.+)\.(zip|mod|info)$/s.exec(file) ?? []
  const [path, version] = [unescapeCase(module), unescapeCase(escaped)]
  if (path === undefined || version === undefined || !isKind(kind)) return undefined
  return { module: path, version, kind }
}

/** The path of the file in the repository. */
export function pathOf(module: string, version: string, kind: ModuleFile['kind']): string {
  return `${escapeCase(module)}/@v/${escapeCase(version)}.${kind}`
}

/** Throws `invalid` unless the module may be published with this version. */
export function checkPublishable({ module, version: text }: ModuleFile): GoVersion {
  const fault = faultOfModule(module)
  if (fault !== undefined) throw invalid(`The module path ${quoted(module)} ${fault}`)
  const version = parseVersion(text)
  if (!version) throw invalid(`${quoted(text)} is not a version as Go writes it, such as v1.2.3`)
  const wrong = faultOfMajor(module, version) ?? faultOfPseudo(version)
  if (wrong !== undefined) throw invalid(`${module} cannot have the version ${text}: ${wrong}`)
  if (pathOf(module, text, 'info').length > MAX_PATH) throw invalid(`The path is longer than ${MAX_PATH} bytes`)
  return version
}

/** In bytes. A database index cannot hold longer keys. */
const MAX_PATH = 1024

function isKind(kind: string | undefined): kind is ModuleFile['kind'] {
  return kind === 'zip' || kind === 'mod' || kind === 'info'
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_version' })
}
