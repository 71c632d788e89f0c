/** The formats of the company, and the addresses of its packages and files. */
import { type CompanyFormat, type PlannedPackage, versionName } from '../plan.js'
import type { VersionMaker } from './maker.js'
import { mavenMaker } from './maven.js'
import { npmMaker } from './npm.js'
import { ociMaker } from './oci.js'
import { pypiMaker } from './pypi.js'

export const MAKERS: Readonly<Record<CompanyFormat, VersionMaker>> = {
  npm: npmMaker,
  maven: mavenMaker,
  pypi: pypiMaker,
  oci: ociMaker,
}

/** The path of the document in which clients find the versions of a package. */
export function documentPathOf(planned: PlannedPackage): string {
  return MAKERS[planned.repository.format].documentPath(planned)
}

/** The path of the tarball, jar, wheel or manifest of version number `index`, counted from 0. */
export function filePathOf(planned: PlannedPackage, index: number): string {
  return MAKERS[planned.repository.format].filePath(planned, versionName(index))
}
