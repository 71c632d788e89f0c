/** The operating system of an image, as its file `os-release` names it. */

export interface ImageSystem {
  /** The distribution, such as `debian`. */
  id: string
  /** Absent in rolling releases. */
  version?: string | undefined
  title?: string | undefined
}

export const OS_RELEASE = /^(?:etc|usr\/lib)\/os-release$/

export function systemIn(text: string): ImageSystem | undefined {
  const field = (name: string) => new RegExp(`^${name}=["']?([^"'\\r\\n]+)`, 'm').exec(text)?.[1]?.trim()
  const id = field('ID')
  return id ? { id, version: field('VERSION_ID'), title: field('PRETTY_NAME') } : undefined
}

/** For each `id`: a glob over OSV's names of the release, from the numbers of its version. */
const OSV_RELEASES = new Map<string, (major: string, minor: string) => string>([
  ['debian', (major) => `Debian:${major}`],
  ['ubuntu', (major, minor) => `Ubuntu:*${major}.${minor}*`],
  ['alpine', (major, minor) => `Alpine:v${major}.${minor}`],
  ['almalinux', (major) => `AlmaLinux:${major}`],
  ['rocky', (major) => `Rocky Linux:${major}`],
  ['rhel', (major) => `Red Hat:enterprise_linux:${major}*`],
  ['sles', (major, minor) => `SUSE:Linux Enterprise * ${major}${suseUpdate(major, minor)}`],
  ['opensuse-leap', (major, minor) => `openSUSE:Leap ${major}.${minor}*`],
  ['opensuse-tumbleweed', () => 'openSUSE:Tumbleweed'],
  ['mageia', (major) => `Mageia:${major}`],
  ['openEuler', (major, minor) => `openEuler:${major}.${minor}*`],
  ['photon', (major, minor) => `Photon OS:${major}.${minor}`],
  // Cairn reads no advisories about these systems, and those about their relatives name other versions.
  ['fedora', (major) => `Fedora:${major}`],
  ['amzn', (major) => `Amazon Linux:${major}`],
  ['mariner', (major) => `Azure Linux:${major}`],
  ['azurelinux', (major) => `Azure Linux:${major}`],
  ['wolfi', () => 'Wolfi'],
  ['chainguard', () => 'Chainguard'],
])

/** A glob over the names that OSV has for the release. undefined: only the versions of the packages can tell. */
export function osvRelease({ id, version = '' }: ImageSystem): string | undefined {
  const [, major, minor = '0'] = /^(\d+)(?:\.(\d+))?(?:\.\d+)?$/.exec(version) ?? []
  return major === undefined ? undefined : OSV_RELEASES.get(id)?.(major, minor)
}

function suseUpdate(major: string, minor: string): string {
  if (Number(major) >= 16) return `.${minor}*`
  return minor === '0' ? '' : ` SP${minor}*`
}
