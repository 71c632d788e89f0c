/**
 * A section of a configuration file, such as `repositories`. It names the REST operations that change its resources, and its fields are
 * those of their bodies. primary/integrations/configuration/README.md explains how sections are applied.
 */
import type { z } from 'zod'
import type { EmergencyMeasure } from './measure.js'
import type { Resource } from './resource.js'

/** A resource, by the names of its fields in REST. */
export type FieldValues = Readonly<Record<string, unknown>>

export interface OperationCall {
  /** The name of an endpoint, such as 'roles.create'. */
  operation: string
  /** Parameters of the path. The others are taken from the resource's fields of the same name. */
  params?: FieldValues
  /** A text is sent as it is. */
  body?: unknown
}

/** Calls a GET endpoint by its name. It returns the items of all pages, or the one document of an endpoint that is no list. */
export type ReadOperation = (operation: string) => Promise<FieldValues[]>

export interface ConfigurationSection {
  name: string
  noun: string
  /** The fields that name a resource. Without any, the section is one object and not a list. */
  key: readonly string[]
  /** The section whose names these resources share. Where others mention or restrict one of that section, they may mean one of these. */
  namedAs?: string
  /** Names resources that have only an id in REST. Several of them may have the same name. */
  describe?: (resource: FieldValues) => string
  /** A GET endpoint, or a function that returns the resources with their secrets. `id` or `created_at` tells one from its successor. */
  read: string | ((get: ReadOperation) => FieldValues[] | Promise<FieldValues[]>)
  /** Reads one resource again, where reading all of them is costly. undefined: it is gone. */
  readOne?: (stored: FieldValues) => FieldValues | undefined | Promise<FieldValues | undefined>
  create?: string
  /** A PATCH gets the fields that differ, and a PUT gets all. */
  update?: string
  remove?: string
  /** Further operations that the section calls, or whose effect it has. */
  covers?: readonly string[]
  /** The fields that fill parameters of paths, where their names differ. */
  params?: Readonly<Record<string, string>>
  /** Fields that the bodies lack, or that have operations of their own. */
  fields?: Readonly<Record<string, SectionField>>
  /** Other names for fields, such as those of the command line, each with the field's name in REST. */
  synonyms?: Readonly<Record<string, string>>
  /** Other words that a field takes, which the JSON schema must allow too. */
  otherValues?: Readonly<Record<string, readonly string[]>>
  /** Fields of the bodies that are no configuration. */
  omitted?: readonly string[]
  /** The values of fields that a file has stopped naming, where those are neither the schema's default nor empty. */
  defaults?: (stored: FieldValues) => FieldValues
  /** Spells an entry as `read` would. It is needed only for names, and where a needless request is costly. May throw `invalid`. */
  normalize?: (wanted: FieldValues) => FieldValues
  /** Amends the fields that differ before they are sent. `isGiven`: the file has the whole field, and no part of it is a stored secret. */
  amend?: (
    changed: FieldValues,
    wanted: FieldValues,
    stored: FieldValues,
    isGiven: (field: string) => boolean,
  ) => FieldValues
  /** The fields that people tighten by hand in an emergency, attached ones included. */
  measures?: Readonly<Record<string, EmergencyMeasure>>
  /** Stored fields that `amend` copies into requests. Like a measure, a change of one during a run stops the run. */
  sentAlong?: readonly string[]
  /** Replaces the usual calls of `create` and `update`, unless it returns undefined. */
  calls?: (changed: FieldValues, stored: FieldValues | undefined) => OperationCall[] | undefined
  /** Paths such as 'upstream_auth.token', which files may give only as references. */
  secrets?: (resource: FieldValues) => readonly string[]
  /** Paths that files may spell out, but that differences and exports treat as secrets. */
  sensitive?: (resource: FieldValues) => readonly string[]
  /** Other resources that must exist although the handlers do not demand it, as pairs of a section and a name. */
  mentions?: (resource: FieldValues) => [section: string, name: unknown][]
  /**
   * For a deny or a rule: the resources that it restricts, by name or pattern. It is created before others of its section, and pruned after
   * these resources.
   */
  restricts?: (resource: FieldValues) => [section: string, name: unknown][] | undefined
  /** For a deny: the resources that it protects, by name or pattern. Pruning keeps it while one exists that the file does not describe. */
  protects?: (resource: FieldValues) => [section: string, name: unknown][] | undefined
  /** Whether the resource lets somebody in. If a file drops one that it cannot prune, the dry run goes on telling of it. */
  givesAccess?: (resource: FieldValues) => boolean
  /** Lets an entry of another section declare that the files describe all resources of this section that apply to it. */
  completion?: SectionCompletion
  /** The part of a resource that an export has; undefined: none. */
  exported?: (stored: FieldValues) => FieldValues | undefined
  /** The reason why pruning must leave a resource, if there is one. `by`: the user who applies. */
  whyKept?: (stored: FieldValues, by: string) => string | undefined | Promise<string | undefined>
  /** A sentence about a state that applying must not bring about. */
  fault?: (wanted: readonly FieldValues[]) => string | undefined | Promise<string | undefined>
  /** The path of the console's page that shows a resource, with fields in braces. */
  page: string
}

