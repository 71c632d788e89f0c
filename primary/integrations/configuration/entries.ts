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
import { directivesOf, type EntryDirective } from './directives.js'
import { isExportOwner } from './export-owners.js'
import { HIDDEN, referenceKey, referencesIn, replacedAt, type ValuePath, valueAt } from './references.js'
import { isSize, Spelling, unknownWord, withSizeRead } from './spelling.js'
import { standInAt, withStandIns } from './stand-ins.js'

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
  /** The names under which the file has its fields. */
  written: Map<string, string>
  acceptsUnknown: boolean
  /** undefined: as the head of the files says. */
  adopts: boolean | undefined
  /** The section whose resources the files describe completely, as far as they apply to this one. */
  completes?: BoundSection | undefined
}

export type StoredState = ReadonlyMap<BoundSection, readonly StoredResource[]>

export const MOST_PROBLEMS = 100
/** Hiding a shorter text would garble the sentences. */
const SHORTEST_HIDDEN = 4

export class FileEntries {
  readonly all: FileEntry[] = []
  /** The entries with `absent: true`, which are not among `all`. */
  readonly absent: FileEntry[] = []
  /** The secrets that a confined rehearsal does not compare, such as 'password of the user ann'. */
  readonly uncompared: string[] = []
  readonly problems: ConfigurationProblem[] = []
  readonly head: z.output<typeof configurationHead> = {}
  readonly #request: ConfigurationRequest
  readonly #stored: StoredState
  /** The file of each resource, by its title. */
  readonly #files = new Map<string, string>()
  /** The entries that could declare a section complete, and leave that to the head of the files. */
  readonly #undecided = new Map<FileEntry, BoundSection>()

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
          refuse([name], unknownWord('section', name, [...sections.keys()], Object.keys(configurationHead.shape)))
      }
    }
    for (const entry of this.all) entry.adopts ??= this.head.adopt
    for (const [entry, other] of this.#undecided)
      if (valueAt(this.head, [other.declared.completion?.directive ?? ''])) entry.completes = other
  }

  #readHead(name: string, value: unknown, document: number): void {
    const { data, error } = configurationHead.safeParse({ [name]: value })
    // The owner that an export names gives way to any other.
    if (name === 'owner' && this.head.owner !== undefined && isExportOwner(value)) return
    const givesWay = name === '$schema' || (name === 'owner' && isExportOwner(this.head.owner))
    const differs = !givesWay && (valueAt(this.head, [name]) ?? value) !== value
    const message = error?.issues[0]?.message ?? (differs ? 'another file says something else' : undefined)
    if (message) this.problems.push({ document, path: [name], message: `${name}: ${message}` })
    else Object.assign(this.head, data)
  }

  async #readSection(place: EntryPlace, value: unknown): Promise<void> {
    const { section, document, path } = place
    if (value === null) return
    const words = { spelling: new Spelling(section), directives: directivesOf(section, [...this.#stored.keys()]) }
    if (!section.isList) return this.#readEntry(place, value, words)
    if (!Array.isArray(value)) {
      this.problems.push({ document, path, message: `${path[0]} must be a list, whose entries begin with "- "` })
      return
    }
    for (const [index, one] of value.entries()) {
      if (this.problems.length > MOST_PROBLEMS) return
      this.#readEntry({ ...place, path: [...path, index] }, one, words)
      if (pace.isDue) await pace.rest()
    }
  }

  #readEntry(place: EntryPlace, written: unknown, words: SectionWords): void {
    const { section, file } = place
    const { describe, normalize, remove } = section.declared
    const { entry, said, problems } = entryOf(place, written, words)
    const isAbsent = said.absent === true
    if (isAbsent && !remove) problems.push(problemOf(entry, 'It cannot be removed by a file', ['absent']))
    // A removal needs no secrets, so the variables of an entry that has become absent may be gone.
    if (isAbsent)
      entry.values = Object.fromEntries(Object.entries(entry.values).filter(([, one]) => !referencesIn(one).length))
    if (problems.length === 0) problems.push(...this.#resolve(entry))
    if (problems.length === 0) problems.push(...parse(entry, words))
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
    if (first !== undefined) this.problems.push(problemOf(entry, `It is described twice, also in ${first}`))
    else (isAbsent ? this.absent : this.all).push(entry)
    for (const [word, { completes }] of words.directives)
      if (completes && said[word] === undefined) this.#undecided.set(entry, completes)
      else if (completes && said[word]) entry.completes = completes
  }

  #resolve(entry: FileEntry): ConfigurationProblem[] {
    const { section } = entry
    const problems: ConfigurationProblem[] = []
    const storedValues = () => this.#stored.get(section)?.find(({ name }) => name === entry.name)?.values
    const isSecret = (path: ValuePath) =>
      section.declared.fields?.[path[0] ?? '']?.standIn !== undefined ||
      [entry.values, storedValues() ?? {}].some((values) => section.hiddenIn(values).includes(path.join('.')))
    for (const { path, reference } of referencesIn(entry.values).slice(0, 1000)) {
      // Editors and `echo` end a file with a line break, which is no part of a password.
      let value: unknown = this.#request.references[referenceKey(reference)]?.replace(/^([^\r\n]*)[\r\n]+$/, '$1')
      const sentence =
        'env' in reference
          ? `The environment variable ${reference.env} is not set`
          : `The file ${reference.file} is missing or empty`
      // The pipeline of a pull request has no secrets.
      if (!value && section.isConfined && isSecret(path)) value = standInAt(section.declared, path)
      if (!value && reference.or_stored) {
        value = valueAt(storedValues(), path)
        entry.unset.push({ path, sentence })
      }
      if (path.length === 0 || section.declared.key.includes(String(path[0])))
        problems.push(problemOf(entry, 'A name cannot be a reference', path))
      else if (value) entry.values = replacedAt(entry.values, path, value)
      else problems.push(problemOf(entry, sentence, path))
      entry.referenced.push(path)
    }
    problems.push(...spelledSecrets(entry, entry.values))
    if (section.isConfined && (section.declared.secrets || section.declared.sensitive))
      this.#setSecretsAside(entry, storedValues())
    return problems
  }

  #setSecretsAside(entry: FileEntry, stored: FieldValues | undefined): void {
    const { section, name } = entry
    const isStored = (path: string) => section.declared.fields?.[path]?.holds || valueAt(stored, path.split('.'))
    const paths = (stored ? section.hiddenIn(stored) : []).filter(
      (path) => isStored(path) && valueAt(entry.values, path.split('.')),
    )
    entry.values = withStandIns(section.declared, entry.values, paths)
    this.uncompared.push(...paths.map((path) => `${path} of the ${section.title(name)}`))
  }
}

