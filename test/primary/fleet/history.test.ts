/** The history of nodes and sites at a real primary, from stand-ins that report what real nodes would take weeks for. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { figuresOf } from '../../../primary/fleet/history/figures.js'
import { dividedByCause, type Outage } from '../../../primary/fleet/history/outages.js'
import { HistoryRecorder } from '../../../primary/fleet/history/recorder.js'
import { slownessOf } from '../../../primary/fleet/history/slowness.js'
import type { NodeCounts } from '../../../protocol/contract/wire/node-history.js'
import { nodeHistoryShape, sitesShape } from '../../../protocol/rest/shapes/node-history.js'
import { cairn } from '../../deploy/scripted.js'
import { consoleSession } from '../../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../../support/fleet.js'
import { DAY_MS, generateSites, HOUR_MS, type ReportingNode, reportingNode } from '../../support/generated-sites.js'
import { newDatabase, query } from '../../support/shared-postgres.js'

describe('the history of a fleet', () => {
  let fleet: TestFleet
  let databaseUrl: string
  const nodes: ReportingNode[] = []
  const history = async (search: string) =>
    nodeHistoryShape.parse(await fleet.api('GET', `/api/v1/mesh/history?${search}`))
  const sites = async (search = '') => sitesShape.parse(await fleet.api('GET', `/api/v1/mesh/sites?${search}`))
  const hour = (agoMs: number, counts: NodeCounts) => ({ startMs: Date.now() - agoMs, counts, senders: [] })
  const joined = async (name: string, fields?: object) => {
    nodes.push(await reportingNode(fleet, name, fields))
    return nodes.at(-1) ?? assert.fail()
  }
  const page = async (path: string) => {
    const { text } = await (await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)).get(path)
    return text.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ')
  }
  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail('npm test provides the database server')
    fleet = await testFleet({ primary: { databaseUrl } })
    nodes.push(...(await generateSites(fleet, databaseUrl, 9)))
  })
  after(async () => {
    for (const node of nodes) await node.close()
    await fleet?.close()
  })

  it('the list of sites puts the slow one first with its reason, and its figures are those of the charts and the command', async () => {
    for (const node of nodes) await node.beat()
    const week = await sites()
    assert.deepEqual(
      week.sites.filter(({ slowness }) => slowness !== null),
      week.sites.slice(0, 1),
    )
    assert.equal(week.sites[0]?.site, 'Sydney')
    assert.match(
      week.sites[0]?.slowness ?? '',
      /for files from the primary, which is 2\d\d ms away\..* The cache is full/,
    )
    assert.deepEqual(week.between.map((link) => link.sites.join()).sort(), [
      'Berlin,Lisbon',
      'Berlin,Oslo',
      'Singapore,Sydney',
    ])
    const quick = await sites('between=false')
    assert.deepEqual([quick.between, quick.total], [[], week.total])

    const { total, steps, outages } = await history('site=Lisbon')
    const lisbon = week.sites.find(({ site }) => site === 'Lisbon')
    assert.deepEqual(total, lisbon?.figures)
    assert.equal(
      steps.reduce((sum, step) => sum + (step?.saved_bytes ?? 0), 0),
      total?.saved_bytes,
    )
    assert.deepEqual(
      outages.map(({ cause, began_at }) => [cause, new Date(began_at).getUTCDay()]),
      [['cut_off', 2]],
    )

    const scene = {
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
      folder: fleet.dir,
    }
    assert.match(
      (await cairn(['node', 'sites'], scene)).out,
      new RegExp(`Lisbon +1 of 1 +${total?.requests} [^]*Sydney: Slow`),
    )
    assert.match(
      (await cairn(['node', 'history', 'lisbon-1'], scene)).out,
      new RegExp(`total +${total?.requests} [^]*lisbon-1 +Cut off`),
    )
    assert.match(
      await page('/admin/sites'),
      new RegExp(`Lisbon europe online .*? ${total?.requests.toLocaleString('en')} .*Cut off Tue `),
    )
  })

  it('a report counts once however often it arrives, and each period has the hours that belong to it', async () => {
    const node = await joined('attic')
    const hours = [hour(0, { requests: 1 }), hour(2 * DAY_MS, { requests: 10 }), hour(30 * DAY_MS, { requests: 100 })]
    const report = { id: randomUUID(), hours: [...hours, hour(100 * DAY_MS, { requests: 1000 })] }
    await Promise.all([1, 2, 3].map(() => node.beat({ history: { report } })))
    const periods = await Promise.all(
      ['day', 'week', 'quarter'].map((period) => history(`node=attic&period=${period}`)),
    )
    assert.deepEqual(
      periods.map(({ total }) => total?.requests),
      [1, 11, 111],
    )
    assert.deepEqual(
      periods.map(({ steps }) => steps.filter((step) => step !== null).length),
      [1, 2, 3],
    )
  })

  it('the counts of a node whose clock is a year behind stand at the right time, and none lie in the future', async () => {
    const node = await joined('slow-clock')
    const behindMs = 365 * DAY_MS
    const hours = [hour(behindMs + 3 * DAY_MS, { requests: 10 }), hour(-DAY_MS, { requests: 1 })]
    await node.beat({ clockMs: Date.now() - behindMs, history: { report: { id: randomUUID(), hours } } })
    const totals = [await history('node=slow-clock&period=day'), await history('node=slow-clock')]
    assert.deepEqual(
      totals.map(({ total }) => total?.requests),
      [1, 11],
    )
  })

  it('a site keeps the counts of a removed node, and bytes between its own nodes are saved', async () => {
    const [one, other] = [await joined('porto-1', { site: 'Porto' }), await joined('porto-2', { site: 'Porto' })]
    await one.report([hour(0, { primary_files: 1, primary_bytes: 100, from_primary: 100 })])
    await other.report([hour(0, { peer_files: 1, peer_bytes: 100, from_peers: 100 })])
    await fleet.api('DELETE', `/api/v1/edge-nodes/${one.id}`)
    const porto = (await sites()).sites.find(({ site }) => site === 'Porto')
    assert.deepEqual([porto?.nodes, porto?.figures?.line_bytes, porto?.figures?.saved_bytes], [1, 100, 100])
  })

  it('a site with a slash in its name has a page', async () => {
    await (await joined('gaia-1', { site: 'EU/Porto & Gaia' })).beat()
    assert.match(
      await page(`/admin/sites/${encodeURIComponent('EU/Porto & Gaia')}`),
      /Site EU\/Porto &#38; Gaia .* gaia-1/,
    )
  })

  it('the links to a site lead to its page, also if its name cannot be part of a path', async () => {
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const follow = async (from: string, text: string) => {
      const link = new RegExp(`<a href="([^"]+)">${RegExp.escape(text)}</a>`).exec((await session.get(from)).text)
      const { pathname, search } = new URL(link?.[1]?.replaceAll('&#38;', '&') ?? assert.fail(text), fleet.primaryUrl)
      return pathname + search
    }
    for (const [i, site] of ['EU\\Faro', 'EU//Faro', 'EU/../Faro', 'Faro/', '..', '.', '-'].entries()) {
      await joined(`faro-${i}`, { site })
      const path = await follow(`/admin/nodes?name=faro-${i}`, site)
      for (const one of [path, await follow(path, '90 days'), await follow('/admin/sites', site)])
        assert.match(await page(one), new RegExp(`Site ${RegExp.escape(site)} .* faro-${i} `), one)
    }
  })

  it('an offline node is named before one that is merely behind, in the lists of sites and of nodes', async () => {
    const behind = [await joined('aveiro-1', { site: 'Aveiro' })]
    for (const name of ['braga-1', 'braga-3']) behind.push(await joined(name, { site: 'Braga' }))
    const offline = await joined('braga-2', { site: 'Braga' })
    await fleet.api('POST', '/api/v1/repositories', { key: 'news', format: 'generic' })
    await offline.beat()
    // Without the field `log`, a node is compared with the present head of the log.
    await query(
      databaseUrl,
      `update node_status set at = at - interval '1 hour' where id = '${offline.id}';
       update node_status set status = status::jsonb - 'log' where id in ('${behind.map(({ id }) => id).join("', '")}')`,
    )
    const [first, second] = (await sites()).sites.filter(({ site }) => ['Aveiro', 'Braga'].includes(site))
    assert.deepEqual([first?.troubles[0], second?.site], ['The node braga-2 is offline', 'Aveiro'])
    assert.match(await page('/admin/sites/Braga'), /braga-2 is offline.* braga-1 is \d+ changes? behind/)
  })

  it('a site whose requests fail needs attention, although its node is online and answers fast', async () => {
    const troublesWith = async (name: string, failures: number) => {
      await (await joined(name)).report([hour(0, { requests: 200, failures, within_5: 200 })])
      return (await sites()).sites.find(({ site }) => site === name)?.troubles
    }
    assert.deepEqual(await troublesWith('evora', 2), [])
    assert.deepEqual(await troublesWith('beja', 150), ['75 % of the requests in this period failed'])
  })

  it('an unknown site or node is refused, and the figures of an older node are unknown instead of zero', async () => {
    await assert.rejects(history('site=Lisboa'), /There is no site Lisboa/)
    await assert.rejects(history('site=Lisbon&node=attic'), /There is no node attic at the site Lisbon/)
    const { id } = await joined('elder', { history: undefined })
    const { total, uncounted_nodes } = await history('node=elder')
    assert.deepEqual([total, uncounted_nodes], [null, 1])
    assert.match(await page(`/admin/nodes/${id}`), /Saved unknown/)
    assert.match(await page('/admin/sites'), /These figures leave out 1 node of an earlier version/)
  })

  it('a silent node has an outage that lasts, which is divided by its causes when the node returns', async () => {
    const node = await joined('barn')
    await query(databaseUrl, `update node_status set at = at - interval '3 hours' where id = '${node.id}'`)
    const causes = async () =>
      (await history('node=barn')).outages
        .filter(({ name }) => name === 'barn')
        .map(({ cause, ended_at }) => [cause, ended_at !== null])
    assert.deepEqual(await causes(), [['silent', false]])
    const [first] = (await sites()).sites
    assert.deepEqual([first?.online, first?.outages], [0, 1])
    assert.match(await page('/admin/sites'), /The node barn is offline.*still out/)

    await fleet.stopPrimary()
    await fleet.startPrimary()
    const stops = [{ fromMs: Date.now() - 2 * HOUR_MS, toMs: Date.now() - HOUR_MS }]
    await node.beat({ start: randomUUID(), history: { stops } })
    assert.deepEqual(await causes(), [
      ['cut_off', true],
      ['stopped', true],
      ['cut_off', true],
    ])
  })

  it('the time in which the primary was away is one outage of the primary, and none of a node', async () => {
    const node = await joined('mill')
    await fleet.stopPrimary()
    await query(
      databaseUrl,
      `update node_status set at = at - interval '1 hour' where id = '${node.id}';
       insert into node_outage values ('', now() - interval '1 hour', now(), 'primary_away')`,
    )
    await fleet.startPrimary()
    await node.beat()
    const outages = (await history('node=mill')).outages.filter(
      ({ began_at }) => Date.now() - Date.parse(began_at) > HOUR_MS / 2,
    )
    assert.deepEqual(
      outages.map(({ name, cause }) => [name, cause]),
      [[null, 'primary_away']],
    )
    assert.equal((await sites()).sites.find(({ site }) => site === 'mill')?.outages, 0)
    assert.match(await page('/admin/sites/mill'), /The primary — Primary away/)
  })

  it('a leap of the primary’s clock is no outage of a node that went on reporting', async (test) => {
    const pool = new pg.Pool({ connectionString: databaseUrl })
    test.after(() => pool.end())
    const recorder = new HistoryRecorder(pool, Date.now)
    const [node, heartbeat] = [{ id: 'steady', name: 'steady' }, { start: 'one' }]
    await recorder.hear(node, heartbeat, undefined)
    await recorder.hear(node, heartbeat, { atMs: Date.now() - DAY_MS, heartbeat })
    assert.deepEqual(
      (await recorder.outages.byNode(0)).filter((one) => one.node === 'steady'),
      [],
    )
  })

  it('the list of 500 nodes shows trouble first wherever it is, a part at a time, and finds a node by its address', async () => {
    const { id } = await joined('zz-last')
    await query(databaseUrl, `update node_status set at = at - interval '1 hour' where id = '${id}'`)
    await query(
      databaseUrl,
      `insert into node_join (id, secret_hash, name, repositories, created_at, expires_at)
       select 'n' || i, 'h' || i, 'a-' || i, '{*}', now() - interval '1 day', now() from generate_series(1, 500) i`,
    )
    const list = await page('/admin/nodes')
    assert.match(list, /zz-last offline.* a-1 not joined yet.* Next /)
    assert.ok((list.match(/ a-\d+ /g) ?? []).length < 50)
    assert.deepEqual((await page('/admin/nodes?name=oslo-1.acme')).match(/https:\S+/g), ['https://oslo-1.acme.example'])
  })

  it('counts and outages are forgotten after 90 days', async (test) => {
    const pool = new pg.Pool({ connectionString: databaseUrl })
    test.after(() => pool.end())
    const rows = async (table: string) => (await pool.query(`select from ${table} where node <> ''`)).rowCount
    const left = async (days: number) => {
      await new HistoryRecorder(pool, () => Date.now() + days * DAY_MS).forgetOld()
      return (await Promise.all(['node_counts', 'node_outage', 'node_reporter'].map(rows))).map((count) => count !== 0)
    }
    assert.deepEqual(await left(80), [true, true, true])
    assert.deepEqual(await left(91), [false, false, false])
  })
})

it('a silence is divided by its causes, and the moments around a restart get no outage of their own', () => {
  const span = (from: number, to: number, cause: Outage['cause']): Outage => ({
    fromMs: 1000 * from,
    toMs: 1000 * to,
    cause,
  })
  const divided = (to: number, ...known: Outage[]) => dividedByCause(span(0, to, 'cut_off'), known)
  assert.deepEqual(divided(600, span(5, 590, 'stopped')), [span(0, 600, 'stopped')])
  assert.deepEqual(divided(600, span(300, 310, 'primary_away')), [span(0, 600, 'cut_off')])
  assert.deepEqual(divided(50, span(-20, 30, 'primary_away')), [span(0, 50, 'primary_away')])
  assert.deepEqual(divided(900, span(100, 300, 'stopped'), span(200, 500, 'primary_away')), [
    ...[span(0, 100, 'cut_off'), span(100, 300, 'stopped')],
    ...[span(300, 500, 'primary_away'), span(500, 900, 'cut_off')],
  ])
})

it('a site is slow for what took most of the waiting, but not for large files that came fast or for a few requests', () => {
  const why = (counts: NodeCounts) => slownessOf(figuresOf({ requests: 100, within_5000: 100, ...counts }), false)
  assert.match(
    why({ other_ms: 300_000, primary_ms: 100_000, round_trips: 2, round_trip_ms: 400 }) ?? '',
    /^75 % .* lists .* 200 ms away/,
  )
  assert.match(why({ cache_ms: 300_000, cache_bytes: 3e6 }) ?? '', /own cache\. They came at 10000 bytes\/s/)
  const neighbours = { peer_ms: 300_000, from_peers: 4e6, round_trips: 1, round_trip_ms: 200 }
  assert.match(
    why({ ...neighbours, from_primary: 4e6 }) ?? '',
    /other nodes passed on from the primary, which is 200 ms away/,
  )
  assert.match(why({ ...neighbours, from_afar: 4e6 }) ?? '', /other nodes\. They came/)
  assert.match(why({ upstream_ms: 300_000 }) ?? '', /from an upstream/)
  assert.equal(why({ cache_ms: 300_000, cache_bytes: 30e9 }), null)
  assert.equal(why({ primary_ms: 300_000, requests: 5 }), null)
})
