import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { it } from 'node:test'
import { NeededPaths } from '../../../primary/backups/needed-paths.js'
import { blobPath, rowsPath } from '../../../primary/backups/vault.js'
import type { Digest } from '../../../protocol/contract/records/files.js'

const [KEY, OTHER_KEY] = ['0123456789abcdef', 'fedcba9876543210']

it('the paths that backups need are all found after the table has grown, and not under another key or kind', () => {
  const digests = Array.from({ length: 20_000 }, (_, i) => hash('sha256', String(i)) as Digest)
  const even = digests.filter((_, i) => i % 2 === 0)
  const needed = new NeededPaths()
  for (const digest of [...even, ...even]) needed.add(blobPath(KEY, digest))
  const found = (pathOf: (digest: Digest) => string) => digests.filter((digest) => needed.has(pathOf(digest)))
  assert.deepEqual(
    found((digest) => blobPath(KEY, digest)),
    even,
  )
  assert.deepEqual([found((digest) => blobPath(OTHER_KEY, digest)), found((digest) => rowsPath(KEY, digest))], [[], []])
})
