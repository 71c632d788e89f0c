/** The builds that have an affected version among their inputs, even if the version has been removed since. */

import type { z } from 'zod'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import type { usingBuildShape } from '../../../protocol/rest/shapes/builds.js'
import { FORMER_BUILD_NAMES, withFormerFields } from '../../../protocol/rest/shapes/former-names.js'
import type { AffectedPackage } from '../../protection/who-uses/affected-packages.js'
import type { FoundUse } from '../../protection/who-uses/uses.js'
import type { BuildReader, StoredInput } from './reader.js'

/** `stored`: the versions that were found. Advisories may know them by the names of their source packages. The newest build comes first. */
export async function usingBuilds(
  reader: BuildReader,
  packages: readonly AffectedPackage[],
  stored: readonly FoundUse[],
  limit: number,
): Promise<z.input<typeof usingBuildShape>[]> {
  const named = new Map(packages.map((affected) => [affected.key, affected]))
  const byVersion = new Map(stored.map((use) => [`${use.scope} ${keyOf(use)} ${use.details.shown.version}`, use]))
  const isCertain = ({ scope, key, label }: StoredInput) => {
    const verdict = named.get(key)?.verdict(label) ?? 'clear'
    return (
      byVersion.get(`${scope} ${key} ${label}`)?.isCertain ?? (verdict === 'clear' ? undefined : verdict === 'affected')
    )
  }
  const inputs = await reader.inputsNaming([...new Set([...named.keys(), ...stored.map(keyOf)])])
  const matching = new Map(inputs.filter((input) => isCertain(input) !== undefined).map((input) => [input.id, input]))
  return (await reader.builds({ inputs: [...matching.keys()], limit })).map((build) => {
    const files = build.matchingInputs.flatMap((id) => matching.get(id) ?? [])
    const versions = files.map((input) => ({ ...reader.versionJson(input), is_certain: isCertain(input) === true }))
    return withFormerFields(FORMER_BUILD_NAMES, {
      ...reader.buildJson(build),
      inputs: [...new Map(versions.map((one) => [JSON.stringify(one), one])).values()],
    })
  })
}

function keyOf({ affected: { format }, details }: FoundUse): string {
  return packageKey(format.name, canonicalName(format, details.shown.package))
}
