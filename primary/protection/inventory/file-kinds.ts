/**
 * Tells what a file is to the inventory, by its path and its first bytes: one that names packages, a program, an archive to look into, or
 * something that holds packages and is not understood. The manual's page on the inventory lists what is left alone.
 */
import { isZero } from '../../../formats/archive/tar-header.js'
import { packingOf, type SpanPacking } from '../../../formats/contents/unpacked.js'
import type { Format } from '../../../protocol/format/format.js'
import type {
  InstalledArchive,
  InstalledFile,
  InstalledProgram,
  ProgramScanner,
} from '../../../protocol/format/installed.js'
import { ArMemberScanner, isAr } from './ar-members.js'
import { attachedArchives, hasPayload, isScript } from './attached-archives.js'

export interface KindOfFormat<Kind> {
  format: string
  kind: Kind
}

/** `members`: a package of Debian or RPM. `foreign`: an archive that cannot be opened. */
export type ContainerKind = 'zip' | 'members' | 'foreign' | SpanPacking

/** The first bytes of ELF, Mach-O and WebAssembly in hexadecimal, and those of PE. Java's classes begin like a universal Mach-O file. */
const PROGRAM = /^(?:7f454c46|c[ef]faedfe|cafebabe0000000|0061736d|4d5a)/
/** The first bytes of a zip archive: a usual one, an empty one, the first part of a split one, and an extension for Chrome. */
const ZIP = /^(?:504b0(?:304|506|708)|43723234)/
/** The marks of archives and file systems that cannot be opened, each in hexadecimal and with its place in the file. */
const FOREIGN_MARKS = Object.values<[at: number, hex: string]>({
  '7z': [0, '377abcaf271c'],
  RAR: [0, '526172211a07'],
  LZ4: [0, '04224d18'],
  lzip: [0, '4c5a495001'],
  compress: [0, '1f9d90'],
  CAB: [0, '4d53434600000000'],
  xar: [0, '78617221001c'],
  'old cpio': [0, '303730373037'],
  WIM: [0, '4d5357494d00'],
  SquashFS: [0, '68737173'],
  XFS: [0, '584653420000'],
  EROFS: [1024, 'e2e1f5e0'],
  QCOW: [0, '514649fb'],
  VMDK: [0, '4b444d56'],
  VHDX: [0, '7668647866696c65'],
  'a disk with a GPT': [512, '4546492050415254'],
}).map(([at, hex]) => ({ at, mark: Buffer.from(hex, 'hex') }))
/** The mark of ext2, ext3 and ext4 has only two bytes. It is the last one that a sample must reach. */
const EXT_MARK_AT = 1080
const FOREIGN_NAME = /\.(?:asar|msi|iso|dmg|phar|appimage|vhd|vdi|lzma|pack\.gz|tar\.(?:br|lzo))$/i
/** An archive may also be encrypted, or be one of the parts that `split` or 7-Zip have made. */
const ARCHIVE_NAME =
  /\.(?:zip|whl|nupkg|t(?:gz|bz2?|xz|zst|lz|br)|tar|tar\.[a-z0-9]{1,4}|gem|crate|deb|rpm)(?:\.(?:gpg|pgp|age|enc|aes|a[a-z]|\d{2,3}|part\d{1,3}))?$/i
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
const ATTACHED: KindOfFormat<InstalledProgram> = { format: '', kind: attachedArchives }
const AR_MEMBERS: KindOfFormat<InstalledProgram> = {
  format: '',
  kind: { scan: () => new ArMemberScanner((sample) => containerIn(sample) !== undefined) },
}
const ONLY_ZEROS: KindOfFormat<InstalledProgram> = { format: '', kind: { scan: zerosScanner } }

/** The readers of all formats, by the way in which they read. */
export class FileKinds {
  readonly programs: KindOfFormat<InstalledProgram>[] = [ATTACHED]
  readonly archives: KindOfFormat<InstalledArchive>[] = []
  readonly files: KindOfFormat<InstalledFile>[] = []

  constructor(formats: readonly Format[]) {
    for (const { name: format, installed = [] } of formats)
      for (const kind of installed)
        if ('scan' in kind) this.programs.push({ format, kind })
        else if ('archive' in kind) this.archives.push({ format, kind })
        else this.files.push({ format, kind })
  }

  /** `around`: the place of the archive that has the file. */
  fileAt(path: string, around: string): KindOfFormat<InstalledFile> | undefined {
    return this.files.find(({ kind }) => kind.path.test(path) && kind.within?.test(around) !== false)
  }

  /** The readers that need all bytes of a file that is no archive. */
  scannersOf(path: string, size: number, sample: Buffer): readonly KindOfFormat<InstalledProgram>[] {
    if (isProgram(sample)) return this.programs
    if (isAr(sample)) return [AR_MEMBERS]
    if (beginsLikeEmptyTar(path, sample)) return isTestData(path) ? [] : [ONLY_ZEROS]
    return isScript(sample) && size > sample.length && !isData(path) && !LEFT_ALONE.test(path) ? [ATTACHED] : []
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
    const mayHoldFiles = sample.length >= SMALLEST_ARCHIVE && !beginsLikeEmptyTar(path, sample) && !isProgram(sample)
    return containerIn(sample) ?? (mayHoldFiles && ARCHIVE_NAME.test(path) ? 'foreign' : undefined)
  }
}

/** The sample reaches the marks of all archives, and for a script the archive that may follow it. */
export function sampleBytes(beginning: Buffer): number {
  return isScript(beginning) ? 32 * 1024 : EXT_MARK_AT + 2
}

export function isProgram(sample: Buffer): boolean {
  return sample.length >= 4 && PROGRAM.test(sample.toString('hex', 0, 8))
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
  if (ZIP.test(hex) || (isScript(sample) && sample.includes('PK\x03\x04', 0, 'latin1'))) return 'zip'
  if (isScript(sample) && hasPayload(sample)) return 'foreign'
  // Static libraries are ar archives, too.
  if (hex.startsWith('edabeedb') || sample.toString('latin1', 0, 21) === '!<arch>\ndebian-binary') return 'members'
  if (/^425a683\d314159265359/.test(hex)) return 'bz2'
  return packingOf(sample) ?? (isForeign(sample) ? 'foreign' : undefined)
}

function beginsLikeEmptyTar(path: string, sample: Buffer): boolean {
  return path.slice(-4).toLowerCase() === '.tar' && isZero(sample)
}

/** An empty tar archive has nothing but zeros. */
function zerosScanner(): ProgramScanner {
  let isEmpty = true
  return {
    write(chunk) {
      isEmpty &&= isZero(chunk)
    },
    end(report) {
      if (!isEmpty) report('is damaged: it begins with zeros')
      return []
    },
  }
}

function isForeign(sample: Buffer): boolean {
  if (
    FOREIGN_MARKS.some(({ at, mark }) => sample[at] === mark[0] && sample.subarray(at, at + mark.length).equals(mark))
  )
    return true
  if (sample[EXT_MARK_AT] === 0x53 && sample[EXT_MARK_AT + 1] === 0xef) return isZero(sample.subarray(0, 1024))
  // UPX compresses a whole program, and with it the list of its modules.
  return isProgram(sample) && sample.includes('UPX!')
}
