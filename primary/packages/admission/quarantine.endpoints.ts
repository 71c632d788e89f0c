/**
 * REST endpoints that list quarantined versions with their reasons, serve their files, and let a repository's administrators approve or
 * reject them.
 */

import type pg from 'pg'
import { z } from 'zod'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { isWorkload } from '../../../protocol/registry/access/ownership.js'
import { requireAccess } from '../../../protocol/registry/access/refusal.js'
import { hasReviews } from '../../../protocol/registry/rules/review.js'
import { endpoint, withFormerRoute } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { after, firstPage, limit } from '../../../protocol/rest/shapes/page.js'
import { decidedShape, quarantineList } from '../../../protocol/rest/shapes/quarantine.js'
import { cursorAt, placeOf } from '../../../protocol/runtime/cursor.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Admission } from './admission.js'
import type { AdmissionContext } from './context.js'
import {
  approve,
  findUnderReview,
  notQuarantined,
  type ReviewDecision,
  type ReviewedVersion,
  reject,
} from './decisions.js'
import { labelFor, quarantinedJson } from './quarantined-json.js'
import { countUnderReview, listUnderReview } from './review-list.js'
import { noteOf } from './versions.js'

export interface QuarantineParts {
  pool: Pick<pg.Pool, 'query'>
  gate: Gate
  blobs: Pick<Blobs, 'open' | 'has'>
  admission: Pick<Admission, 'contextOf'>
}

const MOST_DECIDED = 1000
/** Packages that are decided about at the same time, so that their changes share commits. */
const AT_ONCE = 32

const text = z.string().refine((given) => !given.includes('\0'), 'must not hold NUL')
export const namedVersion = {
  package: text.min(1).max(1024),
  version: text.max(512).default('').meta({ description: 'Or a tag. Files without versions have none' }),
}
const label = namedVersion.package.meta({ description: 'A `label` of the list' })
const fingerprint = z
  .string()
  .max(64)
  .optional()
  .meta({ description: 'From the list: decides only about the listed files and their entry in the index' })
const versions = z
  .array(z.union([label, z.strictObject({ ...namedVersion, fingerprint }), z.strictObject({ label, fingerprint })]))
  .min(1)
  .max(MOST_DECIDED)
const reason = z.string().trim().min(1).max(800)

const DECISIONS = {
  approve: 'Approves quarantined or rejected versions, so that they can be downloaded',
  reject: 'Rejects quarantined versions. Clients that ask for one are told the reason',
}

type NamedVersion = VersionKey & Pick<ReviewDecision, 'fingerprint'>

export function quarantineEndpoints(parts: QuarantineParts) {
  const former = `${API}/repositories/{key}/held` as const
  return [
    ...withFormerRoute(listEndpoint(parts), 'held.list', former),
    ...withFormerRoute(fileEndpoint(parts), 'held.file', `${former}/file`),
    ...withFormerRoute(decisionEndpoint(parts, 'approve'), 'held.release', `${former}/release`),
    ...withFormerRoute(decisionEndpoint(parts, 'reject'), 'held.reject', `${former}/reject`),
  ]
}

function listEndpoint({ pool, admission }: QuarantineParts) {
  return endpoint({
    name: 'quarantine.list',
    method: 'GET',
    path: `${API}/repositories/{key}/quarantine`,
    summary: 'Lists the quarantined versions (state `held`), or those that were rejected, by package',
    access: { repository: 'audit' },
    query: z.strictObject({ state: z.enum(['held', 'rejected']).default('held'), limit, after }),
    reply: quarantineList,
    handle: async ({ repository, query }) => {
      const [name, version] = query.after === undefined ? ['', ''] : placeOf(query.after, z.tuple([text, text]))
      if (!hasReviews(repository)) return { items: [], next: null, total: 0 }
      const { format } = admission.contextOf(repository)
      const which = { scope: repository.scope, state: query.state }
      const found = await listUnderReview(pool, which, { after: { package: name, version }, limit: query.limit + 1 })
      const { items, next } = firstPage(found, query.limit, (last) => cursorAt([last.package, last.version]))
      return {
        items: await Promise.all(items.map((one) => quarantinedJson(format, one))),
        next,
        total: await countUnderReview(pool, which),
      }
    },
  })
}

