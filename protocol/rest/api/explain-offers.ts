/**
 * Explains the packages of an upstream that lists them in indexes over the whole repository, as Debian's and RPM's do. Such a package has
 * no record of its own, and its age is known only from a stored file. No upstream is asked.
 */

import type { OfferedVersion } from '../../contract/records/listing.js'
import type { Grammar } from '../../format/grammar.js'
import { errorOf, labelOf } from '../../format/reason.js'
import type { SingleRepository } from '../../format/repository.js'
import { judgeOf, type RefusedParts } from '../../registry/catalogue/refused.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'

interface OfferParts {
  metadata: Pick<Metadata, 'file'>
  catalogue: RefusedParts
}

interface OfferExplanation {
  allowed: boolean
  reason: string
  /** The number of versions that rules do not refuse. */
  versions: number
}

interface OfferVerdict {
  isStored: boolean
  refusal: RegistryError | undefined
}

const NOT_STORED = 'Its age and its files are judged when it is downloaded'

/** undefined: no stored index lists the package. Throws `forbidden` if rules refuse the version, or without `asked` every version. */
export async function explainOffers(
  parts: OfferParts,
  repository: SingleRepository,
  grammar: Grammar | undefined,
  { name, version: asked }: { name: string; version: string | undefined },
): Promise<OfferExplanation | undefined> {
  const { key, scope } = repository.record
  const judged: (OfferVerdict & { version: string })[] = []
  for (const offer of await parts.catalogue.offers.versions(scope, name))
    judged.push({ version: offer.version, ...(await judgeOffer(parts, repository, name, offer)) })
  const [first] = judged
  if (!first) return undefined
  const versions = judged.filter(({ refusal }) => !refusal).length
  if (asked === undefined) {
    if (versions === 0 && first.refusal) throw first.refusal
    return { allowed: true, versions, reason: `${versions} of its versions may be used, from ${key}` }
  }
  const found = judged.find(({ version }) => version === asked || grammar?.compare?.(version, asked) === 0)
  if (!found) return { allowed: false, versions, reason: `${key} knows ${name}, and no ${asked} of it` }
  if (found.refusal) throw found.refusal
  const given = `${labelOf({ package: name, version: asked })} is given out by ${key}`
  return { allowed: true, versions, reason: found.isStored ? given : `${given}. ${NOT_STORED}` }
}

/** A stored file is judged as it would be for a download. */
async function judgeOffer(
  { metadata }: OfferParts,
  repository: SingleRepository,
  name: string,
  offer: OfferedVersion,
): Promise<OfferVerdict> {
  const files = await Promise.all(offer.files.map(({ path }) => metadata.file(repository.record.scope, path)))
  const stored = files.filter((file) => file !== undefined)
  if (stored.length === 0) {
    const version = { ...offer, package: name }
    const refusal = (await judgeOf(repository, name))(version)
    return { isStored: false, refusal: refusal && errorOf(refusal, version) }
  }
  try {
    const held = repository.held()
    for (const { path } of stored) await held.file(path)
    return { isStored: true, refusal: undefined }
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind !== 'forbidden') throw error
    return { isStored: true, refusal: error }
  }
}
