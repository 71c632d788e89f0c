/** Some tools compile or pack an application with all its libraries into one program. Those libraries are not read, so it is a gap. */
import type { InstalledProgram } from '../../protocol/format/installed.js'
import { ChunkSearch } from '../text/chunk-search.js'

const MARKS = Object.entries({
  // The names of sections.
  'a native image of GraalVM': '\0.svm_heap\0',
  'a native program of .NET': '\0__managedcode\0',
  // The beginning of the archive's trailer.
  'a bundle of PyInstaller': 'MEI\x0c\x0b\x0a\x0b\x0e',
  // Node.js itself has this text with a zero at its end.
  'a single executable application of Node.js': 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2:1',
  // The headers of the compressed files.
  'an installer of NSIS': '\xef\xbe\xad\xdeNullsoftInst',
  'an installer of Inno Setup': 'Inno Setup Setup Data (',
}).map(([what, mark]) => ({ what, mark: Buffer.from(mark, 'latin1') }))

/** Every host of .NET has this signature. The eight bytes before it are the place of the bundle, or zero if there is none. */
const DOTNET_BUNDLE = Buffer.from('8b1202b96a612038727b930214d7a03213f5b9e6efae3318ee3b2dce24b36aae', 'hex')
/** A smaller program cannot hold a runtime or an application's libraries, and most programs of an image are smaller. */
const SMALLEST = 128 * 1024

export const bundledPrograms: InstalledProgram = {
  scan: (_, size) => {
    if (size < SMALLEST) return undefined
    const search = new ChunkSearch((bytes) => bundleIn(bytes, size))
    return {
      write: (chunk) => search.write(chunk),
      end: (report) => {
        if (search.found !== undefined) report(`is ${search.found}, whose libraries are not read`)
        return []
      },
    }
  },
}

function bundleIn(bytes: Buffer, size: number): string | undefined {
  const at = bytes.indexOf(DOTNET_BUNDLE, 8)
  const place = at < 0 ? 0 : Number(bytes.readBigUInt64LE(at - 8))
  if (place > 0 && place < size) return 'a single-file application of .NET'
  return MARKS.find(({ mark }) => bytes.includes(mark))?.what
}
