/**
 * Compares the packages inside the versions of one repository with the advisories. Versions share most of their contents, so each package
 * is judged once, however many versions have it.
 */
import type pg from 'pg'
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { Advisor, type AdvisorParts } from '../../../protocol/registry/advisories/advisor.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { rankOfAdvisory, UNEXAMINED } from './ranks.js'

export interface ContentParts extends AdvisorParts {
  pool: Pick<pg.Pool, 'query'>
  formats: readonly Format[]
}

/** A package as rows of the table of dependencies have it. */
interface ContainedPackage {
  key: string
  wanted: string
  releases: string
  isUncertain: boolean
}

interface ContentVerdict {
  rank: number
  advisory: string | null
  reason: string | null
}

export type JudgedContent = ContainedPackage & ContentVerdict & { inside: string }

/** These expressions read the column `details` as text, because Postgres refuses JSON with the NUL that a publisher may put into a name. */
export const CONTAINED = {
  releases: `split_part(split_part(details, '"releases":[', 2), '"]', 1)`,
  isUncertain: `details like '%"isUncertain":true%'`,
  /** The other rows name the same packages once more. */
  counts: `kind = 'contains' and details not like '%"isUnadvised":true%' and details not like '%"unlessSeen":%'`,
}

/** Returns the packages that an advisory affects, and those about which that cannot be said. */
export async function judgeContents(parts: ContentParts, repository: RepositoryRecord): Promise<JudgedContent[]> {
  const { rows } = await parts.pool.query<ContainedPackage>({
    text: `select distinct key, wanted, ${CONTAINED.releases} as releases, ${CONTAINED.isUncertain} as "isUncertain"
           from ingredient where scope = $1 and ${CONTAINED.counts}`,
    values: [repository.scope],
    ...LONG_QUERY,
  })
  const judges = new Map(parts.formats.map((format) => [format.name, judgeOf(new Advisor(repository, format, parts))]))
  const judged: JudgedContent[] = []
  for (const one of rows) {
    if (pace.isDue) await pace.rest()
    const space = one.key.indexOf(' ')
    const name = one.key.slice(space + 1)
    const verdict = judges.get(one.key.slice(0, space))?.(name, one)
    if (verdict) judged.push({ ...one, ...verdict, inside: labelOf({ package: name, version: one.wanted }) })
  }
  return judged
}

function judgeOf(advisor: Advisor): (name: string, contained: ContainedPackage) => ContentVerdict | undefined {
  const unexamined = (reason: string, advisory: string | null = null) => ({ rank: UNEXAMINED, advisory, reason })
  const gaps = new Map<string, string | undefined>()
  return (name, { wanted, releases, isUncertain }) => {
    if (isUncertain) return unexamined('A file does not tell for sure which package it is')
    const subject = { knownAs: [{ package: name, version: wanted }], releases: releasesIn(releases) }
    const findings = advisor.format.advisories ? advisor.findingsOn(name, subject) : []
    const worst = findings.find(({ isCertain }) => isCertain)?.advisory
    if (worst) return { rank: rankOfAdvisory(worst.severity), advisory: worst.id, reason: null }
    if (findings[0]) return unexamined(UNDECIDED, findings[0].advisory.id)
    if (!gaps.has(releases)) gaps.set(releases, advisor.coverage(subject).gap?.reason)
    const gap = gaps.get(releases)
    return gap === undefined ? undefined : unexamined(gap)
  }
}

export const UNDECIDED = 'An advisory cannot be evaluated for this version'

/** `text`: a JSON array without its brackets and its last quote. Releases that cannot be read count as not known. */
function releasesIn(text: string): string[] | undefined {
  if (text === '') return undefined
  try {
    return text.startsWith(']') ? [] : z.array(z.string()).parse(JSON.parse(`[${text}"]`))
  } catch {
    return undefined
  }
}
