/** Advisories never name your own packages, so a version that needs one of them is only as clean as that package is. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { assessmentShape } from '../../protocol/rest/shapes/assessment.js'
import { type Commands, StagedFleet } from '../releases/staged-fleet.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { FORM_TYPE, type Project, uploadForm, wheel } from '../support/python-package.js'
import { zip } from '../support/zip-writer.js'
import { affected, archiveOf, imported, osv, rated, wholeEcosystems } from './osv.js'

const LOGS = zip([
  { name: 'META-INF/maven/g/logs/pom.properties', content: 'groupId=g\nartifactId=logs\nversion=1.0\n' },
])
const TORN = 'PK\x03\x04 torn'

describe('hosted packages among the dependencies of a version', () => {
  let staged: StagedFleet
  let admin: Commands

  const create = (key: string, more: object = {}) =>
    staged.fleet.api('POST', '/api/v1/repositories', { key, format: 'maven', ...more })
  const assessed = async (key: string, name: string, wait = true) => {
    const path = `/api/v1/repositories/${key}/version/assessment?package=${name}&wait=${wait}`
    return assessmentShape.parse(await staged.fleet.api('GET', path))
  }

  /** Publishes version 1.0. `pins`: such as `logs@1.0`. */
  async function publish(key: string, name: string, pins: string[], inside?: string | Buffer): Promise<void> {
    const dependencies = pins.map((pin) => {
      const [artifact, version] = pin.split('@')
      return `<dependency><groupId>g</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`
    })
    const pom = `<project><groupId>g</groupId><artifactId>${name}</artifactId><version>1.0</version><dependencies>${dependencies.join('')}</dependencies></project>`
    const path = `${key}/g/${name}/1.0/${name}-1.0`
    await staged.send('PUT', `${path}.pom`, pom)
    if (inside) await staged.send('PUT', `${path}.war`, zip([{ name: 'WEB-INF/lib/a.jar', content: inside }]))
  }

  function publishMalware(key: string, name: string, version: string): Promise<unknown> {
    const content = JSON.stringify({ name: 'hijacked', version: '1.0.0' })
    const tarball = packed({ name, version }, [{ name: 'package/node_modules/hijacked/package.json', content }])
    return staged.fleet.api('PUT', `/repository/${key}/${name}`, publishDocument({ name, version }, { tarball }))
  }

  /** Returns the dependencies that have findings, or else the outcome. */
  async function culprits(key: string, name: string): Promise<string> {
    const { findings, outcome } = await assessed(key, name)
    return findings.map(({ through }) => through).join() || outcome
  }

  before(async () => {
    staged = await StagedFleet.open({ nodes: 0, primary: { readImages: true } })
    admin = staged.admin
    const advisories = [
      osv('MAL-0000-1', affected('npm', 'hijacked', '', { versions: ['1.0.0'] })),
      osv('MAL-0000-2', affected('PyPI', 'hijacked', '', { versions: ['1.0'] })),
      osv('TEST-1', affected('Maven', 'g:logs', 'introduced:0 fixed:2.0'), rated('CRITICAL')),
    ]
    await imported(staged.fleet, 'all', archiveOf([...wholeEcosystems('npm', 'Maven', 'PyPI'), ...advisories]))
    await staged.stages('s', ['npm', 'maven'], '--advisories-from high')
    await publish('maven-s1', 'fat', [], LOGS)
    await publish('maven-s1', 'app', ['fat@1.0'])
  })
  after(() => staged?.fleet.close())

  it('a vulnerable jar inside one is found by the command, the pages and a promotion', async () => {
    assert.match(await admin.refused('assess maven-s1 g:app'), /^8 .*g:logs@1\.0 +g:fat@1\.0: fat-1\.0\.war/s)
    await until(async () => (await assessed('maven-s1', 'g:app', false)).outcome === 'found')
    const session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await session.get('/browse/maven-s1/package/g:app')).text, /g:fat@1\.0: <code>fat-1\.0\.war/)
    assert.match(
      await admin.refused('release promote maven-s1/g:app@1.0'),
      /^5 .*g:logs@1\.0 in g:fat@1\.0, a dependency of g:app@1\.0: TEST-1/s,
    )
  })

  it('a gap of one is a gap of the version, and a clean answer counts the pins that it did not look into', async () => {
    await publish('maven-s1', 'torn', [], TORN)
    await publish('maven-s1', 'on-torn', ['torn@1.0'])
    assert.match(await admin.refused('assess maven-s1 g:on-torn'), /^9 .*Gap: g:torn@1\.0: .*a\.jar/s)
    await publish('maven-s1', 'plain', [])
    await publish('maven-s1', 'on-plain', ['plain@1.0', 'fat@2.0'])
    assert.match(await admin.run('assess maven-s1 g:on-plain'), /dependencies \(2\), but not the contents of .* \(1\)/)
  })

  it('chains of pins are followed, also around a cycle', async () => {
    const pins = { a: { b: '1.0.0' }, b: { a: '1.0.0', c: '1.0.0' }, c: { b: '1.0.0', hijacked: '1.0.0' } }
    for (const [name, dependencies] of Object.entries(pins)) await staged.npm('npm-s1', name, '1.0.0', { dependencies })
    const { findings, gaps } = await assessed('npm-s1', 'a')
    assert.deepEqual([findings.map(({ id, through }) => `${id} ${through}`), gaps], [['MAL-0000-1 c@1.0.0'], []])
  })

  it('an indirect pin that Maven may override is a gap, and does not count once the version overrides it', async () => {
    await publish('maven-s1', 'thin', ['logs@1.0'])
    await publish('maven-s1', 'on-thin', ['thin@1.0'])
    await publish('maven-s1', 'mended', ['thin@1.0', 'logs@2.0'])
    assert.match(await admin.refused('assess maven-s1 g:on-thin'), /^9 .*TEST-1 \(critical\) applies unless/s)
    assert.equal((await assessed('maven-s1', 'g:mended')).outcome, 'clean')
  })

  it('a pin finds its version in another spelling, and prefers the copy that is served with the version', async () => {
    for (const key of ['team', 'shared']) await create(key)
    await publish('team', 'tool', ['fat@1.0.0'])
    await publish('shared', 'fat', [])
    assert.equal((await assessed('team', 'g:tool')).outcome, 'found')
    await create('team-all', { repo_type: 'virtual', members: ['team', 'shared'] })
    assert.equal((await assessed('team', 'g:tool')).outcome, 'clean')
  })

  it('a private one stops a promotion, but looks like a missing one to those who may not see it', async () => {
    await create('vault')
    await publish('maven-s1', 'front', ['secret@1.0'])
    const dora = await staged.user('dora', { 'maven-s*': ['read', 'write'] })
    const whileMissing = await dora.run('assess maven-s1 g:front')
    await publish('vault', 'secret', [], LOGS)
    assert.equal((await assessed('maven-s1', 'g:front')).outcome, 'found')
    assert.equal(await dora.run('assess maven-s1 g:front'), whileMissing)
    await dora.run('release create front maven-s1/g:front@1.0')
    const refusal = await dora.refused('release promote front')
    assert.match(refusal, /^5 .*files that you may not see/s)
    assert.doesNotMatch(refusal + (await dora.run('release show front --json')), /logs|TEST-1|vault/)
  })

  it('a range leads to the newest version that it admits, and to the one with the tag latest', async () => {
    await staged.npm('npm-s1', 'lib', '1.9.0')
    await publishMalware('npm-s1', 'lib', '2.0.0')
    await staged.npm('npm-s1', 'web', '1.0.0', { dependencies: { lib: '^1.0.0', public: '^1.0.0' } })
    assert.match(await admin.run('assess npm-s1 web'), /for its ranges \(1\).*its other dependencies \(1\)/)
    await publishMalware('npm-s1', 'lib', '1.10.0')
    await staged.npm('npm-s1', 'lib', '1.2.0')
    assert.match(
      await admin.refused('release promote npm-s1/web@1.0.0'),
      /^5 .*hijacked@1\.0\.0 in lib@1\.10\.0, a dependency of web@1\.0\.0: MAL-0000-1/s,
    )
    await staged.npm('npm-s1', 'lib', '1.11.0')
    assert.equal(await culprits('npm-s1', 'web'), 'clean')
    await publishMalware('npm-s1', 'lib', '1.3.0')
    assert.equal(await culprits('npm-s1', 'web'), 'lib@1.3.0')
  })

  it('a range passes over quarantined, blocked and hidden versions, and is satisfied by a pin', async () => {
    await create('guarded', { format: 'npm' })
    await staged.npm('guarded', 'part', '1.0.0')
    await publishMalware('guarded', 'part', '1.1.0')
    await admin.run('repo update guarded --quarantine')
    await staged.npm('guarded', 'part', '1.2.0')
    await staged.npm('npm-s1', 'middle', '1.0.0', { dependencies: { part: '1.x', top: '*' } })
    await staged.npm('npm-s1', 'top', '1.0.0', { dependencies: { middle: '*', part: '^1.0.0' } })
    await staged.npm('npm-s1', 'careful', '1.0.0', { dependencies: { middle: '*', part: '1.0.0' } })
    assert.deepEqual([await culprits('npm-s1', 'top'), await culprits('npm-s1', 'careful')], ['part@1.1.0', 'clean'])
    const erik = await staged.user('erik', { 'npm-s*': ['read', 'write'] })
    const told = (await erik.run('assess npm-s1 top')) + (await erik.refused('release promote npm-s1/top@1.0.0'))
    assert.match(told, /files that you may not see/)
    assert.doesNotMatch(told, /1\.1\.0|hijacked|guarded/)
    await admin.run('rule block part@1.1.0 --format npm --reason bad')
    assert.equal(await culprits('npm-s1', 'top'), 'clean')
  })

  it('a harmless prerelease does not hide the version that pip takes for a range', async () => {
    await create('wheels', { format: 'pypi' })
    const projects: Project[] = [
      { name: 'Own_Lib', version: '1.0', requires: ['hijacked==1.0'] },
      { name: 'Own_Lib', version: '1.1rc1' },
      { name: 'app', version: '1.0', requires: ['own.lib>=1'] },
    ]
    const headers = { authorization: staged.fleet.admin, 'content-type': FORM_TYPE }
    for (const project of projects) {
      const body = new Uint8Array(uploadForm(wheel(project)))
      assert.ok((await fetch(`${staged.fleet.primaryUrl}/repository/wheels/`, { method: 'POST', headers, body })).ok)
    }
    assert.equal(await culprits('wheels', 'app'), 'own-lib@1.0')
  })

  it('a promotion resolves a range in the target, where a newer version in the release replaces a bad one', async () => {
    await publishMalware('npm-s2', 'core', '1.0.0')
    await staged.npm('npm-s1', 'core', '1.1.0')
    await publishMalware('npm-s1', 'core', '1.2.0')
    for (const name of ['shop', 'blog']) await staged.npm('npm-s1', name, '1.0.0', { dependencies: { core: '^1.0.0' } })
    assert.match(await admin.refused('release promote npm-s1/shop@1.0.0'), /^5 .* in core@1\.0\.0, a dependency/s)
    await admin.run('release create mended npm-s1/shop@1.0.0 npm-s1/core@1.1.0')
    await admin.run('release promote mended')
    await admin.run('release promote npm-s1/blog@1.0.0')
  })

  it('a version in a snapshot gets the dependencies of the snapshot, also after the source has lost them', async () => {
    await create('moving', { format: 'npm' })
    await publishMalware('moving', 'old', '1.0.0')
    await staged.npm('moving', 'exact', '1.0.0', { dependencies: { old: '1.0.0' } })
    await staged.npm('moving', 'loose', '1.0.0', { dependencies: { old: '^1.0.0' } })
    await create('moving-all', { format: 'npm', repo_type: 'virtual', members: ['moving'] })
    await admin.run('repo snapshot moving-all frozen')
    await staged.npm('moving', 'old', '1.1.0')
    const inSnapshot = async () => [await culprits('frozen', 'exact'), await culprits('frozen', 'loose')]
    assert.deepEqual([await culprits('moving', 'loose'), ...(await inSnapshot())], ['clean', 'old@1.0.0', 'old@1.0.0'])
    await admin.run('rm moving/old/-/old-1.0.0.tgz')
    assert.deepEqual(await inSnapshot(), ['old@1.0.0', 'old@1.0.0'])
  })
})
