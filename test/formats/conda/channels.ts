/** A fleet in memory with the channels `own`, `far` (a mirror of a scripted upstream) and `all`, which has both. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import {
  NO_RULES,
  type RepositoryRecord,
  type RepositoryRules,
} from '../../../protocol/contract/records/repositories.js'
import { type BuiltConda, type CondaTables, filesOf, listedIn, repodataOf } from '../../support/conda-package.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

export interface TestChannels {
  fleet: MemoryFleet
  upstream: ScriptedUpstream
  /** A client of one channel at the node. Default: one with all rights. */
  at(key: string, authorization?: string): Send
  publish(...packages: BuiltConda[]): Promise<void>
  /** Makes these packages the upstream's, without validators, and lets the mirror's copy expire. */
  offer(packages: BuiltConda[], more?: object): void
  setRules(key: string, rules: Partial<RepositoryRules>): Promise<RepositoryRecord>
  tables(key: string, subdir?: string): Promise<CondaTables>
  files(key: string, subdir?: string): Promise<string[]>
}

export async function openChannels(t: TestContext): Promise<TestChannels> {
  const [fleet, upstream] = [await MemoryFleet.open(), await scriptedUpstream()]
  t.after(() => Promise.all([fleet.close(), upstream.close()]))
  await fleet.repository('own', 'conda', { public: false })
  await fleet.repository('far', 'conda', { type: 'remote', upstream: upstream.url })
  await fleet.repository('all', 'conda', { type: 'virtual', members: ['own', 'far'] })
  const ann = `Bearer ${await fleet.token('ann')}`
  const at: TestChannels['at'] =
    (key, authorization = ann) =>
    (path, options) =>
      fleet.client('node', authorization)(`/repository/${key}${path}`, options)
  const tables: TestChannels['tables'] = (key, subdir = 'noarch') => listedIn(at(key), subdir)
  return {
    fleet,
    upstream,
    at,
    tables,
    files: async (key, subdir) => filesOf(await tables(key, subdir)),
    async publish(...packages) {
      for (const { path, bytes: body } of packages) {
        const reply = await at('own')(`/${path}`, { method: 'PUT', body })
        assert.equal(reply.status, 201, await reply.text())
      }
    },
    offer(packages, more) {
      for (const subdir of ['noarch', 'linux-64'])
        upstream.answer(
          `/${subdir}/repodata.json`,
          bytes(
            repodataOf(
              packages.filter(({ path }) => path.startsWith(subdir)),
              more,
            ),
          ),
        )
      for (const one of packages) upstream.answer(`/${one.path}`, bytes(one.bytes))
      fleet.nowMs += 61_000
    },
    setRules: (key, rules) =>
      fleet.repository(key, 'conda', { ...fleet.ledger.state.repository(key), rules: { ...NO_RULES, ...rules } }),
  }
}
