/** A file that a client got from a draft while the line was breaking. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import type { LinkReply } from '../../../node/link/link.js'
import { UnrecordedFiles } from '../../../node/origin/unrecorded-files.js'

it('a node asks for an unrecorded file, also after a restart, until the primary has answered', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-unrecorded-'))
  t.after(() => rm(dir, { recursive: true }))
  const [asked, statuses] = [[] as string[], [503, 204]]
  const request = async (_: string, path: string) => {
    asked.push(path)
    return { status: statuses.shift(), body: { dump: async () => undefined } } as LinkReply
  }
  await new UnrecordedFiles(dir, { reachable: false, request }).add({ scope: 'scope', path: 'a.pom' })
  for (let start = 0; start < 3; start++) {
    const files = new UnrecordedFiles(dir, { reachable: true, request })
    await files.load()
    await files.record()
  }
  assert.deepEqual(asked, Array(2).fill('/fleet/v1/arriving?scope=scope&path=a.pom&holds=1'))
})
