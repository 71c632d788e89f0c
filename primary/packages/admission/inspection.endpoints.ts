/**
 * REST endpoints that let reviewers look into a quarantined or rejected version: what its archives contain, and what differs from the
 * version before it. They need the right to audit the repository, and to read each file that is opened.
 */
import { z } from 'zod'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { fileTreeOf } from '../../../protocol/format/file-tree.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { requireAccess } from '../../../protocol/registry/access/refusal.js'
import { compareFiles } from '../../../protocol/rest/api/compare.js'
import { contentsOf, contentsQuery } from '../../../protocol/rest/api/contents.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import type { ReadOptions } from '../../../protocol/rest/api/read-options.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { contentsShape } from '../../../protocol/rest/shapes/contents.js'
import { after, limit, pageFrom } from '../../../protocol/rest/shapes/page.js'
import { quarantineChanges } from '../../../protocol/rest/shapes/quarantine.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Admission } from './admission.js'
import { archiveOf } from './candidate.js'
import type { AdmissionContext } from './context.js'
import { filesWithParts, findUnderReview, notQuarantined, type ReviewedVersion } from './decisions.js'
import { previousVersion } from './previous-version.js'
import { namedVersion } from './quarantine.endpoints.js'
import { quarantinedJson } from './quarantined-json.js'
import { factsInFile } from './upstream-facts.js'
import { includesFile, noteOf, shownAs, storedFiles } from './versions.js'

export interface InspectionParts extends Pick<ReadOptions, 'open'> {
  gate: Gate
  admission: Pick<Admission, 'contextOf'>
}

type QuarantineChanges = z.input<typeof quarantineChanges>

const PATH = `${API}/repositories/{key}/quarantine` as const

export function inspectionEndpoints({ gate, admission, open }: InspectionParts) {
  const previousOf = (context: AdmissionContext, principal: Principal, version: ReviewedVersion) =>
    previousVersion(context, open(context.repository, principal).held(), version)
  const earlierFiles = async (
    context: AdmissionContext,
    principal: Principal,
    version: ReviewedVersion,
    path: string,
  ) => {
    const old = await previousOf(context, principal, version)
    const isPart = old && fileTreeOf(context.format, old)?.some((part) => part.path === path)
    const part = isPart && (await open(context.repository, principal).held().file(path))
    return part ? [part] : storedFiles(old?.files ?? [])
  }
  return [
    endpoint({
      name: 'quarantine.contents',
      method: 'GET',
      path: `${PATH}/contents`,
      summary:
        'What an archive of a quarantined or rejected version contains, or the text of a file. Needs the rights to audit and to read',
      access: { repository: 'audit' },
      query: contentsQuery.extend({
        ...namedVersion,
        path: z.string().min(1).max(4096),
        side: z
          .enum(['from', 'to'])
          .default('to')
          .meta({ description: '`from`: a file of the version that it is compared with' }),
      }),
      reply: contentsShape,
      handle: async ({ repository, principal, query, request }) => {
        requireAccess(gate, principal, 'read', repository, query.path)
        const context = admission.contextOf(repository)
        const version = await requireOne(context, query)
        const files =
          query.side === 'to'
            ? [...(await filesWithParts(context, version)), ...version.review.arrived]
            : await earlierFiles(context, principal, version, query.path)
        const file = files.findLast(({ path }) => path === query.path)
        if (!file) throw new RegistryError('missing', `${labelOf(query)} has no file ${query.path}`)
        if (!(await context.blobs.has(file.digest)))
          throw new RegistryError('missing', `The bytes of ${file.path} are no longer stored`)
        const archive = { ...archiveOf(file, repository, context.reading), path: file.path, size: file.size }
        return contentsOf(context.reading.contents, archive, query, request.signal)
      },
    }),
    endpoint({
      name: 'quarantine.changes',
      method: 'GET',
      path: `${PATH}/changes`,
      summary:
        'Lists what differs between a quarantined or rejected version and the usable one before it, also in archives',
      access: { repository: 'audit' },
      query: z.strictObject({ ...namedVersion, after, limit }),
      reply: quarantineChanges,
      handle: async ({ repository, principal, query, request }) => {
        const context = admission.contextOf(repository)
        const { format, reading, blobs } = context
        const version = await requireOne(context, query)
        const recent = { ...version, files: noteOf(format, version, version.review).files }
        const old = await previousOf(context, principal, version)
        const mayOpen = async ({ path, digest }: RecordedFile) =>
          gate.decide(principal, 'read', repository, path).allowed && blobs.has(digest)
        const listOf = async (file: RecordedFile) =>
          (await mayOpen(file))
            ? reading.contents
                .list(archiveOf(file, repository, reading), request.signal, { withSums: true })
                .catch(unlessBroken)
            : undefined
        const compared = (one: Manifest) => ({
          label: shownAs(format, one).version,
          files: one.files,
          tree: fileTreeOf(format, one),
        })
        const changes = old
          ? await compareFiles(compared(old), compared(recent), async (...files) => {
              const [first, second] = [await listOf(files[0]), await listOf(files[1])]
              return first && second && [first, second]
            })
          : { items: [], unchanged: 0, is_complete: true }
        const json = await quarantinedJson(format, version)
        const parts = (await filesWithParts(context, version)).filter((file) => !includesFile(recent.files, file))
        json.files.push(...parts.map(({ path, size, digest }) => ({ path, size, sha256: digest, is_new: true })))
        return {
          ...changes,
          ...pageFrom(
            changes.items.sort((a, b) => (a.name < b.name ? -1 : 1)),
            ({ name }) => name,
            query,
          ),
          version: json,
          tree: fileTreeOf(format, version),
          from: old ? await sideOf(context, old) : null,
          to: await sideOf(context, recent),
        }
      },
    }),
  ]
}

async function requireOne(context: AdmissionContext, asked: VersionKey): Promise<ReviewedVersion> {
  const version = (await findUnderReview(context, asked)).at(-1)
  if (!version) throw notQuarantined(context, asked)
  return version
}

/** A broken archive is compared as a whole. */
function unlessBroken(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
}

async function sideOf(context: AdmissionContext, manifest: Manifest): Promise<QuarantineChanges['to']> {
  const file = storedFiles(manifest.files).at(-1)
  const inFile = file && (await context.blobs.has(file.digest)) ? await factsInFile(context, file, 'here') : undefined
  const { licence = null, dependencies = [] } = { ...context.format.facts?.(manifest, undefined), ...inFile }
  return { version: shownAs(context.format, manifest).version, licence, dependencies: [...dependencies] }
}
