/**
 * Handles a packument that a client read with ?write=true, changed and sent back. It can change deprecations, maintainers and the user's
 * own star, and on PUT /{pkg}/-rev/{rev} also remove versions. All other changes in the document are ignored.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { readEdit, type SentEdit } from './edit.reader.js'
import { orderEntry, readEntry } from './entry.js'
import { allVersions, knownPackage } from './known.js'
import { checkRevision, revisionOf } from './name.js'
import { type PackageNotes, readNotes, writeNotes } from './notes.js'
import { removalSteps } from './removal.js'

type PackageCall = RouteCall<{ package: string }>

type SentVersions = NonNullable<SentEdit['versions']>

/** `revision`: the one in the path, if there is one. Only such a request can remove versions. */
export async function edit(call: PackageCall, document: Uint8Array, revision?: string): Promise<Reply> {
  const { package: name } = call.params
  const target = call.target()
  const sent = await readEdit(document, call.principal.name, clientOf(call.request, call.principal))
  const entry = await knownPackage(call.repository, name)
  if (revision !== undefined || sent.revision !== undefined) checkRevision(entry, revision ?? sent.revision)
  const steps = await changes(call, entry, sent, revision !== undefined)
  const last = entry.last
  const number =
    steps.length === 0 ? last : (await target.commit(steps, call.principal, { package: name, last })).number
  return json({ ok: true, id: name, rev: revisionOf(number) }, 201)
}

async function changes(call: PackageCall, entry: Package, sent: SentEdit, mayRemove: boolean): Promise<Step[]> {
  const steps: Step[] = []
  if (sent.versions !== undefined) {
    const present = await allVersions(call.repository, entry.name)
    steps.push(...(await deprecations(entry.name, present, sent.versions)))
    if (mayRemove) steps.push(...(await removalsIn(call, entry.name, present, sent.versions)))
  }
  const before = readNotes(entry)
  const after = writeNotes(changeNotes(call, before, sent))
  if (after !== writeNotes(before)) steps.push({ kind: 'amend', package: entry.name, version: null, meta: after })
  return steps
}

async function deprecations(name: string, present: Map<string, VersionRecord>, sent: SentVersions): Promise<Step[]> {
  const steps: Step[] = []
  for (const [version, message] of sent) {
    if (pace.isDue) await pace.rest()
    const stored = present.get(version)
    if (!stored)
      throw new RegistryError(
        'invalid',
        `${name}@${version} is not there, and without its tarball it cannot be published`,
      )
    if (message === undefined && !stored.meta.includes('"deprecated":')) continue
    const { deprecated, ...rest } = readEntry(stored.meta)
    if (message === deprecated) continue
    const meta = orderEntry(message === undefined ? rest : { ...rest, deprecated: message })
    steps.push({ kind: 'amend', package: name, version, meta })
  }
  return steps
}

async function removalsIn(
  call: PackageCall,
  name: string,
  present: Map<string, VersionRecord>,
  sent: SentVersions,
): Promise<Step[]> {
  const kept = new Map(sent)
  const gone = [...present.keys()].filter((version) => !kept.has(version))
  if (gone.length === 0) return []
  if (!call.may('delete', name)) throw new RegistryError('forbidden', `You may not remove versions of ${name}`)
  return removalSteps(name, gone, present.keys(), await call.repository.tags(name))
}

function changeNotes({ principal }: PackageCall, before: PackageNotes, sent: SentEdit): PackageNotes {
  const { maintainers = before.maintainers, isStarred } = sent
  if (isStarred === undefined) return { ...before, maintainers }
  const others = before.users.filter((user) => user !== principal.name)
  return { ...before, maintainers, users: isStarred ? [...others, principal.name] : others }
}
