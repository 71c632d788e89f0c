/**
 * Derives the entries that `cairn connect` writes from the descriptions of a format's clients (protocol/format/package-client.ts). A module
 * may still write them in `Format.setups`.
 */
import { parse as parseToml } from 'smol-toml'
import { parse as parseYaml } from 'yaml'
import { z } from 'zod'
import { ANY_REPOSITORY, byFile, clientsOf, settingsOf } from '../../protocol/format/client-settings.js'
import {
  type ClientSetup,
  type SettingsEntry,
  type SettingsFile,
  type SyntaxName,
  section,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import type { Format } from '../../protocol/format/format.js'
import type {
  ConfiguredClient,
  PackageClient,
  SettingValue,
  ValueSetting,
} from '../../protocol/format/package-client.js'
import { findPath, pathOf } from '../../protocol/format/settings-place.js'
import { fileText, isList, keyOf, plainText, SPELLINGS } from '../../protocol/format/settings-text.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Each address costs a few lines in each client's files, and the time to edit a file grows with the square of its entries. */
const MAX_OTHER_SITES = 100
const TOO_MANY_SITES = `Only ${MAX_OTHER_SITES} of the fleet's other addresses are set up for lock files. One name for all nodes has no such limit.`

/** The code of the error for a client that cannot use its repository, whatever the user does. */
export const UNFIT = 'unfit_client'

const entrySchema = z.record(z.string(), z.unknown())

export async function setupsOf(format: Format): Promise<readonly ClientSetup[]> {
  if (format.setups) return format.setups()
  const sites = (format.upstream?.presets ?? []).map((preset) => ({ preset, addresses: [] }))
  return [undefined, ...sites].flatMap((mirroredSite) =>
    clientsOf(format, { ...ANY_REPOSITORY, mirroredSite }).flatMap((client) =>
      setupOf(format, client, mirroredSite?.preset),
    ),
  )
}

function setupOf(format: Format, { name, connect }: PackageClient, preset: string | undefined): ClientSetup | [] {
  if (!connect) return []
  const { refusal: _refusal, note: _note, ...setup } = connect
  return {
    ...setup,
    ...(preset !== undefined && { preset }),
    files: (target, machine) => {
      const otherSites = target.otherSites.slice(0, MAX_OTHER_SITES)
      const client = clientsOf(format, {
        ...target,
        otherSites,
        folder: machine.home,
        platform: machine.platform,
      }).find((one) => one.name === name)
      if (!client) throw new RegistryError('unsupported', `It cannot use the repository ${target.key}`, { code: UNFIT })
      const files = filesOf(client, target.token !== undefined, machine)
      const [first] = files
      if (first && otherSites.length < target.otherSites.length)
        first.note = `${first.note ?? ''} ${TOO_MANY_SITES}`.trim()
      return files
    },
  }
}

export function filesOf(client: ConfiguredClient, hasToken: boolean, machine: UserMachine): SettingsFile[] {
  const refusal = client.connect?.refusal?.(machine)
  if (refusal !== undefined) throw new RegistryError('unsupported', refusal)
  const files = byFile(settingsOf(client, 'connect', hasToken)).flatMap(([file, own]): SettingsFile | [] => {
    const { syntax = 'whole', places } = file
    if (!places || (file.isOptional && !findPath(file, machine))) return []
    const path = pathOf(file, machine)
    if (syntax === 'whole') return { path, syntax, entries: [{ key: [], text: `${fileText(file, own)}\n` }] }
    const needed = own.filter(({ when }) => when?.(machine) ?? true)
    return { path, syntax, entries: needed.flatMap((setting) => entriesOf(syntax, setting)) }
  })
  const note = client.connect?.note
  return files.map((file) => (note && file === files.at(file.syntax === 'lines' ? 0 : -1) ? { ...file, note } : file))
}

/** The entry of a setting, after the sections that it needs. */
function entriesOf(syntax: SyntaxName, setting: ValueSetting): SettingsEntry[] {
  const { value, ifPresent, ifAbsent } = setting
  const key = keyOf(setting)
  const spelled = (written: SettingValue): string => SPELLINGS[syntax].entry(key.at(-1) ?? '', written)
  const text = (present?: string): string => {
    if (ifAbsent && present !== undefined) return present
    return isList(value) ? extended(syntax, present, value, spelled) : spelled(value)
  }
  if (ifPresent) return [{ key, text, ifPresent }]
  const sections = key.slice(0, -1).map((name, depth) => section(key.slice(0, depth + 1), empty(syntax, name, depth)))
  return [...(syntax === 'json' ? [section([], '{}')] : []), ...sections, { key, text }]
}

/** An empty XML element gets a line for its end, so that its entries get lines of their own. */
function empty(syntax: SyntaxName, name: string, depth: number): string {
  return syntax === 'xml' ? `<${name}>\n${'  '.repeat(depth)}</${name}>` : SPELLINGS[syntax].section(name, [], [])
}

/** The entry of a list with the items that the user has, and with those that it lacks. */
function extended(
  syntax: SyntaxName,
  present: string | undefined,
  items: readonly SettingValue[],
  spelled: (value: SettingValue) => string,
): string {
  if (present === undefined) return spelled(items)
  if (syntax === 'ini' || syntax === 'python-ini')
    return [present, ...items.map(plainText).filter((item) => !present.split(/[\s=]/).includes(item))].join(' ')
  if (syntax !== 'toml' && syntax !== 'yaml' && syntax !== 'json') return spelled(items)
  // YAML also reads an entry of JSON.
  const entry = entrySchema.parse(syntax === 'toml' ? parseToml(present) : parseYaml(present))
  const known = Object.values(entry)
    .flat()
    .filter((item) => item !== null) as SettingValue[]
  return spelled([...new Set([...known, ...items])])
}