export interface SectionCompletion {
  /** The word with which an entry declares it, such as 'complete_grants'. */
  directive: string
  /** The section of that entry. */
  section: string
  /** The field that has the entry's name, or a pattern. */
  field: string
  /** For each section, the fields that would defeat the declaration, and so return to their defaults even if the file has never named them. */
  alsoCompared: Readonly<Record<string, readonly string[]>>
  /** Names what has the same effect but lies in other sections, as far as the files do not describe it. It becomes a note. */
  uncontrolled: (view: CompletionView) => string[]
}

/** The state after a run whose files declare something complete. */
export interface CompletionView {
  /** The resources whose entries declare it, such as repositories. */
  completed: readonly FieldValues[]
  /** The resources that apply to those, such as their grants. */
  covering: readonly FieldValues[]
  /** All resources of a section, each with its entry in the files. */
  resources: (section: string) => { stored: FieldValues; entry: FieldValues | undefined }[]
  /** The user who applies. */
  by: string
}

/** Stands in for secrets in a confined rehearsal. It is valid as a password, as a token and as an address. */
export const STAND_IN = 'https://secret.invalid/?not-compared'
/** The code of a handler's error in a confined rehearsal, for a change that cannot be tried without asking another machine. */
export const NOT_REHEARSED = 'not_rehearsed'

export interface SectionField {
  /** For a field with secrets in which `STAND_IN` is not valid, or whose secrets are not known before the resource exists. */
  standIn?: string
  /** A schema, or the name of the endpoint whose body the field is. Default: the type in the bodies of the section. */
  type?: z.ZodType | string
  /** The calls that set the field, unless it is sent with `create`. */
  calls?: (resource: FieldValues, stored: FieldValues | undefined) => OperationCall[]
  /** For a secret that `read` leaves out: whether the resource has this value. It is asked only when the file's value is new. */
  holds?: (stored: FieldValues, value: string) => Promise<boolean>
}

/** A field that one feature adds to the section of another. Its value is the body of `set`, or null. */
export interface AttachedField {
  to: string
  name: string
  /** Without it, the field follows from other resources. Differences show it, but files and exports do not have it. */
  set?: string
  /** Default: `set` with an empty body. */
  remove?: string
  valueIn: (stored: FieldValues) => unknown
}

/** The section of a described resource. */
export function sectionOf({ name, noun, key, path }: Resource): ConfigurationSection {
  const operations = { read: `${name}.list`, create: `${name}.create`, update: `${name}.update` }
  return { name, noun, key: [key], ...operations, remove: `${name}.delete`, page: `/admin${path}/{${key}}` }
}

/** The section of a described resource of which there is one at most, with the operations `set` and `delete`. */
export function settingsSectionOf({ name, noun, path }: Resource, secret: string): Omit<ConfigurationSection, 'read'> {
  return {
    name,
    noun,
    key: [],
    create: `${name}.set`,
    update: `${name}.set`,
    remove: `${name}.delete`,
    secrets: () => [secret],
    // The stored secret is never sent along, since only the handler knows whether it may be used with the new settings.
    amend: (changed, wanted) => (Object.keys(changed).length > 0 ? { ...changed, [secret]: wanted[secret] } : changed),
    page: `/admin${path}`,
  }
}

export function isFieldValues(value: unknown): value is FieldValues {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** For operations that merge settings: the wanted ones, and null for each of the others. */
export function replacingSettings(wanted: unknown, stored: unknown): FieldValues {
  return { ...Object.fromEntries(Object.keys(stored ?? {}).map((name) => [name, null])), ...Object(wanted) }
}
