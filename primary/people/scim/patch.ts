/**
 * PATCH requests (RFC 7644, section 3.5.2), including the deviations of Entra ID and Okta: capitalized operations, objects of
 * paths instead of a path, booleans as strings, and lists of elements to remove as the value.
 */
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { invalid } from './error.js'
import { matchesFilter, type ScimValues } from './evaluate.js'
import { type Filter, type PatchTarget, parseTarget } from './filter.js'
import { entryOf, namesIn, objectOf, readOne, readValue } from './resource.js'
import { type Attribute, pathOf, type ResourceType } from './schema.js'

const KINDS = ['add', 'replace', 'remove'] as const

/** One change to one target. */
export interface PatchOperation {
  kind: (typeof KINDS)[number]
  target: PatchTarget
  value: unknown
}

const MAX_OPERATIONS = 1000

/** Throws `invalidSyntax`, `invalidPath`, `noTarget`, `mutability`. */
export function operationsOf(body: ScimValues, resource: ResourceType): PatchOperation[] {
  const sent = entryOf(body, 'Operations')
  if (!Array.isArray(sent) || sent.length === 0)
    throw invalid('invalidSyntax', 'Operations must be a list of operations')
  const tooMany = () => invalid('tooMany', `There are more than ${MAX_OPERATIONS} operations`)
  if (sent.length > MAX_OPERATIONS) throw tooMany()
  const operations: PatchOperation[] = []
  for (const one of sent)
    for (const operation of read(objectOf(one, 'An operation'), resource))
      if (operations.push(operation) > MAX_OPERATIONS) throw tooMany()
  return operations
}

function read(sent: ScimValues, resource: ResourceType): Iterable<PatchOperation> {
  const word = String(entryOf(sent, 'op')).toLowerCase()
  const kind = KINDS.find((known) => known === word)
  if (!kind) throw invalid('invalidSyntax', 'op must be add, replace or remove')
  const path = entryOf(sent, 'path')
  const value = entryOf(sent, 'value')
  if (path !== undefined && path !== null && path !== '') return [written(kind, path, value, resource)]
  if (kind === 'remove') throw invalid('noTarget', 'A remove operation needs a path')
  return unfolded(kind, objectOf(value, 'value'), resource)
}

function written(kind: PatchOperation['kind'], path: unknown, value: unknown, resource: ResourceType): PatchOperation {
  if (typeof path !== 'string') throw invalid('invalidPath', 'path must be a string')
  const target = parseTarget(path, resource)
  if (target.attribute.readOnly) throw invalid('mutability', `${target.attribute.name} is read-only`)
  return { kind, target, value }
}

/** Unknown and read-only attributes are ignored, as they are in complete resources. */
function* unfolded(kind: PatchOperation['kind'], values: ScimValues, resource: ResourceType): Iterable<PatchOperation> {
  const { extension } = resource
  for (const name of namesIn(values)) {
    if (name.toLowerCase() !== extension?.schema.toLowerCase()) {
      yield* unfoldedOne(kind, name, values[name], resource)
      continue
    }
    const extended = objectOf(values[name], name)
    for (const inner of namesIn(extended))
      yield* unfoldedOne(kind, `${extension.schema}:${inner}`, extended[inner], resource)
  }
}

function unfoldedOne(
  kind: PatchOperation['kind'],
  path: string,
  value: unknown,
  resource: ResourceType,
): PatchOperation[] {
  if (!pathOf(resource, path.split('[', 1)[0] ?? '')) return []
  const target = parseTarget(path, resource)
  return target.attribute.readOnly ? [] : [{ kind, target, value }]
}

/** Applies the operations to a resource. Throws `invalidValue` and `noTarget`. */
export async function patched(before: ScimValues, operations: readonly PatchOperation[]): Promise<ScimValues> {
  const values = structuredClone(before)
  for (const operation of operations) {
    if (pace.isDue) await pace.rest()
    apply(values, operation)
  }
  return values
}

function apply(values: ScimValues, { kind, target, value }: PatchOperation): void {
  const { extension, attribute } = target
  const object = extension === undefined ? values : ((values[extension] ?? {}) as ScimValues)
  const { name } = attribute
  const next = attribute.multiValued
    ? list((object[name] ?? []) as ScimValues[], kind, target, value)
    : single(object[name], kind, target, value)
  if (next === undefined) delete object[name]
  else object[name] = next
  if (extension === undefined) return
  if (Object.keys(object).length > 0) values[extension] = object
  else delete values[extension]
}

