/**
 * The parts of a package that have tags of their own, such as the image `1.0-amd64` in the index `1.0`. They are no versions, since they
 * come and go with their whole, but clients list their tags. No upstream is asked.
 */
import { type ShownVersion, shownVersion } from './reader.js'
import { judgeOf } from './refused.js'
import { type CatalogueView, ignoreRefusal, type KnownPackage, needsOfPart, type ViewParts } from './view.js'

export async function taggedParts(
  { catalogue }: Pick<ViewParts, 'catalogue'>,
  { view, entry: { name }, versions, refused }: KnownPackage & { view: CatalogueView },
): Promise<ShownVersion[]> {
  if (!view.format?.parts) return []
  const wholes = [...versions, ...refused]
  const listed = new Set(wholes.map(({ record }) => record.version))
  const taken = new Set(wholes.flatMap(({ tags }) => tags))
  const parts: ShownVersion[] = []
  for (const member of await view.answering(name)) {
    const stored = catalogue?.recorded(member.record) ?? member.held()
    const tags = Object.entries((await stored.tags(name).catch(ignoreRefusal)) ?? {})
    const others = tags.filter(([tag, version]) => version !== '' && !taken.has(tag) && !listed.has(version))
    if (others.length === 0) continue
    const byVersion = Map.groupBy(others, ([, version]) => version)
    const judge = await judgeOf(member, name)
    for await (const found of stored.versions(name)) {
      const own = byVersion.get(found.version)?.map(([tag]) => tag)
      const record = own && (member.restriction ? member.restriction.shownVersion(found) : found)
      if (!own || !record?.files.some(({ path }) => view.maySeeMetadata(path))) continue
      const whole = () => wholes.find(({ hasPart }) => record.files.some(({ path }) => hasPart?.(path)))
      const refusal = judge(found)
      const needs = async () => needsOfPart(record, (await whole()?.needs()) ?? [])
      parts.push({ ...shownVersion(view.format, record, own), needs, ...(refusal && { refusal }) })
      listed.add(record.version)
      for (const tag of own) taken.add(tag)
    }
  }
  return parts
}
