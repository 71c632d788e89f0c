/** Follows what can change about a version at the source: its entry, tags, properties, deprecation and yank. Repeating it changes nothing. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Destination, ImportSession } from './destination.js'
import { fileNameOf } from './placed-item.js'
import { propertiesLost, propertiesOf, waivedFor, withProperties } from './properties.js'
import { AWAITS_COMMIT } from './revisions.js'
import type { SourceItem } from './source.js'

export interface StateChange {
  file: FileRecord
  /** The item as it was last copied. */
  before: SourceItem | undefined
  now: SourceItem
}

/** `notes`: what the report should say. `lacksTag`: one of the version's tags at the source names another version here. */
export async function followState(
  destination: Destination,
  change: StateChange,
): Promise<{ notes: string[]; lacksTag: boolean }> {
  const { file, before, now } = change
  const { support } = destination
  const session = destination.session()
  const { meta = '' } = (await destination.repository.version(file.package, file.version)) ?? {}
  await followEntry(destination, session, change)
  if (support.checkTag) await followTags(destination, session, change)
  if (support.deprecate && now.deprecated !== before?.deprecated)
    await session.send(support.deprecate(file, now.deprecated))
  const yank = now.yanked === before?.yanked ? undefined : support.yank?.(file, now.yanked)
  if (yank) await session.send(yank)
  const notes = [...waivedFor(meta, fileNameOf(now.path)), ...propertiesLost(now), ...session.ledger.notes]
  if (support.revisions) notes.push(AWAITS_COMMIT)
  return { notes, lacksTag: session.ledger.hasKeptTag }
}

/** Properties are a part of the entry. */
async function followEntry(
  { repository, support }: Destination,
  { commit }: ImportSession,
  { file, before, now }: StateChange,
): Promise<void> {
  const { package: name, version } = file
  const dropped = Object.keys(propertiesOf(before, support)).map((property) => [property, null])
  const changes = { ...Object.fromEntries(dropped), ...propertiesOf(now, support) }
  const hasProperties = Object.keys(changes).length > 0
  const entry = support.followEntry && now.entry
  if (!hasProperties && entry === undefined) return
  const last = (await repository.package(name))?.last ?? 0
  const present = (await repository.version(name, version))?.meta ?? ''
  const followed = (entry && support.followEntry?.(present, file, entry)) || present
  const meta = hasProperties ? withProperties(followed, changes) : followed
  if (meta !== present) await commit([{ kind: 'amend', package: name, version, meta }], { package: name, last })
}

async function followTags(
  { repository, support }: Destination,
  { commit, ledger }: ImportSession,
  { file: { package: name, version }, before, now }: StateChange,
): Promise<void> {
  if (now.tags === undefined) return
  const steps: Step[] = []
  for (const tag of before?.tags ?? [])
    if (!now.tags.includes(tag) && (await repository.tag(name, tag)) === version)
      steps.push({ kind: 'tag', package: name, tag, version: null })
  for (const tag of now.tags) {
    try {
      support.checkTag?.(tag)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      ledger.notes.add(error.message)
      continue
    }
    if ((await repository.tag(name, tag)) !== version) steps.push({ kind: 'tag', package: name, tag, version })
  }
  if (steps.length > 0) await commit(steps)
}
