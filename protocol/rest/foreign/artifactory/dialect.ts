/** Uploads and deletions at /artifactory/KEY/PATH, as the registry of a primary or a node takes them. */
import type { WriteDialect } from '../../../registry/serving/write-dialect.js'
import { isArtifactoryWrite, unsupportedWriteError, writeAsArtifactory } from './deploy.js'
import { withPackageRoute } from './deploy-package.js'

export const artifactoryWrites: WriteDialect = {
  claims: isArtifactoryWrite,
  routed: withPackageRoute,
  unsupported: unsupportedWriteError,
  handle: writeAsArtifactory,
}
