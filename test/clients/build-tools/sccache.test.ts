/** The real sccache compiles C and Rust with the lines of admin/manual/build-caches/sccache.md. */
import assert from 'node:assert/strict'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { freePort } from '../../support/ports.js'
import { installed, missing, program } from '../client.js'
import { type CachingTool, PARTS, projectInC } from './machines.js'
import { describeBuildTool } from './story.js'

const CRATE = {
  'Cargo.toml': '[package]\nname = "part"\nversion = "1.0.0"\nedition = "2021"\n',
  'src/lib.rs': 'pub fn one() -> u8 { 1 }\n',
}

const sccache: CachingTool = {
  page: 'sccache',
  programs: [installed('sccache', '../sccache/bin/sccache'), program('make'), program('cc')],
  project: projectInC,
  outputs: PARTS.map((part) => `${part}.o`),
  hits: (output) => Number(/^Cache hits +(\d+)/m.exec(output)?.[1] ?? 0),
  complaint: /sccache: (error|warning)|^Cache (read )?errors +[1-9]/m,
  // The page's lines stop the server. After a build that has failed, it ends by itself.
  prepare: async () => ({ SCCACHE_SERVER_PORT: String(await freePort()), SCCACHE_IDLE_TIMEOUT: '120' }),
}

describeBuildTool('sccache', sccache, ({ build, office }) => {
  it('a Rust crate is a hit in a checkout with the same path', missing(program('cargo')), async () => {
    const { fleet, urls, tokens } = office()
    const cwd = join(fleet.dir, 'crate')
    const library = () => readFile(join(cwd, 'target/release/libpart.rlib'))
    const crate = { cwd, files: CRATE, variables: { CARGO_NET_OFFLINE: 'true', CARGO_HOME: join(fleet.dir, 'cargo') } }
    assert.equal((await build({ ...crate, url: urls.first, token: tokens.main })).hits, 0)
    const built = await library()
    await rm(cwd, { recursive: true })
    const { hits, output } = await build(crate)
    assert.equal(hits, 1, output)
    assert.deepEqual(await library(), built)
  })
})
