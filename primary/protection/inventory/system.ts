/** The operating system of an image, as its file `os-release` names it. */

export interface ImageSystem {
  /** Such as `debian`. */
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

/** A glob over the names that OSV has for the release. */
export function osvRelease({ id, version = '' }: ImageSystem): string | undefined {
  if (!/^[\d.]+$/.test(version)) return undefined
  return id === 'debian' ? `Debian:${version}` : id === 'ubuntu' ? `Ubuntu:*${version}*` : undefined
}
