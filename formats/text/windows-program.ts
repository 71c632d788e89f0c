/** Reads what a program or library for Windows says about itself: the product in its resources, and whether it is a .NET assembly. */
import type {
  InstalledItems,
  InstalledPackage,
  InstalledProgram,
  ProgramScanner,
} from '../../protocol/format/installed.js'

export interface WindowsProgram {
  /** The name of the file, without its ending. */
  file: string
  /** '' if the resources do not tell, as for `version`. */
  product: string
  version: string
  isAssembly: boolean
}

const HEAD_BYTES = 1024
const NAME = Buffer.from('ProductName\0', 'utf16le')
const VERSION = Buffer.from('ProductVersion\0', 'utf16le')
const VALUE_BYTES = 128
/** The place of the runtime's header among the data directories of a PE file. */
const RUNTIME_DIRECTORY = 14

/** A `deps.json` lists the packages of all programs in its folder better than they do themselves. */
export function windowsPrograms(
  packageOf: (program: WindowsProgram) => InstalledPackage | undefined,
): InstalledProgram {
  return {
    unlessListedBy: /\.deps\.json$/,
    scan: (beginning, _, path = '') => {
      if (beginning.toString('latin1', 0, 2) !== 'MZ' || !/(?<!\.resources)\.(?:dll|exe)$/i.test(path)) return undefined
      const file = path.slice(path.lastIndexOf('/') + 1, -'.dll'.length)
      return new ResourceScanner((found) => packageOf({ ...found, file }))
    },
  }
}

type Describe = (program: Omit<WindowsProgram, 'file'>) => InstalledPackage | undefined

class ResourceScanner implements ProgramScanner {
  readonly #describe: Describe
  #head = Buffer.alloc(0)
  /** The end of the bytes so far, in which a key may begin. */
  #cut = Buffer.alloc(0)
  #product = ''
  #version = ''

  constructor(describe: Describe) {
    this.#describe = describe
  }

  write(chunk: Buffer): void {
    if (this.#head.length < HEAD_BYTES)
      this.#head = Buffer.concat([this.#head, chunk.subarray(0, HEAD_BYTES - this.#head.length)])
    const bytes = Buffer.concat([this.#cut, chunk])
    this.#product = /^[ -~]+/.exec(valueIn(bytes, NAME))?.[0] ?? this.#product
    this.#version = /^\d+(?:\.\d+){1,3}(?:-[\w.-]+)?/.exec(valueIn(bytes, VERSION))?.[0] ?? this.#version
    this.#cut = Buffer.from(bytes.subarray(-VERSION.length - VALUE_BYTES))
  }

  *end(): InstalledItems {
    yield this.#describe({ product: this.#product, version: this.#version, isAssembly: isAssembly(this.#head) })
  }
}

/** The resources come last, behind the texts of the code. A value may have padding before it. */
function valueIn(bytes: Buffer, key: Buffer): string {
  const at = bytes.lastIndexOf(key)
  const text = at < 0 ? '' : bytes.toString('utf16le', at + key.length, at + key.length + VALUE_BYTES)
  return text.startsWith('\0') ? text.slice(1) : text
}

function isAssembly(head: Buffer): boolean {
  const optional = head.length < 64 ? head.length : head.readUInt32LE(60) + 24
  if (optional + 2 > head.length) return false
  const directory = optional + (head.readUInt16LE(optional) === 0x20b ? 112 : 96) + 8 * RUNTIME_DIRECTORY
  return directory + 4 <= head.length && head.readUInt32LE(directory) !== 0
}
