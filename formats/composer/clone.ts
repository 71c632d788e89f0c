/**
 * Makes the archive of a version that an upstream offers only as a `source`. It has the files of a clone, without the folder .git, and works
 * with any server that speaks Git over HTTP. The same commit always gives the same entries.
 */

import { promisify } from 'node:util'
import { crc32, deflateRaw } from 'node:zlib'
import type { FileLocator, LocatedFile } from '../../protocol/format/upstream.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type CheckedOutFile, checkOut } from '../archive/git-checkout.js'
import { type WrittenZipEntry, writeZip } from '../archive/zip-copy.js'

const MODES = { file: 0o100644, program: 0o100755, link: 0o120777, submodule: 0o040755 }

/** `reference`: a commit, a tag or a branch. Throws `upstream`, `invalid` and `too_large`. */
export async function clonedArchive(get: FileLocator['get'], project: string, reference: string): Promise<LocatedFile> {
  const files = await checkOut(get, project, reference)
  if (files) return { url: project, content: await collect(writeZip(entriesOf(files))) }
  const sentence =
    `The upstream has this version only in Git, and ${new URL(project).host} did not send its commit. ` +
    'If that host needs a user name and a token, an administrator can add them to upstream_other_auth'
  throw new RegistryError('upstream', sentence, { code: 'forge_refused' })
}

/** Composer strips a folder that contains everything, so the archive has one of its own. Like a clone, it has empty submodules. */
async function* entriesOf(files: AsyncIterable<CheckedOutFile>): AsyncGenerator<WrittenZipEntry, void, undefined> {
  for await (const { path, kind, content } of files) {
    const packed = await promisify(deflateRaw)(content)
    yield {
      name: `package/${path}${kind === 'submodule' ? '/' : ''}`,
      mode: MODES[kind],
      entry: { isDeflated: true, crc: crc32(content), compressed: packed.length, size: content.length },
      packed: singleChunk(packed),
    }
  }
}
