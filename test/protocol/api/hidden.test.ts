/**
 * Every list, search and sum is read to its end by people who may see a part of the repositories. Then more is published that they may not see,
 * before, between and behind what they see. Not a byte of any reply may change: neither a result, nor a figure, nor a cursor.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { GrantRecord } from '../../../protocol/contract/records/people.js'
import { access, grant, MemoryFleet, user } from '../../support/memory-fleet.js'
import { type GetJson, restOver } from '../../support/memory-rest.js'
import { memoryUses } from '../../support/memory-uses.js'
import { publishDocument } from '../../support/npm-package.js'
import { rpmPackage } from '../../support/rpm-package.js'

const SORTS = ['name', 'published', 'size', 'downloads'].flatMap((sort) => [
  `sort=${sort}`,
  `sort=${sort}&descending=true`,
])
const WORDS = [
  'moss',
  'basalt',
  'zirconium',
  'licence:MIT',
  'licence:GPL-2.0-only',
  'depends:left-pad',
  'keyword:visible',
  'keyword:secret',
  'moss@2.0',
  'moss@1.0',
  'file:lib-1.0-a.hush',
]
const REPOSITORIES = ['rpms', 'npms', 'jars', 'files', 'all-files']

const LISTS = [
  ...REPOSITORIES.flatMap((key) => [
    ...SORTS.map((sort) => `/repositories/${key}/packages?${sort}`),
    `/repositories/${key}/artifacts?`,
    `/repositories/${key}/folders?`,
  ]),
  ...WORDS.map((word) => `/search/packages?q=${word}&counts=true`),
  '/search/packages?sort=newest&counts=true',
  '/search/dependents?format=npm&package=left-pad',
  '/search/artifacts?path=*',
  '/search/artifacts?name=moss',
  '/search/artifacts?name=nothing',
  '/repositories/rpms/package/versions?package=moss',
  '/repositories/jars/package/versions?package=com.example:lib',
  '/repositories/files/package/versions?package=open/report.txt',
]
const SINGLE = [
  '/repositories/rpms/package?package=moss',
  '/repositories/rpms/version?package=moss',
  '/repositories/jars/package?package=com.example:lib',
  '/repositories/jars/version?package=com.example:lib',
  '/repositories/jars/version?package=com.example:lib&version=1.0',
  '/repositories/jars',
]
const READERS = [undefined, 'bob', 'eve']
const SIDES = ['primary', 'node'] as const

describe('nothing in a reply depends on what the reader may not see', () => {
  let fleet: MemoryFleet
  let get: GetJson
  const first = new Map<string, unknown>()

  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet, { packageUses: memoryUses(fleet), usage: async () => fleet.ledger.state.head.number })
    await fleet.repository('rpms', 'rpm', { public: false })
    await fleet.repository('npms', 'npm', { public: false })
    await fleet.repository('jars', 'maven')
    await fleet.repository('files', 'generic')
    await fleet.repository('store', 'generic', { public: false })
    await fleet.repository('all-files', 'generic', { type: 'virtual', members: ['files'] })
    const denied: Partial<GrantRecord> = { effect: 'deny', actions: [], denied: ['read'] }
    await fleet.configure([
      access(user('eve')),
      grant('bob', 'rpms', { path: 'open/' }),
      grant('bob', 'npms', { path: 'open-' }),
      ...['eve', 'anonymous'].flatMap((name) => [
        ...(name === 'eve' ? [grant(name, 'rpms'), grant(name, 'npms')] : []),
        grant(name, 'rpms', { path: 'hush/', ...denied }),
        // The signed index of a repository lists all its packages.
        grant(name, 'rpms', { path: 'repodata/', ...denied }),
        grant(name, 'npms', { path: 'hush-', ...denied }),
      ]),
      ...['bob', 'eve', 'anonymous'].flatMap((name) => [
        grant(name, 'jars', { path: '*hush', ...denied }),
        grant(name, 'files', { path: 'hush/', ...denied }),
        grant(name, 'all-files', { path: 'hush/', ...denied }),
      ]),
    ])
    await publishVisible()
    for (const one of await everything()) first.set(...one)
    await publishHidden()
    await fleet.indexer.settled()
  })
  after(() => fleet.close())

  async function put(url: string, body: string | Buffer, headers = {}): Promise<void> {
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const reply = await send(`/repository/${url}`, { method: 'PUT', body, headers })
    assert.ok(reply.ok, `${url}: ${reply.status} ${await reply.text()}`)
  }
  const npm = (name: string, more: object = {}) =>
    put(`npms/${name}`, JSON.stringify(publishDocument({ name, version: '1.0.0', ...more })), {
      'content-type': 'application/json',
    })
  const rpm = (folder: string, name: string, version = '1.0', summary = 'Made of basalt', licence = 'MIT') =>
    put(`rpms/${folder}/${name}-${version}-1.noarch.rpm`, rpmPackage({ name, version, summary, licence }))

  async function publishVisible(): Promise<void> {
    for (const name of ['moss', 'fern', 'yew']) await rpm('open', name)
    for (const name of ['open-lib', 'open-moss', 'open-zoo'])
      await npm(name, { keywords: ['visible'], dependencies: { 'left-pad': '1' } })
    for (const name of ['lib', 'moss']) {
      await put(`jars/com/example/${name}/1.0/${name}-1.0.pom`, pom(name, '1.0'))
      await put(`jars/com/example/${name}/1.0/${name}-1.0.jar`, 'some bytes')
    }
    for (const name of ['a.txt', 'moss.txt', 'report.txt']) await put(`files/open/${name}`, name)
    for (const path of ['open/moss-1.0-1.noarch.rpm', 'open/report.txt', 'open/report.txt']) fleet.downloads.push(path)
  }

  async function publishHidden(): Promise<void> {
    // More than a search reads in addition to a page.
    for (let i = 0; i < 130; i++) await rpm('hush', `hush-${i}`, '1.0', 'Made of moss, basalt and zirconium')
    await rpm('hush', 'moss', '2.0', 'Made of zirconium', 'GPL-2.0-only')
    await rpm('hush', 'moss', '0.5', 'Made of zirconium', 'GPL-2.0-only')
    for (let i = 0; i < 20; i++)
      await npm(`hush-moss-${i}`, { keywords: ['secret', 'visible'], dependencies: { 'left-pad': '1' } })
    await put('jars/com/example/lib/1.0/lib-1.0-a.hush', 'more bytes, and even more of them')
    await put('jars/com/example/moss/2.0/moss-2.0.hush', 'more bytes, and even more of them')
    for (let i = 0; i < 20; i++) await put(`files/hush/moss-${i}.txt`, `${i}`)
    await put('store/moss.txt', 'hidden')
    for (const path of ['hush/moss-2.0-1.noarch.rpm', 'hush/moss-2.0-1.noarch.rpm', 'hush/moss-1.txt'])
      fleet.downloads.push(path)
  }

  /** All replies, by what was asked. */
  async function everything(): Promise<Map<string, unknown>> {
    const replies = new Map<string, unknown>()
    for (const side of SIDES)
      for (const as of READERS) {
        const by = { side, ...(as === undefined ? {} : { as }) }
        const answer = (url: string) => get(url, by).catch((error: Error) => error.message)
        const name = `${as ?? 'anonymous'} at the ${side}`
        for (const url of SINGLE) replies.set(`${name}: ${url}`, await answer(url))
        for (const url of LISTS)
          for (const limit of [1, 100]) {
            const pages: unknown[] = []
            for (let next: string | null = ''; next !== null && pages.length < 20;) {
              const page = await answer(
                `${url}&limit=${limit}${next === '' ? '' : `&after=${encodeURIComponent(next)}`}`,
              )
              pages.push(page)
              next = page.next ?? null
            }
            replies.set(`${name}: ${url}&limit=${limit}`, pages)
          }
      }
    return replies
  }

  it('replies and cursors stay as they were when more is published that the reader may not see', async () => {
    const differences: string[] = []
    for (const [asked, reply] of await everything()) {
      const [was, is] = [JSON.stringify(first.get(asked)), JSON.stringify(reply)]
      if (was !== is) differences.push(`${asked}\n    was ${was.slice(0, 400)}\n    is  ${is.slice(0, 400)}`)
    }
    assert.ok(
      differences.length === 0,
      `${differences.length} of ${first.size} replies differ:\n${differences.slice(0, 5).join('\n')}`,
    )
  })

  it('a search finds what the reader may see, whatever hidden versions say', async () => {
    const names = async (url: string) =>
      (await get(url, { as: 'bob' })).items.map((one: { package: string }) => one.package)
    assert.deepEqual(
      await names('/search/packages?q=basalt'),
      ['yew', 'fern', 'moss'].sort((a, b) => a.length - b.length || (a < b ? -1 : 1)),
    )
    assert.deepEqual(await names('/search/packages?q=zirconium'), [])
    assert.deepEqual(await names('/repositories/rpms/packages?sort=downloads&descending=true'), ['moss', 'yew', 'fern'])
  })
})

function pom(name: string, version: string): string {
  return `<project><modelVersion>4.0.0</modelVersion><groupId>com.example</groupId><artifactId>${name}</artifactId><version>${version}</version></project>`
}
