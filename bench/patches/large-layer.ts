/**
 * Generates builds of a gzip layer of any size. Its files are slices of Node's own program, so they compress like machine code, and each
 * has its byte values permuted, so that no two are alike. One file in fifty differs between builds.
 */
import { createHash } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { tarHeader } from '../load/tar.js'
import { filledOnce } from '../rig/inputs.js'

const FILE_BYTES = 1_048_576
const CHANGED_EVERY = 50
const END_OF_ARCHIVE = 1024

/** Returns the path of a layer that has at least this many bytes after compression. */
export async function largeLayer(inputs: string, bytes: number, build: number): Promise<string> {
  const folder = await filledOnce(join(inputs, 'large', `${bytes}-${build}`), async (empty) => {
    const program = await readFile(process.execPath)
    const output = createWriteStream(join(empty, 'layer.tgz'))
    function* archive(): Generator<Uint8Array> {
      for (let at = 0; output.bytesWritten < bytes; at++) {
        const start = (at * FILE_BYTES) % (program.length - FILE_BYTES)
        const name = `lib/${at}.so.${(at + 1) % CHANGED_EVERY === 0 ? build : 0}`
        yield tarHeader(name, FILE_BYTES)
        yield permuted(program.subarray(start, start + FILE_BYTES), name)
      }
      yield Buffer.alloc(END_OF_ARCHIVE)
    }
    await pipeline(archive(), createGzip({ level: 1, chunkSize: FILE_BYTES }), output)
  })
  return join(folder, 'layer.tgz')
}

function permuted(bytes: Uint8Array, seed: string): Uint8Array {
  const [factor = 0, offset = 0] = createHash('sha256').update(seed).digest()
  const result = new Uint8Array(bytes.length)
  for (let at = 0; at < bytes.length; at++) result[at] = (bytes[at] ?? 0) * (factor | 1) + offset
  return result
}
