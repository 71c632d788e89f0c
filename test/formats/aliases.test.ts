/** The names that people and other registries have for formats, and for the types of repositories. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { parsePlan } from '../../primary/import/plan.reader.js'
import { ownFormatName } from '../../protocol/format/own-name.js'
import { cairn } from '../deploy/scripted.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'

const NAMES = { docker: 'oci', maven2: 'maven', raw: 'generic', apt: 'debian', yum: 'rpm', gems: 'rubygems' }

it('a format module keeps a name or an alias that a built-in format has as its alias', () => {
  const withModules = [...formats, { name: 'raw' }, { name: 'ipk', alias: 'apt' }]
  const names = ['raw', 'apt', 'yum', 'other', undefined].map((name) => ownFormatName(withModules, name))
  assert.deepEqual(names, ['raw', 'ipk', 'rpm', 'other', undefined])
})

it('the console shows each format under its name, and no word leads to two formats', () => {
  for (const { name, title = name, alias = name, synonyms = [] } of formats) {
    assert.equal(title.toLowerCase().replaceAll(' ', ''), name)
    for (const word of [title, alias, ...synonyms]) assert.equal(ownFormatName(formats, word.toUpperCase()), name)
  }
})

it("an import plan may use another registry's name for a format", async () => {
  const repositories = Object.keys(NAMES).map((format) => ({ from: format, key: format, type: 'hosted', format }))
  const plan = await parsePlan(
    JSON.stringify({ name: 'old', source: { kind: 'nexus', address: 'http://127.0.0.1' }, repositories }),
  )
  assert.deepEqual(Object.fromEntries(plan.repositories.map(({ key, format }) => [key, format])), NAMES)
})

describe("other registries' names of formats", () => {
  let fleet: TestFleet
  const api = async (method: string, path: string, body?: object) =>
    (await fleet.api(method, `/api/v1${path}`, body)) as { format: string; items: { key: string; format: string }[] }
  before(async () => {
    fleet = await testFleet()
    for (const key of Object.keys(NAMES)) await api('POST', '/repositories', { key, format: key, is_public: true })
  })
  after(() => fleet.close())

  for (const [alias, own] of Object.entries(NAMES))
    it(`${alias} is stored and shown as ${own} in repositories and rules`, async () => {
      const { items } = await api('GET', `/repositories?format=${alias}`)
      assert.deepEqual(
        items.map(({ key, format }) => [key, format]),
        [[alias, own]],
      )
      assert.equal((await api('PATCH', `/repositories/${alias}`, { format: alias })).format, own)
      assert.equal((await api('POST', '/rules/blocks', { format: alias, name: 'bad*', reason: 'No' })).format, own)
    })

  it("an alias does not change a repository's format", () =>
    assert.rejects(api('PATCH', '/repositories/raw', { format: 'docker' }), /cannot be changed/))

  const run = async (...args: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    const { code, out, err } = await cairn(args, { folder: fleet.dir, environment })
    return code === 0 ? out : `${code} ${err}`
  }

  it('REST, commands and files understand the same words for formats and types', async () => {
    await api('POST', '/repositories', { key: 'by-rest', format: 'Python', repo_type: 'Group' })
    await run('repo', 'create', 'by-command', '--format', 'Python', '--type', 'Group')
    await writeFile(join(fleet.dir, 'words.yaml'), 'repositories: [{ key: by-file, format: Python, repo_type: Group }]')
    await run('apply', 'words.yaml')
    assert.match(await run('apply', 'words.yaml', '--dry-run'), /^No changes/)
    const { items } = await api('GET', '/repositories?format=pip&repo_type=group')
    assert.deepEqual(
      items.map(({ key }) => key),
      ['by-command', 'by-file', 'by-rest'],
    )
    assert.match(await run('repo', 'list'), /^by-file +pypi +virtual /m)
    assert.match(await run('repo', 'create', 'a', '--format', 'npm', '--type', 'far'), /^2 .*local, remote, virtual/)
  })

  it('a synonym of a format is no part of an address, so a repository at the root keeps that folder', async () => {
    await api('POST', '/repositories', { key: 'site', format: 'generic', is_public: true, hosts: ['*'] })
    await fleet.api('PUT', '/repository/site/files/raw/a.json', { mine: true })
    assert.deepEqual(await (await fetch(`${fleet.primaryUrl}/files/raw/a.json`)).json(), { mine: true })
    await api('DELETE', '/repositories/site')
  })

  it('searches and the console filter by an alias', async () => {
    await fleet.api('PUT', '/repository/raw/fern.json', {})
    await until(async () => (await api('GET', '/search/packages?q=fern')).items.length > 0)
    assert.equal((await api('GET', '/search/packages?q=fern&format=raw')).items[0]?.format, 'generic')
    assert.deepEqual((await api('GET', '/search/packages?q=fern&format=apt')).items, [])
    await api('GET', '/who-uses?q=fern&format=gems')
    assert.match(await (await fetch(`${fleet.primaryUrl}/browse?format=docker`)).text(), /value="oci" selected/)
  })
})
