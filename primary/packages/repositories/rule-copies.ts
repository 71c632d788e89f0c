/**
 * Writes the copies of inherited rules into the log, for nodes of the previous version of Cairn, which know no other rules
 * (protocol/stores/metadata/inherited-rules.ts). A few copies are part of the commit that changes a rule. Many follow in the background when the rules have
 * stopped changing, so that a series of blocks rewrites each repository only once.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RuleInheritance } from '../../../protocol/stores/metadata/inheritance.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

/** The size of one commit, counted in rules. It is about 300 kB of the log. */
const COMMIT_SIZE = 2500
/** The size of a repository's record without its rules, in the same unit. */
const RECORD_SIZE = 10

export const COPYING_MS = 3000
/** Rules that keep changing delay their copies by at most this many runs. */
const MOST_DELAYS = 20

/** Gives the copies to the repositories that the steps write. The steps must not change a rule that is inherited. */
export function withCopies(steps: readonly Step[], metadata: Pick<Metadata, 'accessAll'>): Step[] {
  const inheritance = new RuleInheritance(metadata.accessAll('rule'))
  return steps.map((step) =>
    step.kind === 'repository' && step.record ? { ...step, record: inheritance.appliedTo(step.record) } : step,
  )
}

/** The steps that write the repositories whose copies the given steps change; none if they are too many for one commit. */
export function fewCopies(steps: readonly Step[], metadata: Pick<Metadata, 'repositories' | 'accessAll'>): Step[] {
  const rules = new Map(metadata.accessAll('rule').map((rule) => [rule.id, rule]))
  for (const step of steps) {
    if (step.kind !== 'access' || step.subject !== 'rule') continue
    if (step.record) rules.set(step.id, step.record)
    else rules.delete(step.id)
  }
  const inheritance = new RuleInheritance([...rules.values()])
  const changed = metadata.repositories().flatMap((before) => {
    const record = inheritance.appliedTo(before)
    return record === before ? [] : [record]
  })
  const first = firstCommitOf(changed)
  return first.length === changed.length ? first : []
}

/** The steps that write as many of the records as fit into one commit, and at least one. */
export function firstCommitOf(records: readonly RepositoryRecord[]): Step[] {
  const steps: Step[] = []
  let size = 0
  for (const record of records) {
    size += RECORD_SIZE + (record.rules?.blocked.length ?? 0) + (record.rules?.reservedNames.length ?? 0)
    if (size > COMMIT_SIZE && steps.length > 0) break
    steps.push({ kind: 'repository', key: record.key, record })
  }
  return steps
}

export interface CopyingParts {
  metadata: Pick<Metadata, 'accessAll' | 'lackingCopies'>
  /** Same as `Repositories.writeCopies`. */
  writeSome: (keys: readonly string[]) => Promise<string[]>
  ending: AbortSignal
}

/** Returns the task that is run every `COPYING_MS`. */
export function copyingRules({ metadata, writeSome, ending }: CopyingParts): () => Promise<void> {
  const rulesNow = () =>
    metadata
      .accessAll('rule')
      .map(({ id }) => id)
      .join()
  let [seen, delays] = ['', 0]
  return async () => {
    let keys = metadata.lackingCopies().map(({ key }) => key)
    if (keys.length === 0) return
    const before = seen
    seen = rulesNow()
    if (seen !== before && delays++ < MOST_DELAYS) return
    delays = 0
    while (keys.length > 0 && !ending.aborted) keys = await writeSome(keys)
  }
}
