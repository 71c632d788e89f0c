/** A tag whose image is withheld stays with the last allowed image that it named (protocol/registry/rules/whole-versions.ts), so that image is in use. */
import type { LabelledVersion } from '../../../protocol/format/retainable.js'

/** The usable versions that clients get for the tags of unusable ones. */
export function standInsAmong(
  versions: readonly LabelledVersion[],
  unusable: ReadonlySet<LabelledVersion>,
): Set<LabelledVersion> {
  const withheldTags = new Set([...unusable].flatMap(({ tags }) => tags))
  const losses = versions
    .filter((version) => !unusable.has(version))
    .flatMap((version) => (version.record.formerTags ?? []).map(({ tag, until }) => ({ tag, until, version })))
    .filter(({ tag }) => withheldTags.has(tag))
    .sort((a, b) => a.until - b.until)
  return new Set(new Map(losses.map(({ tag, version }) => [tag, version])).values())
}
