/** Turns a question into affected packages. A question names an advisory, or a package with some or all of its versions. */

import { type Advisory, packageKey } from '../../../protocol/contract/records/advisory.js'
import type { Format } from '../../../protocol/format/format.js'
import { hasTagsForVersions, splitTag } from '../../../protocol/format/tagged.js'
import { looksLikeAdvisoryId } from '../../../protocol/registry/advisories/advisory-id.js'
import { type AdvisoryVerdict, canonicalName, verdictOn } from '../../../protocol/registry/advisories/affects.js'
import { parseBlockedRange } from '../../../protocol/registry/rules/range.js'
import { whyForeignName } from '../../../protocol/registry/rules/unfit.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

/** A package, and which of its versions the question is about. */
export interface AffectedPackage {
  format: Format
  /** The package's name in its canonical spelling. */
  name: string
  /** `packageKey`. */
  key: string
  /** The range that was asked for, as rules write it; undefined: none. */
  versions?: string | undefined
  /** Versions that the question names one by one. */
  named: string[]
  /** `all`: every version is affected. `named`: only the versions in `named` are. */
  extent: 'all' | 'named' | 'range'
  /** The digests of the images that the question names, each with those of its platforms (tagged.ts). undefined: it names no single images. */
  images?: ReadonlyMap<string, readonly string[]>
  /** The named digests whose manifests no repository stores, so that their platforms are not known. */
  unseen?: readonly string[]
  /** `releases`: as in `AdvisorySubject`. */
  verdict(version: string, releases?: readonly string[]): AdvisoryVerdict
}

export interface UseQuestion {
  packages: AffectedPackage[]
  /** Empty: the question is about a package. */
  advisories: Advisory[]
  /** For a question about an advisory: the id as it was asked, and the formats that are searched. */
  asked?: { id: string; formats: readonly Format[] }
  /** For a question about a package: its name as it was typed, and what followed it. `isExact`: the asker means no similar name. */
  typed?: { name: string; versions: string | undefined; isExact?: boolean }
  /** Packages that the asker may have meant, but that are not searched for as the question is written. `key`: `packageKey`. */
  unsearched?: readonly { key: string; reason: string }[]
}

/** The end of `log4j:2.14.1`, or of a file name such as `log4j-core-2.14.1.jar`. */
const ATTACHED_VERSION = /(?<=.)[:-]v?\d{1,9}\.\d[\w.+-]{0,100}$/
const BARE_DIGEST = /^@?(?:sha(?:256|384|512):[0-9a-f]{6,}|[0-9a-f]{64})$/i

/**
 * `text`: the id of an advisory, `name`, `name@versions`, `name==version`, `name versions`, `image:tag` or `image:tag@digest`. Throws
 * `invalid`. Throws `missing` for an unknown advisory, since an empty answer would look like an all-clear, and `unavailable` if the
 * advisory may be in a list that cannot be read.
 */
export function parseQuestion(
  text: string,
  formats: readonly Format[],
  withId: (id: string) => Advisory[],
  isListUnreadable: boolean,
): UseQuestion {
  const advisories = withId(text)
  if (advisories.length > 0)
    return { packages: packagesAffectedBy(advisories, formats), advisories, asked: { id: text, formats } }
  if (looksLikeAdvisoryId(text))
    throw isListUnreadable
      ? new RegistryError('unavailable', `A list of advisories cannot be read, and no other one has ${text}`)
      : new RegistryError('missing', `No source of advisories here has ${text}`)
  if (BARE_DIGEST.test(text))
    throw new RegistryError('invalid', 'A digest alone cannot be looked up. Name the image too, as NAME@sha256:…', {
      code: 'usage',
    })
  const [, name, versions] = /^(@?[^@\s=<>*\0]+)(?:(?:@|==|\s+(?!\s)|(?=[<>]))([^\0]+))?$/.exec(text) ?? []
  if (name === undefined)
    throw new RegistryError('invalid', 'Name an advisory, or one package as NAME or NAME@VERSIONS', { code: 'usage' })
  const foreign = whyForeignName(name)
  if (foreign !== undefined) throw new RegistryError('invalid', foreign, { code: 'usage' })
  const failures: RegistryError[] = []
  const unsearched = formats.flatMap((format) => withVersionAfterColon(format, name))
  const packages = formats.flatMap((format) => {
    try {
      const { name: image, tag } = splitTag(format, name)
      return namedPackage(format, canonicalName(format, image), versions ?? tag)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      failures.push(error)
      const reason = `The ${format.name} package ${name} was not searched for: ${error.message}`
      unsearched.push({ key: packageKey(format.name, canonicalName(format, name)), reason })
      return []
    }
  })
  if (packages.length === 0 && failures.length > 0) throw failures[0]
  return { packages, advisories, typed: { name: name.replace(ATTACHED_VERSION, ''), versions }, unsearched }
}

/** Only the tag of an image follows a colon, but people write other versions like that too. */
function withVersionAfterColon(format: Format, text: string): { key: string; reason: string }[] {
  const [, name, version] = /^([^:]+):(v?\d[^:]*)$/.exec(text) ?? []
  if (name === undefined || hasTagsForVersions(format)) return []
  const reason = `The ${format.name} package ${name} was not searched for: ask for ${name}@${version}`
  return [{ key: packageKey(format.name, canonicalName(format, name)), reason }]
}

function namedPackage(format: Format, name: string, versions: string | undefined): AffectedPackage {
  // Formats such as Maven would take a package manager's range for one version that nothing has.
  if (/^[\^~[(]/.test(versions ?? ''))
    throw new RegistryError(
      'invalid',
      `${versions} is no version. Write a range with comparisons, as in ">=1.0 <2.0"`,
      { code: 'rule_invalid' },
    )
  const includes = versions === undefined ? () => true : parseBlockedRange(versions, format.grammar ?? {})
  const isRange = /[<>*]/.test(versions ?? '')
  return {
    format,
    name,
    key: packageKey(format.name, name),
    versions,
    named: isRange ? [] : (versions?.split(/[\s,=]+/).filter(Boolean) ?? []),
    extent: versions === undefined ? 'all' : isRange ? 'range' : 'named',
    verdict: (version) => (includes(version) ? 'affected' : 'clear'),
  }
}

export function packagesAffectedBy(advisories: readonly Advisory[], formats: readonly Format[]): AffectedPackage[] {
  const entries = advisories.flatMap(({ affected, withdrawn }) => (withdrawn === undefined ? affected : []))
  const names = new Map(entries.map((entry) => [packageKey(entry.format, entry.name), entry]))
  return [...names].flatMap(([key, { format: formatName, name }]): AffectedPackage[] => {
    const format = formats.find((one) => one.name === formatName)
    if (!format) return []
    const own = entries.filter((entry) => entry.format === formatName && entry.name === name)
    const spans = own.flatMap((entry) => entry.spans)
    const isAll = spans.some((span) => Object.keys(span).length === 0)
    const verdict = (version: string, releases?: readonly string[]) => {
      const all = advisories.map((one) => verdictOn(one, format, { knownAs: [{ package: name, version }], releases }))
      return all.includes('affected') ? 'affected' : all.includes('undecided') ? 'undecided' : 'clear'
    }
    const named = [...own.flatMap((entry) => entry.versions), ...spans.flatMap(({ from, last }) => from ?? last ?? [])]
    const isNamed = spans.length === 0 && !own.some(({ isPartial }) => isPartial)
    return [{ format, name, key, named, extent: isAll ? 'all' : isNamed ? 'named' : 'range', verdict }]
  })
}
