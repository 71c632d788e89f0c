/**
 * People name an image by its tag, while records and rules know it by its digest. A question about a tag is about the images that have it
 * now. A question about an index is also about the images of its platforms, which clients can pull by their own digests.
 */

import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { ImageSupport } from '../../../protocol/format/images.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { hasTagsForVersions, namesOnlyDigests } from '../../../protocol/format/tagged.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { MAX_RULES } from '../../../protocol/rest/shapes/rule-fields.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import type { UseVisibility } from './visibility.js'

export interface TaggedImageParts {
  metadata: Pick<Metadata, 'tags' | 'version'>
  registry: Pick<Registry, 'recorded' | 'members'>
}

export async function withTaggedImages(
  parts: TaggedImageParts,
  question: UseQuestion,
  visibility: UseVisibility,
): Promise<UseQuestion> {
  const resolve = async (affected: AffectedPackage): Promise<AffectedPackage> => {
    const { format, versions, extent } = affected
    if (versions === undefined || !hasTagsForVersions(format)) return affected
    if (extent === 'range' && namesOnlyDigests(versions)) return affected
    const { images, unseen } = await imagesOf(parts, affected, visibility)
    const digests = new Set(digestsOf({ images }))
    return { ...affected, images, unseen, verdict: (version) => (digests.has(version) ? 'affected' : 'clear') }
  }
  return { ...question, packages: await Promise.all(question.packages.map(resolve)) }
}

/** The digests of the named images and of their platforms. */
export function digestsOf({ images = new Map() }: Pick<AffectedPackage, 'images'>): string[] {
  return [...new Set([...images].flat(2))]
}

async function imagesOf(
  { metadata, registry }: TaggedImageParts,
  { format, name, named, verdict }: AffectedPackage,
  visibility: UseVisibility,
): Promise<Required<Pick<AffectedPackage, 'images' | 'unseen'>>> {
  const given = named.filter(namesOnlyDigests)
  const shortened = given.find((digest) => !/:\w{64}/.test(digest))
  if (shortened !== undefined)
    throw new RegistryError('invalid', `${shortened} is not a whole digest`, { code: 'usage' })
  const platforms = new Map(given.map((digest): [string, string[]] => [digest, []]))
  const unseen = new Set(given)
  const images = await format.images?.()
  for (const { record } of visibility.repositories.filter((one) => one.record.format === format.name)) {
    const tags = Object.entries(await metadata.tags(record.scope, name))
    const here = new Set(given)
    for (const [tag, digest] of tags.filter(([one]) => verdict(one) === 'affected')) {
      here.add(digest)
      // While the tag's newest image is too young, clients get an earlier one under that tag.
      const served = record.type === 'remote' ? registry.members(record)[0]?.repository.held() : undefined
      const withheld = await served?.screen?.withheldTag(name, tag).catch(ignoreRefusal)
      if (withheld?.refusal.rule === 'cooldown' && withheld.staysWith !== undefined) here.add(withheld.staysWith)
    }
    for (const digest of here) {
      const image = await metadata.version(record.scope, name, digest)
      if (!image?.files.every(({ path }) => visibility.seesFile(record, path))) continue
      const found = images && (await platformsOf(images, registry.recorded(record).held(), image).catch(ignoreRefusal))
      if (found) unseen.delete(digest)
      platforms.set(digest, found ?? platforms.get(digest) ?? [])
    }
  }
  return { images: platforms, unseen: [...unseen] }
}

/** The digests of the images in an index, also in indexes within it, until there are more than a repository can block. */
async function platformsOf(images: ImageSupport, stored: Repository, index: VersionRecord): Promise<string[]> {
  const digestsIn = async (one: VersionRecord) =>
    (await images.partsOf(stored, one)).images.map(({ version }) => version)
  const found = new Set(await digestsIn(index))
  for (const digest of found) {
    if (found.size > MAX_RULES) break
    const part = await stored.version(index.package, digest)
    for (const inner of (part && (await digestsIn(part).catch(ignoreRefusal))) ?? []) found.add(inner)
  }
  return [...found]
}
