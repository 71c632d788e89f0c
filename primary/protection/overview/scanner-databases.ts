/**
 * Finds the databases of vulnerability scanners that a minimum age or an emergency stop keeps old. A scanner that gets yesterday's tag
 * reports success, and misses the newest advisories. Cairn exempts nothing by itself, since anybody can publish under such a name.
 */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { RepositoryMember } from '../../../protocol/format/repository.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { gapAbout } from './guard-row.js'

export interface ScannerDatabaseParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'tags'>
  registry: { members: (record: RepositoryRecord) => RepositoryMember[] }
  nowMs: () => number
}

/** The ends of the names under which Trivy, Grype, Dependency-Check, AppThreat, OSV-Scanner and ClamAV get their data. */
const NAMES = [
  'trivy-(db|java-db|checks|policies)',
  'grype-db',
  'vulnerability-db[^/]*',
  'vdb(xz|zst)?(-[^/]*)?',
  'nvdcve-[^/]*',
  'osv-vulnerabilities/[^/]+/all\\.zip',
  '(daily|main|bytecode)\\.cvd',
]
const MOST_NAMED = 100
const PAGE = '/docs/protection/minimum-age'

export async function withOutdatedDatabases(
  parts: ScannerDatabaseParts,
  rows: readonly GuardRow[],
  repositories: readonly RepositoryRecord[],
): Promise<GuardRow[]> {
  const isDelaying = ({ guard, state }: GuardRow) =>
    state === 'on' && (guard === 'minimum_age' || guard === 'emergency_stop')
  const delayed = rows.some(isDelaying) ? await delayedDatabases(parts, repositories) : []
  return rows.map((row) => {
    const names = delayed.filter(({ guard }) => guard === row.guard).map(({ name, key }) => `${name} in ${key}`)
    const sentence = (some: string) =>
      `Scanners get an old database from ${some}, and miss the newest advisories. Add an exception for its name.`
    return { ...row, gaps: [...gapAbout(names, PAGE, sentence), ...row.gaps] }
  })
}

/** The tally must be current. Asks the rules about a version of this moment, under each tag, so that every kind of exception counts. */
async function delayedDatabases(
  { pool, metadata, registry, nowMs }: ScannerDatabaseParts,
  repositories: readonly RepositoryRecord[],
): Promise<{ guard: GuardRow['guard']; key: string; name: string }[]> {
  const remotes = repositories.filter(({ type, snapshot }) => type === 'remote' && !snapshot)
  const { rows } = await pool.query<{ scope: string; name: string }>(
    `select scope, package as name from package_tally where scope = any($1) and versions > 0 and package ~ $2 limit $3`,
    [remotes.map(({ scope }) => scope), `(^|/)(${NAMES.join('|')})$`, MOST_NAMED],
  )
  const publishedAt = new Date(nowMs()).toISOString()
  // A virtual repository may have a minimum age of its own, which applies to its view of a member.
  const views = rows.length === 0 ? [] : repositories.flatMap((record) => registry.members(record))
  const delayed: { guard: GuardRow['guard']; key: string; name: string }[] = []
  for (const { scope, name } of rows) {
    const tags = Object.keys(await metadata.tags(scope, name))
    for (const { record, repository } of views.filter((view) => view.record.scope === scope))
      for (const version of tags.length > 0 ? tags : ['']) {
        const refusal = repository.screen?.judge({ package: name, version, publishedAt, files: [], meta: '' })
        if (refusal?.rule === 'cooldown')
          delayed.push({ guard: refusal.isFrozen ? 'emergency_stop' : 'minimum_age', key: record.key, name })
      }
  }
  return delayed
}
