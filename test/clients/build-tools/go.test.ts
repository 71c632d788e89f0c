/** The real go command builds with the lines of admin/manual/build-caches/go.md. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { writeFiles } from '../../deploy/connect/laptop.js'
import { type CacheFleet, cacheFleet } from '../../support/build-cache.js'
import { until } from '../../support/fleet.js'
import { missing, program } from '../client.js'
import { CAIRN, itWorksWithBothCommands } from './connecting.js'
import { type CachingTool, inShell, ofParts, PARTS, pasted } from './machines.js'

const GO = program('go')
const MAIN = {
  'main.go': 'package main\n\nimport "example.com/app/a"\n\nfunc main() { println(a.Text) }\n',
}

/** Its packages import nothing, so they are built without the runtime. */
const go: CachingTool = {
  page: 'go',
  programs: [GO, CAIRN],
  project: (text) => ({
    'go.mod': 'module example.com/app\n\ngo 1.24\n',
    ...ofParts(text, (part, said) => ({ [`${part}/part.go`]: `package ${part}\n\nvar Text = "${said}"\n` })),
  }),
  outputs: [],
  hits: (output) => PARTS.length - (output.match(/^example\.com\/app\/\w$/gm)?.length ?? 0),
  complaint: /The build goes on/,
  prepare: async (home) => {
    await writeFiles(home, { '.config/go/telemetry/mode': 'off' })
    return { GOCACHE: join(home, 'go-build'), GOTOOLCHAIN: 'local', GOPROXY: 'off', CGO_ENABLED: '0' }
  },
}

describe('Go with a build cache', missing(GO), () => {
  let world: CacheFleet

  before(async () => {
    world = await cacheFleet({ nodes: 2, node: { site: 'office' } })
    await world.neighbours(1, 1)
  })
  after(() => world.close())

  async function build(node: number, token: string, files: Record<string, string>, more = '') {
    const { dir, nodeUrls } = world.fleet
    const cwd = await mkdtemp(join(dir, 'checkout-'))
    await writeFiles(cwd, { ...go.project('main'), ...files })
    const { lines } = await pasted('go', nodeUrls[node] ?? '')
    const output = await inShell(go, dir, lines + more, cwd, { CAIRN_TOKEN: token })
    return { output, program: () => readFile(join(cwd, 'app')) }
  }

  it("a person at another node compiles nothing of what the main branch's job has built, and gets an equal program", async () => {
    const first = await build(0, await world.job(), MAIN)
    assert.match(first.output, /^runtime$/m)
    assert.doesNotMatch(first.output, go.complaint)
    await world.fleet.settled()
    const second = await build(1, world.person, MAIN)
    // `-v` names the main package also if it is only linked.
    assert.equal(second.output.replace('example.com/app\n', ''), '')
    assert.deepEqual(await second.program(), await first.program())
  })

  it('cairn run takes a permanent machine, and refuses a cache that does not exist', async () => {
    const { fleet } = world
    const listed = async () => JSON.stringify(await fleet.api('GET', '/api/v1/addresses'))
    await until(async () => (await listed()).includes(fleet.nodeUrls[1] ?? ''))
    const key = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'ci', ephemeral: {} })) as { join_token: string }
    const job = { CAIRN_JOIN: key.join_token, CAIRN_MDNS: 'no', CAIRN_TOKEN: await world.job() }
    const run = (cache: string) =>
      inShell(go, fleet.dir, `cairn run --no-record --cache ${cache} -- echo ran || echo failed $?`, fleet.dir, job)
    const [, chosen = ''] = /at (\S+)\. /.exec(await run('app')) ?? []
    assert.ok([...fleet.nodeUrls, fleet.primaryUrl].includes(chosen))
    assert.equal(await run('typo'), 'cairn: There is no cache typo that you may see\nfailed 3\n')
  })

  it('the build succeeds with one line of warning when its node has stopped, and go clean empties the local entries', async () => {
    await world.fleet.stopNode(1)
    const again = 'go clean -cache; find $GOCACHE -name "*-cairn-*"'
    const { output } = await build(1, world.person, { 'app.go': 'package app\n' }, again)
    assert.match(
      output,
      /^cairn: The build cache at \S+ cannot be reached \(ECONNREFUSED\). The build goes on\nexample.com\/app\n$/,
    )
  })

  itWorksWithBothCommands(go, () => world.fleet.dir)
})
