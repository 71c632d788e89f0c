/** Reads package-lock.json and npm-shrinkwrap.json: versions 2 and 3 from `packages`, version 1 from the tree of `dependencies`. */

import type { LockContent, Platform } from '../../../protocol/format/lock-file.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../../text/json.js'
import { text } from '../notes.js'
import { contentOf, type NpmLockEntry } from './entry.js'

export function readPackageLock(source: string, platform?: Platform): LockContent {
  const document = parseJson(source, 'The lock file')
  if (isObject(document) && isObject(document.packages)) return contentOf(flat(document.packages), platform)
  if (isObject(document) && isObject(document.dependencies)) return contentOf(tree(document.dependencies), platform)
  if (isObject(document) && typeof document.lockfileVersion === 'number') return { locked: [], elsewhere: [] }
  throw new RegistryError('invalid', "The lock file is not one of npm's")
}

const FOLDER = 'node_modules/'

/** The keys are the folders in which packages are installed. Keys without node_modules belong to the project itself. */
function* flat(packages: JsonObject): Iterable<NpmLockEntry> {
  for (const [folder, entry] of Object.entries(packages)) {
    const at = folder.lastIndexOf(FOLDER)
    if (at < 0 || !isObject(entry) || entry.link === true || entry.inBundle === true) continue
    yield entryOf(text(entry.name) || folder.slice(at + FOLDER.length), text(entry.version), entry)
  }
}

function* tree(dependencies: JsonObject): Iterable<NpmLockEntry> {
  for (const [name, entry] of Object.entries(dependencies)) {
    if (!isObject(entry)) continue
    if (entry.bundled !== true) {
      const [, alias, version] = /^npm:(.+)@([^@]+)$/.exec(text(entry.version)) ?? []
      yield entryOf(alias ?? name, version ?? text(entry.version), entry)
    }
    if (isObject(entry.dependencies)) yield* tree(entry.dependencies)
  }
}

function entryOf(name: string, version: string, entry: JsonObject): NpmLockEntry {
  const { resolved, integrity, os, cpu } = entry
  return { name, version, resolved: text(resolved), integrity: text(integrity), os: texts(os), cpu: texts(cpu) }
}

function texts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((each) => typeof each === 'string') : []
}
