/**
 * Go's own releases, which the go command downloads as versions of one module (cmd/go/internal/toolchain). No go.sum lists them: a go.mod or
 * go.work names the release, and the go command verifies it with a checksum database, whatever GONOSUMDB says.
 */
import type { LockedVersion, Platform } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory } from '../archive/zip.js'
import { readEntry } from '../archive/zip-content.js'
import { inZipTurn } from '../archive/zip-turns.js'
import { pathOf } from './address.js'
import { DIRECTORY_LIMITS } from './sum.js'
import { compareTexts } from './version.js'

export const TOOLCHAIN = 'golang.org/toolchain'

/** Older releases were never published as modules. */
const FIRST = '1.21.0-rc.1'
const RELEASE = /^(1\.\d{1,9})(?:\.(\d{1,9})|(rc|beta)(\d{1,9}))?$/
const SETTINGS_BYTES = 64 * 1024
/** Node's names of systems and processors, where Go has other ones. */
const GO_NAMES: Readonly<Record<string, string>> = { win32: 'windows', x64: 'amd64', ia32: '386' }
const OWN_PLATFORM: Platform = {
  os: GO_NAMES[process.platform] ?? process.platform,
  architecture: GO_NAMES[process.arch] ?? process.arch,
}

/**
 * The toolchain that a go command downloads if it is older than the lines `go` and `toolchain` ask for. Each has 70 MB and there are dozens
 * of platforms, so the default is that of the machine that reads the file. Empty: the go command downloads none.
 */
export function toolchainFor(go = '', toolchain = '', { os, architecture }: Platform = OWN_PLATFORM): LockedVersion[] {
  if (toolchain === 'default') return []
  const releases = [go, toolchain.replace(/^go/, '')].flatMap(releaseOf)
  const [newest] = releases.sort((a, b) => compareTexts(b.order, a.order) ?? 0)
  if (!newest || (compareTexts(newest.order, FIRST) ?? -1) < 0) return []
  const files = [
    { name: 'zip', sums: [] },
    { name: 'mod', sums: [] },
  ]
  return [{ package: TOOLCHAIN, version: `v0.0.1-go${newest.name}.${os}-${architecture}`, files }]
}

/** '1.24' stands for its first release, '1.24.0'. `order` is a semantic version. */
function releaseOf(text: string): { name: string; order: string }[] {
  const [, language, patch = '0', stage, number] = RELEASE.exec(text) ?? []
  if (language === undefined) return []
  const name = `${language}.${patch}`
  return [stage === undefined ? { name, order: name } : { name: text, order: `${name}-${stage}.${number}` }]
}

/** The name of the checksum database that Go uses by default, from the toolchain's go.env. undefined: the repository lacks the toolchain. */
export async function databaseOf(repository: Repository, version: string): Promise<string | undefined> {
  const file = await repository.file(pathOf(TOOLCHAIN, version, 'zip'))
  if (!file) return undefined
  const bytes = await repository.open(file)
  const settings = await inZipTurn(bytes, { client: 'lock files' }, async () => {
    const entries = await readDirectory(bytes, DIRECTORY_LIMITS)
    const entry = entries.find(({ name }) => name === `${TOOLCHAIN}@${version}/go.env`)
    return entry && readEntry(bytes, entry, SETTINGS_BYTES)
  })
  const name = /^GOSUMDB=([\w.-]+)/m.exec(settings?.toString() ?? '')?.[1]
  if (name === undefined) throw new RegistryError('invalid', 'The toolchain names no checksum database in its go.env')
  return name
}
