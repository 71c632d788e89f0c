/** What a go.mod says about its module. It is read when the module is published, and kept in the record. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, linksOf } from '../text/facts.js'
import { readEntry } from './entry.js'
import type { GoMod } from './go-mod.js'
import { compareTexts } from './version.js'

/** Only versions that retract themselves count as withdrawn. A retraction of an earlier version is in the go.mod of a later one. */
export function facts({ meta, version, package: module }: Manifest): VersionFacts {
  const entry = fieldsIn(meta)
  const { retracted } = Object.keys(entry).length === 0 ? { retracted: [] } : readEntry(meta)
  const isRetracted = retracted.some(
    ([low, high]) => (compareTexts(low, version) ?? 1) <= 0 && (compareTexts(version, high) ?? 1) <= 0,
  )
  // Most module paths are the address of the source.
  const source = /^(github|gitlab|bitbucket)\.(com|org)\/[\w.-]+\/[\w.-]+/.exec(module)?.[0]
  return factsOf({
    ...decodeFacts(entry),
    links: source === undefined ? undefined : linksOf({ source: `https://${source}` }),
    withdrawn: isRetracted ? '' : undefined,
  })
}

export function factsOfGoMod({ required = [] }: GoMod): VersionFacts {
  return factsOf({ dependencies: required.map(([name, range]) => ({ name, range, kind: 'runtime' })) })
}
