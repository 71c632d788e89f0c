/**
 * What the indexes of a repository say about a package, as read from its header. It is stored as the version's entry, so that the indexes
 * can be written again at any time without the package.
 */

import { quoted } from '../text/quoted.js'
import { type Dependencies, readDependencies } from './dependencies.js'
import { type FileList, readFiles } from './files.js'
import { invalidRpm, type RpmHeader } from './header.js'
import { isName, isPartOfVersion } from './name.js'

/** Texts are '' and numbers 0 where the package has none. */
export interface RpmPackage {
  name: string
  epoch: number
  version: string
  release: string
  /** `src` for a source package. */
  arch: string
  summary: string
  description: string
  url: string
  licence: string
  packager: string
  vendor: string
  group: string
  buildHost: string
  sourceRpm: string
  /** Seconds since 1970. */
  built: number
  /** Bytes of all files, and of the payload before compression. */
  size: { installed: number; archive: number }
  /** Place of the main header in the file. */
  header: { start: number; end: number }
  dependencies: Dependencies
  files: FileList
  /** The newest entries, the oldest of them first. */
  changes: { at: number; author: string; text: string }[]
}

export const Tag = {
  Name: 1000,
  Version: 1001,
  Release: 1002,
  Epoch: 1003,
  Summary: 1004,
  Description: 1005,
  BuildTime: 1006,
  BuildHost: 1007,
  Size: 1009,
  Vendor: 1011,
  Licence: 1014,
  Packager: 1015,
  Group: 1016,
  Url: 1020,
  Arch: 1022,
  SourceRpm: 1044,
  ArchiveSize: 1046,
  ChangeTime: 1080,
  ChangeAuthor: 1081,
  ChangeText: 1082,
  SourcePackage: 1106,
  Folders: 1118,
  LongSize: 5009,
} as const
const SignatureTag = { LongArchiveSize: 271, PayloadSize: 1007 } as const

/** rpm says this about packages that do not name their source package. */
const NO_SOURCE = '(none)'
/** createrepo_c lists the same number. */
const MAX_CHANGES = 10

/** Throws `invalid`. */
export function describePackage(header: RpmHeader, signature: RpmHeader, place: RpmPackage['header']): RpmPackage {
  const [name, version, release] = [header.text(Tag.Name), header.text(Tag.Version), header.text(Tag.Release)]
  const isSource = isSourcePackage(header)
  const arch = isSource ? 'src' : header.text(Tag.Arch)
  if (!isName(name)) throw invalidRpm(`has the name ${quoted(name)}`)
  for (const part of [version, release]) if (!isPartOfVersion(part)) throw invalidRpm(`has the version ${quoted(part)}`)
  if (!/^\w{1,64}$/.test(arch)) throw invalidRpm(`is for the architecture ${quoted(arch)}`)
  const files = readFiles(header)
  return {
    name,
    epoch: header.number(Tag.Epoch) ?? 0,
    version,
    release,
    arch,
    summary: header.text(Tag.Summary),
    description: header.text(Tag.Description),
    url: header.text(Tag.Url),
    licence: header.text(Tag.Licence),
    packager: header.text(Tag.Packager),
    vendor: header.text(Tag.Vendor),
    group: header.text(Tag.Group),
    buildHost: header.text(Tag.BuildHost),
    sourceRpm: header.text(Tag.SourceRpm) || (isSource ? '' : NO_SOURCE),
    built: header.number(Tag.BuildTime) ?? 0,
    size: {
      installed: header.number(Tag.LongSize) ?? header.number(Tag.Size) ?? 0,
      archive:
        header.number(Tag.ArchiveSize) ??
        signature.number(SignatureTag.LongArchiveSize) ??
        signature.number(SignatureTag.PayloadSize) ??
        0,
    },
    header: place,
    // entry.ts relies on these lists coming last.
    dependencies: readDependencies(header, files),
    files,
    changes: readChanges(header),
  }
}

/** Old source packages have no tag that says so. As for rpm, their files are in no folder, and some binary packages name no source either. */
function isSourcePackage(header: RpmHeader): boolean {
  if (header.has(Tag.SourcePackage)) return true
  return !header.has(Tag.SourceRpm) && header.texts(Tag.Folders).join() === '' && header.has(Tag.Folders)
}

/** Clients tell the entries of one day apart by their times, so each is a second later than the one before, as createrepo_c has it. */
function readChanges(header: RpmHeader): RpmPackage['changes'] {
  const [times, authors, texts] = [
    header.numbers(Tag.ChangeTime).slice(0, MAX_CHANGES),
    header.texts(Tag.ChangeAuthor),
    header.texts(Tag.ChangeText),
  ]
  const changes: RpmPackage['changes'] = []
  let before = { said: -1, at: -1 }
  for (const [i, said] of [...times.entries()].reverse()) {
    const at = said >= before.said && said <= before.at ? before.at + 1 : said
    changes.push({ at, author: authors[i]?.trimEnd() ?? '', text: texts[i] ?? '' })
    before = { said, at }
  }
  return changes
}
