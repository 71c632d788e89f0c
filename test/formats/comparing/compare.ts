/** Declares the tests of a comparison: one for each step, and one that the manual lists exactly the differences that remain. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../../deploy/root.js'
import { missing } from '../../clients/client.js'
import { type TestFleet, testFleet } from '../../support/fleet.js'
import type { ComparedUpstream, Comparison, ExplainedDifference } from './comparison.js'
import { differencesBetween } from './differences.js'
import { MachineOfComparison } from './machine.js'
import type { Observation } from './observation.js'

const MOST_SHOWN = 60
const HEADING = '\n## Differences from the upstream\n'

export function compare<Upstream extends ComparedUpstream>(comparison: Comparison<Upstream>): void {
  const { title, clients, steps, differences = [] } = comparison
  const skip = comparison.skip || (clients.map((client) => missing(client).skip).find(Boolean) ?? false)

  describe(`through a mirror as at the upstream: ${title}`, { skip }, () => {
    let folder: string
    let upstream: Upstream
    let fleet: TestFleet
    let machines: MachineOfComparison[] = []
    const seen = new Set<ExplainedDifference>()

    before(async () => {
      folder = await mkdtemp(join(tmpdir(), 'cairn-compared-'))
      upstream = await comparison.upstream(await mkdtemp(join(folder, 'upstream-')))
      const upstreamAllow = [new URL(upstream.url).hostname, ...(upstream.hosts ?? [])]
      fleet = await testFleet({ nodes: 1, primary: { upstreamAllow } })
      await createMirrors(fleet, comparison, upstream)
      machines = [
        new MachineOfComparison(folder, 'the upstream', upstream.url, true),
        new MachineOfComparison(folder, 'a remote repository', `${fleet.primaryUrl}/repository/mirror/`),
        new MachineOfComparison(folder, 'a virtual repository at a node', `${fleet.nodeUrls[0]}/repository/all/`),
      ]
    })
    after(async () => {
      for (const machine of machines) await machine.remove()
      await fleet?.close()
      await upstream?.close?.()
      await rm(folder, { recursive: true, force: true })
    })

    for (const step of steps)
      it(step.title, async () => {
        await step.change?.(upstream)
        const [direct = assert.fail(), ...mirrored] = machines
        const expected = await direct.take(step, upstream)
        assert.ok(expected.runs.length > 0, 'The step has run no client')
        const reports: string[] = []
        for (const machine of mirrored) {
          const observed = await machine.take(step, upstream)
          const unexplained = differencesBetween(expected, observed).filter((line) => {
            const explained = differences.filter(
              ({ matches, isOnlyVirtual }) => matches.test(line) && (!isOnlyVirtual || machine === mirrored.at(-1)),
            )
            for (const difference of explained) seen.add(difference)
            return explained.length === 0
          })
          if (unexplained.length > 0) reports.push(report(machine.name, unexplained, observed))
        }
        assert.ok(reports.length === 0, reports.join('\n\n'))
      })

    for (const difference of differences)
      it(`the manual lists a difference that is still there: ${difference.says}`, async () => {
        assert.ok(seen.has(difference), `No difference matches ${difference.matches}. Remove it, also from the manual.`)
        const listed = await differencesOn(difference.page)
        assert.ok(listed.includes(difference.says), `${difference.page} lacks these words under "${HEADING.trim()}"`)
      })
  })
}

/** The two remote repositories are separate, so that each is cold for its client. */
async function createMirrors<Upstream extends ComparedUpstream>(
  fleet: TestFleet,
  { format, steps, remote, virtual }: Comparison<Upstream>,
  upstream: Upstream,
): Promise<void> {
  const create = (fields: object) => fleet.api('POST', '/api/v1/repositories', { format, is_public: true, ...fields })
  const ttl = steps.some(({ change }) => change) ? { metadata_ttl_seconds: 0 } : {}
  for (const key of ['mirror', 'member'])
    await create({ key, repo_type: 'remote', upstream_url: upstream.url, ...ttl, ...remote?.(upstream) })
  await create({ key: 'own', repo_type: 'local' })
  await create({ key: 'all', repo_type: 'virtual', members: ['own', 'member'], ...virtual })
  await fleet.settled()
}

function report(way: string, lines: string[], { runs }: Observation): string {
  const failed = runs
    .filter(({ code }) => code !== 0)
    .map(({ command, output }) => `$ ${command}\n${output.slice(-3000)}`)
  const shown = lines.slice(0, MOST_SHOWN).map((line) => `  ${line.slice(0, 400)}`)
  return [`Through ${way}, ${lines.length} differences are not explained:`, ...shown, ...failed].join('\n')
}

async function differencesOn(page: string): Promise<string> {
  const text = await readFile(join(packageRoot(), 'admin', 'manual', 'clients', page), 'utf8')
  const [, section = ''] = text.split(HEADING)
  return (section.split('\n## ')[0] ?? '').replace(/\s+/g, ' ')
}
