/**
 * Reads Gemfile.lock, and finds the gem of each locked version, with its specification. The lock file lists a gem once for each of its platforms. Those that do not
 * suit a given platform are left out.
 */

import type { LockContent, LockedVersion, LockSupport, NeededFile, Platform } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ANY_PLATFORM, gemPath, parseVersionKey, specPath } from './name.js'

export const lock: LockSupport = {
  names: 'Gemfile.lock, gems.locked',
  files: [{ name: /Gemfile.*\.lock|gems.*\.locked/, read: readGemfileLock }],
  find,
}

/** '    leaf (1.0.0)' in a section of sources; '  leaf (1.0.0) sha256=…,sha512=…' among the checksums. */
const GEM = /^ {2,4}([^\s(]+) \(([^\s)]+)\)(?: (?:.*,)?sha256=([0-9a-f]{64})(?:,.*)?)?$/s

function readGemfileLock(source: string, platform?: Platform): LockContent {
  const lines = source.split('\n').map((line) => line.trimEnd())
  const sections = lines.join('\n').split(/\n(?=[A-Z])/)
  if (!sections.some((section) => section.startsWith('DEPENDENCIES')))
    throw new RegistryError('invalid', "The lock file is not one of Bundler's")
  const sums = new Map(
    sections
      .filter((section) => section.startsWith('CHECKSUMS'))
      .flatMap(gemsIn)
      .map(sumOf),
  )
  const content: LockContent = { locked: [], elsewhere: [] }
  for (const section of sections) {
    const [kind = '', ...entries] = section.split('\n')
    const odd = kind === 'GEM' && entries.find((line) => /^ {4}\S/.test(line) && !GEM.test(line))
    if (odd) throw new RegistryError('invalid', `Bundler would not write this line of the lock file: ${odd.trim()}`)
    if (kind === 'GEM')
      for (const { name, version } of gemsIn(section)) {
        if (platform && !suits(parseVersionKey(version).platform, platform)) continue
        const sum = sums.get(`${name} ${version}`)
        content.locked.push({ package: name, version, files: [{ sums: sum ? [`sha256:${sum}`] : [] }] })
      }
    // Gems in the project itself are in a section PATH.
    if (kind === 'GIT' || kind === 'PLUGIN SOURCE')
      for (const { name, version } of gemsIn(section))
        content.elsewhere.push(`${name} ${version} (${kind.toLowerCase()})`)
  }
  return content
}

interface LockedGem {
  name: string
  version: string
  sha256: string | undefined
}

function gemsIn(section: string): LockedGem[] {
  return section.split('\n').flatMap((line) => {
    const [, name, version, sha256] = GEM.exec(line) ?? []
    return name === undefined || version === undefined ? [] : [{ name, version, sha256 }]
  })
}

function sumOf({ name, version, sha256 }: LockedGem): [gem: string, sha256: string | undefined] {
  return [`${name} ${version}`, sha256]
}

/** Platforms in the form of RubyGems: 'x86_64-linux-musl' or 'arm64-darwin-23'. */
const SYSTEMS: Readonly<Record<string, RegExp>> = { linux: /linux/, darwin: /darwin/, windows: /mingw|mswin/ }
const PROCESSORS: Readonly<Record<string, RegExp>> = {
  amd64: /^(?:x86_64|x64|universal)\b/,
  arm64: /^(?:aarch64|arm64|universal)\b/,
  386: /^x86-/,
  arm: /^arm(?:v\d\w*)?-/,
}

function suits(gem: string, { os, architecture }: Platform): boolean {
  return gem === ANY_PLATFORM || (SYSTEMS[os]?.test(gem) === true && PROCESSORS[architecture]?.test(gem) === true)
}

async function find(
  repository: Repository,
  { package: name, version, files }: LockedVersion,
): Promise<NeededFile[] | undefined> {
  if (!(await repository.version(name, version))) return undefined
  const gem = { name, ...parseVersionKey(version) }
  // `gem install` reads the specification first.
  const [path, described] = [gemPath(gem), specPath(gem)]
  return [
    { name: path, path, sums: files[0]?.sums ?? [] },
    { name: described, path: described, sums: [] },
  ]
}
