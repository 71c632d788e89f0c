/** Branches and Git tags. Both are recorded as tags, so one name cannot be both. */
import { z } from 'zod'
import type { Step } from '../../protocol/contract/records/changes.js'
import { hasUpstream, type Repository } from '../../protocol/format/repository.js'
import { readJson } from '../../protocol/http/body.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { own } from '../text/json.js'
import { EMPTY_COMMIT, emptyBranchesOf, noteEmptyBranch } from './empty-branches.js'
import { noRevision } from './failure.js'
import { commitsOn } from './head.js'
import { checkNewRef, isRevision, MAIN, type ModelCall, nameIn, shortRef } from './name.js'
import { gitTagsOf, noting } from './notes.js'
import { commitOf, recordOf, requireCommit, servedCommit } from './revision.js'
import { BRANCHES, CONVERTS, GIT_TAGS } from './upstream.js'

type RefCall = ModelCall<{ revision: string }>
type RefKind = 'branch' | 'tag'

/** The least length of an abbreviated commit id. */
const SHORT_ID = 5
const branchShape = z.object({ startingPoint: z.string().default(MAIN) })
const tagShape = z.object({ tag: z.string() })

export async function listRefs(call: ModelCall): Promise<Reply> {
  const { repository, params } = call
  // Reading `main` applies the rules for renamed and gated models, but a model need not have that branch.
  const main = await requireCommit(call).catch((error: unknown) => {
    if (!(error instanceof RegistryError && error.code === 'revision_missing')) throw error
  })
  const name = main?.name ?? nameIn(params)
  const empty = (await emptyBranchesOf(repository, name)).map((branch) => [branch, EMPTY_COMMIT])
  const all: Record<string, string> = {
    ...Object.fromEntries(empty),
    ...(await currentRefs(repository, name)),
    ...(main && { [MAIN]: main.id }),
  }
  const gitTags = new Set(gitTagsOf(await repository.package(name)))
  const inFull = (ref: string) => {
    if (ref.startsWith('refs/')) return ref
    return gitTags.has(ref) || GIT_TAGS + ref in all ? GIT_TAGS + ref : BRANCHES + ref
  }
  const refs = [...new Map(Object.entries(all).map(([ref, id]) => [inFull(ref), id]))]
  const below = (prefix: string) =>
    refs.flatMap(([ref, targetCommit]) =>
      ref.startsWith(prefix) ? { name: ref.slice(prefix.length), ref, targetCommit } : [],
    )
  const lists = { branches: below(BRANCHES), tags: below(GIT_TAGS), converts: below(CONVERTS) }
  return json({ ...lists, pullRequests: below('refs/pr/') }, 200, { 'cache-control': 'private, no-cache' })
}

/** A mirror records each revision that a client has looked up. These come last and count, unless they are short ids or have moved since. */
async function currentRefs(repository: Repository, name: string): Promise<Record<string, string>> {
  const all = await repository.tags(name)
  const [listed, lookedUp]: [[string, string][], [string, string][]] = [[], []]
  for (const [ref, id] of Object.entries(all)) {
    const offered = own(all, BRANCHES + ref) ?? own(all, GIT_TAGS + ref)
    if (ref.startsWith('refs/')) listed.push([ref, id])
    else if (offered !== undefined && offered !== id)
      lookedUp.push([ref, (await repository.tag(name, ref).catch(ignoreRefusal)) ?? id])
    else if (offered !== undefined || !(hasUpstream(repository) && ref.length >= SHORT_ID && id.startsWith(ref)))
      lookedUp.push([ref, id])
  }
  return Object.fromEntries([...listed, ...lookedUp])
}

export async function createBranch(call: RefCall): Promise<Reply> {
  return create(call, 'branch', call.params.revision, (await readJson(call.request, branchShape)).startingPoint)
}

export async function createTag(call: RefCall): Promise<Reply> {
  return create(call, 'tag', (await readJson(call.request, tagShape)).tag, call.params.revision)
}

export function removeBranch(call: RefCall): Promise<Reply> {
  return remove(call, 'branch')
}

export function removeTag(call: RefCall): Promise<Reply> {
  return remove(call, 'tag')
}

async function create(call: RefCall, kind: RefKind, ref: string, start: string): Promise<Reply> {
  const from = shortRef(start)
  const name = nameIn(call.params)
  call.target()
  const position = await changePackage(call, name, async ({ package: model }) => {
    const isTaken = await recordOf(call.repository, name, checkNewRef(ref))
    if (isTaken || (await emptyBranchesOf(call.repository, name)).includes(ref))
      throw new RegistryError('conflict', `${name} already has a branch or tag ${ref}`)
    const served = isRevision(from) ? await servedCommit(call, name, from) : undefined
    const waiting = kind === 'tag' && served && (await commitsOn(call.repository, name, from)).waiting
    // Clients take a 409 to mean that the tag exists, and may ignore it.
    if (waiting && waiting.first > served.first)
      throw new RegistryError(
        'invalid',
        `The newest commit of ${from}, ${waiting.version}, is quarantined. Name the commit to tag by its id`,
      )
    const { id } = await commitOf(call.repository, name, served?.version ?? from)
    if (id !== EMPTY_COMMIT) return { steps: moving(name, gitTagsOf(model), ref, id, kind === 'tag') }
    if (kind === 'tag') throw new RegistryError('invalid', `${name} has no commit to tag`)
    return undefined
  })
  if (!position && ref !== MAIN) await noteEmptyBranch(call, name, ref, true)
  return json({})
}

async function remove(call: RefCall, kind: RefKind): Promise<Reply> {
  const [name, ref] = [nameIn(call.params), call.params.revision]
  call.target()
  const wasNoted = kind === 'branch' && (await noteEmptyBranch(call, name, ref, false))
  await changePackage(call, name, async ({ package: model }) => {
    const gitTags = gitTagsOf(model)
    const isRecorded = (await call.repository.tag(name, ref)) !== undefined
    if (isRecorded ? gitTags.includes(ref) !== (kind === 'tag') : !wasNoted) throw noRevision(name, ref)
    if (ref === MAIN) throw new RegistryError('invalid', `The branch ${MAIN} cannot be deleted`)
    const { waiting } = await commitsOn(call.repository, name, ref)
    // The approval would bring the name back.
    if (waiting)
      throw new RegistryError(
        'conflict',
        `${ref} cannot be deleted until its commit ${waiting.version} is approved or rejected`,
      )
    return isRecorded ? { steps: moving(name, gitTags, ref, null, false) } : undefined
  })
  return json({})
}

function moving(name: string, gitTags: string[], ref: string, version: string | null, isGitTag: boolean): Step[] {
  const step: Step = { kind: 'tag', package: name, tag: ref, version }
  if (gitTags.includes(ref) === isGitTag) return [step]
  return [step, noting(name, isGitTag ? [...gitTags, ref] : gitTags.filter((one) => one !== ref))]
}
