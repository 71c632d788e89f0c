/** A real build tool gets its settings only from `cairn run --cache` and `cairn connect --cache`, as in admin/manual/build-caches/connecting.md. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { it } from 'node:test'
import { built } from '../../../deploy/root.js'
import { writeFiles } from '../../deploy/connect/laptop.js'
import { cacheFleet } from '../../support/build-cache.js'
import type { Client } from '../client.js'
import { type CachingTool, inShell, PARTS, pasted } from './machines.js'

export const CAIRN: Client = { name: 'cairn', command: [process.execPath, built('deploy/cairn.js')] }

/** The lines that build a project and name no cache, by the tool's page. */
const BUILDS: Record<string, string> = {
  gradle: 'gradle assemble --console=plain',
  bazel: 'bazel build //...',
  ccache: "CCACHE_BASEDIR=$PWD make CC='ccache cc'; ccache --show-stats",
  sccache: "SCCACHE_BASEDIRS=$PWD make CC='sccache cc'; sccache --stop-server",
  turborepo: 'turbo run build',
  nx: 'nx run-many --targets=build',
  go: 'go build -trimpath -v ./...',
}

/** `shared`: the folder of `CachingTool.prepare`. */
export function itWorksWithBothCommands(tool: CachingTool, shared: () => string): void {
  it('cairn run fills the cache, cairn connect reads it, and a job succeeds if the server stops under it', async (t) => {
    const world = await cacheFleet()
    t.after(() => world.close())
    const { fleet } = world
    const stopper = createServer((_, response) => void fleet.stopPrimary().then(() => response.end()))
    t.after(() => stopper.close())
    await once(stopper.listen(0, '127.0.0.1'), 'listening')
    const key = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'ci', ephemeral: {} })) as { join_token: string }
    const job = { CAIRN_JOIN: key.join_token, CAIRN_MDNS: 'no', CAIRN_TOKEN: await world.job() }
    const linesOf = async (heading: string) => (await pasted('connecting', fleet.primaryUrl, heading)).lines
    const build = async (lines: string, variables: Record<string, string>, first = '') => {
      const cwd = await mkdtemp(join(fleet.dir, 'checkout-'))
      await writeFiles(cwd, { ...tool.project('main'), 'build.sh': `${first}\n${BUILDS[tool.page]}` })
      const output = await inShell({ ...tool, programs: [...tool.programs, CAIRN] }, shared(), lines, cwd, variables)
      assert.ok(!output.includes(variables.CAIRN_TOKEN ?? ''), 'The token was printed')
      return output
    }
    const run = (await linesOf('In a CI job')).replace('-- make', '--no-record -- bash -e build.sh')
    const filled = await build(run, job)
    assert.match(filled, /Uses the cache app at \S+ This job runs for the protected branch main/)
    assert.equal(tool.hits(filled), 0, filled)
    assert.doesNotMatch(filled, tool.complaint)

    const connect = `${await linesOf('On your machine')}. ~/.profile; unset CAIRN_TOKEN; bash -e build.sh`
    const read = await build(connect, { CAIRN_TOKEN: world.person })
    assert.equal(tool.hits(read), PARTS.length, read)
    assert.doesNotMatch(read, tool.complaint)

    const alone = await build(run, job, `curl -sS http://127.0.0.1:${(stopper.address() as AddressInfo).port}`)
    assert.equal(alone.match(/^cairn: The build cache at .* cannot be reached/gm)?.length, 1, alone)
    assert.equal(tool.hits(alone), 0, alone)
  })
}
