/** What SBOMs need of a format whose versions are images: their parts, and the documents that refer to them. */
import type { FileRecord, VersionRecord } from '../contract/records/packages.js'
import type { SbomKind } from './attachment.js'
import type { ClientRequest } from './bare-file.js'
import type { Repository } from './repository.js'

export interface ImageSupport {
  /** Throws `invalid`, and `unavailable` if the manifest is not here. */
  partsOf(repository: Repository, image: VersionRecord): Promise<ImageParts>
  /** The SBOMs that clients have pushed for an image, and for the images of an index. Format modules implement it under this name. */
  billsOf(repository: Repository, image: VersionRecord): Promise<ReferringSbom[]>
  /** The requests with which a client would push an SBOM. The same document leads to the same manifest. */
  attach(image: VersionRecord, document: Uint8Array, kind: SbomKind): ClientRequest[]
}

export interface ImageParts {
  /**
   * The layers, the lowest first. One with a `name` is a single file, and the others are file systems. `isEvidence`: it is labelled as a
   * signature or the like, so it need not be stored.
   */
  layers: { digest: string; path: string; name?: string | undefined; isEvidence?: boolean }[]
  /** The images of an index, as versions of the same package. */
  images: { version: string; platform: string | undefined }[]
}

export interface ReferringSbom {
  kind: SbomKind
  file: FileRecord
  /** The version that the SBOM is about. */
  subject: string
  /** The version that holds the SBOM. */
  referrer: string
  /** The file is an in-toto statement about the image, perhaps with a signature around it. */
  isAttestation: boolean
}