interface SectionWords {
  spelling: Spelling
  directives: ReadonlyMap<string, EntryDirective>
}

/** Separates the directives from the fields, and gives the fields their names in REST. `said`: the values of the directives. */
function entryOf(
  place: EntryPlace,
  written: unknown,
  { spelling, directives }: SectionWords,
): { entry: FileEntry; said: FieldValues; problems: ConfigurationProblem[] } {
  const { key, describe } = place.section.declared
  const pairs = Object.entries(isFieldValues(written) ? written : {})
  const said = Object.fromEntries(pairs.filter(([word]) => directives.has(word)))
  const fields = pairs.filter(([word]) => !directives.has(word))
  const values = Object.fromEntries(fields.map(([word, value]) => [spelling.fieldOf(word), value]))
  const name = key.flatMap((field) => (typeof values[field] === 'string' ? values[field].slice(0, 200) : [])).join('/')
  const entry: FileEntry = {
    ...place,
    name: describe ? '' : name,
    values,
    referenced: [],
    unset: [],
    written: new Map(fields.map(([word]) => [spelling.fieldOf(word), word])),
    acceptsUnknown: said.unknown === 'accept',
    adopts: typeof said.adopt === 'boolean' ? said.adopt : undefined,
  }
  const problems = isFieldValues(written) ? [] : [problemOf(entry, 'An entry consists of fields')]
  for (const [word] of fields) {
    const last = entry.written.get(spelling.fieldOf(word))
    if (last !== word) problems.push(problemOf(entry, `${word} and ${last} are the same field; keep one`, [word]))
  }
  for (const [word, value] of Object.entries(said)) {
    const message = directives.get(word)?.type.safeParse(value).error?.issues[0]?.message
    if (message) problems.push(problemOf(entry, `${word}: ${message}`, [word]))
  }
  return { entry, said, problems }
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
  const { section, name, document, path, values, referenced, written } = entry
  const censored = referenced
    .map((place) => valueAt(values, place))
    .filter((value): value is string => typeof value === 'string' && value.length >= SHORTEST_HIDDEN)
    .reduce((text, secret) => text.replaceAll(secret, HIDDEN), sentence)
  const steps = within.map((step, i) => (i === 0 && written.get(String(step))) || step)
  return { document, path: [...path, ...steps], message: `${section.title(name)}: ${censored}` }
}

/** Replaces the entry's values with what their schemas make of them. */
function parse(entry: FileEntry, { spelling, directives }: SectionWords): ConfigurationProblem[] {
  const { types, declared } = entry.section
  const missing = declared.key.filter((field) => entry.values[field] === undefined)
  const problems = missing.map((field) => problemOf(entry, `${field} is missing`))
  const parsed: Record<string, unknown> = {}
  for (const [field, value] of Object.entries(entry.values).slice(0, MOST_PROBLEMS)) {
    const result = types.get(field)?.safeParse(withSizeRead(field, value))
    if (result?.success) parsed[field] = asJson(result.data)
    if (!result) problems.push(problemOf(entry, spelling.unknownField(field, [...directives.keys()]), [field]))
    for (const issue of result?.error?.issues.slice(0, 3) ?? []) {
      const path = [field, ...issue.path.filter((step) => typeof step !== 'symbol')]
      const stray = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : []
      const named = [entry.written.get(field), ...path.slice(1)].join('.')
      problems.push(
        problemOf(entry, `${named}: ${issue.message}${adviceOn(issue.message, field)}`, [...path, ...stray]),
      )
    }
  }
  entry.values = parsed
  return problems
}

function adviceOn(message: string, field: string): string {
  if (/expected string, received (?:number|boolean)/.test(message)) return '; put it in quotes'
  if (message.includes('expected boolean')) return '; write true or false'
  if (message.includes('expected array')) return '; write a list, such as [a, b]'
  return isSize(field) && message.includes('received string') ? '; write a size, such as 10GiB' : ''
}
