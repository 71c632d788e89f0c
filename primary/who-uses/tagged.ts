/**
 * People name an image by its tag, while records and rules know it by its digest. A question about a tag is about the images that have it
 * now. A question about an index is also about the images of its platforms, which clients can pull by their own digests.
 */
import { ignoreRefusal } from '../../protocol/catalogue/view.js'
import { RegistryError } from '../../protocol/errors.js'
import { hasTagsForVersions, namesOnlyDigests } from '../../protocol/format/tagged.js'
import type { Metadata } from '../../protocol/ports.js'
import type { Registry } from '../../protocol/serving/registry.js'
import type { UseSight } from './sight.js'
import type { Suspect, UseQuestion } from './suspects.js'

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
    const images = await imagesOf(parts, suspect, sight)
    const digests = new Set(digestsOf({ images }))
    return { ...suspect, images, verdict: (version) => (digests.has(version) ? 'affected' : 'clear') }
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
): Promise<Map<string, string[]>> {
  const given = named.filter(namesOnlyDigests)
  const shortened = given.find((digest) => !/:\w{64}/.test(digest))
  if (shortened !== undefined)
    throw new RegistryError('invalid', `${shortened} is not a whole digest`, { code: 'usage' })
  const platforms = new Map(given.map((digest): [string, string[]] => [digest, []]))
  const images = await format.images?.()
  for (const { record } of sight.repositories.filter((one) => one.record.format === format.name)) {
    const tags = Object.entries(await metadata.tags(record.scope, name))
    const here = new Set([...given, ...tags.flatMap(([tag, digest]) => (verdict(tag) === 'affected' ? digest : []))])
    for (const digest of here) {
      const image = await metadata.version(record.scope, name, digest)
      if (!image?.files.every(({ path }) => sight.seesFile(record, path))) continue
      const found = await images?.partsOf(registry.recorded(record).held(), image).catch(ignoreRefusal)
      platforms.set(digest, found?.images.map(({ version }) => version) ?? platforms.get(digest) ?? [])
    }
  }
  return platforms
}
