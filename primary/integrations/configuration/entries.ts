/** Turns the documents of a request into entries: resolves their references, and checks each field against its schema. */
import type { z } from 'zod'
import { type FieldValues, isFieldValues } from '../../../protocol/rest/resources/section.js'
import {
  type ConfigurationProblem,
  type ConfigurationRequest,
  configurationHead,
} from '../../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { asJson, type BoundSection, type StoredResource } from './bound-section.js'
import { HIDDEN, referenceKey, referencesIn, replacedAt, type ValuePath, valueAt } from './references.js'

/** One resource as a file describes it. */
export interface FileEntry {
  section: BoundSection
  name: string
  values: FieldValues
  file: string
  document: number
  path: ValuePath
  /** The places of values that came from references. */
  referenced: ValuePath[]
  /** References that were not set, and stand for the stored value. Such a value is compared, but never sent anywhere. */
  unset: { path: ValuePath; sentence: string }[]
  acceptsUnknown: boolean
}

export type StoredState = ReadonlyMap<BoundSection, readonly StoredResource[]>

export const MOST_PROBLEMS = 100
/** Hiding a shorter text would garble the sentences. */
const SHORTEST_HIDDEN = 4

export class FileEntries {
  readonly all: FileEntry[] = []
  readonly problems: ConfigurationProblem[] = []
  readonly head: z.output<typeof configurationHead> = {}
  readonly #request: ConfigurationRequest
  readonly #stored: StoredState
  /** The file of each resource, by its title. */
  readonly #files = new Map<string, string>()

  constructor(request: ConfigurationRequest, stored: StoredState) {
    this.#request = request
    this.#stored = stored
  }

  async read(): Promise<void> {
    const sections = new Map([...this.#stored.keys()].map((one) => [one.declared.name, one]))
    for (const [document, { file, content }] of this.#request.documents.entries()) {
      const refuse = (path: ValuePath, message: string) => this.problems.push({ document, path, message })
      if (!isFieldValues(content ?? {})) {
        refuse([], 'A configuration consists of sections, such as "repositories:"')
        continue
      }
      for (const [name, value] of Object.entries(content ?? {})) {
        const section = sections.get(name)
        if (this.problems.length > MOST_PROBLEMS) return
        if (section) await this.#readSection({ section, file, document, path: [name] }, value)
        else if (Object.hasOwn(configurationHead.shape, name)) this.#readHead(name, value, document)
        else if (!name.startsWith('x-'))
          refuse([name], `There is no section ${name.slice(0, 100)}; there are ${[...sections.keys()].join(', ')}`)
      }
    }
  }

  #readHead(name: string, value: unknown, document: number): void {
    const { data, error } = configurationHead.safeParse({ [name]: value })
    const differs = name !== '$schema' && (valueAt(this.head, [name]) ?? value) !== value
    const message = error?.issues[0]?.message ?? (differs ? 'another file says something else' : undefined)
    if (message) this.problems.push({ document, path: [name], message: `${name}: ${message}` })
    else Object.assign(this.head, data)
  }

  async #readSection(place: EntryPlace, value: unknown): Promise<void> {
    const { section, document, path } = place
    if (value === null) return
    if (!section.isList) return this.#readEntry(place, value)
    if (!Array.isArray(value)) {
      this.problems.push({ document, path, message: `${path[0]} must be a list, whose entries begin with "- "` })
      return
    }
    for (const [index, one] of value.entries()) {
      if (this.problems.length > MOST_PROBLEMS) return
      this.#readEntry({ ...place, path: [...path, index] }, one)
      if (pace.isDue) await pace.rest()
    }
  }

