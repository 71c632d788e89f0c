/**
 * A value that people give to a resource, with the words that explain it. Its type decides how a command parses its option, and which
 * control a form shows.
 */
import { z } from 'zod'

export interface ResourceField {
  /** A request needs the field unless the type is optional or has a default. */
  readonly type: z.ZodType
  /** Explains the field in OpenAPI, in the help of commands and in forms. */
  readonly hint?: string
  /** What holds while the field is null, false or an empty list. Commands then offer `--no-OPTION`. */
  readonly empty?: string
  /** Such as '--to <url>'. The values of a list are separated by commas, unless the placeholder ends with dots. */
  readonly option?: string
  /** A field without a label is not in the plain form. */
  readonly label?: string
  /** Forms suggest existing names of this kind. */
  readonly names?: 'user' | 'group' | 'role' | 'repository' | 'project' | 'node'
  /** Labels for the values of an enum. */
  readonly choices?: Readonly<Record<string, string>>
  /** Explanations for the values of an enum, which forms show beside their boxes. */
  readonly meanings?: Readonly<Record<string, string>>
  /** Forms send the text as it was typed, with the spaces around it. */
  readonly isProse?: true
}

/** Fields by their names in REST. */
export type ResourceFields = Readonly<Record<string, ResourceField>>

/** The values of a request, after its defaults were applied. */
export type ValuesOf<F extends ResourceFields> = z.output<z.ZodObject<{ -readonly [N in keyof F]: F[N]['type'] }>>

/** The values of a request that leaves out what stays as it is. */
export type ChangesOf<F extends ResourceFields> = { [N in keyof ValuesOf<F>]?: ValuesOf<F>[N] | undefined }

type BareType<T> = T extends z.ZodOptional<infer Inner> | z.ZodDefault<infer Inner> ? Inner : T

/** The fields as properties of a reply, which always has all of them. */
export function replyFields<F extends ResourceFields>(fields: F): { -readonly [N in keyof F]: BareType<F[N]['type']> } {
  // The cast restores the names, which Object.fromEntries forgets.
  return mapFields(fields, (field) => described(bare(field.type), field)) as ReturnType<typeof replyFields<F>>
}

/** The same fields for a request that changes only what it names. */
export function optionalFields(fields: ResourceFields): ResourceFields {
  return mapFields(fields, (field) => ({ ...field, type: bare(field.type).optional() }))
}

export function bodyOf(fields: ResourceFields): z.ZodObject {
  return z.strictObject(mapFields(fields, (field) => described(field.type, field)))
}

export function mapFields<T>(
  fields: ResourceFields,
  map: (field: ResourceField, name: string) => T,
): Record<string, T> {
  return Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, map(field, name)]))
}

/** What commands and forms need to know about a type. */
export type FieldKind =
  | { is: 'flag' }
  | { is: 'number'; least: number; most: number }
  | { is: 'text' | 'list'; choices: string[] | undefined }

export function kindOf({ type }: ResourceField): FieldKind {
  const core = coreOf(type)
  if (core instanceof z.ZodBoolean) return { is: 'flag' }
  if (core instanceof z.ZodNumber) {
    const bound = core.minValue ?? 0
    // The bound of a positive number is not allowed itself.
    const least = core.safeParse(bound).success ? bound : bound + 1
    return { is: 'number', least, most: core.maxValue ?? Number.MAX_SAFE_INTEGER }
  }
  const value = core instanceof z.ZodArray ? core.element : core
  const choices = value instanceof z.ZodEnum ? value.options.map(String) : undefined
  return { is: value === core ? 'text' : 'list', choices }
}

export function isRequired({ type }: ResourceField): boolean {
  return bare(type) === type
}

export function defaultOf({ type }: ResourceField): unknown {
  return type instanceof z.ZodDefault ? type.def.defaultValue : undefined
}

/** The value that `--no-OPTION` and an empty control stand for. */
export function emptyValueOf(field: ResourceField): null | boolean | number | string | never[] {
  if (bare(field.type) instanceof z.ZodNullable) return null
  return { flag: false, number: 0, text: '', list: [] }[kindOf(field).is]
}

/** The hint, followed by what holds without a value. `word`: what the reader calls that state, such as 'Empty'. */
export function explanationOf(field: ResourceField, word: string): string | undefined {
  const { hint, empty } = field
  if (empty === undefined || kindOf(field).is === 'flag') return hint
  return hint === undefined ? `${word}: ${empty}` : `${hint}. ${word}: ${empty}`
}

function described(type: z.ZodType, field: ResourceField): z.ZodType {
  const description = explanationOf(field, emptyValueOf(field) === null ? 'Null' : 'Empty')
  return description === undefined ? type : type.meta({ description })
}

function bare(type: z.ZodType): z.ZodType {
  const inner = type instanceof z.ZodOptional || type instanceof z.ZodDefault ? type.unwrap() : type
  return inner instanceof z.ZodType ? inner : type
}

function coreOf(type: z.ZodType): unknown {
  const inner = bare(type)
  if (inner instanceof z.ZodNullable) return inner.unwrap()
  return inner instanceof z.ZodPipe ? inner.in : inner
}
