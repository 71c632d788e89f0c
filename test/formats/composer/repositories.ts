/** The repositories of each test: the private `own`, the mirror `far` of a stand-in, and the virtual `all` with both. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach } from 'node:test'
import type { RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { type ComposerUpstream, composerUpstream, composerZip } from '../../support/composer-package.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'

export const NAME = 'far/lib'
export const archive = (version: string, digit: string): string => `${NAME}/${version}/${digit.repeat(40)}.zip`

export let fleet: MemoryFleet
export let upstream: ComposerUpstream
export let ann: Send
export const get = (path: string) => ann(`/repository/${path}`)
export const text = async (path: string) => (await get(path)).text()
export const listed = async (document: string) =>
  (await text(`all/p2/${document}.json`)).match(/(?<="url":"[^"]*\/all\/)[^"]+\.(?:zip|tar)/g) ?? []
export const offer = (suffix: string, ...entries: object[]) => {
  upstream.serve(`/p2/${NAME}${suffix}.json`, { packages: { [NAME]: entries }, minified: 'composer/2.0' })
  fleet.nowMs += 3_600_000
}
export const entry = (version: string, digit: string, more = {}) => ({
  ...upstream.entry(NAME, version, digit),
  ...more,
})
export const remote = (rules: Partial<RepositoryRules>) =>
  fleet.repository('far', 'composer', {
    type: 'remote',
    upstream: upstream.index.url,
    metadataTtlSeconds: 0,
    rules: { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames: [], mergedNames: [], ...rules },
  })
export const publish = async (query: string, content = '', more = {}) => {
  const body = composerZip({ name: 'acme/log', ...more }, content)
  const reply = await ann(`/repository/own/?version=${query}`, { method: 'PUT', body })
  assert.equal(reply.status, 201, await reply.text())
}
export const audit = (key: string, ...names: string[]) =>
  ann(`/repository/${key}/security-advisories`, {
    method: 'POST',
    body: names.map((name, i) => `packages%5B${i}%5D=${name}`).join('&'),
  })

/** Gives each test of the suite new repositories. */
export function withRepositories(): void {
  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    upstream = await composerUpstream()
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    await fleet.repository('own', 'composer', { public: false })
    await remote({})
    await fleet.repository('all', 'composer', { type: 'virtual', members: ['far', 'own'] })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })
}
