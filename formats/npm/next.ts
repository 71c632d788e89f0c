/** After the list of a package, a resolver asks for those of the dependencies of the version that it has chosen. */
import type { NextRequestReader } from '../../protocol/format/next-requests.js'
import { admits } from '../../protocol/rules/requirement.js'
import { chosenVersion } from '../text/chosen-version.js'
import { isObject } from '../text/json.js'
import { readEntry } from './entry.js'
import { facts } from './facts.js'
import { NAME } from './name.js'

const PACKAGE = new RegExp(`^(?:${NAME.source})$`)

export const readNextRequests: NextRequestReader = async ({ repository, path: name, requirement = '', grammar }) => {
  if (!PACKAGE.test(name)) return []
  const latest = await repository.tag(name, 'latest')
  const chosen =
    latest !== undefined && admits(requirement, latest, grammar)
      ? await repository.version(name, latest)
      : await chosenVersion(repository.versions(name), requirement, grammar, () => true)
  if (!chosen) return []
  const { peerDependenciesMeta: peers, bundleDependencies: bundled } = readEntry(chosen.meta)
  const isOptional = (peer: unknown) => isObject(peer) && peer.optional === true
  return (facts(chosen, undefined).dependencies ?? [])
    .filter(
      ({ name, kind }) => kind !== 'development' && !(kind === 'peer' && isObject(peers) && isOptional(peers[name])),
    )
    .filter(({ name }) => !(Array.isArray(bundled) && bundled.includes(name)))
    .filter(({ name, range }) => PACKAGE.test(name) && !grammar.isElsewhere?.(range))
    .map(({ name, range }) => ({ path: name, requirement: range }))
}
