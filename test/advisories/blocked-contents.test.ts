/** A package is often blocked by hand before any advisory names it. Whatever contains or pins it must not pass as clean. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { DAY_MS } from '../../protocol/registry/rules/minimum-age.js'
import { assessmentShape } from '../../protocol/rest/shapes/assessment.js'
import { imageOf, indexOf } from '../formats/oci/images.js'
import { type Commands, StagedFleet } from '../releases/staged-fleet.js'
import { condaOf, repodataOf } from '../support/conda-package.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until, untilDespiteErrors } from '../support/fleet.js'
import { tar } from '../support/tar-writer.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'
import { zip } from '../support/zip-writer.js'
import { affected, archiveOf, imported, osv, wholeEcosystems } from './osv.js'

const layerWith = (name: string, version: string) =>
  String(tar([{ name: `app/node_modules/${name}/package.json`, content: JSON.stringify({ name, version }) }]))

describe('blocks and dependencies in the assessment of a version', () => {
  let staged: StagedFleet
  let admin: Commands
  before(async () => {
    staged = await StagedFleet.open({ nodes: 1, primary: { readImages: true, upstreamAllow: ['127.0.0.1'] } })
    admin = staged.admin
    const malware = [
      osv('MAL-0000-1', affected('npm', 'hijacked', '', { versions: ['1.0.0'] })),
      osv('MAL-0000-2', affected('npm', 'squatter', 'introduced:0')),
      osv('MAL-0000-3', affected('PyPI', 'py-worm', '', { versions: ['1.0.0'] })),
      osv('MAL-0000-4', affected('PyPI', 'zlib', 'introduced:0')),
    ]
    await imported(staged.fleet, 'all', archiveOf([...wholeEcosystems('npm', 'Maven'), ...malware]))
    await staged.stages('s', ['npm', 'oci', 'maven'], '--advisories-from malware')
  })
  after(() => staged?.fleet.close())

  const create = (key: string, format: string, more: object = {}) =>
    staged.fleet.api('POST', '/api/v1/repositories', { key, format, ...more })
  const addBlock = (block: object) => staged.fleet.api('POST', '/api/v1/rules/blocks', { reason: 'bad', ...block })
  const outcomeOf = async (key: string, name: string, version = '1.0.0') => {
    const path = `/api/v1/repositories/${key}/version/assessment?package=${name}&version=${version}&wait=true`
    return assessmentShape.parse(await staged.fleet.api('GET', path)).outcome
  }

  it('an image and a package with a blocked version are found, shown and kept out of a stage until it is unblocked', async () => {
    await staged.image('oci-s1', 'shop', ['bad'], [layerWith('left-pad', '1.3.1')])
    await staged.image('oci-s1', 'shop', ['good'], [layerWith('left-pad', '1.3.0')])
    await staged.npm('npm-s1', 'web', '1.0.0', { dependencies: { 'left-pad': '1.3.1' } })
    await admin.run('who-uses left-pad@1.3.1 --format npm --block steals-tokens')

    assert.match(await admin.refused('assess oci-s1 shop bad'), /^8 .*left-pad@1\.3\.1 +app\/\S+ +steals-tokens/s)
    assert.equal(await outcomeOf('oci-s1', 'shop', 'good'), 'clean')
    for (const version of ['oci-s1/shop:bad', 'npm-s1/web@1.0.0'])
      assert.match(
        await admin.refused(`release promote ${version} --accept-gaps anyway`),
        /^5 .*blocked package \(left-pad@1\.3\.1/,
      )
    const session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const page = async (path: string) => (await session.get(path)).text
    await until(async () => /contains a blocked package/.test(await page('/browse/oci-s1/package/shop?version=bad')))
    assert.match(await page('/browse/oci-s1/package/shop?version=bad&tab=contents'), /1 blocked.*left-pad <span/s)
    assert.match(await page('/browse/npm-s1/package/web'), /depends on a blocked package.*despite a blocked package/s)
    await admin.run('release create shown oci-s1/shop:bad npm-s1/web@1.0.0')
    assert.match(await admin.run('release show shown'), /1, with a blocked package/)
    const approver = await staged.user('approver', { '*-s*': ['read', 'write'] })
    assert.match(await approver.run('release approve shown'), /Found: left-pad@1\.3\.1 in shop/)
    assert.match(await page('/admin/releases/shown'), /Blocked by a rule: left-pad@1\.3\.1 in shop/)

    await admin.run('who-uses left-pad@1.3.1 --format npm --unblock')
    await admin.run('release promote shown')
  })

  it('a block counts where it applies, unless it only reports, and its reason is hidden with its repositories', async () => {
    await staged.fleet.api('POST', '/api/v1/projects', { key: 'pay', name: 'Pay' })
    await create('pay-images', 'oci', { project: 'pay' })
    for (const key of ['pay-images', 'oci-s1']) await staged.image(key, 'app', ['1'], [layerWith('colours', '2.0.0')])
    const outcomes = async () => [await outcomeOf('pay-images', 'app', '1'), await outcomeOf('oci-s1', 'app', '1')]
    await addBlock({ name: 'colours', format: 'npm', only_reports: true })
    await addBlock({ name: 'colours', format: 'pypi' })
    await addBlock({ name: 'colours', repository: 'npm-s1' })
    assert.deepEqual(await outcomes(), ['clean', 'clean'])
    await addBlock({ name: 'colo*', versions: '>=2.0.0', format: 'npm', project: 'pay', reason: 'a secret case' })
    assert.deepEqual(await outcomes(), ['found', 'clean'])
    const reader = await staged.user('reader', { 'pay-images': ['read'] })
    assert.match(await admin.refused('assess pay-images app 1'), /a secret case/)
    const told = await reader.refused('assess pay-images app 1 --json')
    assert.deepEqual([/^8 /.test(told), /a secret case/.test(told)], [true, false])
    await addBlock({ name: 'colours', repository: 'npm-s2' })
    assert.deepEqual(await outcomes(), ['found', 'found'], 'every npm repository has the block now')
  })

  it('the list of advisories is not clean while a package has malware inside', async () => {
    await create('wars', 'maven')
    const upload = (version: string, inside: string) => {
      const content = JSON.stringify({ name: 'hijacked', version: inside })
      const war = zip([{ name: 'static/node_modules/hijacked/package.json', content }])
      return staged.send('PUT', `wars/g/site/${version}/site-${version}.war`, war)
    }
    const list = 'advisory list --repository wars --severity malware --exit-code'
    await upload('1.0', '1.0.1')
    assert.equal(await outcomeOf('wars', 'g:site', '1.0'), 'clean')
    await until(() => admin.run(list).then(Boolean, () => false))
    await upload('2.0', '1.0.0')
    assert.match(await admin.refused(list), /^9 /)
    // Until the new war has been read, that is the gap.
    await untilDespiteErrors(async () =>
      /^9 .*hijacked@1\.0\.0 inside g:site@2\.0 in wars/s.test(await admin.refused(list)),
    )
    const ofAll = await admin.refused('advisory list --severity malware --exit-code')
    assert.match(ofAll, /hijacked@1\.0\.0 inside g:site@2\.0 in wars.*inside images/s, 'other gaps do not hide it')
  })

  it('a conda package that is Python malware is refused, unlike a namesake, and one that bundles malware is in the inbox', async (t) => {
    const upstream = await scriptedUpstream()
    t.after(() => upstream.close())
    const python = (version: string, isOld = false) =>
      condaOf({ name: 'py-worm', version, isOld, installs: `site-packages/Py_Worm-${version}.dist-info/METADATA` })
    const bundling = condaOf({
      name: 'sdk',
      installs: 'site-packages/sdk/_vendor/vendor.txt',
      content: 'py-worm==1.0.0\n',
    })
    const packages = [python('1.0.0'), python('1.0.0', true), python('1.0.1'), condaOf({ name: 'zlib' }), bundling]
    await create('channel', 'conda', { is_public: true })
    await create('mirror', 'conda', { is_public: true, repo_type: 'remote', upstream_url: upstream.url })
    upstream.answer('/noarch/repodata.json', bytes(repodataOf(packages)))
    for (const one of packages) {
      upstream.answer(`/${one.path}`, bytes(one.bytes))
      await staged.send('PUT', `channel/${one.path}`, one.bytes)
    }
    await staged.fleet.settled()
    for (const url of [...staged.fleet.nodeUrls, staged.fleet.primaryUrl])
      for (const key of ['channel', 'mirror']) {
        const statuses: number[] = []
        for (const { path } of packages) {
          const reply = await fetch(`${url}/repository/${key}/${path}`)
          await reply.arrayBuffer()
          statuses.push(reply.status)
        }
        assert.deepEqual(statuses, [403, 403, 200, 200, 200], `${key} at ${url}`)
      }
    assert.match(await admin.run('explain mirror py-worm@1.0.0'), /^No: .*blocked as malware \(MAL-0000-3\)/)
    await staged.fleet.api('DELETE', '/api/v1/repositories/channel?force=true')
    await until(async () => /MAL-0000-3 is still served inside sdk@1\.0\.0\./.test(await admin.run('protection inbox')))

    await admin.run(
      `advisory allow MAL-0000-3 --reason examined --until ${new Date(Date.now() + 9 * DAY_MS).toISOString()}`,
    )
    assert.equal((await fetch(`${staged.fleet.primaryUrl}/repository/mirror/${packages[0]?.path}`)).status, 200)
  })

  it('the list of advisories is not clean for a virtual repository that serves a snapshot', async () => {
    for (const key of ['frozen-source', 'empty']) await create(key, 'npm')
    await staged.npm('frozen-source', 'hijacked', '1.0.1')
    await admin.run('repo snapshot frozen-source frozen')
    await create('thawed', 'npm', { repo_type: 'virtual', members: ['empty', 'frozen'] })
    assert.match(await admin.refused('advisory list --repository thawed --exit-code'), /^9 .*leaves out snapshots/s)
  })

  it('a block of a virtual repository counts when a version is assessed there', async () => {
    await create('behind', 'npm')
    await create('front', 'npm', { repo_type: 'virtual', members: ['behind'] })
    await staged.npm('behind', 'shunned', '1.0.0')
    await addBlock({ name: 'shunned', repository: 'front' })
    assert.deepEqual([await outcomeOf('front', 'shunned'), await outcomeOf('behind', 'shunned')], ['found', 'clean'])
  })

  it('a chart in a repository of images is not clean because of a harmless package inside', async () => {
    const layer = layerWith('harmless', '1.0.0')
    const manifest = imageOf([layer]).replace('vnd.oci.image.config', 'vnd.cncf.helm.config')
    await staged.image('oci-s1', 'chart', ['1'], [layer], manifest)
    assert.match(await admin.refused('assess oci-s1 chart 1'), /^9 .*the images that chart@1 deploys/s)
    assert.match(await admin.run('release promote oci-s1/chart:1'), /do not cover all of the release/)
  })

  it('a jar that may be a blocked package is a gap, and a version that is blocked itself is found', async () => {
    const library = zip([{ name: 'org/acme/Logs.class', content: 'code' }])
    const war = zip([{ name: 'WEB-INF/lib/logs-2.14.0.jar', content: library }])
    await staged.send('PUT', 'maven-s1/g/web/1.0/web-1.0.war', war)
    await addBlock({ name: 'org.acme:logs', versions: '2.14.0', format: 'maven' })
    assert.match(await admin.refused('assess maven-s1 g:web'), /^9 .*A package like this one is blocked/s)
    await addBlock({ name: 'g:web', repository: 'maven-s1' })
    assert.match(await admin.refused('assess maven-s1 g:web 1.0'), /^8 .*the version itself/s)
  })

  it('an image that is blocked everywhere is refused under other names too, with its platforms, also at a node', async () => {
    const push = async (key: string, name: string) => {
      await staged.image(key, name, ['part'], ['leaked key'])
      await staged.image(key, name, ['1'], [], indexOf(imageOf(['leaked key'])))
    }
    await push('oci-s1', 'leaky')
    await create('later', 'oci')
    await push('later', 'copy')
    await until(async () => /^copy\b.* later /m.test(await admin.run('who-uses leaky:1 --format oci')))
    await admin.run('who-uses leaky:1 --format oci --block leaks')
    assert.match(await admin.run('explain oci-s1 leaky:1'), /^No: .*leaks/)
    assert.match(await admin.run('rule list'), /Nobody gets leaky \S+, or a copy under another name/)
    await assert.rejects(push('later', 'another'), /403 .*leaks/)
    const other = await staged.image('later', 'copy', ['2'], ['harmless'])
    await staged.fleet.settled()
    for (const url of [staged.fleet.primaryUrl, ...staged.fleet.nodeUrls]) {
      const states = ['1', 'part', '2'].map((tag) => staged.imageState('later', 'copy', tag, url))
      assert.deepEqual(await Promise.all(states), ['403', '403', other])
    }
    assert.equal(await outcomeOf('later', 'copy', '1'), 'found')
    await admin.run('who-uses leaky:1 --format oci --unblock')
    assert.match(await staged.imageState('later', 'copy', '1'), /^sha256:/)
    await addBlock({ name: 'elsewhere', versions: other, format: 'oci' })
    assert.equal(await staged.imageState('later', 'copy', '2'), '403')
  })

  it('the target of a Maven relocation is a dependency, and one in a profile for some systems is a gap', async () => {
    const blocked = '<groupId>org.acme</groupId><artifactId>worm</artifactId>'
    const profile = (activation: string) =>
      `<profiles><profile>${activation}<dependencies><dependency>${blocked}<version>1.0</version></dependency></dependencies></profile></profiles>`
    await addBlock({ name: 'org.acme:worm', versions: '1.0', format: 'maven' })
    for (const [name, xml, outcome] of [
      ['moved', `<distributionManagement><relocation>${blocked}</relocation></distributionManagement>`, 'found'],
      ['modern', profile('<activation><jdk>[11,)</jdk></activation>'), 'unknown'],
      ['manual', profile(''), 'clean'],
    ]) {
      const pom = `<project><groupId>g</groupId><artifactId>${name}</artifactId><version>1.0</version>${xml}</project>`
      await staged.send('PUT', `maven-s1/g/${name}/1.0/${name}-1.0.pom`, pom)
      assert.equal(await outcomeOf('maven-s1', `g:${name}`, '1.0'), outcome, name)
    }
  })

  it('whatever npm installs with a package is a finding or a gap, unless clients choose among versions', async () => {
    await addBlock({ name: 'unwanted', format: 'npm' })
    const rows: [field: string, name: string, requirement: string, outcome: string][] = [
      ['peerDependencies', 'hijacked', '1.0.0', 'found'],
      ['optionalDependencies', 'hijacked', '=v1.0.0', 'found'],
      ['dependencies', 'alias', 'npm:hijacked@1.0.0', 'found'],
      ['dependencies', 'squatter', '^1.0.0', 'found'],
      ['dependencies', 'unwanted', 'latest', 'found'],
      ['dependencies', 'a', 'https://files.example/a.tgz', 'unknown'],
      ['dependencies', 'a', `https://files.example/${'a'.repeat(500)}`, 'unknown'],
      ['optionalDependencies', 'a', 'owner/name#main', 'unknown'],
      ['peerDependencies', 'a', 'file:../a', 'unknown'],
      ['dependencies', 'hijacked', '^1.0.0', 'clean'],
      ['devDependencies', 'squatter', 'git+ssh://git.example/a', 'clean'],
    ]
    for (const [at, [field, name, requirement, outcome]] of rows.entries()) {
      await staged.npm('npm-s1', `case${at}`, '1.0.0', { [field]: { [name]: requirement } })
      assert.equal(await outcomeOf('npm-s1', `case${at}`), outcome, `${field} ${name} ${requirement}`)
    }
  })
})