  #readEntry(place: EntryPlace, written: unknown): void {
    const { section, file, document, path } = place
    const { key, describe, normalize } = section.declared
    const { unknown, ...others } = isFieldValues(written) ? written : { unknown: undefined }
    const acceptsUnknown = unknown === 'accept'
    const values: FieldValues = acceptsUnknown || unknown === undefined ? others : { ...others, unknown }
    const name = key
      .flatMap((field) => (typeof values[field] === 'string' ? values[field].slice(0, 200) : []))
      .join('/')
    const entry: FileEntry = {
      section,
      file,
      document,
      path,
      name: describe ? '' : name,
      values,
      referenced: [],
      unset: [],
      acceptsUnknown,
    }
    const problems = isFieldValues(written) ? this.#resolve(entry) : [problemOf(entry, 'An entry consists of fields')]
    if (problems.length === 0) problems.push(...parse(entry))
    this.problems.push(...problems)
    if (problems.length > 0) return
    try {
      entry.values = normalize?.(entry.values) ?? entry.values
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      this.problems.push(problemOf(entry, error.message))
      return
    }
    entry.name = section.nameOf(entry.values)
    const first = describe ? undefined : this.#files.get(section.title(entry.name))
    this.#files.set(section.title(entry.name), file)
    if (first === undefined) this.all.push(entry)
    else this.problems.push(problemOf(entry, `It is described twice, also in ${first}`))
  }

  #resolve(entry: FileEntry): ConfigurationProblem[] {
    const { section } = entry
    const problems: ConfigurationProblem[] = []
    for (const { path, reference } of referencesIn(entry.values).slice(0, 1000)) {
      // Editors and `echo` end a file with a line break, which is no part of a password.
      let value: unknown = this.#request.references[referenceKey(reference)]?.replace(/^([^\r\n]*)[\r\n]+$/, '$1')
      const sentence =
        'env' in reference
          ? `The environment variable ${reference.env} is not set`
          : `The file ${reference.file} is missing or empty`
      if (!value && reference.or_stored) {
        value = valueAt(this.#stored.get(section)?.find(({ name }) => name === entry.name)?.values, path)
        entry.unset.push({ path, sentence })
      }
      if (path.length === 0 || section.declared.key.includes(String(path[0])))
        problems.push(problemOf(entry, 'A name cannot be a reference', path))
      else if (value) entry.values = replacedAt(entry.values, path, value)
      else problems.push(problemOf(entry, sentence, path))
      entry.referenced.push(path)
    }
    return [...problems, ...spelledSecrets(entry, entry.values)]
  }
}

type EntryPlace = Pick<FileEntry, 'section' | 'file' | 'document' | 'path'>

/** `resource`: decides which fields are secrets. */
export function spelledSecrets(entry: FileEntry, resource: FieldValues): ConfigurationProblem[] {
  const referenced = entry.referenced.map((path) => path.join('.'))
  return (entry.section.declared.secrets?.(resource) ?? [])
    .filter((secret) => (valueAt(entry.values, secret.split('.')) ?? '') !== '' && !referenced.includes(secret))
    .map((secret) => problemOf(entry, `${secret} is a secret: write {env: NAME} or {file: PATH}`, secret.split('.')))
}

/** Handlers may quote what they were sent, so the values of references are taken out of the sentence. */
export function problemOf(entry: FileEntry, sentence: string, within: ValuePath = []): ConfigurationProblem {
  const { section, name, document, path, values, referenced } = entry
  const censored = referenced
    .map((place) => valueAt(values, place))
    .filter((value): value is string => typeof value === 'string' && value.length >= SHORTEST_HIDDEN)
    .reduce((text, secret) => text.replaceAll(secret, HIDDEN), sentence)
  return { document, path: [...path, ...within], message: `${section.title(name)}: ${censored}` }
}

/** Replaces the entry's values with what their schemas make of them. */
function parse(entry: FileEntry): ConfigurationProblem[] {
  const { types, declared } = entry.section
  const missing = declared.key.filter((field) => entry.values[field] === undefined)
  const problems = missing.map((field) => problemOf(entry, `${field} is missing`))
  const parsed: Record<string, unknown> = {}
  for (const [field, value] of Object.entries(entry.values).slice(0, MOST_PROBLEMS)) {
    const result = types.get(field)?.safeParse(value)
    if (result?.success) parsed[field] = asJson(result.data)
    if (!result) {
      const sentence = `There is no field ${field.slice(0, 100)}; there are ${[...types.keys()].join(', ')}`
      problems.push(problemOf(entry, sentence, [field]))
    }
    for (const issue of result?.error?.issues.slice(0, 3) ?? []) {
      const path = [field, ...issue.path.filter((step) => typeof step !== 'symbol')]
      const stray = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : []
      const hint = /expected string, received (?:number|boolean)/.test(issue.message) ? '; put it in quotes' : ''
      problems.push(problemOf(entry, `${path.join('.')}: ${issue.message}${hint}`, [...path, ...stray]))
    }
  }
  entry.values = parsed
  return problems
}
