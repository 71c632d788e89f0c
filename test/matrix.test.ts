/**
 * Runs the script of every format with a real primary, Postgres and a real node: writes through the node, and reads there through a virtual
 * repository and through one over a remote repository, whose upstream is the local one; then again while the node is cut off.
 * `formats/matrix.test.ts` runs the scripts in every kind of repository and at the primary, in memory.
 */
import { after, before, describe, it } from 'node:test'
import type { Place, Script } from './formats/script.js'
import { scripts } from './formats/scripts.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from './support/fleet.js'

describe('the format matrix', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const script of scripts) await makeRepositories(fleet, script)
    await fleet.settled()
  })
  after(() => fleet.close())

  const steps = (kind: keyof Pick<Script, 'writes' | 'reads' | 'refusals'>, from: string) => {
    for (const script of scripts)
      for (const step of script[kind]) {
        const isRemote = from === 'remote'
        if (isRemote && (step.hosted || script.upstream === undefined)) continue
        it(`${script.format}, ${from}: ${step.name}`, () => step.run(placeOf(script, from)))
      }
  }
  const placeOf = ({ format }: Script, from: string): Place => {
    const base = `${fleet.nodeUrls[0]}/repository/${format}-own`
    return {
      writeTo: base,
      readFrom: `${base}-${from}`,
      send: (url, init = {}) => fetch(url, init as RequestInit),
      authorization: fleet.admin,
      user: { name: 'admin', password: ADMIN_PASSWORD },
    }
  }

  steps('writes', 'virtual')
  steps('reads', 'virtual')
  steps('reads', 'remote')
  describe('cut off', () => {
    before(async () => {
      await fleet.settled()
      await fleet.stopPrimary()
    })
    steps('reads', 'virtual')
    steps('reads', 'remote')
    steps('refusals', 'virtual')
  })
})

async function makeRepositories({ api, primaryUrl }: TestFleet, { format, upstream }: Script): Promise<void> {
  const make = (key: string, more: object) =>
    api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
  const key = `${format}-own`
  await make(key, { repo_type: 'local' })
  await make(`${key}-empty`, { repo_type: 'local' })
  await make(`${key}-virtual`, { repo_type: 'virtual', members: [`${key}-empty`, key] })
  if (upstream === undefined) return
  await make(`${key}-far`, { repo_type: 'remote', upstream_url: `${primaryUrl}/repository/${key}${upstream}` })
  await make(`${key}-remote`, { repo_type: 'virtual', members: [`${key}-far`, `${key}-empty`] })
}
