/** Files that a forge's archive lacks, and that a module would miss without any error. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { readModuleArchive } from '../../../formats/terraform/module-archive.js'
import { inMemory } from '../../support/builds.js'
import { type Entry, tgz } from '../../support/tar-writer.js'

const POLICIES = 'resource "a" "b" { for_each = fileset(path.module, "policies/**/*.json") }'

function archiveOf(ignored: string, main: string, ...more: Entry[]) {
  const rules = { name: 'top/.gitattributes', content: `${ignored} export-ignore` }
  const packed = tgz([rules, { name: 'top/main.tf', content: main }, ...more])
  return readModuleArchive(inMemory(packed), 'tar.gz', new AbortController().signal)
}

it("a forge's archive differs from a clone if the module would quietly miss its documentation or examples", async () => {
  for (const archive of [
    await archiveOf('policies/docs', POLICIES),
    await archiveOf('*.md', 'for_each = fileset(path.module, "runbooks/*")'),
    await archiveOf('license*', ''),
    await archiveOf('examples', '', { name: 'top/values.yaml', type: '2', target: 'examples/values.yaml' }),
  ])
    assert.match(archive.whyUnlikeClone ?? '', /\.gitattributes/)
})

it("a forge's archive may lack what the module does not reach for", async () => {
  for (const ignored of ['.github', '/examples', '/README.md', '/LICENSE*'])
    assert.equal((await archiveOf(ignored, POLICIES)).whyUnlikeClone, undefined, ignored)
  const { isReached } = await archiveOf('.github', POLICIES)
  assert.deepEqual(['policies/docs/a.json', 'docs/a.json'].map(isReached), [true, false])
})
