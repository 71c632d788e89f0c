/** The control file of a binary package (deb-control(5)). */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { checkName, checkVersion } from './name.js'
import { Paragraph } from './paragraph.js'
import { withoutEpoch } from './version.js'

export interface DebControl {
  package: string
  version: string
  architecture: string
  /** Fields for the index, verbatim. Ends with a line break. */
  text: string
}

const ARCHITECTURE = /^[A-Za-z0-9][A-Za-z0-9-]{0,63}$/
/** The index describes the file with these fields, so a package cannot contain them itself. */
const OF_INDEX = new Set(['filename', 'size', 'md5sum', 'sha1', 'sha256', 'sha512', 'description-md5'])

export function fileName({ package: name, version, architecture }: Omit<DebControl, 'text'>): string {
  return `${name}_${withoutEpoch(version)}_${architecture}.deb`
}

/** Throws `invalid`. */
export function parseControl(bytes: Uint8Array): DebControl {
  const paragraph = Paragraph.parse(bytes, 'The control file of the package')
  const name = checkName(paragraph.get('Package'))
  const version = checkVersion(paragraph.get('Version'))
  const architecture = paragraph.get('Architecture') ?? ''
  if (!ARCHITECTURE.test(architecture))
    throw new RegistryError('invalid', `${quoted(architecture)} is not the name of an architecture`, {
      code: 'invalid_control',
    })
  return { package: name, version, architecture, text: paragraph.without(OF_INDEX).toString() }
}
