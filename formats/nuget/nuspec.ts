/**
 * Reads the .nuspec in a package: the identity, the dependencies, and what people read. The result has the fields of a catalog entry in the
 * registration documents, so that it can be shown as it is.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { child, childText, parseXml, type XmlNode } from '../text/xml.js'
import type { DependencyGroup, PackageEntry } from './entry.js'
import { checkId, isId } from './name.js'
import { normalRange } from './range.js'
import { parseVersion, writeVersion } from './version.js'

export interface Nuspec {
  entry: PackageEntry
  /** Paths in the package of files that the nuspec refers to. */
  files: { icon: string | undefined; readme: string | undefined; license: string | undefined }
}

/** In bytes. */
export const NUSPEC_LIMIT = 1024 * 1024
const LIMITS = { elements: 20_000, depth: 50 }
const TEXTS = ['title', 'authors', 'description', 'summary', 'language', 'releaseNotes', 'copyright']
const URLS = ['projectUrl', 'iconUrl', 'licenseUrl']

/** Throws `invalid`. */
export function parseNuspec(bytes: Uint8Array): Nuspec {
  const root = parseXml(bytes, LIMITS, 'The nuspec')
  const metadata = root.name === 'package' ? child(root, 'metadata') : undefined
  if (!metadata) throw invalidNuspec('has no <metadata> in a <package>')
  const id = childText(metadata, 'id') ?? ''
  checkId(id)
  const written = childText(metadata, 'version') ?? ''
  const parsed = parseVersion(written)
  if (!parsed) throw invalidNuspec(`names the version ${quoted(written)}, which is none`)
  const license = child(metadata, 'license')
  const licenseType = license?.attributes.get('type')
  const minClientVersion = metadata.attributes.get('minClientVersion')
  const pick = (names: string[], accepts: (text: string) => boolean) =>
    names.flatMap((name) => {
      const text = childText(metadata, name)
      return text !== undefined && accepts(text) ? [[name, text]] : []
    })
  const files = {
    icon: childText(metadata, 'icon'),
    readme: childText(metadata, 'readme'),
    license: licenseType === 'file' ? license?.text.trim() : undefined,
  }
  return {
    files,
    entry: {
      ...Object.fromEntries([...pick(TEXTS, () => true), ...pick(URLS, isUrl)]),
      ...(licenseType === 'expression' ? { licenseExpression: license?.text.trim() } : {}),
      ...(minClientVersion === undefined ? {} : { minClientVersion }),
      ...(files.icon === undefined ? {} : { icon: files.icon }),
      ...(files.readme === undefined ? {} : { readme: files.readme }),
      requireLicenseAcceptance: childText(metadata, 'requireLicenseAcceptance')?.toLowerCase() === 'true',
      tags: (childText(metadata, 'tags') ?? '').split(/[\s,;]+/).filter(Boolean),
      packageTypes: typesIn(metadata),
      dependencyGroups: dependenciesIn(metadata),
      id,
      version: writeVersion(parsed),
      listed: true,
    },
  }
}

function typesIn(metadata: XmlNode): { name: string }[] {
  const types = child(metadata, 'packageTypes')?.children ?? []
  const names = types.flatMap(({ name, attributes }) => (name === 'packageType' ? [attributes.get('name') ?? ''] : []))
  const found = names.filter((name) => name !== '').map((name) => ({ name }))
  return found.length > 0 ? found : [{ name: 'Dependency' }]
}

/** Like the client, ignores dependencies outside of groups when there are groups. */
function dependenciesIn(metadata: XmlNode): DependencyGroup[] {
  const { children = [] } = child(metadata, 'dependencies') ?? {}
  const groups = children.filter(({ name }) => name === 'group')
  if (groups.length === 0) return children.length === 0 ? [] : [{ dependencies: children.map(dependencyIn) }]
  return groups.map(({ attributes, children: dependencies }) => {
    const targetFramework = attributes.get('targetFramework')
    return { ...(targetFramework ? { targetFramework } : {}), dependencies: dependencies.map(dependencyIn) }
  })
}

function dependencyIn({ name, attributes }: XmlNode): { id: string; range: string } {
  const id = attributes.get('id') ?? ''
  const written = attributes.get('version') ?? ''
  if (name !== 'dependency' || !isId(id)) throw invalidNuspec(`has a dependency without a package id`)
  const range = normalRange(written)
  if (range === undefined) throw invalidNuspec(`wants ${id} in ${quoted(written)}, which is no range of versions`)
  return { id, range }
}

function isUrl(text: string): boolean {
  return /^https?:\/\//i.test(text) && URL.canParse(text)
}

export function invalidNuspec(how: string): RegistryError {
  return new RegistryError('invalid', `The nuspec ${how}`, { code: 'invalid_nuspec' })
}
