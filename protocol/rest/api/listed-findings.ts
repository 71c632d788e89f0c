/** How lists of versions and search results learn what advisories say about their entries. Only the primary knows inventories. */

import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { ShownVersion } from '../../registry/catalogue/reader.js'
import type { CatalogueView } from '../../registry/catalogue/view.js'
import type { BriefAssessment } from '../shapes/assessment.js'

/** Callers pass only what the principal may see. Each answer has the order of its question. */
export interface ListedFindings {
  ofVersions(view: CatalogueView, versions: readonly ShownVersion[], reader: Principal): Promise<BriefAssessment[]>
  /** undefined: the version is not known here. */
  ofPackages(packages: readonly ListedPackage[], reader: Principal): Promise<(PackageFindings | undefined)[]>
  /** The recorded names of those versions of a package of which a file is stored. */
  storedVersions(view: CatalogueView, name: string): Promise<ReadonlySet<string>>
}

export interface ListedPackage {
  /** A local or remote repository. */
  repository: RepositoryRecord
  name: string
  /** As people write it. */
  version: string
  /** Somebody asked for this version. Otherwise the newest stored version of a public package is assessed in its place. */
  isAsked: boolean
}

export interface PackageFindings {
  /** The version that was assessed. */
  version: string
  assessment: BriefAssessment
}
