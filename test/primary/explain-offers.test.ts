/** The upstream of a Debian or RPM repository has no document about one package, so explanations go by its indexes and by stored files. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { it } from 'node:test'
import { StagedFleet } from '../releases/staged-fleet.js'
import { consoleSession } from '../support/console-session.js'
import { debOf } from '../support/debian-package.js'
import { ADMIN_PASSWORD, untilDespiteErrors } from '../support/fleet.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'

const LIST = 'main/binary-amd64/Packages'

const sha256 = (content: Uint8Array) => createHash('sha256').update(content).digest('hex')

it('explains which packages of a Debian upstream are served, too young or blocked', async (t) => {
  const upstream = await scriptedUpstream()
  t.after(() => upstream.close())
  const { fleet, admin } = await StagedFleet.open({ nodes: 0, primary: { upstreamAllow: ['127.0.0.1'] } })
  t.after(() => fleet.close())
  const stanzas = Object.entries({ '1.0': 30, '2.0': 1, '3.0': 1 }).map(([version, days]) => {
    const [path, content] = [`pool/moss_${version}_amd64.deb`, debOf({ package: 'moss', version })]
    const modified = new Date(Date.now() - days * 86_400_000).toUTCString()
    upstream.answer(`/${path}`, bytes(Buffer.from(content), { 'last-modified': modified }))
    return `Package: moss\nVersion: ${version}\nFilename: ${path}\nSize: ${content.length}\nSHA256: ${sha256(content)}\n`
  })
  const list = Buffer.from(stanzas.join('\n'))
  upstream.answer(`/dists/stable/${LIST}`, bytes(list))
  upstream.answer('/dists/stable/Release', bytes(Buffer.from(`SHA256:\n ${sha256(list)} ${list.length} ${LIST}\n`)))
  await admin.run(`repo create far --format debian --type remote --upstream ${upstream.url} --public --minimum-age 7`)
  await admin.run('repo create all --format debian --type virtual --member far')
  const statusOf = async (path: string) => {
    const reply = await fetch(`${fleet.primaryUrl}/repository/far/${path}`)
    await reply.arrayBuffer()
    return reply.status
  }
  for (const path of ['dists/stable/Release', `dists/stable/${LIST}`, 'pool/moss_1.0_amd64.deb'])
    assert.equal(await statusOf(path), 200)
  assert.equal(await statusOf('pool/moss_2.0_amd64.deb'), 403)

  await untilDespiteErrors(async () => /^Yes: 2 of its versions/.test(await admin.run('explain all moss')))
  const asked = upstream.asked.length
  assert.match(await admin.run('explain all moss@1.0'), /^Yes: moss@1\.0 is given out by far\.$/m)
  assert.match(await admin.run('explain all moss@2.0'), /^No: .*far has a minimum age of 7 days/)
  assert.match(await admin.run('explain all moss@3.0'), /^Yes: .*judged when it is downloaded/)
  assert.match(await admin.run('explain all moss@4.0'), /^No: .*far knows moss, and no 4\.0 of it/s)
  assert.match(
    await admin.run('explain all fern'),
    /^No: all has no fern.*No list that a client has fetched from far names/s,
  )
  assert.equal(upstream.asked.length, asked)
  const { text: rules } = await (await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)).get(
    '/browse/far/rules',
  )
  assert.match(rules, /This list lacks the packages of debian upstreams/)
  assert.doesNotMatch(rules, /No version is (withheld|blocked)/)
  await admin.run('rule block moss@3.0 --repository far --reason dry')
  assert.match(await admin.run('explain far moss@3.0'), /^No: .*blocked in far: dry/)
})
