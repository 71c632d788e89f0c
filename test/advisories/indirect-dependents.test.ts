/** What needs a version through other packages, and how many rows a question about a popular package reads. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type pg from 'pg'
import { openPool } from '../../primary/database/postgres/pool.js'
import { occurrencesOf, readDependencies } from '../../primary/protection/who-uses/dependency-table.js'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { newDatabase } from '../support/shared-postgres.js'

const PASSWORD = 'a password of the developer, 2026'

describe('indirect dependents', () => {
  let fleet: TestFleet
  let pool: pg.Pool

  const publish = async (key: string, label: string, dependencies: object, devDependencies = {}) => {
    const [name = '', version = '1.0.0'] = label.split('@')
    const manifest = { name, version, dependencies: { ...dependencies }, devDependencies }
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const body = JSON.stringify(publishDocument(manifest))
    const reply = await fetch(`${fleet.primaryUrl}/repository/${key}/${name}`, { method: 'PUT', headers, body })
    assert.equal(reply.status, 201, await reply.text())
  }
  const ask = async (query: string, authorization = fleet.admin) => {
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/who-uses?${query}`, { headers: { authorization } })
    const uses = whoUsesShape.parse(await reply.json())
    const paths = uses.indirect_dependents.map(
      (one) => `${[one, ...one.through].map((step) => step.package).join(' ')}${one.is_certain ? '' : '?'}`,
    )
    return { ...uses, paths }
  }

  before(async () => {
    const databaseUrl = (await newDatabase()) ?? assert.fail('There is no database')
    fleet = await testFleet({ primary: { databaseUrl } })
    pool = openPool({ url: databaseUrl, connections: 1, onLost: () => undefined })
    await fleet.api('POST', '/api/v1/users', { username: 'dora', password: PASSWORD })
    await fleet.api('POST', '/api/v1/repositories', { key: 'open', format: 'npm', is_public: true })
    await fleet.api('POST', '/api/v1/repositories', { key: 'secret', format: 'npm' })
    await publish('open', 'direct@1.0.0', { bad: '^1', circle: '*' })
    await publish('open', 'direct@2.0.0', { bad: '^2' })
    await publish('open', 'circle', { direct: '^1' })
    await publish('open', 'clean', { direct: '^2' })
    await publish('open', 'vague', { direct: 'latest' })
    await publish('open', 'tested', {}, { direct: '^1' })
    await publish('open', 'above-tested', { tested: '*' })
    await publish('secret', 'payroll', { circle: '1.0.0' })
    await publish('open', 'top', { payroll: '*' })
    for (let i = 1; i <= 12; i++) await publish('open', `link-${i}`, { [`link-${i - 1}`]: '*' })
    await until(async () => (await ask('q=bad')).is_complete)
  })
  after(async () => {
    await pool?.end()
    await fleet?.close()
  })

  it('follows requirements that let a dependent in, once around a circle, and not beyond development', async () => {
    const { paths, has_more } = await ask('q=bad@1.0.0')
    const expected = ['circle direct', 'tested direct', 'vague direct?', 'payroll circle direct']
    assert.deepEqual([paths, has_more], [[...expected, 'top payroll circle direct'], false])
  })

  it('shows no path through a version that the developer may not see', async () => {
    const { paths } = await ask('q=bad@1.0.0', `Basic ${Buffer.from(`dora:${PASSWORD}`).toString('base64')}`)
    assert.deepEqual(paths, ['circle direct', 'tested direct', 'vague direct?'])
  })

  it('ends at the limit and after ten steps, and says that there is more', async () => {
    const [cut, deep, whole] = [await ask('q=bad@1.0.0&limit=3'), await ask('q=link-0'), await ask('q=link-1')]
    assert.deepEqual([cut.paths.length, cut.has_more], [3, true])
    assert.deepEqual([deep.paths.length, deep.has_more, whole.paths.length, whole.has_more], [10, true, 10, false])
  })

  it('reads only the first rows of a package that everything needs, without statistics and with them', async (t) => {
    const db = await pool.connect()
    t.after(() => db.release(true))
    const entriesRead = async () => {
      const { rows } = await db.query<{ n: number }>(
        `select sum(pg_stat_get_xact_tuples_returned(indexrelid))::int as n from pg_index where indrelid = 'ingredient'::regclass`,
      )
      return rows[0]?.n ?? 0
    }
    await db.query('begin')
    for (const preparation of [
      `insert into ingredient select 'big', 'p' || n, '1', 'needs', 'npm ' || case when n % 2 = 0 then 'popular' else n::text end,
         '^' || n % 3, '{}' from generate_series(1, 20000) as n`,
      'analyze ingredient',
    ]) {
      await db.query(preparation)
      const start = await entriesRead()
      const occurring = await occurrencesOf(db, ['npm popular'], 'needs')
      assert.deepEqual([occurring.length, (await readDependencies(db, occurring, 201)).length], [3, 201])
      const read = (await entriesRead()) - start
      assert.ok(read >= 201 && read < 300, `${read} entries of indexes were read`)
    }
  })
})
