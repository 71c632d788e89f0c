/** REST endpoints that say who uses a version, block it everywhere, and keep the lock files that the answer includes. */

import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Format } from '../../../protocol/format/format.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import { clientOf } from '../../../protocol/http/reading-client.js'
import { isRestricted, scopesOf } from '../../../protocol/registry/access/ownership.js'
import { accessRefused } from '../../../protocol/registry/access/refusal.js'
import { narrowedAdvisories, visibleAdvisories } from '../../../protocol/rest/api/advisories.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { limit, pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import {
  blockedShape,
  containerList,
  lockFileList,
  savedLockFileShape,
  usedNameList,
  whoUsesShape,
} from '../../../protocol/rest/shapes/who-uses.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lockFileQuery, readLockFile } from '../../fleet/lock-file.reader.js'
import type { Advisories } from '../advisories/advisories.js'
import { usedPackagesIn, withoutHiddenAdvisories } from './advisory-rights.js'
import { packagesAffectedBy, parseQuestion, type UseQuestion } from './affected-packages.js'
import { block, unblock } from './blocks.js'
import { unreadContents } from './gaps.js'
import { ownsLockFile, scopesChangeLockFile, seesLockFile } from './lock-file-rights.js'
import type { SavedLockFile } from './lock-files.js'
import { namesInUse } from './name-places.js'
import type { WhoUses } from './open.js'
import { containersJson, lockFileJson, reportUses, visibleTo } from './report.js'
import { withTaggedImages } from './tagged.js'
import { findContaining, findUses } from './uses.js'

export interface WhoUsesEndpointParts {
  whoUses: WhoUses
  advisories: Pick<Advisories, 'withAnyId' | 'known'>
  formats: readonly Format[]
  nowMs: () => number
}

const MOST = 10_000
const asked = z.strictObject({
  q: z
    .string()
    .trim()
    .min(1)
    .max(600)
    .meta({ description: 'The id of an advisory, NAME, or NAME@VERSIONS as in rules' }),
  format: z.string().max(64).optional().meta({ description: 'Default: all. A package is blocked in one format only' }),
})

