/** Lock files, and what a format must find in them. Each valid one is also read in other encodings, and is a seed for the fuzzer. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../../deploy/root.js'
import type { LockedVersion } from '../../../protocol/format/lock-file.js'

export interface LockFileCases {
  /** Each entry of the format's `lock.files` needs a sample whose name it matches. */
  samples: LockFileSample[]
  /** Texts that are refused as `invalid`, each with the name of its file. At least one is required. */
  refused: [name: string, text: string][]
}

export interface LockFileSample {
  /** The name of the file, which chooses the reader. */
  name: string
  text: string
  /** What is special about it, for the test's title. */
  what?: string
  /** The value of `--platform`, such as `linux/amd64`. */
  platform?: string
  /**
   * The locked versions in any order. Each is the package and the version, then for each file its name, if it has one, and its hashes, which
   * are cut after six characters: `acme/leaf 1.0.0 sha256:49f1f1`.
   */
  found: string[]
  /** The entries that come from no registry, as the reader reports them. Default: none. */
  elsewhere?: string[]
  /** The packages of the entries that cannot be checked, such as those without a version. Default: none. */
  unchecked?: string[]
}

/** A file in test/formats/FORMAT/locks/. These are written by the real tools, then shortened, and have no hosts of real registries. */
export function writtenByTool(format: string, name: string): Pick<LockFileSample, 'name' | 'text'> {
  return { name, text: readFileSync(lockFilePath(format, name), 'utf8') }
}

export function lockFilePath(format: string, name: string): string {
  return join(packageRoot(), 'test', 'formats', format, 'locks', name)
}

/** A version in the notation of `found`. */
export function inShort({ package: name, version, files }: LockedVersion): string {
  const sums = files.map(({ name: file, sums: all }) =>
    [file, ...all.map((sum) => sum.slice(0, sum.indexOf(':') + 7))].filter(Boolean).join(' '),
  )
  return [name, version, ...sums.filter((sum) => sum !== '')].join(' ')
}

/** The same text as editors and shells may save it: in other encodings, and with other line ends. */
export function savedOtherwise(text: string): (string | Buffer)[] {
  const windows = Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
  return [windows, Buffer.from(windows).swap16(), `\ufeff${text}`, text.replaceAll('\n', '\r')]
}
