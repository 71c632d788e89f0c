/**
 * Converts between REST and records. REST writes `advisories_from` and null, where a record has `advisoriesFrom` and leaves the property
 * out.
 */
import type { z } from 'zod'

type CamelCase<N> = N extends `${infer Head}_${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : N

/** The record that holds these values of REST. */
export type StoredForm<V> = {
  [N in keyof V as null extends V[N] ? never : CamelCase<N>]: V[N]
} & {
  [N in keyof V as null extends V[N] ? CamelCase<N> : never]?: NonNullable<V[N]> | undefined
}

/** The properties of a record that a request changes. Null becomes undefined, which removes a property when it is spread over a record. */
export function storedChanges<V extends object>(values: V): StoredForm<{ [N in keyof V]: Exclude<V[N], undefined> }> {
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  const renamed = given.map(([name, value]) => [camelCase(name), value ?? undefined])
  return Object.fromEntries(renamed) as ReturnType<typeof storedChanges<V>>
}

/** A reply with the properties of the shape, and no others: the record may hold secrets. */
export function replyFrom<S extends z.ZodObject>(shape: S, record: StoredForm<z.input<S>>): z.input<S> {
  const properties = Object.keys(shape.shape).map((name) => [name, Reflect.get(record, camelCase(name)) ?? null])
  return Object.fromEntries(properties) as z.input<S>
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
}
