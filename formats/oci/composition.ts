/** What an image consists of, and which manifests only describe another one, so that rules can judge an image as a whole. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { Composition, VersionLinks } from '../../protocol/format/composition.js'
import { suitsPlatform } from '../text/platform.js'
import { withoutAnnotations } from './annotations.js'
import { type OciEntry, readEntry } from './entry.js'
import { IMAGE_CONFIG, INDEXES } from './manifest.js'
import { subjectOf } from './relations.js'
import { listedSubject } from './upstream.js'

const FILE_SYSTEM = /^application\/vnd\.(?:oci\.image|docker)\./
const NO_LINKS: VersionLinks = { contains: [], uses: [], subject: undefined, isUsable: true }

export const composition: Composition = { linksOf, subjectOf, suits: suitsPlatform }

function linksOf({ version, meta }: Manifest): VersionLinks {
  const entry = entryIn(meta)
  if (!entry) return NO_LINKS
  const { mediaType, references, about, platformOf, subject = listedSubject(version) } = entry
  const [contains, uses] = INDEXES.includes(mediaType) ? [references, []] : [[], references]
  return { contains, uses, subject, isUsable: canRun(entry), platforms: about?.platforms, platformOf }
}

function entryIn(meta: string): OciEntry | undefined {
  try {
    return readEntry(withoutAnnotations(meta))
  } catch {
    return undefined
  }
}

/** cosign's signatures have the configuration of an image too, but no file system. */
function canRun({ artifactType = '', hasImageConfig, about }: OciEntry): boolean {
  const { layers = [], platforms = [] } = about ?? {}
  return hasImageConfig || IMAGE_CONFIG.test(artifactType)
    ? layers.some(({ mediaType }) => FILE_SYSTEM.test(mediaType))
    : layers.length === 0 && platforms.length > 0
}
