/**
 * Checks what the compiler checks for a built-in format, as far as a value shows it, so that a faulty module stops the start and not a
 * later request. What its functions return is trusted.
 */
import { z } from 'zod'
import type { Format } from '../../protocol/format/format.js'

/** First segments of the program's own addresses. */
const RESERVED = ['admin', 'api', 'artifactory', 'browse', 'fleet', 'health', 'metrics', 'ready', 'repository', 'scim']

const must = (what: string) => ({ error: `must be ${what}` })
const text = z.string(must('a text'))
const matching = (pattern: RegExp, what: string) => z.string(must(what)).regex(pattern, must(what))
const oneOf = (...values: string[]) => z.enum(values, must(`one of ${values.join(', ')}`))
const listOf = (entry: z.ZodType) => z.array(entry, must('a list'))
const having = (fields: z.ZodRawShape) => z.looseObject(fields, must('an object'))
const callable = z.custom((value) => typeof value === 'function', must('a function'))
const segment = matching(/^[a-z][a-z0-9-]{0,31}$/, '1 to 32 of a-z, 0-9 and "-", beginning with a letter')

const routable = {
  method: matching(/^[A-Z]+$/, 'an HTTP method; make routes with read, ask or write'),
  pattern: matching(/^\//, 'a path that begins with "/"'),
  params: z.record(
    text,
    z.custom((value) => value instanceof RegExp && value.flags === '', must('a regular expression without flags')),
    must('an object'),
  ),
  handle: callable,
}
const route = having({
  ...routable,
  action: oneOf('read', 'write', 'delete', 'admin', 'audit'),
  writes: z.boolean(must('true or false')),
  subject: callable.optional(),
})

const FIELDS = {
  name: segment,
  title: text.optional(),
  synonyms: listOf(text).optional(),
  sign: having({ letters: text, colour: matching(/^#[0-9a-f]{6}$/i, 'a colour such as #1f5aa6') }).optional(),
  routes: listOf(route),
  alias: segment.optional(),
  nexus: having({ of: callable, paths: callable }).partial().optional(),
  ownPath: callable.optional(),
  root: segment.optional(),
  sharesRootOf: text.optional(),
  rootRoutes: listOf(having(routable)).optional(),
  logins: listOf(having(routable)).optional(),
  hashes: listOf(oneOf('md5', 'sha1', 'sha512')),
  contentType: callable.optional(),
  credentials: callable.optional(),
  oldTokenAdvice: callable.optional(),
  isOwnClient: callable.optional(),
  mirroredRegistry: callable.optional(),
  error: callable.optional(),
  quotaStatus: z.literal(413, must('413')).optional(),
  warnCode: z.number(must('a number')).optional(),
  yieldsName: z.undefined(must('left to built-in formats')).optional(),
  readsOddNames: z.literal(true).optional(),
  isPlain: z.literal(true).optional(),
  isPermanent: z.literal(true).optional(),
  grammar: having({ name: callable, path: callable, compare: callable, licence: callable }).partial().optional(),
  facts: callable.optional(),
  installed: listOf(having({ read: callable }).or(having({ scan: callable }))).optional(),
  images: callable.optional(),
  purl: having({ type: text, name: callable, details: callable }).partial().optional(),
  provenance: having({ subjectOf: callable, read: callable }).optional(),
  signatures: callable.optional(),
  isVersion: callable.optional(),
  deploysImages: callable.optional(),
  isComplete: callable.optional(),
  areCopies: callable.optional(),
  versionFolder: callable.optional(),
  merging: having({ entry: callable, notes: callable, isTransient: callable }).partial().optional(),
  withNotice: callable.optional(),
  inventory: callable.optional(),
  layout: having({ place: callable, documents: callable, root: callable }).partial().optional(),
  parts: having({ packageOf: callable, namesOf: callable }).optional(),
  settings: z.record(text, having({ description: text }), must('an object')).optional(),
  upkeep: callable.optional(),
  removedWith: callable.optional(),
  restoredWith: callable.optional(),
  retainable: callable.optional(),
  places: callable.optional(),
  suits: callable.optional(),
  dependencies: callable.optional(),
  nextRequests: callable.optional(),
  retractions: callable.optional(),
  promotion: having({ relations: callable, notes: callable, check: callable }).partial().optional(),
  upstream: having({ listing: having({ ask: callable, parse: callable, packageOf: callable }).optional() }).optional(),
  indexSets: having({ lists: callable, entries: callable, setOf: callable, files: callable }).optional(),
  keyType: z.enum(['ed25519', 'rsa'], must('ed25519 or rsa')).optional(),
  advisories: having({ ecosystems: listOf(text) }).optional(),
  lock: having({ files: listOf(having({ read: callable })), names: text, find: callable }).optional(),
  bareFiles: having({ endings: listOf(text), requests: callable }).optional(),
  imports: callable.optional(),
  packageClients: callable.optional(),
  setups: callable.optional(),
  environment: callable.optional(),
  clients: callable.optional(),
} satisfies Record<keyof Format, z.ZodType>

const contract = z.strictObject(FIELDS, {
  error: (issue) => (issue.code === 'unrecognized_keys' ? `a format has no field ${issue.keys.join(', ')}` : undefined),
})

/** `others`: the formats that exist already. `refuse`: makes the error from the end of a sentence that begins with the module. */
export function checkFormat(value: object, others: readonly Format[], refuse: (fault: string) => Error): Format {
  const { error } = contract.safeParse(value)
  if (error) {
    const faults = error.issues.map(({ path, message }) => `${path.join('.')} ${message}`.trim())
    throw refuse(`breaks the contract of formats: ${faults.join('; ')}`)
  }
  const format = value as Format
  for (const word of [format.name, format.root].filter((one) => one !== undefined)) {
    const owner = others.find(({ name, root, yieldsName }) => (name === word && !yieldsName) || root === word)
    if (owner) throw refuse(`takes the name "${word}", which belongs to the format ${owner.name}`)
    if (RESERVED.includes(word))
      throw refuse(`takes the name "${word}", which the registry needs for its own addresses`)
  }
  const { sharesRootOf } = format
  if (sharesRootOf !== undefined && !others.some(({ name, root }) => name === sharesRootOf && root !== undefined))
    throw refuse(`shares the root of "${sharesRootOf}", which is not a format with a root`)
  return format
}
