/** `mise.lock`, which has the address and the checksum of each tool for each platform. */
import { emptyContent, type LockContent, type LockedFile, type Platform } from '../../../protocol/format/lock-file.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { parseToml, type TomlTable, tableAt, tablesAt, textAt } from '../../text/toml.js'
import { NODE } from './node.js'
import { platformsFor } from './platforms.js'
import { rustToolchain } from './rust.js'

/** These backends run a package manager or a plugin, which has its own sources. */
const OTHER_BACKEND = /^(?:npm|pipx|cargo|go|gem|dotnet|spm|asdf|vfox|conda):/

export function readMiseLock(text: string, platform?: Platform): LockContent {
  const document = parseToml(text, 'The lock file')
  if (!document.has('tools')) throw new RegistryError('invalid', "The lock file is not one of mise's")
  const tools = tableAt(document, 'tools')
  const wanted = platform && platformsFor(platform)[0]?.mise
  const content = emptyContent()
  for (const name of tools.keys())
    for (const tool of Array.isArray(tools.get(name)) ? tablesAt(tools, name) : [tableAt(tools, name)]) {
      const [version = '', backend = ''] = ['version', 'backend'].map((key) => textAt(tool, key))
      const files = filesOf(tool, wanted)
      if (OTHER_BACKEND.test(backend)) content.elsewhere.push(`${name} (${backend})`)
      else if (backend === 'core:node') content.locked.push({ package: NODE, version, files })
      else if (backend === 'core:rust') {
        const { locked, unchecked = [] } = rustToolchain(version, tableAt(tool, 'options'))
        content.locked.push(...locked)
        content.unchecked.push(...unchecked)
      } else if (files.length > 0) content.locked.push({ package: backend || `mise:${name}`, version, files })
      else
        content.unchecked.push({
          package: name,
          version,
          reason: 'The file has no address of it; `mise lock` adds one',
        })
    }
  return content
}

/** mise writes `platforms.linux-x64` as nested tables, or as one key. A platform may have variants, such as `linux-x64-musl`. */
function filesOf(tool: TomlTable, wanted: string | undefined): LockedFile[] {
  const nested = tableAt(tool, 'platforms')
  const builds: [string, TomlTable][] = [
    ...[...nested.keys()].map((key): [string, TomlTable] => [key, tableAt(nested, key)]),
    ...[...tool.keys()]
      .filter((key) => key.startsWith('platforms.'))
      .map((key): [string, TomlTable] => [key.slice('platforms.'.length), tableAt(tool, key)]),
  ]
  return builds.flatMap(([platform, build]) => {
    const [name, sum = ''] = ['url', 'checksum'].map((key) => textAt(build, key))
    if (name === undefined || (wanted !== undefined && !`${platform}-`.startsWith(`${wanted}-`))) return []
    // Cairn cannot compute BLAKE3, which mise writes where a site publishes no checksum.
    return { name, sums: /^sha(?:256|512):/.test(sum) ? [sum] : [] }
  })
}
