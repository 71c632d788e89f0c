/** The primary names the rules that an older node cannot enforce, and only where they are in use. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { unenforcedRules } from '../../primary/fleet/unenforced.js'
import { NO_RULES } from '../../protocol/contract/records/repositories.js'
import { CAPABILITY } from '../../protocol/contract/wire/capability.js'
import { storedPaths } from '../../protocol/registry/access/grant-paths.js'
import { grant, MemoryFleet } from '../support/memory-fleet.js'

it('older nodes are named for download sites, blocks of SNAPSHOTs, denies that extend to Ivy, and exceptions', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const rules = { ...NO_RULES, blocked: [{ name: '*', versions: '2.0-SNAPSHOT', reason: 'Broken' }] }
  await fleet.repository('jars', 'maven', { rules })
  await fleet.repository('modules', 'npm', { rules })
  await fleet.repository('site', 'generic', { type: 'remote', upstream: 'https://downloads.example/' })
  const concerned = (capability: number) =>
    unenforcedRules(capability, ['*'], fleet.ledger.state).map(({ repositories }) => repositories.join())
  assert.deepEqual([concerned(6), concerned(7), concerned(CAPABILITY)], [['site', 'jars'], ['jars'], []])
  await fleet.configure([grant('ann', 'jars', { path: 'com/acme/', effect: 'deny', actions: [], denied: ['read'] })])
  assert.deepEqual(concerned(6), ['site', 'jars', 'jars'])
  await fleet.configure([grant('ann', 'mod*', storedPaths({ path: '', except: ['app'] }, 'allow'))])
  assert.deepEqual([concerned(8), concerned(CAPABILITY)], [['modules'], []])
})
