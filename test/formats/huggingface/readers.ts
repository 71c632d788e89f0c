/** The readers of Hugging Face, with valid inputs for the fuzzer. */

import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { AT, formatOf, listing, readFacts, SUM, sourceWith } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes } from '../../fuzz/target.js'
import { treeOf } from '../../support/hub.js'

const MODEL = JSON.stringify({ id: 'a/leaf', sha: SUM.slice(24), lastModified: AT, cardData: { license: ['mit'] } })

async function readModel(info: Buffer, tree: Buffer): Promise<void> {
  const source = {
    ...sourceWith(),
    repository: { key: 'far' },
    isRecorded: async () => false,
    pages: () => singleChunk(tree),
  }
  const found = await formatOf('huggingface').upstream?.lookup?.parse(
    { name: 'a/leaf', reference: 'main' },
    info,
    source,
  )
  readFacts('huggingface', 'a/leaf', { version: '', publishedAt: AT, files: [], meta: found?.meta ?? '' })
}

export function readers(): FuzzTarget[] {
  const tree = JSON.stringify(treeOf({ 'README.md': 'a', 'a/w.bin': Buffer.from('w') }))
  return [
    listing('huggingface', 'a/leaf', [{ branches: [{ name: 'main', targetCommit: SUM.slice(24) }], tags: [] }]),
    ofBytes('huggingface revisions', (input) => readModel(input, Buffer.from(tree)), MODEL),
    ofBytes('huggingface trees', (input) => readModel(Buffer.from(MODEL), input), tree),
  ]
}
