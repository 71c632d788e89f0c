/** Joins a section with its endpoints, from which its fields, its defaults and the calls for a change follow. */
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type {
  AttachedField,
  ConfigurationSection,
  FieldValues,
  OperationCall,
  SectionField,
} from '../../../protocol/rest/resources/section.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Operations } from './operations.js'
import { withStandIns } from './stand-ins.js'

export interface StoredResource {
  name: string
  /** Differs for a resource that was removed and created again. It is empty if REST cannot tell. */
  instance: string
  values: FieldValues
}

const EMPTY_VALUES: readonly unknown[] = [null, false, [], '', 0, {}]

export class BoundSection {
  readonly declared: ConfigurationSection
  readonly types: ReadonlyMap<string, z.ZodType>
  /** The fields that files have, and those that follow from other resources. */
  readonly comparedFields: readonly string[]
  /** Its resources are read with stand-ins for their secrets. */
  readonly isConfined: boolean
  readonly #defaults = new Map<string, unknown>()
  readonly #fields: Readonly<Record<string, SectionField>>
  readonly #attached: readonly AttachedField[]
  readonly #operations: Operations

  constructor(
    declared: ConfigurationSection,
    attached: readonly AttachedField[],
    operations: Operations,
    isConfined: boolean,
  ) {
    this.declared = declared
    this.isConfined = isConfined
    this.#attached = attached
    this.#operations = operations
    this.#fields = { ...declared.fields, ...Object.fromEntries(attached.map((one) => [one.name, fieldOf(one)])) }
    const { key, create, update, omitted = [] } = declared
    const created = this.#shapeOf(create)
    const types = new Map<string, z.ZodType>([
      ...key.map((name) => [name, z.string().min(1).max(200)] as const),
      // The order and the defaults are those of `create`.
      ...Object.entries({ ...created, ...this.#shapeOf(update), ...created }),
    ])
    for (const [name, { type }] of Object.entries(this.#fields))
      if (type) types.set(name, typeof type === 'string' ? z.strictObject(this.#shapeOf(type)).nullable() : type)
    this.types = new Map([...types].filter(([name, type]) => !omitted.includes(name) && !type.meta()?.deprecated))
    this.comparedFields = [...new Set([...this.types.keys(), ...attached.map(({ name }) => name)])]
  }

  get isList(): boolean {
    return this.declared.key.length > 0
  }

  nameOf(resource: FieldValues): string {
    return this.declared.describe?.(resource) ?? this.declared.key.map((field) => resource[field]).join('/')
  }

  /** Such as 'repository files'. */
  title(name: string): string {
    return `${this.declared.noun} ${name}`.trim()
  }

  /** The paths whose values are never shown. */
  hiddenIn(resource: FieldValues): string[] {
    return [...(this.declared.secrets?.(resource) ?? []), ...(this.declared.sensitive?.(resource) ?? [])]
  }

  async read(): Promise<StoredResource[]> {
    const { read } = this.declared
    const get = (operation: string) => this.#operations.read(operation)
    return (await (typeof read === 'string' ? get(read) : read(get))).map((own) => this.#storedOf(own))
  }

  /** undefined: the resource is gone. */
  async readAgain({ name, instance, values }: StoredResource): Promise<StoredResource | undefined> {
    const { readOne } = this.declared
    if (!readOne) return (await this.read()).find((one) => one.name === name && one.instance === instance)
    const own = await readOne(values)
    return own && this.#storedOf(own)
  }

  #storedOf(own: FieldValues): StoredResource {
    const values: Record<string, unknown> = asJson(own)
    for (const field of this.#attached) values[field.name] = asJson(field.valueIn(own))
    const shown = this.isConfined ? withStandIns(this.declared, values, this.hiddenIn(values)) : values
    return { name: this.nameOf(values), instance: String(own.id ?? own.created_at ?? ''), values: shown }
  }

  /** The value that a field returns to when a file stops naming it; undefined: it has none. */
  defaultOf(field: string, stored: FieldValues): unknown {
    const own = this.declared.defaults?.(stored) ?? {}
    if (field in own) return own[field]
    const type = this.types.get(field)
    const isValid = (value: unknown) => type?.safeParse(value).success
    if (!this.#defaults.has(field))
      this.#defaults.set(field, type?.safeParse(undefined).data ?? EMPTY_VALUES.find(isValid))
    return this.#defaults.get(field)
  }

  /** `changed`: the fields to send. Throws `invalid` for one that no operation changes. */
  callsFor(changed: FieldValues, stored: FieldValues | undefined): OperationCall[] {
    const calls = this.declared.calls?.(changed, stored) ?? this.#usualCalls(changed, stored)
    return this.#addressed(calls, { ...stored, ...changed })
  }

  removalOf(stored: FieldValues): OperationCall[] {
    const { remove } = this.declared
    return this.#addressed(remove ? [{ operation: remove }] : [], stored)
  }

  #usualCalls(changed: FieldValues, stored: FieldValues | undefined): OperationCall[] {
    const { key, create, update } = this.declared
    const resource = { ...stored, ...changed }
    const [created, updated] = [this.#shapeOf(stored ? undefined : create), this.#shapeOf(update)]
    // Handlers refuse some fields for one type of resource even when they are empty.
    const isNeeded = (field: string) =>
      !isBlank(changed[field]) || (field in created && !(created[field] instanceof z.ZodOptional))
    const given = Object.keys(changed).filter((field) => stored || isNeeded(field))
    const later = given.filter((field) => !(field in created) && !key.includes(field))
    const plain = later.filter((field) => !this.#fields[field]?.calls)
    const fixed = plain.find((field) => !(field in updated))
    if (fixed) throw new RegistryError('invalid', `${fixed} cannot be changed`)

    const calls: OperationCall[] = []
    const bodyOf = (fields: string[]) => Object.fromEntries(fields.map((field) => [field, resource[field]]))
    if (create && !stored) calls.push({ operation: create, body: bodyOf(given.filter((field) => field in created)) })
    if (update && plain.length > 0) {
      const isWhole = this.#operations.endpoint(update).method === 'PUT'
      calls.push({ operation: update, body: bodyOf(isWhole ? Object.keys(updated) : plain) })
    }
    return [...calls, ...later.flatMap((field) => this.#fields[field]?.calls?.(resource, stored) ?? [])]
  }

  #addressed(calls: OperationCall[], resource: FieldValues): OperationCall[] {
    const renamed = Object.entries(this.declared.params ?? {}).map(([param, field]) => [param, resource[field]])
    const own = Object.fromEntries(renamed)
    return calls.map(({ operation, body, params }) => ({
      operation,
      body,
      params: Object.assign({}, resource, own, params),
    }))
  }

  #shapeOf(operation: string | undefined): Record<string, z.ZodType> {
    const body = operation && this.#operations.endpoint(operation).body
    return typeof body === 'object' ? body.shape : {}
  }
}

/** Replies leave out some fields while they are empty. */
export function isSameValue(one: unknown, other: unknown): boolean {
  return one === other || (isBlank(one) && isBlank(other)) || isDeepStrictEqual(one, other)
}

export function isBlank(value: unknown): boolean {
  return value === undefined || value === null || (typeof value === 'object' && Object.keys(value).length === 0)
}

/** A copy as it would arrive over the network. */
export function asJson<T>(value: T): T {
  return typeof value === 'object' && value !== null ? JSON.parse(JSON.stringify(value)) : value
}

function fieldOf({ name, set, remove }: AttachedField): SectionField {
  if (set === undefined) return {}
  return {
    type: set,
    calls: ({ [name]: body }) => [body === null ? { operation: remove ?? set } : { operation: set, body }],
  }
}
