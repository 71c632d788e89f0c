/** Turns the .PKGINFO of a package into the fields of its stanza, as `apk index` does. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { type StanzaFields, writeStanza } from './entry.js'
import { NOARCH } from './name.js'
import { isVersion } from './version.js'

export interface PackageInfo {
  package: string
  version: string
  architecture: string
  /** The SHA-256 of the data stream in hexadecimal; '': the package does not tell. */
  dataHash: string
  /** All fields except the size of the file, S. */
  fields: StanzaFields
}

const NAME = /^[A-Za-z0-9_][\w.+-]{0,127}$/
const ARCHITECTURE = /^[a-z0-9][\w-]{0,63}$/
const NUMBERS = { I: 'size', t: 'builddate', k: 'provider_priority' }
const LISTS = { D: 'depend', p: 'provides', i: 'install_if' }
const DEPENDENCY = /^!?[^!@<>=~]+(?:[<>=~]{1,2}([^<>=~].*))?$/
/** apk cannot record an installed package whose fields, without the lists, fill a buffer of 2 KiB. */
const HEAD_BYTES = 2000
/** apk stops reading an index at a line of 128 KiB. */
const STANZA_BYTES = 120 * 1024

/** `checksum`: the package's identity in indexes. Throws `invalid` only if the text names no package. */
export function parsePackageInfo(text: string, checksum: string): PackageInfo {
  const values = new Map<string, string[]>()
  for (const [, key = '', value = ''] of `\n${text}`.matchAll(/\n(\w+) = ([^\n]*)/g)) {
    if (!values.has(key)) values.set(key, [])
    values.get(key)?.push(value)
  }
  const one = (key: string): string | undefined => values.get(key)?.at(-1) || undefined
  const list = (key: string): string | undefined =>
    values.get(key)?.join(' ').split(' ').filter(Boolean).join(' ') || undefined
  const [name, version, arch = ''] = [one('pkgname'), one('pkgver'), one('arch')]
  if (name === undefined || version === undefined) throw invalidPackage('has no pkgname or no pkgver in its .PKGINFO')
  // Packagers that also make Debian packages may write Debian's word.
  const architecture = arch === 'all' ? NOARCH : arch
  const fields = {
    C: checksum,
    P: name,
    V: version,
    A: architecture,
    I: one('size') ?? '0',
    T: one('pkgdesc') ?? '',
    U: one('url') ?? '',
    L: one('license') ?? '',
    o: one('origin'),
    m: one('maintainer'),
    t: one('builddate'),
    c: one('commit'),
    k: one('provider_priority'),
    D: list('depend'),
    p: list('provides'),
    i: list('install_if'),
  }
  return { package: name, version, architecture, dataHash: one('datahash')?.toLowerCase() ?? '', fields }
}

/** Throws `invalid` for a package that clients could not install, or whose stanza would make the whole index unreadable. */
export function checkPackageInfo({ package: name, version, architecture, fields }: PackageInfo): void {
  if (!NAME.test(name)) throw invalidPackage(`has the name ${quoted(name)}; use letters, digits and . _ + -`)
  if (!isVersion(version))
    throw invalidPackage(`has the version ${quoted(version)}; apk orders only those like 1.2.3_rc1-r0`)
  if (!ARCHITECTURE.test(architecture))
    throw invalidPackage(`has the arch ${quoted(architecture)}; use one like x86_64 or noarch`)
  for (const [letter, key] of Object.entries(NUMBERS))
    if (!/^\d{1,18}$/.test(fields[letter] ?? '0')) throw invalidPackage(`has a ${key} that is no whole number`)
  const stanza = writeStanza(fields)
  if (stanza.includes('\0') || stanza.includes('\r')) throw invalidPackage('has control characters in its .PKGINFO')
  if (Buffer.byteLength(writeStanza({ ...fields, D: undefined, p: undefined, i: undefined })) > HEAD_BYTES)
    throw invalidPackage(`describes itself in more than ${HEAD_BYTES} bytes, which apk cannot record; shorten pkgdesc`)
  if (Buffer.byteLength(stanza) > STANZA_BYTES)
    throw invalidPackage(`has more than ${STANZA_BYTES} bytes of depend, provides and install_if`)
}

/** Throws `invalid` for a dependency that would make apk warn everybody who uses the index. */
export function checkDependencies({ fields }: PackageInfo): void {
  for (const [letter, key] of Object.entries(LISTS))
    for (const word of fields[letter]?.split(' ') ?? []) {
      const found = DEPENDENCY.exec(word)
      if (!found || !isVersion(found[1] ?? '0'))
        throw invalidPackage(`has ${quoted(word)} in ${key}; write a name, or one with a version as in name=1.2-r0`)
    }
}

export function invalidPackage(how: string, code = 'invalid_package'): RegistryError {
  return new RegistryError('invalid', `The package ${how}`, { code })
}
