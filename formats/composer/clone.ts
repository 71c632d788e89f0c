/**
 * Makes the archive of a version that an upstream offers only as a `source`. It has the files of a clone, without the folder .git, and works
 * with any server that speaks Git over HTTP. The same commit always gives the same entries.
 */

import { promisify } from 'node:util'
import { crc32, deflateRaw } from 'node:zlib'
import type { FileLocator, LocatedFile } from '../../protocol/format/upstream.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { malformedGitData } from '../archive/git-pack.js'
import { commitNamed, readCommit } from '../archive/git-tree.js'
import { type WrittenZipEntry, writeZip } from '../archive/zip-copy.js'
import { isWholeCommit } from './path.js'

type FetchedCommit = NonNullable<Awaited<ReturnType<typeof readCommit>>>

const MOST_BYTES = 64 * 1024 * 1024
/** Git refuses to check such paths out. */
const UNSAFE = /(?:^|[/\\])(?:\.{0,2}|\.git)(?:[/\\]|$)/i

/** `reference`: a commit, a tag or a branch. Throws `upstream`, `invalid` and `too_large`. */
export async function clonedArchive(get: FileLocator['get'], project: string, reference: string): Promise<LocatedFile> {
  const commit = isWholeCommit(reference) ? reference : await commitNamed(get, project, reference)
  const fetched = commit && (await readCommit(get, project, commit, true))
  if (fetched) return { url: project, content: await collect(writeZip(entriesOf(fetched))) }
  const sentence =
    `The upstream has this version only in Git, and ${new URL(project).host} did not send its commit. ` +
    'If that host needs a user name and a token, an administrator can add them to upstream_other_auth'
  throw new RegistryError('upstream', sentence, { code: 'forge_refused' })
}

/** Composer strips a folder that contains everything, so the archive has one of its own. Like a clone, it has empty submodules. */
async function* entriesOf({ files, read }: FetchedCommit): AsyncGenerator<WrittenZipEntry, void, undefined> {
  const budget = new Budget('The commit', { bytes: MOST_BYTES })
  for (const [path, { id, mode, isSubmodule }] of files) {
    const content = isSubmodule ? Buffer.alloc(0) : await read(id)
    if (!content || UNSAFE.test(path) || path.length > 4096) throw malformedGitData()
    budget.spend('bytes', content.length)
    const packed = await promisify(deflateRaw)(content)
    yield {
      name: `package/${path}${isSubmodule ? '/' : ''}`,
      mode: isSubmodule ? 0o040755 : mode === 0o120000 ? 0o120777 : mode & 0o100 ? 0o100755 : 0o100644,
      entry: { isDeflated: true, crc: crc32(content), compressed: packed.length, size: content.length },
      packed: singleChunk(packed),
    }
  }
}
