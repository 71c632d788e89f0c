/** The real ccache compiles C with the lines of admin/manual/build-caches/ccache.md. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { installed, program } from '../client.js'
import { type CachingTool, PARTS, projectInC } from './machines.js'
import { describeBuildTool } from './story.js'

const ccache: CachingTool = {
  page: 'ccache',
  programs: [installed('ccache', '../build-tools/bin/ccache'), program('make'), program('cc')],
  project: projectInC,
  outputs: PARTS.map((part) => `${part}.o`),
  hits: (output) => Number(/^Remote storage:\n +Hits: +(\d+)/m.exec(output)?.[1]),
  complaint: /Errors|Timeouts/,
}

describeBuildTool('ccache', ccache, ({ build, office }) => {
  it('two versions of a header are both direct hits, because the manifest of their source file is replaced', async () => {
    const { urls, tokens } = office()
    const withHeader = (text: string) => ({
      url: urls.first,
      files: { 'a.c': '#include "a.h"\nconst char *a = TEXT;\n', 'a.h': `#define TEXT "${text}"\n` },
      // ccache does not trust a header that has only just been written.
      variables: { CCACHE_SLOPPINESS: 'include_file_ctime,include_file_mtime' },
    })
    for (const text of ['one', 'two']) await build({ ...withHeader(text), token: tokens.main })
    for (const text of ['one', 'two']) assert.match((await build(withHeader(text))).output, /Direct: +3 /)
  })
})
