/**
 * A POM without licences has those of its parent, whichever of the two is deployed first. A parent in another repository, or one that the
 * publisher may not read, is not known.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { storedLicence } from '../text/facts.js'
import { readEntry, withLicence } from './entry.js'
import { folderOf } from './layout.js'
import type { Pom } from './pom.js'

/** A parent looks for its modules among this many artifacts of its group. */
const MOST_MODULES = 500

/** The result keeps `licensedBy` only while the parent's licence is not known. */
export async function withParentLicence(call: RouteCall<unknown>, pom: Pom): Promise<Pom> {
  const { licensedBy: parent, ...rest } = pom
  if (!parent || !call.may('read', folderOf(parent.package) ?? '')) return pom
  let licence: string | undefined
  // A snapshot is recorded under the versions of its builds.
  for await (const { meta } of call.repository.versions(parent.package))
    if (readEntry(meta)?.base === parent.version) licence = storedLicence(meta) ?? licence
  return licence === undefined ? pom : { ...rest, about: { ...pom.about, licence } }
}

/**
 * Gives a parent's licence to the modules that were deployed before it, and to their modules. They are looked for in the parent's group and
 * below it, under the parent's version, as the modules of one build have it.
 */
export async function passLicenceDown(call: RouteCall<unknown>, parent: VersionKey, licence: string): Promise<void> {
  const { repository } = call
  const { version } = parent
  const prefix = parent.package.slice(0, parent.package.indexOf(':'))
  const waiting: { name: string; parent: string }[] = []
  for (const { name } of await repository.packages({ prefix, limit: MOST_MODULES })) {
    const module = await repository.version(name, version).catch(skipModule)
    const wanted = readEntry(module?.meta ?? '')?.licensedBy
    if (wanted?.version === version && call.may('write', folderOf(name) ?? ''))
      waiting.push({ name, parent: wanted.package })
  }
  // The loop also visits the modules that are added on the way.
  const licensed = new Set([parent.package])
  for (const known of licensed)
    for (const { name } of waiting.filter((one) => one.parent === known)) {
      await giveLicence(call, { package: name, version }, licence).catch(skipModule)
      licensed.add(name)
    }
}

async function giveLicence(call: RouteCall<unknown>, key: VersionKey, licence: string): Promise<void> {
  await changePackage(call, key.package, async () => {
    const module = await call.repository.version(key.package, key.version)
    if (!module || !readEntry(module.meta)?.licensedBy) return undefined
    // Adding no files makes the validators look at the version again.
    const steps: Step[] = [
      { kind: 'amend', ...key, meta: withLicence(module.meta, licence) },
      { kind: 'add', ...key, files: [] },
    ]
    return { steps }
  })
}

/** The parent is recorded already, so a module that is blocked or cannot be changed must not fail its deploy. */
function skipModule(error: unknown): undefined {
  if (!(error instanceof RegistryError)) throw error
}
