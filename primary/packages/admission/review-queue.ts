/** The quarantined versions of all repositories in which one principal may decide about them. */
import type pg from 'pg'
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { isWorkload } from '../../../protocol/registry/access/ownership.js'
import { hasReviews } from '../../../protocol/registry/rules/review.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { firstPage, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { reviewQueueShape } from '../../../protocol/rest/shapes/quarantine.js'
import { cursorAt, placeOf } from '../../../protocol/runtime/cursor.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Admission } from './admission.js'
import { quarantinedJson } from './quarantined-json.js'
import { countQuarantined, listUnderReview } from './review-list.js'

export interface ReviewQueueParts {
  pool: Pick<pg.Pool, 'query'>
  gate: Pick<Gate, 'decide'>
  metadata: Pick<Metadata, 'repositories'>
  admission: Pick<Admission, 'contextOf'>
}

type ReviewQueue = z.input<typeof reviewQueueShape>

const text = z.string().refine((given) => !given.includes('\0'))

/** In the order of repository, package and version. */
export async function reviewQueue(
  parts: ReviewQueueParts,
  principal: Principal,
  page: { limit: number; after?: string | undefined },
): Promise<ReviewQueue> {
  const { pool, admission } = parts
  const [key, name, version] =
    page.after === undefined ? ['', '', ''] : placeOf(page.after, z.tuple([text, text, text]))
  const reviewed = reviewedBy(parts, principal)
  const counts = await countQuarantined(
    pool,
    reviewed.map(({ scope }) => scope),
  )
  const waiting = reviewed.filter(({ scope }) => counts.has(scope))
  const found: ReviewQueue['items'] = []
  for (const repository of waiting.filter((one) => one.key >= key)) {
    if (found.length > page.limit) break
    const { format } = admission.contextOf(repository)
    const after = repository.key === key ? { package: name, version } : undefined
    const versions = await listUnderReview(
      pool,
      { scope: repository.scope, state: 'held' },
      { after, limit: page.limit + 1 - found.length },
    )
    for (const one of versions) found.push({ repository: repository.key, ...(await quarantinedJson(format, one)) })
  }
  return {
    ...firstPage(found, page.limit, (last) => cursorAt([last.repository, last.package, last.version])),
    total: [...counts.values()].reduce((sum, count) => sum + count, 0),
    repositories: waiting.map((one) => ({ key: one.key, total: counts.get(one.scope) ?? 0 })),
  }
}

/** The list of one repository needs the right `audit`, and a decision needs `admin`. */
function reviewedBy({ gate, metadata }: ReviewQueueParts, principal: Principal): RepositoryRecord[] {
  if (isWorkload(principal)) return []
  return metadata
    .repositories()
    .filter(
      (one) =>
        hasReviews(one) && gate.decide(principal, 'admin', one).allowed && gate.decide(principal, 'audit', one).allowed,
    )
    .sort((a, b) => (a.key < b.key ? -1 : 1))
}

export function reviewQueueEndpoint(parts: ReviewQueueParts) {
  return endpoint({
    name: 'quarantine.queue',
    method: 'GET',
    path: `${API}/quarantine`,
    summary: 'Lists the quarantined versions of all repositories in which you may approve or reject them',
    access: 'authenticated',
    query: pageQuery,
    reply: reviewQueueShape,
    handle: ({ principal, query }) => reviewQueue(parts, principal, query),
  })
}