export function whoUsesEndpoints(parts: WhoUsesEndpointParts) {
  const { whoUses } = parts
  const advisoryParts = () => ({
    ...whoUses,
    knownAdvisories: parts.advisories.known,
    findUsedPackages: usedPackagesIn(whoUses),
  })
  return [
    endpoint({
      name: 'who_uses.get',
      method: 'GET',
      path: `${API}/who-uses`,
      summary:
        'Says where a version is stored, what needs or contains it, and how it was downloaded, as far as you may see',
      access: 'authenticated',
      query: asked.extend({
        limit: z.coerce.number().int().min(1).max(MOST).default(200),
        exact: z.enum(['true', 'false']).default('false').meta({
          description: 'The name is meant as it is written, so packages with similar names are no gap',
        }),
      }),
      reply: whoUsesShape,
      handle: async ({ query, principal }) => {
        const question = await questionOf(parts, query, principal)
        if (question.typed) question.typed.isExact = query.exact === 'true'
        const report = await reportUses(whoUses, principal, question, query.limit)
        if (question.advisories.length === 0) return report
        return withoutHiddenAdvisories(
          report,
          await narrowedAdvisories(advisoryParts(), principal, question.advisories),
        )
      },
    }),
    endpoint({
      name: 'who_uses.names',
      method: 'GET',
      path: `${API}/who-uses/names`,
      summary: 'Lists the packages in use whose names resemble a text, also those inside images, as far as you may see',
      access: 'authenticated',
      query: z.strictObject({
        q: z.string().trim().min(1).max(600).meta({ description: 'A name, a part of it, or either with a typo' }),
        limit: z.coerce.number().int().min(1).max(50).default(10),
      }),
      reply: usedNameList,
      handle: async ({ query, principal }) => {
        const formats = parts.formats.flatMap(({ name, isPlain }) => (isPlain ? [] : name))
        const { names, isWhole } = await whoUses.usedNames.resembling(query.q, formats)
        const { used, hasMore } = await namesInUse(whoUses, visibleTo(whoUses, principal), names, query.limit)
        return { items: used, has_more: hasMore || !isWhole }
      },
    }),
    endpoint({
      name: 'who_uses.containers',
      method: 'GET',
      path: `${API}/advisories/{id}/containers`,
      summary:
        'Lists the images and packages that have a version inside which an advisory affects, as far as you may see',
      access: 'anyone',
      query: z.strictObject({ limit }),
      reply: containerList,
      handle: async ({ params, query, principal }) => {
        const isCurrent = await whoUses.inventory.catchUpBriefly()
        const advisories = await visibleAdvisories(advisoryParts(), principal, params.id)
        const question = { packages: packagesAffectedBy(advisories, whoUses.formats), advisories }
        const visibility = visibleTo(whoUses, principal)
        // Unread versions are listed first, so that one whose reading ends meanwhile is in one of the two answers.
        const { unread } = await unreadContents(whoUses, visibility)
        const { containing, hasMore } = await findContaining(whoUses.pool, question, visibility, query.limit)
        return {
          ...(await containersJson(whoUses, containing)),
          has_more: hasMore || !isCurrent,
          unread: unread.images + unread.packages,
        }
      },
    }),
    endpoint({
      name: 'who_uses.block',
      method: 'POST',
      path: `${API}/who-uses/block`,
      summary: 'Adds a block to the registry. Every repository of the format inherits it, also one that is made later',
      access: 'administrator',
      body: asked.extend({
        reason: z.string().trim().min(1).max(800),
        only_reports: z
          .boolean()
          .default(false)
          .meta({ description: 'The block refuses nothing until it is enforced' }),
      }),
      reply: blockedShape,
      handle: async ({ body, principal, note }) => {
        note.q = body.q
        const all = inOneFormat(await questionOf(parts, body, principal))
        // Some ecosystems are known only from the contents of images.
        const question = {
          ...all,
          packages: all.packages.filter(({ format }) => parts.formats.some(({ name }) => name === format.name)),
        }
        if (question.packages.some(({ images }) => images?.size === 0))
          throw new RegistryError(
            'conflict',
            `No repository has ${body.q} yet, so nothing was blocked. Name the image by its digest`,
          )
        if (question.packages.some(({ format }) => format.advisories?.distribution))
          await whoUses.dependencies.catchUpUrgently()
        const { stored } = await findUses(whoUses, question, visibleTo(whoUses, principal), MOST)
        const { reason, only_reports: onlyReports } = body
        if (onlyReports) note.only_reports = true
        const blocked = await block(whoUses, question, { stored, reason, by: principal.name, onlyReports })
        if (blocked) return blocked
        throw new RegistryError('conflict', `No repository can have ${body.q}, so nothing was blocked`)
      },
    }),
    endpoint({
      name: 'who_uses.unblock',
      method: 'POST',
      path: `${API}/who-uses/unblock`,
      summary: 'Removes the blocks for exactly this question',
      access: 'administrator',
      body: asked,
      reply: blockedShape,
      handle: async ({ body, principal, note }) => {
        note.q = body.q
        return unblock(whoUses, inOneFormat(await questionOf(parts, body, principal)), principal.name)
      },
    }),
    ...lockFileEndpoints(parts),
  ]
}

function questionOf(
  { formats, advisories, whoUses }: WhoUsesEndpointParts,
  { q, format: given }: z.output<typeof asked>,
  principal: Principal,
): Promise<UseQuestion> {
  const format = ownFormatName(formats, given)
  const chosen = formats.filter(({ name, isPlain }) => !isPlain && (format ?? name) === name)
  if (chosen.length === 0) throw new RegistryError('invalid', `There is no format ${format} with packages`)
  const question = parseQuestion(q, chosen, (id) => advisories.withAnyId(id), advisories.known.lists.failing.length > 0)
  return withTaggedImages(whoUses, question, visibleTo(whoUses, principal))
}

/** The same name can mean different packages in different ecosystems. */
function inOneFormat(question: UseQuestion): UseQuestion {
  if (question.advisories.length > 0 || question.packages.length === 1) return question
  throw new RegistryError('invalid', 'Name the format of the package', { code: 'usage' })
}

