/** Reads the bodies of npm's audits: the versions by name, or a whole tree of dependencies, which becomes a flat list. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget, pastLimit } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isObject, type JsonObject, own, parseJson } from '../text/json.js'
import { quoted } from '../text/quoted.js'

/** A package in the tree that a client sends. */
export interface AuditedPackage {
  name: string
  version: string | undefined
  isDev: boolean
  isOptional: boolean
  /** The place in the list of the package that leads to this one; -1 for the project itself. */
  via: number
}

interface TreeNode {
  name: string
  value: JsonObject
  place: number
  level: number
  /** The node in whose `dependencies` it stands, and the first one that requires it. */
  holder: TreeNode | undefined
  user?: TreeNode | undefined
}

export const AUDIT_BYTES = 8 * 1024 * 1024
const WHAT = 'The audit'
/** The largest projects have about 5,000 packages. */
const MOST_NAMES = 50_000
const MOST_VERSIONS = 200_000
const MOST_LEVELS = 200
/** In characters. A version may be the URL of a tarball. */
const LONGEST_TEXT = 4096
const DOOR = { module: new URL('./audit.reader.js', import.meta.url), mostBytes: AUDIT_BYTES, inPlaceBytes: 256 * 1024 }

export const readAuditedVersions = reader({
  ...DOOR,
  what: 'The list of versions',
  read(bytes: Buffer, _: undefined): [name: string, versions: string[]][] {
    const budget = new Budget(WHAT, { packages: MOST_NAMES, versions: MOST_VERSIONS })
    return Object.entries(objectIn(bytes)).map(([name, listed]) => {
      if (!Array.isArray(listed) || !listed.every((version) => typeof version === 'string'))
        throw new RegistryError('invalid', `The versions of ${quoted(name)} are not a list of texts`)
      budget.spend('packages')
      budget.spend('versions', listed.length)
      return [short(name), listed.map(short)]
    })
  },
})

export const readAuditedTree = reader({
  ...DOOR,
  what: 'The tree of dependencies',
  read(bytes: Buffer, _: undefined): { names: string[]; packages: AuditedPackage[] } {
    const nodes = nodesOf(objectIn(bytes))
    const names = new Set<string>()
    for (const node of nodes) {
      const named = [node.value.name, ...requiredBy(node), ...Object.keys(dependenciesOf(node))]
      for (const name of named) if (typeof name === 'string') names.add(short(name))
      if (names.size > MOST_NAMES) throw pastLimit(WHAT, MOST_NAMES, 'packages')
    }
    const packages = nodes.slice(1).map(({ name, value: { version, dev, optional }, user, holder }) => ({
      name,
      version: typeof version === 'string' ? short(version) : undefined,
      isDev: dev === true,
      isOptional: optional === true,
      via: (user ?? holder)?.place ?? -1,
    }))
    return { names: [...names], packages }
  },
})

/** The tree as an upstream gets it, with no other names than `told`. */
export const readPublicTree = reader({
  ...DOOR,
  what: 'The tree for the upstream',
  read: (bytes: Buffer, told: readonly string[]): Uint8Array =>
    Buffer.from(JSON.stringify(withoutPrivateNames(objectIn(bytes), new Set(told)))),
})

function objectIn(bytes: Buffer): JsonObject {
  const sent = parseJson(bytes, WHAT, 5 * MOST_VERSIONS)
  if (!isObject(sent)) throw new RegistryError('invalid', 'The body is not an object')
  return sent
}

function short(text: string): string {
  if (text.length > LONGEST_TEXT) throw pastLimit('A name or version in the audit', LONGEST_TEXT, 'characters')
  return text
}

/** The project and all its packages. Clients hoist packages, so the way to one follows `requires` as Node would resolve them. */
function nodesOf(tree: JsonObject): TreeNode[] {
  const root: TreeNode = { name: '', value: tree, place: -1, level: 0, holder: undefined }
  const byValue = new Map<unknown, TreeNode>([[tree, root]])
  for (const holder of byValue.values()) {
    if (holder.level > MOST_LEVELS) throw pastLimit(WHAT, MOST_LEVELS, 'levels of dependencies')
    for (const [name, value] of Object.entries(dependenciesOf(holder)))
      if (isObject(value)) byValue.set(value, { name, value, place: byValue.size - 1, level: holder.level + 1, holder })
    if (byValue.size - 1 > MOST_VERSIONS) throw pastLimit(WHAT, MOST_VERSIONS, 'versions')
  }
  const reached = new Set([root])
  for (const user of reached)
    for (const name of requiredBy(user)) {
      const node = byValue.get(resolve(user, name))
      if (!node || reached.has(node)) continue
      node.user = user
      reached.add(node)
    }
  return [...byValue.values()]
}

function resolve(from: TreeNode, name: string): unknown {
  for (let node: TreeNode | undefined = from; node; node = node.holder) {
    const found = own(dependenciesOf(node), name)
    if (found !== undefined) return found
  }
  return undefined
}

function requiredBy({ value }: TreeNode): string[] {
  return isObject(value.requires) ? Object.keys(value.requires) : []
}

function dependenciesOf({ value }: TreeNode): JsonObject {
  return isObject(value.dependencies) ? value.dependencies : {}
}

/** Removes all other names from the tree, at any depth. The dependencies of a private package move up to its place. */
function withoutPrivateNames(tree: JsonObject, told: ReadonlySet<string>): JsonObject {
  const { name, version, requires, dependencies, ...rest } = tree
  const kept: JsonObject = {}
  const add = (nodes: unknown): void => {
    for (const [dependency, node] of isObject(nodes) ? Object.entries(nodes) : []) {
      if (told.has(dependency)) kept[dependency] ??= isObject(node) ? withoutPrivateNames(node, told) : node
      else if (isObject(node)) add(node.dependencies)
    }
  }
  add(dependencies)
  const required = isObject(requires) ? Object.entries(requires).filter(([one]) => told.has(one)) : undefined
  return {
    ...rest,
    ...(name === undefined || (typeof name === 'string' && told.has(name)) ? { name, version } : { version }),
    ...(required ? { requires: Object.fromEntries(required) } : requires === undefined ? {} : { requires }),
    ...(dependencies === undefined ? {} : { dependencies: kept }),
  }
}
