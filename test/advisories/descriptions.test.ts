/** A vulnerability withholds the code of a version and leaves its descriptions readable. Malware withholds both. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { moduleZip } from '../support/go-module.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { affected, archiveOf, imported, osv, rated } from './osv.js'

interface Example {
  ecosystem: string
  name: string
  descriptions: string[]
  code: string[]
}

const EXAMPLES: Record<string, Example> = {
  maven: {
    ecosystem: 'Maven',
    name: 'org:rope',
    descriptions: ['.pom', '.pom.sha1', '.pom.asc', '.module'].map((end) => `org/rope/1.0.0/rope-1.0.0${end}`),
    code: ['.jar', '.jar.sha1', '-sources.jar', '.pom.jar'].map((end) => `org/rope/1.0.0/rope-1.0.0${end}`),
  },
  go: {
    ecosystem: 'Go',
    name: 'example.com/rope',
    descriptions: ['example.com/rope/@v/v1.0.0.mod', 'example.com/rope/@v/v1.0.0.info'],
    code: ['example.com/rope/@v/v1.0.0.zip'],
  },
  pypi: {
    ecosystem: 'PyPI',
    name: 'rope',
    descriptions: ['rope/1.0.0/rope-1.0.0-py3-none-any.whl.metadata'],
    code: ['rope/1.0.0/rope-1.0.0-py3-none-any.whl'],
  },
  rubygems: {
    ecosystem: 'RubyGems',
    name: 'rope',
    descriptions: ['quick/Marshal.4.8/rope-1.0.0.gemspec.rz'],
    code: ['gems/rope-1.0.0.gem'],
  },
  nuget: {
    ecosystem: 'NuGet',
    name: 'rope',
    descriptions: ['v3/package/rope/1.0.0/rope.nuspec'],
    code: ['v3/package/rope/1.0.0/rope.1.0.0.nupkg'],
  },
}
const OLD = new Date('2020-01-01T00:00:00Z').toUTCString()

describe('descriptions of affected versions', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let node: string
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const create = (key: string, format: string, more: object) =>
    api('POST', 'repositories', { key, format, is_public: true, ...more })
  const read = async (path: string, url = node) => {
    const reply = await fetch(`${url}/repository/${path}`)
    return `${reply.status} ${await reply.text()}`
  }
  const advisories = (prefix: string, more: object) =>
    archiveOf(
      Object.values(EXAMPLES).map(({ ecosystem, name }, at) =>
        osv(`${prefix}-0000-${at}`, affected(ecosystem, name, 'introduced:0 fixed:2.0.0'), more),
      ),
    )

  before(async () => {
    upstream = await scriptedUpstream((request, response, nth) =>
      request.url?.endsWith('.sha1')
        ? response.writeHead(404).end()
        : bytes(Buffer.from('{}'), { 'last-modified': OLD })(request, response, nth),
    )
    const serve = (path: string, text: string) => upstream.answer(path, bytes(Buffer.from(text)))
    for (const [kind, text] of Object.entries({ info: '{"Version":"v1.0.0"}', zip: 'PK' }))
      upstream.answer(`/example.com/rope/@v/v1.0.0.${kind}`, bytes(Buffer.from(text), { 'last-modified': OLD }))
    const resource = (type: string, folder: string) => ({ '@type': type, '@id': upstream.url + folder })
    const resources = [resource('RegistrationsBaseUrl/3.6.0', 'r/'), resource('PackageBaseAddress/3.0.0', 'c/')]
    serve('/index.json', JSON.stringify({ version: '3.0.0', resources }))
    serve(
      '/r/rope/index.json',
      JSON.stringify({ items: [{ items: [{ catalogEntry: { id: 'rope', version: '1.0.0' } }] }] }),
    )
    serve(
      '/simple/rope/',
      '<a href="/rope-1.0.0-py3-none-any.whl" data-core-metadata="true">rope-1.0.0-py3-none-any.whl</a>',
    )
    serve('/info/rope', '---\n1.0.0 |\n')
    serve(
      '/org/knot/maven-metadata.xml',
      '<metadata><versioning><versions><version>1</version></versions></versioning></metadata>',
    )
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    node = fleet.nodeUrls[0] ?? ''
    for (const format of Object.keys(EXAMPLES))
      await create(`far-${format}`, format, { repo_type: 'remote', upstream_url: upstream.url })
    await create('behind', 'maven', { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/far-maven/` })
    await create('own', 'go', { repo_type: 'local' })
    const body = new Uint8Array(moduleZip({ module: 'example.com/rope', version: 'v1.0.0' }))
    const headers = { authorization: fleet.admin }
    const put = await fetch(`${fleet.primaryUrl}/repository/own/example.com/rope/@v/v1.0.0.zip`, {
      method: 'PUT',
      headers,
      body,
    })
    assert.equal(put.status, 201, await put.text())
    await api('PATCH', 'safeguards', { minimum_age_days: 7 })
    await api('PATCH', 'advisory-policy', { block_from: 'high' })
    await imported(fleet, 'files', advisories('TEST', rated('HIGH')))
    await untilDespiteErrors(async () => (await read('own/example.com/rope/@v/v1.0.0.zip')).startsWith('403'))
  })
  after(async () => {
    await fleet?.close()
    await upstream?.close()
  })

  for (const [format, { descriptions, code }] of Object.entries(EXAMPLES))
    it(`${format}: a vulnerability refuses only the code`, async () => {
      for (const url of [node, fleet.primaryUrl])
        for (const key of format === 'go' ? ['far-go', 'own'] : [`far-${format}`]) {
          for (const path of descriptions) assert.match(await read(`${key}/${path}`, url), /^200/, path)
          for (const path of code) assert.match(await read(`${key}/${path}`, url), /^403 .*high severity/, path)
        }
    })

  it('a node has the primary look up dates, and a second Cairn gets them from the first', async () => {
    assert.match(await read('behind/org/knot/maven-metadata.xml'), /^200 .*<version>1</s)
    const reply = await fetch(`${node}/repository/behind/org/knot/1/knot-1.jar`)
    assert.deepEqual([reply.status, reply.headers.get('last-modified'), await reply.text()], [200, OLD, '{}'])
  })

  it('REST tells the date of the upstream from a first sighting', async () => {
    const list = '<metadata><versioning><versions><version>1</version></versions></versioning></metadata>'
    upstream.answer('/org/bare/maven-metadata.xml', bytes(Buffer.from(list)))
    upstream.answer('/org/bare/1/bare-1.pom', bytes(Buffer.from('pom')))
    assert.match(await read('far-maven/org/bare/maven-metadata.xml'), /^403 .*first seen here/)
    const shown = JSON.stringify(await api('GET', 'repositories/far-maven/package/versions?package=org:bare'))
    assert.match(shown, /"first_seen_at"/)
    const file = JSON.stringify(await api('GET', 'repositories/far-maven/artifacts?prefix=org/rope/'))
    assert.match(file, /"upstream_date":"2020-01-01T00:00:00.000Z"/)
  })

  it('malware withholds the descriptions, too', async () => {
    await imported(fleet, 'worms', advisories('MAL', {}))
    await untilDespiteErrors(async () => /malware/.test(await read('own/example.com/rope/@v/v1.0.0.zip')))
    for (const [format, { descriptions }] of Object.entries(EXAMPLES))
      for (const path of descriptions) assert.match(await read(`far-${format}/${path}`), /^403 .*malware/, path)
  })
})
