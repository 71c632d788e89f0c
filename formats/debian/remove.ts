/**
 * Removal of packages. Only the same bytes may be published under their names again.
 *
 *     DELETE /pool/{suite}/{component}/{package}/{version}/{architecture}        from one suite, as for Gitea
 *     DELETE /pool/{package}/{version}/{file}                                    everywhere
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fileName } from './control.js'
import { type DebianEntry, readEntry, writeEntry } from './entry.js'
import { canonicalName, filePath } from './name.js'
import { placeOf } from './place.js'
import { withoutEpoch } from './version.js'

type FileCall = RouteCall<{ package: string; version: string; file: string }>
type SuiteCall = RouteCall<{ suite: string; component: string; package: string; version: string; architecture: string }>

export function removeFile(call: FileCall): Promise<Reply> {
  return change(call, call.params.file, () => [])
}

export function removeFromSuite(call: SuiteCall): Promise<Reply> {
  const { suite, component, package: name, version, architecture } = call.params
  const place = placeOf(suite, component)
  const file =
    architecture === 'source'
      ? `${name}_${withoutEpoch(version)}.dsc`
      : fileName({ package: name, version, architecture })
  return change(call, file, (places) => {
    if (!places.includes(place)) throw missing(file, place)
    return places.filter((one) => one !== place)
  })
}

/** `placesAfter`: where the package is still listed. Without any such place, its files are removed. */
async function change(
  call: RouteCall<{ package: string; version: string }>,
  file: string,
  placesAfter: (places: string[]) => string[],
): Promise<Reply> {
  const name = canonicalName(call.params.package)
  call.target()
  await changePackage(call, name, async () => {
    const known = await call.repository.version(name, call.params.version)
    const { [file]: artifact, ...others } = readEntry(known?.meta ?? '')
    if (!known || !artifact) throw missing(file, call.repository.key)
    const places = placesAfter(artifact.places)
    return {
      steps:
        places.length > 0
          ? [amend(known, { ...others, [file]: { ...artifact, places } })]
          : removal(known, file, others),
    }
  })
  return empty(204)
}

function removal(known: VersionRecord, file: string, others: DebianEntry): Step[] {
  const { package: name, version } = known
  if (Object.keys(others).length === 0) return [{ kind: 'remove', package: name, version }]
  // The files of a source package are all those that are no binary package and no signature of an upload.
  const gone = file.endsWith('.dsc')
    ? known.files.filter(({ path }) => !/\.(?:deb|changes)$/.test(path) && !isAttachment({ path }))
    : [{ path: filePath(name, version, file) }]
  return [...gone.map(({ path }): Step => ({ kind: 'withdraw', package: name, version, path })), amend(known, others)]
}

function amend({ package: name, version, meta }: VersionRecord, entry: DebianEntry): Step {
  return { kind: 'amend', package: name, version, meta: writeEntry(entry, meta) }
}

function missing(file: string, where: string): RegistryError {
  return new RegistryError('missing', `There is no ${file} in ${where}`)
}