function fileEndpoint({ gate, blobs, admission }: QuarantineParts) {
  return endpoint({
    name: 'quarantine.file',
    method: 'GET',
    path: `${API}/repositories/{key}/quarantine/file`,
    summary:
      'The bytes of a file of a quarantined or rejected version, for reviewers and scanners. Needs the rights to audit and to read',
    access: { repository: 'audit' },
    query: z.strictObject({ ...namedVersion, path: text.min(1).max(4096) }),
    reply: 'raw',
    handle: async ({ repository, principal, query }) => {
      requireAccess(gate, principal, 'read', repository, query.path)
      const context = admission.contextOf(repository)
      const files = (await requireUnderReview(context, query)).flatMap(
        (one) => noteOf(context.format, one, one.review).files,
      )
      const file = files.findLast(({ path }) => path === query.path)
      if (!file) throw new RegistryError('missing', `${labelOf(query)} has no file ${query.path}`)
      if (repository.type === 'remote' && !(await blobs.has(file.digest)))
        throw new RegistryError('missing', `The bytes of ${query.path} are no longer stored; the upstream has them`)
      const headers = {
        'content-type': 'application/octet-stream',
        'content-disposition': `attachment; filename="${file.path
          .split('/')
          .at(-1)
          ?.replace(/[^\w.+-]/g, '_')}"`,
        'cache-control': 'no-store',
        'x-checksum-sha256': file.digest,
      }
      return { status: 200, headers, body: await blobs.open(file, repository.scope) }
    },
  })
}

function decisionEndpoint<Verb extends keyof typeof DECISIONS>({ admission }: QuarantineParts, verb: Verb) {
  return endpoint({
    name: `quarantine.${verb}`,
    method: 'POST',
    path: `${API}/repositories/{key}/quarantine/${verb}`,
    summary: `${DECISIONS[verb]}. Fails only if none of them can be decided`,
    access: { repository: 'admin' },
    body: z.strictObject({ versions, reason: reason.optional() }),
    reply: decidedShape,
    handle: async ({ repository, principal, body, note }) => {
      if (isWorkload(principal))
        throw new RegistryError('forbidden', 'The token of a CI job cannot decide about quarantined versions')
      const by = principal.name
      const context = admission.contextOf(repository)
      const given = body.reason ?? ''
      const decided: z.input<typeof decidedShape>['decided'] = []
      const failed: (VersionKey & { error: RegistryError })[] = []
      const decideAbout = async ({ fingerprint: seen, ...asked }: NamedVersion) => {
        try {
          for (const found of await requireUnderReview(context, asked)) {
            await (verb === 'approve' ? approve : reject)(context, found, { by, reason: given, fingerprint: seen })
            decided.push({ package: found.package, version: found.version, label: labelFor(context.format, found) })
          }
        } catch (error) {
          if (!(error instanceof RegistryError)) throw error
          failed.push({ ...asked, error })
        }
      }
      const all: NamedVersion[] = []
      for (const one of body.versions) all.push(await namedBy(context, one))
      await byPackage(all, decideAbout)
      note.versions = decided.length
      if (decided.length === 0 && failed[0]) throw failed[0].error
      return { decided, failed: failed.map(({ error, ...asked }) => ({ ...asked, reason: error.message })) }
    },
  })
}

/** Versions of one package take turns, because they share its tags. */
async function byPackage(all: readonly NamedVersion[], work: (one: NamedVersion) => Promise<void>): Promise<void> {
  const packages = new Map<string, NamedVersion[]>()
  for (const one of all) packages.set(one.package, [...(packages.get(one.package) ?? []), one])
  const left = packages.values()
  const worker = async () => {
    for (const own of left) for (const one of own) await work(one)
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
}

async function requireUnderReview(context: AdmissionContext, asked: VersionKey): Promise<ReviewedVersion[]> {
  const found = await findUnderReview(context, asked)
  if (found.length === 0) throw notQuarantined(context, asked)
  return found
}

async function namedBy(context: AdmissionContext, given: z.output<typeof versions>[number]): Promise<NamedVersion> {
  if (typeof given === 'string') return parseLabel(context, given)
  return 'label' in given ? { ...(await parseLabel(context, given.label)), fingerprint: given.fingerprint } : given
}

/** The reverse of `labelFor`. Names can contain '@' and ':' themselves, so each reading is tried. */
async function parseLabel(context: AdmissionContext, given: string): Promise<VersionKey> {
  const cuts = [given.lastIndexOf('@'), given.lastIndexOf(':')].filter((at) => at > 0)
  const whole = { package: given, version: '' }
  for (const key of cuts.map((at) => ({ package: given.slice(0, at), version: given.slice(at + 1) })))
    if ((await findUnderReview(context, key)).length > 0) return key
  return whole
}
