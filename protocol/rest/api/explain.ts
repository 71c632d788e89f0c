/**
 * Explains why a principal can or cannot get a package from a repository: evaluates, member by member, what a read would do. Members that
 * the principal may not see are never mentioned, and a package that only they have looks like one that does not exist.
 */
import { z } from 'zod'
import type { VersionRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { siteOf } from '../../format/download-site.js'
import type { Format } from '../../format/format.js'
import type { Grammar } from '../../format/grammar.js'
import type { JudgedVersion, VersionRefusal } from '../../format/reason.js'
import type { Repository, RepositoryMember, SingleRepository } from '../../format/repository.js'
import { splitTag } from '../../format/tagged.js'
import { folderOfPackage } from '../../registry/access/denied-files.js'
import type { Gate } from '../../registry/access/gate.js'
import { ALL_PATHS, withDenies } from '../../registry/access/path-rights.js'
import { newestOf } from '../../registry/catalogue/newest.js'
import type { ShownVersion } from '../../registry/catalogue/reader.js'
import {
  judgedVersions,
  judgeOf,
  mayRefusePackage,
  type RefusedParts,
  reservedName,
} from '../../registry/catalogue/refused.js'
import { packageLayout, RestrictedRepository } from '../../registry/kinds/screened/restricted.js'
import { usableVersions } from '../../registry/kinds/usable.js'
import { guardingNames, isKnownUpstream } from '../../registry/kinds/virtual/enclosing.js'
import { unknownLicence } from '../../registry/rules/block.js'
import { enforcedBlocks } from '../../registry/rules/review.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Blobs } from '../../stores/blobs/store.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { type explanationShape, type memberShape, rule } from '../shapes/explanation.js'
import { explainOffers } from './explain-offers.js'
import { refusalJson } from './refusal.js'

export const explainQuery = z.strictObject({
  package: z.string().min(1).max(1024),
  version: z.string().min(1).max(512).optional().meta({ description: 'Or a tag' }),
})

export interface ExplainContext {
  metadata: Pick<Metadata, 'files' | 'file'>
  gate: Gate
  formats: readonly Format[]
  /** Opens a repository as for a read, with the same errors. */
  open: (record: RepositoryRecord, principal: Principal) => Repository
  members: (record: RepositoryRecord) => RepositoryMember[]
  /** Whether a virtual repository shows the versions of all members for this name. */
  merges: (record: RepositoryRecord, name: string) => boolean
  blobs: Pick<Blobs, 'has'>
  catalogue: RefusedParts
}

/** The explanation itself, without the time of the settings. */
export type Explanation = Omit<z.input<typeof explanationShape>, 'settings_changed_at' | 'settings_changed_by'>
type MemberExplanation = z.input<typeof memberShape>
interface AskedVersion {
  name: string
  version: string | undefined
  /** The name of what the package is a version of (`Grammar.release`). A local member that has it answers for the package, too. */
  released?: string | undefined
  /** The repository that was asked. */
  through: RepositoryRecord
}

export async function explain(
  over: ExplainContext,
  record: RepositoryRecord,
  principal: Principal,
  query: z.output<typeof explainQuery>,
): Promise<Explanation> {
  const { gate, formats } = over
  const format = formats.find(({ name }) => name === record.format)
  const grammar = format?.grammar
  const { name: typed = query.package, tag } = format ? splitTag(format, query.package) : {}
  const name = grammar?.name?.(typed) ?? typed
  const asked = { name, version: query.version ?? tag, released: grammar?.release?.(name)?.package, through: record }
  const path = grammar?.path ? grammar.path(asked.name) : asked.name
  const { allowed, reason } = gate.decide(
    principal,
    'read',
    record,
    path && grammar?.path ? folderOfPackage(grammar, name) : path,
  )
  const opened = allowed ? over.open(record, principal) : undefined
  const restricted = opened && restrictedMembers(over, opened, principal, format)
  const members = restricted ? await each(over, restricted, principal, asked) : []
  const serving = members.find((member) => member.allowed)
  // A lack of rights in a member says nothing about the package.
  const refusing = serving ? undefined : members.find(({ rule }) => rule !== null && rule !== 'access')
  const said = serving ?? refusing ?? members.find(({ state }) => state === 'unavailable')
  const source = serving && over.members(record).find((one) => one.record.key === serving.key)
  const newest =
    source && asked.version === undefined
      ? await newestIfRefused(
          over,
          asRead(
            source,
            restricted?.find(({ key }) => key === source.record.key),
            name,
          ),
          asked.name,
        )
      : undefined
  return {
    repository: record.key,
    package: asked.name,
    version: asked.version ?? null,
    found: members.some(({ state }) => state === 'known'),
    allowed: serving !== undefined,
    rule: allowed ? (refusing?.rule ?? null) : 'access',
    reason: allowed ? (said?.reason ?? `${record.key} has no ${label(asked)}`) : reason,
    served_by: serving?.key ?? null,
    newest_refused: newest?.refusal ? { version: newest.label, ...refusalJson(newest.refusal) } : null,
    members,
  }
}

/** The members as the principal sees them. A repository that is not virtual is its own member, and hides its denied files as one does. */
function restrictedMembers(
  over: ExplainContext,
  { record, virtual }: Repository,
  principal: Principal,
  format: Format | undefined,
): readonly SingleRepository[] {
  if (virtual) return virtual.members
  const denied = over.gate.deniedPaths(principal, 'read', record)
  if (denied.length === 0) return []
  const layout = packageLayout(format?.grammar, format?.parts)
  return over
    .members(record)
    .map(({ repository }) => new RestrictedRepository(repository, withDenies(ALL_PATHS, denied), layout))
}

/**
 * Follows the order of virtual/member-choice.ts: local members that have the name, or else the first remote member that has it. For a merged name,
 * all members.
 */
async function each(
  over: ExplainContext,
  restricted: readonly SingleRepository[],
  principal: Principal,
  asked: AskedVersion,
): Promise<MemberExplanation[]> {
  const record = asked.through
  const explained = new Map<RepositoryMember, MemberExplanation>()
  const all = over.members(record)
  const opened = new Map(restricted.map((one) => [one.record.scope, one]))
  const reads = ({ record: member }: RepositoryMember, name = asked.name) => {
    if (member === record) return true
    const { restriction } = opened.get(member.scope) ?? {}
    if (!restriction) return over.gate.decide(principal, 'read', member).allowed
    return !over.gate.stale(member) && restriction.showsPackage(name) !== false
  }
  const merges = over.merges(record, asked.name)
  let answered = false
  let isHidden = false
  /** The name of a readable local member within which the name lies. */
  let within: string | undefined
  const grammar = over.formats.find(({ name }) => name === record.format)?.grammar
  const remote = all.filter((member) => !isLocal(member) && reads(member)).map(({ repository }) => repository)
  const outer = guardingNames(asked.name, grammar, (name) => over.merges(record, name))
  const guarding = outer.length > 0 && (await isKnownUpstream(remote, grammar, asked.name)) ? [] : outer
  for (const member of all.filter(isLocal))
    for (const name of guarding) {
      if (!(await member.repository.package(name))) continue
      isHidden = true
      if (reads(member, name) && over.gate.decide(principal, 'read', record, grammar?.path?.(name)).allowed)
        within = name
    }
  const inTurn = [...all.filter(isLocal), ...all.filter((member) => !isLocal(member))]
  for (const member of inTurn) {
    const decision = over.gate.decide(principal, 'read', member.record, folderOfPackage(grammar, asked.name))
    const reason = decision.allowed
      ? `${asked.name} is denied to you in another member, so no upstream is asked`
      : decision.reason
    if (!reads(member)) {
      isHidden ||= isLocal(member) && (await owns(member, asked))
      if (over.gate.sees(principal, member.record)) explained.set(member, notAsked(member, reason, 'access'))
      continue
    }
    if (within !== undefined && !isLocal(member)) {
      const relation = within === asked.name.toLowerCase() ? 'is another spelling of' : 'lies within'
      const sentence = `${asked.name} ${relation} ${within}, which a local member has. Merged names are exempt`
      explained.set(member, notAsked(member, sentence, null))
      continue
    }
    const made = await ofMember(over, asRead(member, opened.get(member.record.scope), asked.name), asked, {
      answered: answered && !isLocal(member),
      isHidden,
    })
    const answers = made.state === 'known' || made.state === 'unavailable'
    const isFinal = answers && (isLocal(member) || !record.mergesUpstreams)
    answered ||= !merges && (isFinal || (isLocal(member) && (await owns(member, asked))))
    explained.set(member, made)
  }
  return all.flatMap((member) => explained.get(member) ?? [])
}

/** The member without the versions of a package that it hides from the principal. */
function asRead(member: RepositoryMember, opened: SingleRepository | undefined, name: string): RepositoryMember {
  return opened?.whole && !opened.restriction?.showsPackage(name) ? { ...member, repository: opened } : member
}

async function owns({ repository }: RepositoryMember, { name, released }: AskedVersion): Promise<boolean> {
  const found = await repository.package(name)
  return (found ?? (released === undefined ? undefined : await repository.package(released))) !== undefined
}

async function ofMember(
  over: ExplainContext,
  member: RepositoryMember,
  asked: AskedVersion,
  { answered, isHidden }: { answered: boolean; isHidden: boolean },
): Promise<MemberExplanation> {
  const { repository, record } = member
  if (repository.screen?.reserves(asked.name)) return notAsked(member, reservedName(asked.name).reason, 'reserved')
  if (answered) return notAsked(member, 'A member before it answers for the name', null)
  try {
    const unknown = { ...bare(member), reason: `${record.key} does not know ${asked.name}` }
    if (isHidden && !isLocal(member)) return unknown
    const { grammar, upstream } = over.formats.find(({ name }) => name === record.format) ?? {}
    const isOffered = !isLocal(member) && upstream?.indexSets?.offers !== undefined
    const offered = isOffered && (await explainOffers(over, repository, grammar, asked))
    if (offered) return { ...bare(member), state: 'known', ...offered }
    const known = await repository.package(asked.name)
    if (!known && isOffered)
      return { ...unknown, reason: `No list that a client has fetched from ${record.key} names ${asked.name}` }
    if (!known) return unknown
    await repository.upstream?.refuseWithdrawn(asked.name)
    const found = {
      ...bare(member),
      state: 'known' as const,
      versions: known.versions,
      ...freshnessOf(repository, asked.name),
    }
    return { ...found, ...(await judgement(over, member, asked, known.versions)) }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    if (error.kind === 'forbidden')
      return { ...bare(member), state: 'known', rule: ruleOf(error), reason: error.message }
    return { ...bare(member), state: 'unavailable', reason: error.message, ...freshnessOf(repository, asked.name) }
  }
}

async function judgement(
  over: ExplainContext,
  member: RepositoryMember,
  asked: AskedVersion,
  usable: number,
): Promise<Partial<MemberExplanation>> {
  const { repository, record } = member
  const { grammar, upstream } = over.formats.find(({ name }) => name === record.format) ?? {}
  const version = (await versionOf(repository, asked, grammar)) ?? (await refusedUploadOf(over, member, asked))
  if (!version) {
    if (asked.version !== undefined)
      return { reason: `${record.key} knows ${asked.name}, and no ${asked.version} of it` }
    const refused = usable === 0 ? await newestIfRefused(over, member, asked.name) : undefined
    if (refused?.refusal) return refusalJson(refused.refusal)
    return { allowed: usable > 0, reason: `${usable} of its versions may be used, from ${record.key}` }
  }
  const files = await filesOf(over, record, version)
  const judge = await judgeOf(repository, asked.name)
  const blocks = [record, asked.through].flatMap(({ rules }) => enforcedBlocks(rules))
  const lacksLicence = !judge(version) && unknownLicence(blocks, version, grammar ?? {}) !== undefined
  const read = lacksLicence ? await withLicenceOfFiles(over, member, version) : version
  const refusal = judge(read ?? version) ?? (await refusalOfContents(over, member, version, grammar))
  if (refusal) return { ...files, ...refusalJson(refusal) }
  // The mirror of a download site also refuses a file for what is blocked under other names, and throws the reason.
  if (siteOf(record, upstream)) await repository.file(asked.name)
  const sentences = [
    `${label(asked)} is given out by ${record.key}`,
    await whyTagStays(repository, asked, version),
    read ? unknownLicence(blocks, read, grammar ?? {}) : 'Its licence is judged when one of its files is downloaded',
  ]
  return { ...files, allowed: true, reason: sentences.filter(Boolean).join('. ') }
}

/** Looks for malware of another ecosystem in the files that are recorded. */
async function refusalOfContents(
  { metadata }: ExplainContext,
  { repository, record }: RepositoryMember,
  version: VersionRecord,
  grammar: Grammar | undefined,
): Promise<VersionRefusal | undefined> {
  for (const { path } of grammar?.repackaging ? version.files : []) {
    const file = await metadata.file(record.scope, path)
    const judged = file && (await repository.screen?.withPackages(version, file))
    const refusal = judged && repository.screen?.judge(judged)
    if (refusal) return refusal
  }
  return undefined
}

/** undefined: only its files tell the licence, and none of them has been fetched. */
async function withLicenceOfFiles(
  { metadata, formats }: ExplainContext,
  { repository, record }: RepositoryMember,
  version: VersionRecord,
): Promise<JudgedVersion | undefined> {
  const { upstream, grammar, versionFolder } = formats.find(({ name }) => name === record.format) ?? {}
  const readsFiles = upstream?.factsIn && (record.type === 'remote' || grammar?.entriesMayLackLicence)
  if (!readsFiles || grammar?.licence?.(version.meta)) return version
  const listed = await Promise.all(version.files.map(({ path }) => metadata.file(record.scope, path)))
  // Some listings name no files, and each version has a folder.
  const folder = versionFolder?.(version)
  const prefix = folder?.prefix ?? `${grammar?.path?.(version.package)}/${version.version}/`
  const isOwn = ({ path }: { path: string }) =>
    (folder?.includes(path) ?? true) && repository.restriction?.showsFile(path) !== false
  const file = listed.find(Boolean) ?? (await metadata.files(record.scope, { prefix, limit: 20 })).find(isOwn)
  return file && repository.screen?.withLicence(version, file)
}

/** undefined: the question names no tag, or the tag gives the version that it is recorded with. */
async function whyTagStays(
  repository: SingleRepository,
  { name, version: tag }: AskedVersion,
  { version }: VersionRecord,
): Promise<string | undefined> {
  const withheld = tag === undefined || tag === version ? undefined : await repository.screen?.withheldTag(name, tag)
  return withheld && `The tag stays with ${version}, because its newer target is withheld: ${withheld.refusal.reason}`
}

/** The newest version of a package, if rules refuse it. */
async function newestIfRefused(
  { catalogue, formats }: ExplainContext,
  { repository, record }: RepositoryMember,
  name: string,
): Promise<ShownVersion | undefined> {
  if (!mayRefusePackage(repository, name)) return undefined
  const format = formats.find((one) => one.name === record.format)
  const judged = await judgedVersions(catalogue, format, repository, name)
  const newest = judged && newestOf(judged.all.versions, format?.grammar)
  return judged?.refused.find((one) => one.record === newest?.record)
}

/** The last upload of a moving version (`Grammar.baseOf`) that rules refuse. */
async function refusedUploadOf(
  { catalogue, formats }: ExplainContext,
  { repository, record }: RepositoryMember,
  { name, version }: AskedVersion,
): Promise<VersionRecord | undefined> {
  const format = formats.find((one) => one.name === record.format)
  const baseOf = format?.grammar?.baseOf
  if (!baseOf || version === undefined || !mayRefusePackage(repository, name)) return undefined
  const judged = await judgedVersions(catalogue, format, repository, name)
  return judged?.refused.findLast((one) => baseOf(one.record.version) === version)?.record
}

/** A file in an ecosystem without versions has the version ''. */
async function versionOf(
  repository: SingleRepository,
  { name, version = '' }: AskedVersion,
  grammar: Grammar | undefined,
): Promise<VersionRecord | undefined> {
  const found = await repository.recorded(name, version)
  if (found || version === '') return found
  const tagged = await repository.tag(name, version)
  if (tagged !== undefined) return repository.recorded(name, tagged)
  return writtenAs(repository, name, version, grammar)
}

/** People write versions as their tools show them, which is not always how they are recorded. Finds only versions that may be used. */
async function writtenAs(
  repository: SingleRepository,
  name: string,
  version: string,
  grammar: Grammar | undefined,
): Promise<VersionRecord | undefined> {
  return (await usableVersions(repository, name)).find((record) => {
    const shown = grammar?.version?.(record.meta) ?? record.version
    return shown === version || grammar?.baseOf?.(shown) === version || grammar?.compare?.(shown, version) === 0
  })
}

async function filesOf({ metadata, blobs }: ExplainContext, { scope }: RepositoryRecord, { files }: VersionRecord) {
  let held = 0
  for (const file of files) {
    const digest = 'offered' in file ? (await metadata.file(scope, file.path))?.digest : file.digest
    if (digest !== undefined && (await blobs.has(digest))) held++
  }
  return { files: files.length, files_held: held }
}

function freshnessOf(repository: Repository, name: string): Pick<MemberExplanation, 'age_seconds' | 'stale'> {
  const { stale = false, ageSeconds } = repository.upstream?.freshness(name) ?? {}
  return { stale, age_seconds: ageSeconds ?? null }
}

function notAsked(member: RepositoryMember, reason: string, by: MemberExplanation['rule']): MemberExplanation {
  return { ...bare(member), state: 'not_asked', rule: by, reason }
}

function bare({ record }: RepositoryMember): MemberExplanation {
  return {
    key: record.key,
    repo_type: record.type === 'local' ? 'local' : 'remote',
    state: 'unknown',
    allowed: false,
    rule: null,
    reason: '',
    until: null,
    versions: null,
    age_seconds: null,
    stale: false,
    files: null,
    files_held: null,
  }
}

function ruleOf({ code }: RegistryError): MemberExplanation['rule'] {
  return rule.safeParse(code).data ?? null
}

function isLocal({ record }: RepositoryMember): boolean {
  return record.type === 'local'
}

function label({ name, version }: AskedVersion): string {
  return version === undefined ? name : `${name}@${version}`
}
