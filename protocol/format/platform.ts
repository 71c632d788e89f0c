/** Platforms as sync policies name them, in the terms of OCI: `amd64` or `linux/amd64`. Each format translates them into its own. */

export const PLATFORM_SYSTEMS = ['linux', 'darwin', 'windows', 'freebsd'] as const
export const PLATFORM_ARCHITECTURES = [
  'amd64',
  'arm64',
  'arm',
  '386',
  'ppc64le',
  's390x',
  'riscv64',
  'loong64',
] as const
export const PLATFORM_PATTERN = new RegExp(
  `^(?:(?:${PLATFORM_SYSTEMS.join('|')})/)?(?:${PLATFORM_ARCHITECTURES.join('|')})$`,
)

export interface WantedPlatform {
  /** undefined: any. */
  os: string | undefined
  architecture: string
}

export function wantedPlatform(text: string): WantedPlatform {
  const [architecture = '', os] = text.split('/').reverse()
  return { os, architecture }
}