function single(
  before: unknown,
  kind: PatchOperation['kind'],
  { attribute, sub }: PatchTarget,
  value: unknown,
): unknown {
  if (!attribute.sub) return kind === 'remove' ? undefined : readValue(attribute, value)
  if (sub) return filled(withSub(before as ScimValues | undefined, sub, kind === 'remove' ? undefined : value))
  if (kind === 'remove') return undefined
  const given = readOne(attribute, value) as ScimValues | undefined
  return given && { ...(before as ScimValues | undefined), ...given }
}

function list(
  before: ScimValues[],
  kind: PatchOperation['kind'],
  target: PatchTarget,
  value: unknown,
): ScimValues[] | undefined {
  const { attribute, filter, sub } = target
  if (filter || sub) return some(elements(changedElements(before, kind, filter, sub, attribute, value)), attribute)
  const given = (readValue(attribute, value) ?? []) as ScimValues[]
  if (kind === 'replace') return some(onePrimary(given, given), attribute)
  if (kind === 'add') {
    const added = given.filter((one) => !before.some((other) => isSame(one, other)))
    return some(onePrimary([...before, ...added], added), attribute)
  }
  if (value === undefined || value === null) return undefined
  return some(
    before.filter((one) => !given.some((other) => one.value === other.value)),
    attribute,
  )
}

/** Returns each element after the change; undefined for removed ones. */
function changedElements(
  before: ScimValues[],
  kind: PatchOperation['kind'],
  filter: Filter | undefined,
  sub: Attribute | undefined,
  attribute: Attribute,
  value: unknown,
): (ScimValues | undefined)[] {
  const isChosen = (one: ScimValues) => !filter || matchesFilter(one, filter)
  if (kind === 'remove') return before.map((one) => (isChosen(one) ? sub && filled(withSub(one, sub, undefined)) : one))
  const change = (one: ScimValues): ScimValues | undefined =>
    sub ? filled(withSub(one, sub, value)) : { ...one, ...(readOne(attribute, value) as ScimValues | undefined) }
  if (before.some(isChosen)) {
    const after = before.map((one) => (isChosen(one) ? change(one) : one))
    return onePrimary(elements(after), elements(after.filter((_, i) => isChosen(before[i] ?? {}))))
  }
  const made = kind === 'add' && filter ? elementMatching(filter) : undefined
  if (!made) throw invalid('noTarget', `No element of ${attribute.name} matches the path`)
  const added = elements([change(made)])
  return onePrimary([...before, ...added], added)
}

/** Builds the element that a filter such as `type eq "work"` describes. */
function elementMatching(filter: Filter): ScimValues | undefined {
  if (filter.kind === 'and') {
    const [left, right] = [elementMatching(filter.left), elementMatching(filter.right)]
    return left && right && { ...left, ...right }
  }
  if (filter.kind !== 'compare' || filter.operator !== 'eq' || filter.value === null) return undefined
  return { [filter.path.attribute.name]: filter.value }
}

function withSub(object: ScimValues | undefined, sub: Attribute, value: unknown): ScimValues {
  const next = readValue(sub, value)
  const { [sub.name]: _, ...rest } = object ?? {}
  return next === undefined ? rest : { ...rest, [sub.name]: next }
}

/** If an element becomes primary, the previous primary element no longer is. */
function onePrimary(all: ScimValues[], changed: ScimValues[]): ScimValues[] {
  const first = changed.find(({ primary }) => primary === true)
  return first ? all.map((one) => (one !== first && one.primary === true ? { ...one, primary: false } : one)) : all
}

function isSame(a: ScimValues, b: ScimValues): boolean {
  return a.value === b.value && a.type === b.type && (a.value !== undefined || JSON.stringify(a) === JSON.stringify(b))
}

function some(after: ScimValues[], attribute: Attribute): ScimValues[] | undefined {
  return readValue(attribute, after) as ScimValues[] | undefined
}

function elements(list: (ScimValues | undefined)[]): ScimValues[] {
  return list.filter((one) => one !== undefined)
}

function filled(object: ScimValues): ScimValues | undefined {
  return Object.keys(object).length > 0 ? object : undefined
}
