/** Project names (PEP 503, PEP 508) and the paths of their files. Records always use the normalised name. */

import { isAttachment } from '../../protocol/format/attachment.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

/** 'Zope.Interface' and 'zope_interface' become 'zope-interface'. */
export function normalName(name: string): string {
  return name.replace(/[-_.]+/g, '-').toLowerCase()
}

/** Throws `invalid`. */
export function checkName(name: string): void {
  if (name.length > MAX_NAME || !NAME.test(name))
    throw new RegistryError(
      'invalid',
      `${quoted(name)} is no name of a project: letters, digits and single signs of ".", "_" and "-" between them`,
      { code: 'invalid_name' },
    )
}

/**
 * The path relative to the repository; `name` and `version` must be normalised. The file's metadata and provenance are stored next to it.
 */
export function filePath(name: string, version: string, file: string): string {
  return `${name}/${version}/${file}`
}

/** The core metadata of a distribution as a separate file (PEP 658). */
export function metadataPath(path: string): string {
  return `${path}.metadata`
}

/** The attestations of a distribution (PEP 740). */
export function provenancePath(path: string): string {
  return `${path}.provenance`
}

/** All other files belong to a distribution. */
export function isDistribution(path: string): boolean {
  return !/\.(?:metadata|provenance)$/.test(path) && !isAttachment({ path })
}

const MAX_NAME = 100
const NAME = /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/i
