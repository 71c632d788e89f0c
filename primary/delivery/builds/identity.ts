/**
 * Decides which record a report or a publish belongs to. The account is always part of the identity, so nobody adds to a stranger's record.
 * Many pipelines share one account; a job with a token from the exchange reaches only the record of the run that its token names, and a
 * token with restricted scopes gets a record of its own where it may not add to the one that it names (report.ts).
 */

import { randomUUID } from 'node:crypto'
import type { TokenRecord, UserRecord } from '../../../protocol/contract/records/people.js'
import { BUILD_FACTS, type BuildFact, type BuildFacts } from '../../../protocol/contract/records/workload.js'
import { cleanFacts } from '../../../protocol/contract/wire/build-step.js'
import { scopesOf } from '../../../protocol/registry/access/ownership.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'

export interface BuildHead {
  identity: string
  owner: UserRecord
  facts: BuildFacts
  verified: BuildFact[]
  issuer: string | null
  /** The scopes of the sender's token. */
  scopes: string[]
}

export interface BuildSender {
  user: UserRecord
  token: TokenRecord | undefined
}

/** `step`: the id of the step, which identifies a build that has no number. */
export function headOf({ user, token }: BuildSender, reported: BuildFacts = {}, step?: string): BuildHead {
  const workload = token?.workload
  const { name, number, url } = reported
  const named = number === undefined ? [workload ? token.id : (step ?? randomUUID())] : [name, number, url]
  const run = workload?.run ?? [workload?.subject, ...named]
  const stated: BuildFacts = { ...(workload && name === undefined && { name: workload.subject }), ...workload?.facts }
  return {
    identity: hashOf(user, workload?.issuer, run),
    owner: user,
    facts: { ...reported, ...stated },
    verified: BUILD_FACTS.filter((fact) => stated[fact] !== undefined),
    issuer: cleanFacts({ source: workload?.issuer }).source ?? null,
    scopes: scopesOf({ token }),
  }
}

/** Returns a separate record for the same run, which only tokens with the same scopes can reach. */
export function separated(head: BuildHead): BuildHead {
  return { ...head, identity: hashOf(head.owner, head.identity, head.scopes.toSorted()) }
}

/** The key under which the publishes of a running step are stored. */
export function stepKeyOf(user: UserRecord, step: string): string {
  return hashOf(user, step)
}

function hashOf({ name, createdAt }: UserRecord, ...more: unknown[]): string {
  return sha256(JSON.stringify([name, createdAt, ...more]))
}
