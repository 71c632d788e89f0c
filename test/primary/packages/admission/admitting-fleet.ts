/** A fleet in memory with validators, and what tests of admission ask it. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import {
  approve,
  isUnderReview,
  type ReviewedVersion,
  reject,
} from '../../../../primary/packages/admission/decisions.js'
import type { AdmissionCandidate, ValidatorVerdict } from '../../../../primary/packages/admission/validator.js'
import { NO_RULES, type RepositoryRecord } from '../../../../protocol/contract/records/repositories.js'
import { serve } from '../../../../protocol/http/engine/server.js'
import { withReviews } from '../../../../protocol/registry/rules/review.js'
import { MemoryFleet, type Send } from '../../../support/memory-fleet.js'

export const HOLDING = { rules: withReviews({ ...NO_RULES, holdsNew: true }) }
export const PASS: ValidatorVerdict = { verdict: 'pass' }

export interface AdmittingFleet {
  fleet: MemoryFleet
  /** Sends as a user who may do everything, through the node. */
  ann: Send
  /** Makes one validator, `gate`, apply to a repository. Returns the candidates that it is asked about. */
  validate(
    key: string,
    answer: (candidate: AdmissionCandidate) => ValidatorVerdict | Promise<ValidatorVerdict>,
  ): AdmissionCandidate[]
  underReview(key: string): Promise<ReviewedVersion[]>
  /** Decides about the given version, or about all that are under review. */
  decide(verb: 'release' | 'reject', key: string, version?: string): Promise<void>
  /** The address of the primary, as an upstream for its own remote repositories. */
  front(): Promise<string>
}

export async function admittingFleet(t: TestContext): Promise<AdmittingFleet> {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const { state } = fleet.ledger
  const recordOf = (key: string): RepositoryRecord => state.repository(key) ?? assert.fail(key)
  const underReview = async (key: string) => {
    const found: ReviewedVersion[] = []
    for await (const version of state.allVersions(recordOf(key).scope)) if (isUnderReview(version)) found.push(version)
    return found
  }
  return {
    fleet,
    ann: fleet.client('node', `Bearer ${await fleet.token('ann')}`),
    validate: (key, answer) => {
      const asked: AdmissionCandidate[] = []
      const validate = async (candidate: AdmissionCandidate) => {
        asked.push(candidate)
        return answer(candidate)
      }
      fleet.admission.setValidators([
        { name: 'gate', mustAgree: true, appliesTo: (record) => record.key === key, validate },
      ])
      return asked
    },
    underReview,
    decide: async (verb, key, version) => {
      const context = fleet.admission.contextOf(recordOf(key))
      for (const held of await underReview(key))
        if (
          (version ?? held.version) === held.version &&
          isUnderReview(await state.version(context.repository.scope, held.package, held.version))
        )
          await (verb === 'release' ? approve : reject)(context, held, { by: 'rita', reason: 'looked at it' })
      await fleet.indexer.settled()
    },
    front: async () => {
      const answer = async (request: Parameters<MemoryFleet['primary']['handle']>[0]) =>
        (await fleet.primary.handle(request)) ?? { status: 404, headers: {} }
      const server = await serve({ host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }, answer)
      t.after(() => server.close({ graceMs: 0 }))
      return server.url
    },
  }
}
