/** The entries of one package in the three lists of a repository: primary, filelists and other. */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { parseInSlices } from '../../protocol/runtime/reading/json-slices.js'
import { DEPENDENCY_KINDS, type Dependency } from './dependencies.js'
import { type FileList, isCommonlyRequired, PATH_KINDS, pathsOf } from './files.js'
import type { RpmPackage } from './package.js'
import { element, tagOf, xmlText } from './xml.js'

const UTF8 = new TextDecoder()

export const LISTS = ['primary', 'filelists', 'other'] as const
export type ListName = (typeof LISTS)[number]

export interface ListedPackage {
  about: RpmPackage
  file: RecordedFile
  publishedAt: string
}

/** undefined: the version is not a package that was published here. */
export async function listedPackage({
  meta,
  files: [file],
  publishedAt,
}: VersionRecord): Promise<ListedPackage | undefined> {
  if (!file || 'offered' in file || !file.path.endsWith('.rpm') || meta === '') return undefined
  const parse = (slice: Uint8Array): unknown => JSON.parse(UTF8.decode(slice))
  const about = await parseInSlices(Buffer.from(meta), parse, 'The entry', Number.POSITIVE_INFINITY)
  return { about: about as RpmPackage, file, publishedAt }
}

type EntryPieces = Generator<string, void, undefined>

/** A package can have half a million paths, so each entry comes in small pieces. It ends with a line break. */
export const writeEntry: Readonly<Record<ListName, (listed: ListedPackage) => EntryPieces>> = {
  *primary({ about, file, publishedAt }) {
    yield '<package type="rpm">'
    yield [
      text('name', about.name),
      text('arch', about.arch),
      versionElement(about),
      element('checksum', { type: 'sha256', pkgid: 'YES' }, file.digest),
      text('summary', about.summary),
      text('description', about.description),
      text('packager', about.packager),
      text('url', about.url),
      element('time', { file: Math.floor(Date.parse(publishedAt) / 1000), build: about.built }),
      element('size', { package: file.size, ...about.size }),
      element('location', { href: file.path }),
      '<format>',
    ].join('\n')
    yield* formatElements(about)
    yield '</format></package>\n'
  },
  filelists: (listed) =>
    aboutPackage(
      listed,
      pathElements(listed.about.files, () => true),
    ),
  other: (listed) => aboutPackage(listed, changeElements(listed.about)),
}

function* formatElements(about: RpmPackage): EntryPieces {
  yield [
    text('rpm:license', about.licence),
    text('rpm:vendor', about.vendor),
    text('rpm:group', about.group),
    text('rpm:buildhost', about.buildHost),
    text('rpm:sourcerpm', about.sourceRpm),
    element('rpm:header-range', about.header),
  ].join('\n')
  for (const kind of DEPENDENCY_KINDS) {
    const entries = about.dependencies[kind]
    if (!entries) continue
    yield `\n<rpm:${kind}>`
    for (const [i, entry] of entries.entries()) yield `${i === 0 ? '' : '\n'}${dependencyElement(entry)}`
    yield `</rpm:${kind}>`
  }
  yield* pathElements(about.files, isCommonlyRequired)
}

function dependencyElement({ name, flags, version, pre }: Dependency): string {
  const [, epoch = '0', ver, rel] = /^(?:(\d*):)?([^-]*)(?:-(.*))?$/.exec(version ?? '') ?? []
  const versions = flags && ver ? { flags, epoch, ver, rel } : { flags }
  return element('rpm:entry', { name, ...versions, pre: pre ? 1 : undefined })
}

/** A path that is not listed is an empty piece, since looking at it takes time, too. */
function* pathElements(files: FileList, isListed: (path: string) => boolean): EntryPieces {
  for (const kind of PATH_KINDS)
    for (const path of pathsOf(files[kind]))
      yield isListed(path) ? `\n${element('file', kind === 'file' ? {} : { type: kind }, xmlText(path))}` : ''
}

function* changeElements({ changes }: RpmPackage): EntryPieces {
  for (const { at, author, text } of changes) yield `\n${element('changelog', { author, date: at }, xmlText(text))}`
}

function* aboutPackage({ about, file }: ListedPackage, elements: EntryPieces): EntryPieces {
  const { name, arch } = about
  yield `<${tagOf('package', { pkgid: file.digest, name, arch })}>${versionElement(about)}`
  yield* elements
  yield '</package>\n'
}

function versionElement({ epoch, version, release }: RpmPackage): string {
  return element('version', { epoch, ver: version, rel: release })
}

function text(name: string, content: string): string {
  return element(name, {}, xmlText(content))
}
