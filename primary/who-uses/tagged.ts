/** People name an image by its tag, while records and rules know it by its digest. A question about a tag is about the images that have it now. */
import { hasTagsForVersions, namesOnlyDigests } from '../../protocol/format/tagged.js'
import type { Metadata } from '../../protocol/ports.js'
import type { UseSight } from './sight.js'
import type { Suspect, UseQuestion } from './suspects.js'

type TagRecords = Pick<Metadata, 'tags' | 'version'>

export async function withTaggedImages(
  question: UseQuestion,
  metadata: TagRecords,
  sight: UseSight,
): Promise<UseQuestion> {
  if (question.versions === undefined || namesOnlyDigests(question.versions)) return question
  const resolve = async (suspect: Suspect): Promise<Suspect> => {
    if (!hasTagsForVersions(suspect.format)) return suspect
    const digests = new Set([...suspect.named.filter(namesOnlyDigests), ...(await tagged(suspect, metadata, sight))])
    return { ...suspect, digests, verdict: (version) => (digests.has(version) ? 'affected' : 'clear') }
  }
  return { ...question, suspects: await Promise.all(question.suspects.map(resolve)) }
}

async function tagged({ format, name, verdict }: Suspect, metadata: TagRecords, sight: UseSight): Promise<string[]> {
  const digests: string[] = []
  for (const { record } of sight.repositories.filter((one) => one.record.format === format.name))
    for (const [tag, digest] of Object.entries(await metadata.tags(record.scope, name))) {
      const image = verdict(tag) === 'affected' ? await metadata.version(record.scope, name, digest) : undefined
      if (image?.files.every(({ path }) => sight.seesFile(record, path))) digests.push(digest)
    }
  return digests
}
