/**
 * Runs the script of every format in all cells of {hosted, virtual, remote, virtual over a remote} × {primary, node, node cut off}, in
 * memory. The upstream of a remote repository is the hosted one, over HTTP.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type Listening, serve } from '../../protocol/http/engine/server.js'
import { MemoryFleet, PASSWORD } from '../support/memory-fleet.js'
import { ORIGIN } from '../support/request.js'
import type { Place, Script, Step } from './script.js'
import { scripts } from './scripts.js'

const SIDES = ['primary', 'node'] as const
const READ_FROM = { local: 'hosted', virtual: 'all', remote: 'far', 'virtual over a remote': 'everything' }
type Type = keyof typeof READ_FROM

for (const script of scripts) {
  for (const type of ['local', 'virtual', 'remote', 'virtual over a remote'] as const) {
    const isRemote = type.endsWith('remote')
    if (isRemote && script.upstream === undefined) continue
    for (const side of SIDES) {
      describe(`${script.format}, ${type}, ${side}`, () => {
        let fleet: MemoryFleet
        let upstream: Listening | undefined
        let place: Place
        before(async () => {
          fleet = await MemoryFleet.open()
          upstream = isRemote ? await front(fleet) : undefined
          place = await placeIn(fleet, script, type, { side, upstream })
        })
        after(async () => {
          await upstream?.close({ graceMs: 0 })
          await fleet.close()
        })
        const run = (kind: string, steps: Step[]): void => {
          for (const step of steps) it(`${kind}: ${step.name}`, () => step.run(place))
        }
        const reads = script.reads.filter(({ hosted }) => !(isRemote && hosted))
        run('write', script.writes)
        const setLink = (state: 'cut' | 'restored') =>
          it(`the link to the primary is ${state}`, () => {
            fleet.cutOff = state === 'cut'
          })
        // A node holds only those files of a remote repository that clients have requested from it before.
        if (side === 'primary' || isRemote) run('read', reads)
        if (side === 'node') {
          setLink('cut')
          run('read while cut off', reads)
        }
        if (side === 'node' && !isRemote) {
          run('refuse', script.refusals)
          setLink('restored')
          run('read', reads)
        }
        it('no request failed for an internal reason', () =>
          assert.deepEqual(
            fleet.failures.filter((error) => !isCutOff(error)),
            [],
          ))
      })
    }
  }
}

/** Serves the primary as an upstream of its own remote repositories. */
function front(fleet: MemoryFleet): Promise<Listening> {
  return serve({ host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }, async (request) => {
    const reply = await fleet.primary.handle(request)
    return reply ?? { status: 404, headers: {} }
  })
}

async function placeIn(
  fleet: MemoryFleet,
  { format, upstream: below }: Script,
  type: Type,
  { side, upstream }: { side: 'primary' | 'node'; upstream: Listening | undefined },
): Promise<Place> {
  await fleet.repository('hosted', format)
  await fleet.repository('other', format)
  await fleet.repository('all', format, { type: 'virtual', members: ['other', 'hosted'] })
  if (upstream) {
    await fleet.repository('far', format, { type: 'remote', upstream: `${upstream.url}/repository/hosted${below}` })
    await fleet.repository('everything', format, { type: 'virtual', members: ['far', 'other'] })
  }
  return {
    writeTo: `${ORIGIN}/repository/hosted`,
    readFrom: `${ORIGIN}/repository/${READ_FROM[type]}`,
    send: fleet.client(side),
    authorization: `Bearer ${await fleet.token('ann')}`,
    user: { name: 'ann', password: PASSWORD },
  }
}

function isCutOff(error: unknown): boolean {
  return error instanceof Error && error.message.includes('cannot be reached')
}
