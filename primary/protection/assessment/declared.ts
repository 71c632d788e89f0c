/** Turns the dependencies of a version into components. A dependency that clients fetch from outside a registry is a gap. */

import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import { subjectOf } from '../../../protocol/registry/advisories/affects.js'
import { isInstalled, pinnedVersion } from '../../../protocol/registry/rules/requirement.js'
import type { StoredDetails } from '../who-uses/dependency-table.js'
import { holdsFor, type RowAccess } from '../who-uses/visibility.js'
import type { AdvisedComponent, ComponentList } from './assessment.js'
import type { RecordedVersion } from './recorded-rows.js'

interface DeclaredDependency {
  name: string
  range: string
  kind: string | undefined
}

/** The table also knows the dependencies that an entry does not tell, such as those of cached versions. */
export function declaredComponents(
  { format, version, parts: [{ record, rows: recorded }] }: RecordedVersion,
  access: RowAccess,
): ComponentList {
  if (!format || format.images) return { components: [], gaps: [] }
  // The table follows the newest revision. One that was published here has its own dependencies in its entry, and shares the gaps.
  const isOwnRevision = version.repository.type === 'local' && format.grammar?.release?.(record.package) !== undefined
  const rows = isOwnRevision ? recorded.filter(({ kind }) => kind === 'ends') : recorded
  const declared = rows
    .filter(({ kind }) => kind === 'needs' || kind === 'ends')
    .map((row) => ({ ...row, details: JSON.parse(row.details) as StoredDetails }))
    .filter(({ details }) => holdsFor(details, access))
  const isRecorded = rows.some(({ kind }) => kind === 'is')
  const dependencies: readonly DeclaredDependency[] = isRecorded
    ? declared.flatMap(({ kind, key, wanted: range, details }) =>
        kind === 'needs' ? { name: key.slice(format.name.length + 1), range, kind: details.place } : [],
      )
    : (format.facts?.(record, undefined).dependencies ?? [])
  const reasons = declared.flatMap(({ kind, details }) => (kind === 'ends' ? (details.reason ?? '') : []))
  if (!isRecorded && !isOwnRevision && format.dependencies) reasons.push('its files have not been read for them')
  const components: AdvisedComponent[] = []
  for (const one of dependencies.filter(({ kind }) => kind === 'optional' || isInstalled(kind, format.grammar))) {
    // The address is left out, because it may have a password in it.
    if (format.grammar?.isElsewhere?.(one.range))
      reasons.push(`${one.name} comes from a URL, a Git repository or a file`)
    else components.push(componentOf(format, one))
  }
  const gaps = reasons.map(
    (why): Gap => ({ kind: 'chain_ends', reason: `Not all dependencies are known, because ${why}` }),
  )
  return { components, gaps }
}

function componentOf(format: Format, { name, range, kind }: DeclaredDependency): AdvisedComponent {
  const pinned = pinnedVersion(range, format.grammar)
  return {
    package: name,
    version: pinned ?? range,
    format: format.name,
    ecosystem: format,
    relation: pinned === undefined ? 'needs' : 'pins',
    // Only an advisory about every version certainly affects the empty one.
    subject: subjectOf(format, { package: name, version: pinned ?? '' }),
    isOptional: !isInstalled(kind, format.grammar),
  }
}
