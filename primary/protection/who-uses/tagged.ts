/**
 * People name an image by its tag, while records and rules know it by its digest. A question about a tag is about the images that have it
 * now. A question about an index is also about the images of its platforms, which clients can pull by their own digests.
 */
import { MAX_RULES } from '../../../protocol/api/rules.js'
import { ignoreRefusal } from '../../../protocol/catalogue/view.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { ImageSupport } from '../../../protocol/format/images.js'
import { hasTagsForVersions, namesOnlyDigests } from '../../../protocol/format/tagged.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import type { Repository } from '../../../protocol/repository.js'
import type { Registry } from '../../../protocol/serving/registry.js'
import type { Suspect, UseQuestion } from './affected-packages.js'
import type { UseSight } from './visibility.js'

export interface TaggedImageParts {
  metadata: Pick<Metadata, 'tags' | 'version'>
  registry: Pick<Registry, 'recorded'>
}

export async function withTaggedImages(
  parts: TaggedImageParts,
  question: UseQuestion,
  sight: UseSight,
): Promise<UseQuestion> {
  const resolve = async (suspect: Suspect): Promise<Suspect> => {
    const { format, versions, extent } = suspect
    if (versions === undefined || !hasTagsForVersions(format)) return suspect
    if (extent === 'range' && namesOnlyDigests(versions)) return suspect
    const { images, unseen } = await imagesOf(parts, suspect, sight)
    const digests = new Set(digestsOf({ images }))
    return { ...suspect, images, unseen, verdict: (version) => (digests.has(version) ? 'affected' : 'clear') }
  }
  return { ...question, suspects: await Promise.all(question.suspects.map(resolve)) }
}

/** The digests of the named images and of their platforms. */
export function digestsOf({ images = new Map() }: Pick<Suspect, 'images'>): string[] {
  return [...new Set([...images].flat(2))]
}

async function imagesOf(
  { metadata, registry }: TaggedImageParts,
  { format, name, named, verdict }: Suspect,
  sight: UseSight,
): Promise<Required<Pick<Suspect, 'images' | 'unseen'>>> {
  const given = named.filter(namesOnlyDigests)
  const shortened = given.find((digest) => !/:\w{64}/.test(digest))
  if (shortened !== undefined)
    throw new RegistryError('invalid', `${shortened} is not a whole digest`, { code: 'usage' })
  const platforms = new Map(given.map((digest): [string, string[]] => [digest, []]))
  const unseen = new Set(given)
  const images = await format.images?.()
  for (const { record } of sight.repositories.filter((one) => one.record.format === format.name)) {
    const tags = Object.entries(await metadata.tags(record.scope, name))
    const here = new Set([...given, ...tags.flatMap(([tag, digest]) => (verdict(tag) === 'affected' ? digest : []))])
    for (const digest of here) {
      const image = await metadata.version(record.scope, name, digest)
      if (!image?.files.every(({ path }) => sight.seesFile(record, path))) continue
      const found = images && (await platformsOf(images, registry.recorded(record).held(), image).catch(ignoreRefusal))
      if (found) unseen.delete(digest)
      platforms.set(digest, found ?? platforms.get(digest) ?? [])
    }
  }
  return { images: platforms, unseen: [...unseen] }
}

/** The digests of the images in an index, also in indexes within it, until there are more than a repository can block. */
async function platformsOf(images: ImageSupport, held: Repository, index: VersionRecord): Promise<string[]> {
  const digestsIn = async (one: VersionRecord) => (await images.partsOf(held, one)).images.map(({ version }) => version)
  const found = new Set(await digestsIn(index))
  for (const digest of found) {
    if (found.size > MAX_RULES) break
    const part = await held.version(index.package, digest)
    for (const inner of (part && (await digestsIn(part).catch(ignoreRefusal))) ?? []) found.add(inner)
  }
  return [...found]
}
