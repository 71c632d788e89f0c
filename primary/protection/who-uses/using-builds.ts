/** The builds that took in a version that is asked about, also if it has been removed since. */
import type { z } from 'zod'
import { packageKey } from '../../../protocol/advisories/advisory.js'
import { canonicalName } from '../../../protocol/advisories/affects.js'
import type { usingBuildShape } from '../../../protocol/api/shapes/builds.js'
import type { BuildReader, StoredInput } from '../../delivery/builds/reader.js'
import type { Suspect } from './affected-packages.js'
import type { FoundUse } from './users.js'

/** `held`: the versions that were found. Advisories may know them by the names of their source packages. The newest build comes first. */
export async function usingBuilds(
  reader: BuildReader,
  suspects: readonly Suspect[],
  held: readonly FoundUse[],
  limit: number,
): Promise<z.input<typeof usingBuildShape>[]> {
  const named = new Map(suspects.map((suspect) => [suspect.key, suspect]))
  const stored = new Map(held.map((use) => [`${use.scope} ${keyOf(use)} ${use.details.shown.version}`, use]))
  const isCertain = ({ scope, key, label }: StoredInput) => {
    const verdict = named.get(key)?.verdict(label) ?? 'clear'
    return (
      stored.get(`${scope} ${key} ${label}`)?.isCertain ?? (verdict === 'clear' ? undefined : verdict === 'affected')
    )
  }
  const inputs = await reader.inputsNaming([...new Set([...named.keys(), ...held.map(keyOf)])])
  const meant = new Map(inputs.filter((input) => isCertain(input) !== undefined).map((input) => [input.id, input]))
  return (await reader.builds({ inputs: [...meant.keys()], limit })).map((build) => {
    const files = build.took.flatMap((id) => meant.get(id) ?? [])
    const took = files.map((input) => ({ ...reader.versionJson(input), is_certain: isCertain(input) === true }))
    return { ...reader.buildJson(build), took: [...new Map(took.map((one) => [JSON.stringify(one), one])).values()] }
  })
}

function keyOf({ suspect: { format }, details }: FoundUse): string {
  return packageKey(format.name, canonicalName(format, details.shown.package))
}
