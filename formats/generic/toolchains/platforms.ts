/** The platforms whose toolchains are fetched, with the names that the toolchains have for them. */
import type { Platform } from '../../../protocol/format/lock-file.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface ToolchainPlatform {
  node: string
  rust: string
  mise: string
}

const USUAL: Record<string, ToolchainPlatform> = {
  'linux/amd64': { node: 'linux-x64', rust: 'x86_64-unknown-linux-gnu', mise: 'linux-x64' },
  'linux/arm64': { node: 'linux-arm64', rust: 'aarch64-unknown-linux-gnu', mise: 'linux-arm64' },
  'darwin/amd64': { node: 'darwin-x64', rust: 'x86_64-apple-darwin', mise: 'macos-x64' },
  'darwin/arm64': { node: 'darwin-arm64', rust: 'aarch64-apple-darwin', mise: 'macos-arm64' },
  'windows/amd64': { node: 'win-x64', rust: 'x86_64-pc-windows-msvc', mise: 'windows-x64' },
}
const KNOWN: Record<string, ToolchainPlatform> = {
  ...USUAL,
  'windows/arm64': { node: 'win-arm64', rust: 'aarch64-pc-windows-msvc', mise: 'windows-arm64' },
  'linux/ppc64le': { node: 'linux-ppc64le', rust: 'powerpc64le-unknown-linux-gnu', mise: 'linux-ppc64le' },
  'linux/s390x': { node: 'linux-s390x', rust: 's390x-unknown-linux-gnu', mise: 'linux-s390x' },
}

/** A toolchain has builds for dozens of platforms, so without a wanted one, these are the five usual ones. Throws `invalid`. */
export function platformsFor(wanted: Platform | undefined): ToolchainPlatform[] {
  if (!wanted) return Object.values(USUAL)
  const found = KNOWN[`${wanted.os}/${wanted.architecture}`]
  if (found) return [found]
  throw new RegistryError('invalid', `Toolchains are known only for the platforms ${Object.keys(KNOWN).join(', ')}`)
}
