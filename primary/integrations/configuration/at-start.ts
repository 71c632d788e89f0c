/**
 * At the primary's start: settles an interrupted run, and applies the files that CAIRN_APPLY names. They are the operator's word, so they take
 * over what other files own.
 */
import { randomUUID } from 'node:crypto'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type ApplyParts, apply } from './apply.js'
import { claimKey, type ResourceClaim } from './claims.js'
import { readConfiguration } from './files.js'
import type { Applicant } from './operations.js'
import { liveTarget, readState } from './target.js'

/** No account can have this name. */
const CAIRN: UserRecord = {
  id: 'cairn',
  name: 'cairn',
  email: '',
  admin: true,
  disabled: false,
  groups: [],
  createdAt: '',
}

/** Returns the problems, each with its file and line. It never throws, since a bad file must not keep the registry from serving. */
export async function applyAtStart(parts: ApplyParts, path: string): Promise<string[]> {
  const { log } = parts
  const applicant = ownApplicant(parts)
  try {
    const { request, locate } = await readConfiguration([path], { folder: '.', environment: process.env })
    const result = await apply(parts, { ...request, prune: false, take_over: true, lift: false }, applicant)
    const { changes, unchanged, notes, problems } = result
    if (problems.length === 0)
      log.info({ path, changed: changes.length, unchanged, notes: notes.slice(0, 100) }, 'the configuration is applied')
    return problems.map(locate)
  } catch (error) {
    if (error instanceof RegistryError) return [error.message]
    log.warn(errorFields(error), 'applying the configuration failed')
    return [`${path} could not be applied; the log says why`]
  }
}

/** A run claims resources before it creates them. If it never did, it must not own what somebody else creates under those names later. */
export async function settleInterrupted(parts: ApplyParts, pending: readonly ResourceClaim[]): Promise<void> {
  const known = await parts.claims.all()
  const state = await readState(await liveTarget(parts, ownApplicant(parts)))
  const created = [...state].flatMap(([{ declared }, resources]) =>
    resources.flatMap(({ name, instance }) => {
      const claim = known.get(claimKey({ section: declared.name, name, instance: null }))
      return claim ? { ...claim, instance } : []
    }),
  )
  await parts.claims.write(
    created.filter((claim) => !known.has(claimKey(claim))),
    pending,
  )
}

function ownApplicant({ settings, life }: ApplyParts): Applicant {
  const principal = { name: CAIRN.name, user: CAIRN, token: undefined }
  const origin = settings.publicUrls[0] ?? ''
  return { principal, id: randomUUID(), remote: '', origin, prefix: '', signal: life.ending }
}
