/** How packages of a format are recognised where they are installed, as in the layers of an image, or inside other packages. */

import type { RecordedFile } from '../contract/records/files.js'
import type { VersionKey } from '../contract/records/packages.js'
import type { Bytes } from '../runtime/bytes.js'
import type { ReadingClient } from '../runtime/reading/reader.js'

/** `version` is as the format records it; '' if the file does not tell. Texts are the publisher's, and may contain anything. */
export interface InstalledPackage extends VersionKey {
  /** What `AdvisorySupport.distribution` and `PackageUrlRules.details` read of a package's entry. Default: nothing. */
  meta?: string
  architecture?: string | undefined
  /** All of them apply. */
  licences?: string[] | undefined
  supplier?: string | undefined
  /** The file does not tell the whole name, so the package has no package URL. */
  isUnidentified?: true
  /** The SHA-256 of the package's own file, if that does not say for sure which package it is. A repository may know these bytes. */
  digest?: string
  /** Other last parts that its name may have. */
  aliases?: string[]
  /** It comes from no repository, as test data or a part of a runtime. SBOMs list it, but advisories about its name do not apply. */
  isUnpublished?: true
  /** Its file is where a distribution would install it. It is left out if the distribution has a package with a name like this. */
  mayBeOfSystem?: true
  /** It is the archive that has its file. A version of the same format does not contain it, whatever name and version the file says. */
  isOfArchive?: true
}

/**
 * Called with the end of a sentence that begins with the file, such as "is damaged", when packages may have been missed. A file that is
 * over a limit makes the whole image count as unread.
 */
export type ReportGap = (how: string, cause?: 'limit') => void

/**
 * Readers run on the thread that serves requests, which are served between two items. So a reader of long files is a generator, and yields
 * undefined for each record that names no package. Every item counts against the budget of the image.
 */
export type InstalledItems = Iterable<InstalledPackage | undefined> | AsyncIterable<InstalledPackage | undefined>

/** Called before a reader unpacks bytes. It counts them, and resolves when there is memory for them. Throws `too_large`. */
export type BeforeUnpacking = (bytes: number) => Promise<void>

/** A kind of file that names installed packages. */
export interface InstalledFile {
  /** Matches paths without a leading slash. */
  readonly path: RegExp
  /** The file counts only in an archive whose place matches, such as `gems/a.gem!/metadata.gz`. Default: anywhere. */
  readonly within?: RegExp
  /** How many of the file's first bytes are read. */
  readonly bytes: number
  /** The beginning of the file is not enough, so a larger file is reported and not read. */
  readonly isWhole?: true
  /** The file installs nothing. It names the licences of packages that another file names. */
  readonly isNotice?: true
  /** See `InstalledProgram.unlessListedBy`. */
  readonly unlessListedBy?: RegExp
  /** Throwing reports the file as damaged. A file whose path leaves no doubt about its kind is a gap if it names no package. */
  read(content: Buffer, path: string, report: ReportGap, beforeUnpacking: BeforeUnpacking): InstalledItems
}

/** A kind of zip archive that is a package itself, such as a jar. It may have any size, and its entries are read like all other files. */
export interface InstalledArchive {
  /** Matches the usual names. An archive with another name is of this kind if it has notes. */
  readonly archive: RegExp
  /** Matches the entries that describe the archive. The functions below get their first 64 KiB as text, by path. */
  readonly notes: RegExp
  described(notes: ReadonlyMap<string, string>, report: ReportGap): InstalledItems
  /** What the archive probably is, unless `found`, the result of `described`, has it. A repository with the same bytes overrules it. */
  guess(
    path: string,
    notes: ReadonlyMap<string, string>,
    found: readonly InstalledPackage[],
  ): InstalledPackage | undefined
  /** Whether a mirrored version has an artifact that is not stored. Default: it has, if all its stored files have a role (`Grammar.roleOf`). */
  lacksCode?(stored: StoredVersionFiles): Promise<boolean>
}

export interface StoredVersionFiles {
  files: readonly RecordedFile[]
  open(file: RecordedFile): Promise<Bytes>
  reading: ReadingClient
}

/** A kind of compiled program that names the packages which it was built from. Programs can have any path and size. */
export interface InstalledProgram {
  /** `beginning`: the first four bytes of a program. undefined: it cannot be of this kind. */
  scan(beginning: Buffer, size: number, path?: string): ProgramScanner | undefined
  /** What the scanner finds is dropped if the program's folder, or one above it, has a file whose path matches. */
  readonly unlessListedBy?: RegExp
}

/** Keeps a bounded part of the program. */
export interface ProgramScanner {
  /** Called with all bytes in order. They are valid only during the call. */
  write(chunk: Buffer): void
  /** Throwing reports the file as damaged. */
  end(report: ReportGap, beforeUnpacking: BeforeUnpacking): InstalledItems
}