function outOfScope(action: 'replace' | 'remove', { name }: SavedLockFile): RegistryError {
  return new RegistryError(
    'forbidden',
    `The lock file ${name} was saved with other scopes, so this token cannot ${action} it`,
  )
}

function lockFileEndpoints({ whoUses, formats, nowMs }: WhoUsesEndpointParts) {
  return [
    endpoint({
      name: 'lock_files.save',
      method: 'POST',
      path: `${API}/repositories/{key}/lock-files`,
      summary:
        'Keeps the versions that a lock file names, in place of your file of that name. The body is the lock file itself',
      access: { repository: 'see' },
      query: lockFileQuery.extend({
        name: z
          .string()
          .trim()
          .regex(/^\P{C}{1,200}$/u)
          .meta({ description: 'What people call it, such as shop/web' }),
        project: z.string().max(64).optional().meta({ description: 'Its members see the file, and are warned' }),
      }),
      body: 'stream',
      reply: savedLockFileShape,
      status: 201,
      handle: async ({ repository, principal, request, query }) => {
        const { gate, metadata, lockFiles } = whoUses
        if (!principal.user) throw accessRefused(gate, principal, 'Only a user can do this')
        const project = query.project === undefined ? undefined : metadata.access('project', query.project)
        if (query.project !== undefined && !(project && gate.seesProject(principal, project)))
          throw new RegistryError('invalid', `There is no project ${query.project}`, { code: 'project_missing' })
        const file = { scope: repository.scope, owner: principal.name, name: query.name, project: project?.key ?? null }
        const before = await lockFiles.find(file)
        if (
          before &&
          ownsLockFile(principal.user, before) &&
          !scopesChangeLockFile(whoUses, principal, 'write', before)
        )
          throw outOfScope('replace', before)
        const by = { ownerSince: principal.user.createdAt, scopes: scopesOf(principal) }
        const format = formats.find(({ name }) => name === repository.format)
        if (!format) throw new RegistryError('invalid', `There are no lock files of the format ${repository.format}`)
        const sent = { ...query, format: format.name, withFiles: false }
        const { locked, unchecked } = await readLockFile(request.body, sent, clientOf(request, principal))
        const saved = await lockFiles.save({ ...file, ...by, savedAt: new Date(nowMs()) }, format, locked)
        return { ...lockFileJson(metadata, saved), versions: locked.length, unchecked: unchecked.length }
      },
    }),
    endpoint({
      name: 'lock_files.list',
      method: 'GET',
      path: `${API}/lock-files`,
      summary: 'Lists your saved lock files and those of your projects; all, for administrators and auditors',
      access: 'authenticated',
      query: pageQuery,
      reply: lockFileList,
      handle: async ({ principal, query }) => {
        const seen = (await whoUses.lockFiles.all()).filter(visibleTo(whoUses, principal).seesLockFile)
        const { items, next } = pageFrom(seen, ({ id }) => id.padStart(20, '0'), query)
        return { items: items.map((file) => lockFileJson(whoUses.metadata, file)), next }
      },
    }),
    endpoint({
      name: 'lock_files.delete',
      method: 'DELETE',
      path: `${API}/lock-files/{id}`,
      summary: 'Removes a saved lock file: your own, or any as an administrator',
      access: 'authenticated',
      reply: 'empty',
      handle: async ({ principal, params }) => {
        const file = (await whoUses.lockFiles.all()).find(({ id }) => id === params.id)
        const isOwn =
          file &&
          ownsLockFile(principal.user, file) &&
          (!isRestricted(principal) || seesLockFile(whoUses, principal, file))
        if (!file || !(isOwn || whoUses.gate.mayAdminister(principal)))
          throw new RegistryError('missing', `You have no lock file ${params.id}`)
        if (!scopesChangeLockFile(whoUses, principal, 'delete', file)) throw outOfScope('remove', file)
        await whoUses.lockFiles.remove(file.id)
      },
    }),
  ]
}
