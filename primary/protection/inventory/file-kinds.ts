/**
 * Tells what a file is to the inventory, by its path and its first bytes: one that names packages, a program, an archive to look into, or
 * something that holds packages and is not understood. The manual's page on the inventory lists what is left alone.
 */
import { packingOf, type SpanPacking } from '../../../formats/contents/unpacked.js'
import type { InstalledArchive, InstalledFile, InstalledProgram } from '../../../protocol/format/installed.js'
import type { Format } from '../../../protocol/format.js'

export interface KindOfFormat<Kind> {
  format: string
  kind: Kind
}

/** `members`: a package of Debian or RPM. `foreign`: an archive that cannot be opened. */
export type ContainerKind = 'zip' | 'members' | 'foreign' | SpanPacking

/** The first bytes of ELF, Mach-O and WebAssembly in hexadecimal, and those of PE. */
const PROGRAM = /^(?:7f454c46|c[ef]faedfe|0061736d|4d5a)/
/** The first bytes of 7z, RAR, LZ4, lzip, compress, SquashFS, CAB and xar. */
const FOREIGN = /^(?:377abcaf271c|526172211a07|04224d18|4c5a495001|1f9d90|68737173|4d53434600000000|78617221001c)/
/** What follows the script of a self-extracting installer: gzip, xz, zstd or bzip2 on a new line, or a tar header. */
const PAYLOADS = ['\n\x1f\x8b\x08', '\n\xfd7zXZ\0', '\n\x28\xb5\x2f\xfd', '\nBZh91AY&SY', '\0ustar']
const FOREIGN_NAME = /\.(?:asar|msi|iso|dmg|phar|appimage|pack\.gz|tar\.(?:lzma|br|lzo))$/i
const ARCHIVE_NAME = /\.(?:zip|whl|nupkg|tgz|tar|tar\.[a-z0-9]{1,4}|gem|crate|deb|rpm)$/i
/** Source code, text, pictures and data, compressed or not. Some formats of documents and models are zip archives. */
const DATA_ENDINGS = `class java kt scala js mjs cjs ts map py pyc pyi rb go rs c h cc cpp hpp cs el json xml yaml yml html css md rst txt
  csv tsv sql log properties pom svg png jpg gif woff woff2 ttf pcf psf mo ko pdf docx xlsx pptx odt ods odg ott pt pth npy npz keras`
const DATA = new RegExp(`\\.(?:${DATA_ENDINGS.split(/\s+/).join('|')})(?:\\.(?:gz|xz|zst|bz2))?$`, 'i')
/** Manuals and tables of the system, and the downloads that package managers keep beside what they have installed. */
const LEFT_ALONE =
  /(?:^|\/)(?:usr\/(?:local\/)?share\/(?:doc|man|info|i18n)|var\/(?:cache\/(?:apt|apk|dnf|yum)|lib\/apt\/lists|log)|_cacache|\.cache\/pip)\//
/** Fewer bytes cannot hold a package, however they are packed. */
const SMALLEST_ARCHIVE = 64
const TEST_DATA = /(?:^|\/)(?:testdata|tests?|_{0,2}fixtures_{0,2})\//

/** The readers of all formats, by the way in which they read. */
export class FileKinds {
  readonly programs: KindOfFormat<InstalledProgram>[] = []
  readonly archives: KindOfFormat<InstalledArchive>[] = []
  readonly #files: KindOfFormat<InstalledFile>[] = []

  constructor(formats: readonly Format[]) {
    for (const { name: format, installed = [] } of formats)
      for (const kind of installed)
        if ('scan' in kind) this.programs.push({ format, kind })
        else if ('archive' in kind) this.archives.push({ format, kind })
        else this.#files.push({ format, kind })
  }

  /** `around`: the place of the archive that has the file. */
  fileAt(path: string, around: string): KindOfFormat<InstalledFile> | undefined {
    return this.#files.find(({ kind }) => kind.path.test(path) && kind.within?.test(around) !== false)
  }

  /** Whether the name says that the file is a package itself, such as a jar. */
  isPackageArchive(path: string): boolean {
    return this.archives.some(({ kind }) => kind.archive.test(path))
  }

  /** Whether the name alone says that the file describes or holds packages. */
  suggestsPackages(path: string): boolean {
    const isArchive = this.isPackageArchive(path) || ARCHIVE_NAME.test(path) || FOREIGN_NAME.test(path)
    return isArchive || this.fileAt(path, '') !== undefined
  }

  /** `sample`: the first bytes, as many as `sampleBytes` asks for. undefined: there is nothing to open. */
  containerOf(path: string, sample: Buffer): ContainerKind | undefined {
    if (sample.length === 0) return undefined
    if (this.isPackageArchive(path)) return containerIn(sample) ?? 'zip'
    if (isData(path) || LEFT_ALONE.test(path)) return undefined
    if (FOREIGN_NAME.test(path)) return 'foreign'
    // .NET has a library with the name System.Formats.Tar.dll.
    const mayHoldFiles = sample.length >= SMALLEST_ARCHIVE && sample.some(Boolean) && !isProgram(sample)
    return containerIn(sample) ?? (mayHoldFiles && ARCHIVE_NAME.test(path) ? 'foreign' : undefined)
  }
}

/** A tar header is enough, except that a script may stand before an archive. */
export function sampleBytes(beginning: Buffer): number {
  return isScript(beginning) ? 32 * 1024 : 512
}

export function isProgram(sample: Buffer): boolean {
  return sample.length >= 4 && PROGRAM.test(sample.toString('hex', 0, 4))
}

/** Whether the name alone says that the file is neither a program nor an archive. */
export function isData(path: string): boolean {
  return DATA.test(path.slice(-24))
}

/** Libraries that read archives have damaged ones among their tests. */
export function isTestData(path: string): boolean {
  return TEST_DATA.test(path)
}

export function containerIn(sample: Buffer): ContainerKind | undefined {
  const hex = sample.toString('hex', 0, 10)
  if (/^504b0(?:304|506)/.test(hex) || (isScript(sample) && sample.includes('PK\x03\x04', 0, 'latin1'))) return 'zip'
  if (isScript(sample) && PAYLOADS.some((bytes) => sample.includes(bytes, 0, 'latin1'))) return 'foreign'
  // Static libraries are ar archives, too.
  if (hex.startsWith('edabeedb') || sample.toString('latin1', 0, 21) === '!<arch>\ndebian-binary') return 'members'
  if (/^425a683\d314159265359/.test(hex)) return 'bz2'
  return FOREIGN.test(hex) ? 'foreign' : packingOf(sample)
}

function isScript(beginning: Buffer): boolean {
  return beginning.toString('latin1', 0, 2) === '#!'
}
