/**
 * What every build tool must do with Cairn's cache, as one story in an office with two nodes: the main branch's job builds at the first, and
 * a person and a pull request's job build at the second. Then the cache is away in several ways, and no build may fail.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { missing } from '../client.js'
import { itWorksWithBothCommands } from './connecting.js'
import { buildWith, type CachingTool, inShell, PARTS, type ToolBuild, type ToolOutcome } from './machines.js'
import { type CacheOffice, cacheOffice } from './office.js'

export interface ToolStory {
  /** Builds as the person at the second node, unless `build` says otherwise. */
  build(build?: Partial<ToolBuild>): Promise<ToolOutcome>
  office(): CacheOffice
}

const ALL = PARTS.length

/** `more` declares the tool's own tests. They run after the main branch's job. */
export function describeBuildTool(title: string, tool: CachingTool, more?: (story: ToolStory) => void): void {
  const skip = tool.programs.map((one) => missing(one).skip).find(Boolean) ?? false
  describe(`${title} with a build cache`, { skip }, () => {
    let office: CacheOffice
    let first: ToolOutcome
    const build = (changed: Partial<ToolBuild> = {}) =>
      buildWith(tool, office.fleet.dir, { url: office.urls.second, token: office.tokens.person, ...changed })
    const assertQuiet = ({ hits, output }: ToolOutcome, expected: number) => {
      assert.equal(hits, expected, output)
      assert.doesNotMatch(output, tool.complaint)
    }
    const assertBuilt = async (outcome: ToolOutcome) => {
      assert.equal(outcome.hits, 0, outcome.output)
      assert.deepEqual(await outcome.outputs(), await first.outputs())
    }

    before(async () => {
      office = await cacheOffice()
      first = await build({ url: office.urls.first, token: office.tokens.main })
    })
    after(async () => {
      try {
        if (tool.stop) await inShell(tool, office.fleet.dir, tool.stop)
      } finally {
        await office.close()
      }
    })

    it("a person at another node gets everything that the main branch's job has built", async () => {
      assertQuiet(first, 0)
      const second = await build()
      assertQuiet(second, ALL)
      assert.deepEqual(await second.outputs(), await first.outputs())
      const metrics = await (await fetch(`${office.urls.second}/metrics`)).text()
      const savedSeconds = Number(/^cairn_build_cache_saved_seconds_total\S* (\S+)$/m.exec(metrics)?.[1])
      assert.equal(savedSeconds > 0, tool.tellsTime === true, `${savedSeconds} s were saved`)
    })

    it("a person's change is built without a warning, the rest are still hits, and nothing is stored", async () => {
      assertQuiet(await build({ text: 'person' }), ALL - 1)
      assertQuiet(await build({ text: 'person' }), ALL - 1)
    })

    it("a pull request's job gets the main branch's entries and its own, and the main branch does not get those", async () => {
      const changed = await build({ text: 'change', token: office.tokens.change })
      assertQuiet(changed, ALL - 1)
      const again = await build({ text: 'change', token: office.tokens.change, url: office.urls.first })
      assertQuiet(again, ALL)
      assert.deepEqual(await again.outputs(), await changed.outputs())
      assertQuiet(await build({ text: 'change', token: office.tokens.main }), ALL - 1)
    })

    more?.({ build, office: () => office })

    itWorksWithBothCommands(tool, () => office.fleet.dir)

    for (const [node, what] of [
      ['full', 'has no room'],
      ['off', 'has switched its cache off'],
    ] as const)
      it(`the build succeeds without a warning at a node that ${what}`, async () => {
        const outcome = await build({ url: office.urls[node], token: office.tokens.main })
        assertQuiet(outcome, 0)
        await assertBuilt(outcome)
      })

    it('the build succeeds with an expired token', async () =>
      assertBuilt(await build({ token: await office.expiredToken() })))

    it('the build succeeds when the cache has been deleted', async () => {
      await office.fleet.startPrimary()
      await office.fleet.api('DELETE', '/api/v1/caches/app')
      await office.fleet.settled()
      await assertBuilt(await build({ token: office.tokens.main }))
    })

    it('the build succeeds when its node has stopped', async () => {
      await office.fleet.stopNode(1)
      await assertBuilt(await build({ token: office.tokens.main }))
    })
  })
}
