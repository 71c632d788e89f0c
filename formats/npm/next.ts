/** After the list of a package, a resolver asks for those of the dependencies of the version that it has chosen. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Grammar } from '../../protocol/format/grammar.js'
import type { NextRequest, NextRequestReader } from '../../protocol/format/next-requests.js'
import { admits } from '../../protocol/registry/rules/requirement.js'
import { requestsAfterChoice } from '../text/chosen-version.js'
import { isObject } from '../text/json.js'
import { readEntry } from './entry.js'
import { facts } from './facts.js'
import { NAME } from './name.js'

const PACKAGE = new RegExp(`^(?:${NAME.source})$`)

export const readNextRequests: NextRequestReader = async ({ repository, path: name, requirement, grammar }) => {
  if (!PACKAGE.test(name)) return []
  const latest = await repository.tag(name, 'latest')
  const isLatest = latest !== undefined && requirement !== undefined && admits(requirement, latest, grammar)
  const tagged = isLatest && (await repository.version(name, latest))
  if (tagged) return listsNeededBy(tagged, grammar)
  const isUsable = ({ version }: VersionRecord) => requirement !== undefined || !version.includes('-')
  const choice = { versions: repository.versions(name), requirement, grammar, isUsable }
  return requestsAfterChoice(choice, (version) => listsNeededBy(version, grammar))
}

function listsNeededBy(version: VersionRecord, grammar: Grammar): NextRequest[] {
  const { peerDependenciesMeta: peers, bundleDependencies: bundled } = readEntry(version.meta)
  const isOptional = (peer: unknown) => isObject(peer) && peer.optional === true
  return (facts(version, undefined).dependencies ?? [])
    .filter(
      ({ name, kind }) => kind !== 'development' && !(kind === 'peer' && isObject(peers) && isOptional(peers[name])),
    )
    .filter(({ name }) => !(Array.isArray(bundled) && bundled.includes(name)))
    .filter(({ name, range }) => PACKAGE.test(name) && !grammar.isElsewhere?.(range))
    .map(({ name, range }) => ({ path: name, requirement: range }))
}
