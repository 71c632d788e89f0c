/** Compares who may publish. The source gets an empty upload that it cannot store (sources/client-views.ts); at Cairn, the gate is asked. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { publishMemberOf } from '../../../protocol/registry/kinds/nested.js'
import type { RepositoryPair } from './pair.js'
import type { VerifyRun } from './run.js'
import { discard } from './sides.js'

/** Stands for the packages that do not exist yet. */
const NEW_PACKAGE = 'cairn-import-verify'
/** The source has let the user pass, and found fault with the upload. */
const ALLOWED = [400, 411, 415, 422]
const REFUSED = [401, 403, 404]
const UNKNOWN = 'Who may publish was not compared'
const WAY_OUT = '--no-publish leaves the question out'

/** Without a name, the question is about a new package. */
export async function comparePublishing(run: VerifyRun, pair: RepositoryPair, name?: string): Promise<void> {
  const { old, findings } = run
  const { planned, roots, record } = pair
  if (!old || !roots[0] || record.type === 'remote') return
  const probe = run.asksToPublish ? old.view.publishing : undefined
  if (!probe) {
    if (name !== undefined) return
    if (!run.asksToPublish) return findings.note(`${UNKNOWN}, because of --no-publish`, planned.from)
    const sentence = `${UNKNOWN}, because the source might store a trial upload; ${WAY_OUT}`
    return findings.gap({ ...pair.place, path: ':publish' }, sentence)
  }
  const url = new URL(probe.address(planned, roots[0].href, name ?? NEW_PACKAGE), old.url)
  for (const { name: user, principal, source } of run.callers) {
    if (!principal || pair.once.has('read-only')) continue
    const place = { ...pair.place, path: name ?? '', user }
    const mayHere = mayPublish(run, pair, principal, name ?? NEW_PACKAGE)
    const isAsNew = name !== undefined && mayHere === mayPublish(run, pair, principal, NEW_PACKAGE)
    // The answer for a new package has covered this one.
    if (isAsNew && probe.isForRepository) continue
    await findings.attempt(place, async () => {
      const { status } = await source(url, { method: 'PUT', subject: url.pathname }, discard)
      if (status === 405) {
        const sentence = `${UNKNOWN}, because the source is read-only; ${WAY_OUT}`
        if (pair.once.add('read-only')) await findings.gap({ ...pair.place, path: ':publish' }, sentence)
        return
      }
      if (!ALLOWED.includes(status) && !REFUSED.includes(status))
        return findings.gap(
          place,
          `The source answers an empty upload of ${user} with ${status}, which tells nothing about rights`,
        )
      findings.counts.publish_rights++
      if (ALLOWED.includes(status) === mayHere || (isAsNew && pair.once.has(`publish ${user}`))) return
      if (name === undefined) pair.once.add(`publish ${user}`)
      const where = mayHere ? `Cairn, but not at the source (${status})` : 'the source, but not at Cairn'
      await findings.difference('publish', place, `${user} may publish at ${where}`)
    })
  }
}

function mayPublish(
  { parts }: VerifyRun,
  { record, format }: RepositoryPair,
  principal: Principal,
  name: string,
): boolean {
  const { gate } = parts.access
  const target = record.type === 'local' ? record : publishMemberOf(record, (key) => parts.metadata.repository(key))
  const path = format.grammar?.path?.(name) ?? name
  return target !== undefined && gate.sees(principal, record) && gate.decide(principal, 'write', target, path).allowed
}
