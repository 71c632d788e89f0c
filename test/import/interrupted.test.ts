/** Kills the primary at twelve points of an import. The result is that of an import that nobody has interrupted. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import pg from 'pg'
import { type OldRegistry, oldRegistry } from '../../bench/rig/old-registry.js'
import type { Change } from '../../protocol/contract/records/changes.js'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { TestImport } from '../support/importing.js'
import { type ProcessFleet, processFleet } from '../support/processes.js'
import { newDatabase } from '../support/shared-postgres.js'

const [PACKAGES, VERSIONS] = [10, 6]
const STEPS: Failpoint[] = ['pack-created', 'pack-written', 'pack-synced', 'before-commit', 'committed', 'before-sign']
/** The primary is killed at the nth such request to the source, counted from the start of its process. */
const REQUESTS = [
  { request: /ping/, number: 1 },
  { request: /all/, number: 2 },
  { request: /^\/p\d+$/, number: PACKAGES },
  { request: /tgz$/, number: 1 },
]
/** At the point 'served', the primary is killed as soon as it serves a further package. */
const POINTS = [...REQUESTS, 'served' as const, ...STEPS, 'served' as const]

let fleet: ProcessFleet
let old: OldRegistry
let database: pg.Client

before(async () => {
  const databaseUrl = await newDatabase()
  fleet = await processFleet({ primary: { databaseUrl, upstreamAllow: ['127.0.0.1'] } })
  old = await oldRegistry(PACKAGES, VERSIONS)
  database = new pg.Client({ connectionString: databaseUrl })
  await database.connect()
})
after(() => Promise.allSettled([database.end(), old.close()]).then(() => fleet.close()))

it('an import that is killed at twelve points has the same result, and publishes nothing twice', async () => {
  const { primary } = fleet
  const moving = new TestImport(fleet, 'old')
  // The files that the source holds back must not take all requests.
  const limits = { requests: PACKAGES * VERSIONS }
  const { plan } = await moving.plan({ address: old.url, kind: 'verdaccio', limits })
  /** A job that is lost five times without getting further has failed. An administrator then starts a round. */
  const goOn = async () => {
    const { state } = (await fleet.api('GET', `${moving.path}/progress`)) as { state: string }
    if (state === 'planned') await fleet.api('POST', `${moving.path}/apply`, {})
    if (state === 'failed') await fleet.api('POST', `${moving.path}/rounds`, {})
    return state
  }
  /** The claim of a dead process runs out after a minute. */
  const restart = async (crashAt?: Failpoint) => {
    await database.query("update job set alive_until = now() - interval '1 second' where state = 'running'")
    await primary.start(crashAt)
  }

  assert.equal(POINTS.length, 12)
  for (const [i, point] of POINTS.entries()) {
    let requests = 0
    const newest = i - REQUESTS.length
    old.onRequest = async (path) => {
      if (typeof point !== 'string' && point.request.test(path) && ++requests === point.number) await primary.kill()
      // Each point gets the files of one more package, so it has something to publish however far the earlier processes came.
      if (Number(/^\/p(\d+)\/-\//.exec(path)?.[1]) > newest) await primary.ended()
    }
    if (i > 0) await restart(STEPS.find((step) => step === point)).catch(() => undefined)
    if (point === 'served') {
      await untilDespiteErrors(async () => Boolean((await goOn()) && (await packument('verdaccio', newest))))
      await primary.kill()
    }
    await untilDespiteErrors(async () => primary.exit === 'SIGKILL' || (await goOn().then(() => false)))
  }
  old.onRequest = () => undefined
  await restart()
  await untilDespiteErrors(async () => (await goOn()) === 'copied')
  assert.deepEqual(await moving.report(), [])

  const { rows } = await database.query<{ body: Buffer }>('select body from log')
  const changes = rows.map(({ body }) => JSON.parse(body.toString()) as Change)
  const published = changes.flatMap((one) => (one.kind === 'publish' ? one.manifest.files.map(({ path }) => path) : []))
  assert.deepEqual(published.sort(), [...old.files.keys()].filter((path) => path.endsWith('.tgz')).sort())

  const again = (plan ?? '').replace('name: old', 'name: again').replace('key: verdaccio', 'key: again')
  await new TestImport(fleet, 'again').apply({ plan: again.replace(/ +hosts:\n.*\n/, '') })
  for (let n = 0; n < PACKAGES; n++) assert.deepEqual(await packument('verdaccio', n), await packument('again', n))
})

async function packument(key: string, n: number): Promise<object> {
  const reply = await fetch(`${fleet.primary.url}/repository/${key}/p${n}`, { headers: { authorization: fleet.admin } })
  assert.equal(reply.status, 200)
  const { _rev: _, time, ...rest } = JSON.parse((await reply.text()).replaceAll(`/repository/${key}/`, '/'))
  return { ...rest, order: Object.keys(rest.versions), time: { ...time, modified: undefined } }
}
