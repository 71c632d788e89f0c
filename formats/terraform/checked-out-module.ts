/** Makes the archive of a module from its commit, for Git servers that have no archives at the addresses that Cairn knows (source.ts). */

import type { FileLocator } from '../../protocol/format/upstream.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { type CheckedOutFile, checkOut } from '../archive/git-checkout.js'
import { type PackedFile, type PackedLink, packedFile, packTgz } from '../archive/pack-tgz.js'
import { quoted } from '../text/quoted.js'
import { ATTRIBUTES } from './clone.js'
import { unservable } from './mirrored-module.js'
import { lastSegment } from './name.js'
import type { ForgeProject } from './source.js'

/** The attributes with which a clone has other contents than the commit. */
const CONVERTING = /^(?:eol=crlf$|ident$|filter=|working-tree-encoding=)/

/** The archive has one folder at its top, like a forge's. undefined: the server does not send the commit. */
export async function checkedOutModule(
  get: FileLocator['get'],
  { project, reference }: ForgeProject,
): Promise<Uint8Array | undefined> {
  const files = await checkOut(get, project, reference)
  return files && collect(packTgz(entriesOf(files)))
}

async function* entriesOf(
  files: AsyncIterable<CheckedOutFile>,
): AsyncGenerator<PackedFile | PackedLink, void, undefined> {
  for await (const file of files) {
    const reason = whyUnlikeClone(file)
    if (reason !== undefined)
      throw unservable(`Its Git server sent no archive, and the commit alone is not enough: ${reason}`)
    const [path, { kind, content }] = [`module/${file.path}`, file]
    yield kind === 'link'
      ? { path, target: String(content), isHard: false }
      : { ...packedFile(path, content), isExecutable: kind === 'program' }
  }
}

function whyUnlikeClone({ path, kind, content }: CheckedOutFile): string | undefined {
  if (kind === 'submodule') return `it has the Git submodule ${quoted(path)}`
  const words = lastSegment(path) === ATTRIBUTES ? String(content).split(/\s+/) : []
  const attribute = words.find((word) => CONVERTING.test(word))
  return attribute && `its ${quoted(path)} has ${quoted(attribute)}`
}
