/**
 * The manifest of an export, after its signature was verified. It may be larger than memory, and somebody may change the file later. So only
 * the digests of its blocks are kept, and each block is compared when it is read again.
 */
import { createHash, type Hash } from 'node:crypto'
import { collect } from '../../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { sha256 } from '../../../../protocol/runtime/sha256.js'
import {
  type ExportHead,
  type ExportLine,
  lineShape,
  MANIFEST_NAME,
} from '../../../../protocol/stores/export/manifest.js'
import {
  type ReadLine,
  readManifest,
  requireSignedBy,
  summarize,
} from '../../../../protocol/stores/export/read-manifest.js'
import type { Tree } from '../folder/tree.js'

type RepositoryLine = Extract<ExportLine, { repository: string }>

/** Whole lines of one repository. */
interface ManifestBlock {
  repository: string
  start: number
  end: number
  hash: Hash
}

const BLOCK_BYTES = 4 * 1024 * 1024

export class SignedManifest {
  readonly head: ExportHead
  readonly signature: string
  /** The number of versions that an increment removes, by repository. */
  readonly removals: ReadonlyMap<string, number>
  readonly #tree: Tree
  readonly #blocks: readonly ManifestBlock[]

  private constructor(
    tree: Tree,
    blocks: ManifestBlock[],
    about: Pick<SignedManifest, 'head' | 'signature' | 'removals'>,
  ) {
    this.#tree = tree
    this.#blocks = blocks
    this.head = about.head
    this.signature = about.signature
    this.removals = about.removals
  }

  /** Throws `corrupt`, and `invalid` without a trusted key. */
  static async read(tree: Tree, trusted: string | undefined): Promise<SignedManifest> {
    if (!(await tree.file(MANIFEST_NAME)))
      throw new RegistryError('invalid', 'The export was interrupted; repeat `cairn export` to complete it')
    if (trusted === undefined)
      throw new RegistryError(
        'invalid',
        'Name the key that has signed this export with the option trust=KEY. `cairn export` printed it, and GET /api/v1/log of that registry has it',
      )
    const blocks: ManifestBlock[] = []
    const removals = new Map<string, number>()
    async function* noting(lines: AsyncIterable<ReadLine>): AsyncGenerator<ReadLine, void, undefined> {
      let at = 0
      for await (const read of lines) {
        const { line, bytes } = read
        if ('repository' in line) append(blocks, line.repository, at, bytes)
        if (line.kind === 'removed') removals.set(line.repository, (removals.get(line.repository) ?? 0) + 1)
        at += bytes.length
        yield read
      }
    }
    const summary = await summarize(noting(readManifest(tree.read(MANIFEST_NAME))))
    requireSignedBy(trusted, summary)
    return new SignedManifest(tree, blocks, { head: summary.head, signature: summary.signature.signature, removals })
  }

  async *linesOf(repository: string): AsyncGenerator<RepositoryLine, void, undefined> {
    for (const block of this.#blocks) {
      if (block.repository !== repository) continue
      const bytes = await collect(this.#tree.read(MANIFEST_NAME, block))
      if (sha256(bytes) !== block.hash.copy().digest('hex'))
        throw new RegistryError('corrupt', "The export's manifest was changed while it was read")
      for (const text of bytes.toString('utf8').split('\n').slice(0, -1)) {
        const line = lineShape.parse(JSON.parse(text))
        if ('repository' in line) yield line
      }
    }
  }
}

function append(blocks: ManifestBlock[], repository: string, start: number, bytes: Buffer): void {
  const last = blocks.at(-1)
  const fits = last?.repository === repository && last.end - last.start < BLOCK_BYTES
  const block = fits ? last : { repository, start, end: start, hash: createHash('sha256') }
  if (!fits) blocks.push(block)
  block.hash.update(bytes)
  block.end += bytes.length
}
