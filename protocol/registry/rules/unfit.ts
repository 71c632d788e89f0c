/** Recognises blocks that can match nothing in a format. A new one is refused, and an existing one is shown as a gap. */

import type { BlockRule, RepositoryType } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { hasTagsForVersions, namesOnlyDigests } from '../../format/tagged.js'

type BlockTerms = { [Field in Exclude<keyof BlockRule, 'reason' | 'isUnderAnyName'>]?: string | undefined }

/** Notations of package managers, which would be taken for the names of single versions. */
const FOREIGN_RANGE = /(?:^|[\s,])(?:[\^~[(!]|-\s)|[\])|]|\.[xX](?:$|[\s,])/

/** Returns a sentence; undefined: the block can match. `type`: that of the repository; undefined: any. */
export function whyUnfit(block: BlockTerms, format: Format, type?: RepositoryType): string | undefined {
  const { name, versions, licence } = block
  return (
    (name === undefined ? undefined : whyUnfitName(name, format)) ??
    (versions === undefined ? undefined : whyUnfitVersions(versions, name, format)) ??
    (licence === undefined ? undefined : whyNoLicences(format, type))
  )
}

/** `name`: a glob. */
export function whyUnfitName(name: string, format: Format): string | undefined {
  if (format.isPlain) return format.grammar?.whyNoName?.(name)
  const foreign = whyForeignName(name)
  if (foreign !== undefined || format.grammar?.release) return foreign
  if (/[\s<>=]|.@/.test(name) || (hasTagsForVersions(format) && name.includes(':')))
    return `No ${format.name} package can have the name ${name}. Give its name and its versions separately`
  return format.grammar?.whyNoName?.(name)
}

/** Recognises names that were copied from a report or a spreadsheet in another notation. No format has such names. */
export function whyForeignName(name: string): string | undefined {
  if (/^pkg:[a-z]+\//.test(name))
    return `${name} is a package URL. Write the package as NAME@VERSIONS, and name its format`
  if (/\p{Cf}/u.test(name)) return `The name ${name.replace(/\p{Cf}/gu, '?')} has an invisible character`
  if (/[,;"]|^[^:/]+:[^:/]+:/.test(name))
    return `No package can have the name ${name}. Write one package as NAME@VERSIONS`
  return undefined
}

function whyUnfitVersions(versions: string, name = 'NAME', format: Format): string | undefined {
  if (versions === '*') return undefined
  if (format.isPlain) return `Files of the format ${format.name} have no versions. Block them by name or by SHA-256`
  if (hasTagsForVersions(format) && !namesOnlyDigests(versions))
    return `Tags move, so a block names an image by its digest, not by ${versions}. "cairn who-uses ${name}@${versions}" shows the digest`
  if (FOREIGN_RANGE.test(versions))
    return `${versions} is not a range of rules. Write versions (1.4.5), patterns (1.4.*) or comparisons (>=1.0 <1.4.2)`
  return format.grammar?.whyNoVersions?.(versions)
}

function whyNoLicences({ name, grammar }: Format, type: RepositoryType | undefined): string | undefined {
  if (!grammar?.licence)
    return `Cairn does not know the licences of ${name} packages, so it cannot block them by licence`
  if (type === 'remote' && grammar.upstreamHasNoLicences)
    return `The indexes of ${name} upstreams name no licences, so a block by licence matches nothing in a remote repository`
  return undefined
}
