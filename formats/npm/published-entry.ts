/**
 * Makes the entry of a version from the manifest that a client published and the package.json in the tarball. The two can differ, because
 * npm reads the manifest before a prepack script changes the file. Installers read some fields from one and some from the other, and people
 * who review a package see only one. So the licence and all fields that installers use come from the tarball, in the notation that npm gives them.
 */

import { posix } from 'node:path'
import semver from 'semver'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { isObject, type JsonObject } from '../text/json.js'
import { unscoped } from './name.js'
import type { Inspected } from './tarball.js'

/** Throws `invalid` if the tarball has another name or version. */
export function entryFor(published: JsonObject, inspected: Inspected): JsonObject {
  const { manifest, hasBindingGyp } = inspected
  if (typeof manifest.name !== 'string' || manifest.name.trim() !== published.name)
    throw differs('name', manifest.name, published.name)
  if (semver.clean(String(manifest.version), true) !== published.version)
    throw differs('version', manifest.version, published.version)
  const { peerDependenciesMeta, engines, os, cpu, libc, license, licenses } = manifest
  const bundled = bundledIn(manifest)
  // npm lists the files of such a folder.
  const hasFolderOfCommands = isObject(manifest.directories) && manifest.bin === undefined
  const entry: JsonObject = {
    ...published,
    peerDependenciesMeta,
    engines,
    os,
    cpu,
    libc,
    license,
    licenses,
    dependencies: objectOf(dependenciesOf(manifest)),
    optionalDependencies: objectOf(optionalDependenciesOf(manifest)),
    peerDependencies: objectOf(peerDependenciesOf(manifest)),
    bundleDependencies: bundled.length > 0 ? bundled : undefined,
    bundledDependencies: undefined,
    bin: hasFolderOfCommands ? published.bin : objectOf(commandsOf(manifest)),
    scripts: objectOf(scriptsIn(inspected)),
    gypfile: published.gypfile === true && !hasBindingGyp ? undefined : published.gypfile,
  }
  return Object.fromEntries(Object.entries(entry).filter(([, value]) => value !== undefined))
}

/** True when installing the package runs a script. */
export function hasInstallScript({ scripts }: JsonObject): boolean {
  return isObject(scripts) && ['preinstall', 'install', 'postinstall'].some((name) => typeof scripts[name] === 'string')
}

/** npm compiles a package that has a binding.gyp and no install script of its own. */
function scriptsIn({ manifest, hasBindingGyp }: Inspected): Texts {
  const scripts = scriptsOf(manifest)
  if (hasBindingGyp && manifest.gypfile !== false && !scripts.has('install') && !scripts.has('preinstall'))
    scripts.set('install', 'node-gyp rebuild')
  return scripts
}

function objectOf(texts: Texts): JsonObject | undefined {
  return texts.size > 0 ? Object.fromEntries(texts) : undefined
}

function differs(field: string, inside: unknown, published: unknown): RegistryError {
  const sentence = `${field} is ${quoteValue(inside)} in the tarball's package.json and ${quoteValue(published)} in what was published with it`
  return new RegistryError('invalid', `The package contradicts itself: ${sentence}`, { code: 'manifest_mismatch' })
}

function quoteValue(value: unknown): string {
  return value === undefined ? 'not there' : (JSON.stringify(value)?.slice(0, 200) ?? 'not there')
}

// Fields of a package.json that installers use, by the rules of npm's own normalisation (@npmcli/package-json, read-package-json).

type Texts = Map<string, string>

/** Every packument repeats these lists for each version. */
const MOST_LISTED = 10_000

function few<T>(list: T[]): T[] {
  if (list.length > MOST_LISTED) throw pastLimit('The package.json', MOST_LISTED, 'dependencies, scripts or commands')
  return list
}

function dependenciesOf({ dependencies }: JsonObject): Texts {
  return ranges(dependencies)
}

function optionalDependenciesOf({ optionalDependencies }: JsonObject): Texts {
  return ranges(optionalDependencies)
}

function peerDependenciesOf({ peerDependencies }: JsonObject): Texts {
  return texts(peerDependencies)
}

/** The names of the packages that the tarball contains. */
function bundledIn({ bundleDependencies, bundledDependencies, dependencies }: JsonObject): string[] {
  const bundled = bundleDependencies ?? bundledDependencies
  if (bundled === true) return [...ranges(dependencies).keys()]
  if (isObject(bundled)) return Object.keys(bundled)
  return Array.isArray(bundled) ? bundled.filter((name) => typeof name === 'string') : []
}

/** The scripts without the path of npm's own folder for commands. */
function scriptsOf({ scripts }: JsonObject): Texts {
  const found = texts(scripts)
  for (const [name, script] of found) found.set(name, script.replace(/^(?:\.[/\\])?node_modules[/\\]\.bin[/\\]/, ''))
  return found
}

/** The paths of the commands, by name. */
export function commandsOf({ bin, name }: JsonObject): Texts {
  const found: Texts = new Map()
  for (const [command, path] of few(written(bin, name))) {
    const [known, target] = [posix.basename(plain(command)), typeof path === 'string' ? plain(path) : '']
    if (known !== '' && target !== '') found.set(known, target)
  }
  return found
}

function written(bin: unknown, name: unknown): [string, unknown][] {
  if (typeof bin === 'string') return [[unscoped(String(name)), bin]]
  if (Array.isArray(bin)) return bin.map((path) => [posix.basename(String(path)), path])
  return isObject(bin) ? Object.entries(bin) : []
}

function plain(path: string): string {
  return posix.join('/', path.replace(/\\|:/g, '/')).slice(1)
}

/** Also accepts the notations of old packages: a list or a string of "name@range". */
function ranges(value: unknown): Texts {
  const list = typeof value === 'string' ? value.trim().split(/[\s,]+/, MOST_LISTED + 1) : value
  if (!Array.isArray(list)) return texts(list)
  return new Map(
    few(list)
      .filter((one) => typeof one === 'string' && one !== '')
      .map((one: string): [string, string] => {
        const [name = '', ...range] = one.trim().split(/(:?[@\s><=])/)
        return [name, range.join('').replace(/^@/, '').trim()]
      }),
  )
}

function texts(value: unknown): Texts {
  const entries = isObject(value) ? few(Object.keys(value)).map((name) => [name, value[name]] as const) : []
  return new Map(
    entries.flatMap(([name, one]): [string, string][] => (typeof one === 'string' ? [[name, one.trim()]] : [])),
  )
}
