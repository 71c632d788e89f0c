/** Tells on which platforms a binary runs, by its settings `os` and `arch`. */
import type { Platform } from '../../protocol/format/lock-file.js'
import { isObject, type JsonObject } from '../text/json.js'

const SYSTEMS: Readonly<Record<string, string>> = { Linux: 'linux', Macos: 'darwin', Windows: 'windows' }
const ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: 'amd64', armv8: 'arm64' }

/** A binary without these settings, such as a library of headers, runs everywhere. `binary`: as in a search. */
export function suits(binary: unknown, { os, architecture }: Platform): boolean {
  const settings = settingsOf(binary)
  return isFor(settings.os, SYSTEMS, os) && isFor(settings.arch, ARCHITECTURES, architecture)
}

function isFor(setting: unknown, known: Readonly<Record<string, string>>, wanted: string): boolean {
  return typeof setting !== 'string' || (Object.hasOwn(known, setting) && known[setting] === wanted)
}

/** Registries answer with the text of conaninfo.txt, or with its contents as an object. */
function settingsOf(binary: unknown): JsonObject {
  if (!isObject(binary)) return {}
  if (isObject(binary.settings)) return binary.settings
  const text = typeof binary.content === 'string' ? binary.content : ''
  const [, section = ''] = /^\[settings\]\s*\n([^[]*)/m.exec(text) ?? []
  const lines = section.split('\n').map((line) => line.trim().split('=', 2))
  return Object.fromEntries(lines.filter(([name]) => name))
}
