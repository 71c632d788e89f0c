/** The lines of admin/manual/build-caches/tokens.md, pasted into the shells of a CI job and of a person. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { type CacheFleet, cacheFleet } from '../../support/build-cache.js'
import { type Client, missing, program } from '../client.js'
import { inShell, pasted } from './machines.js'

const PROGRAM = fileURLToPath(new URL('../../../deploy/cairn.js', import.meta.url))
const CAIRN: Client = { name: 'cairn', command: [process.execPath, PROGRAM] }

describe('the tokens of build tools', missing(program('curl')), () => {
  let cache: CacheFleet
  /** Pastes a section, and then the line that asks the cache what the token allows. */
  const allowedAfter = async (heading: string, variables: Record<string, string>) => {
    const { dir, primaryUrl } = cache.fleet
    const { lines } = await pasted('tokens', primaryUrl, heading)
    const { lines: question } = await pasted('tokens', primaryUrl, 'When there are no hits')
    const output = await inShell({ programs: [CAIRN] }, dir, lines + question, dir, variables)
    const { reads, writes } = JSON.parse(output.slice(output.indexOf('{')))
    return { reads, writes }
  }

  before(async () => {
    cache = await cacheFleet()
  })
  after(() => cache.close())

  it("the main branch's job gets a token that writes the protected space", async () => {
    const file = join(cache.fleet.dir, 'id-token')
    const job = { repository: 'acme/app', repository_owner_id: '4711', run_id: '1', sub: 'repo:acme/app' }
    const push = { event_name: 'push', ref: 'refs/heads/main' }
    await writeFile(file, await cache.issuer.sign({ aud: cache.fleet.primaryUrl, ...job, ...push }))
    const allowed = await allowedAfter('In a CI job', { ID_TOKEN_FILE: file })
    assert.deepEqual(allowed, { reads: ['protected'], writes: 'protected' })
  })

  it('a person gets a token that only reads', async () => {
    const loggedIn = { CAIRN_URL: cache.fleet.primaryUrl, CAIRN_TOKEN: cache.person }
    assert.deepEqual(await allowedAfter('On your own machine', loggedIn), { reads: ['protected'], writes: null })
  })
})
