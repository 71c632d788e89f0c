/** Findings follow the artifact: the assessment of a version in REST, in the command, and on the pages that show the version. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { assessmentShape, inventoryList } from '../../protocol/rest/shapes/assessment.js'
import { packageList } from '../../protocol/rest/shapes/packages.js'
import { foundPackageList } from '../../protocol/rest/shapes/search.js'
import { containerList, whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { digestOf, IMAGE, indexOf } from '../formats/oci/images.js'
import { type Commands, StagedFleet } from '../releases/staged-fleet.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until, untilDespiteErrors } from '../support/fleet.js'
import { rpmPackage } from '../support/rpm-package.js'
import { tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { currentAnswer } from './current.js'
import { affected, archiveOf, imported, osv, rated, wholeEcosystems } from './osv.js'

const layerWith = (name: string, version: string) =>
  String(tar([{ name: `app/node_modules/${name}/package.json`, content: JSON.stringify({ name, version }) }]))

describe('the assessment of a version', () => {
  let staged: StagedFleet
  let admin: Commands
  let session: ConsoleSession

  const create = (key: string, format: string, more: object = {}) =>
    staged.fleet.api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
  const page = async (path: string) => {
    const { status, text } = await session.get(path)
    assert.equal(status, 200, text)
    return text
      .slice(text.indexOf('<main'))
      .replace(/<[^<>]*>/g, ' ')
      .replace(/\s+/g, ' ')
  }
  const assessed = async (key: string, name: string, version: string, more = '') => {
    const path = `/api/v1/repositories/${key}/version/assessment?package=${name}&version=${version}${more}`
    return assessmentShape.parse(await staged.fleet.api('GET', path))
  }
  const uses = async (q: string) => whoUsesShape.parse(await currentAnswer(() => admin.json(`who-uses ${q}`)))
  const allRead = () =>
    until(async () => !(await uses('debug')).gaps.some(({ reason }) => /not been read yet|being read/.test(reason)))

  async function platformImage(architecture: string, layer: string): Promise<string> {
    const config = JSON.stringify({ os: 'linux', architecture })
    const described = (bytes: string, type: string) => ({
      mediaType: `application/vnd.oci.image.${type}`,
      digest: digestOf(bytes),
      size: bytes.length,
    })
    const manifest = JSON.stringify({
      schemaVersion: 2,
      mediaType: IMAGE,
      config: described(config, 'config.v1+json'),
      layers: [described(layer, 'layer.v1.tar')],
    })
    await staged.image('images', 'shop', [], [config, layer], manifest)
    return manifest
  }

  before(async () => {
    staged = await StagedFleet.open({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'], readImages: true } })
    admin = staged.admin
    session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    await create('images', 'oci')
    await create('jars', 'maven')
    await create('own', 'npm')
    const platforms = [
      await platformImage('amd64', layerWith('debug', '4.3.4')),
      await platformImage('arm64', layerWith('debug', '4.3.5')),
    ]
    const index = JSON.parse(indexOf(...platforms))
    for (const [i, architecture] of ['amd64', 'arm64'].entries())
      index.manifests[i].platform = { os: 'linux', architecture }
    await staged.image('images', 'shop', ['bad'], [], JSON.stringify(index))
    await staged.image('images', 'shop', ['good'], [layerWith('debug', '4.3.5')])
    await staged.npm('own', 'pinning', '1.0.0', {
      dependencies: { leaky: '1.0.0' },
      devDependencies: { debug: '4.3.4' },
    })
    await staged.npm('own', 'ranging', '1.0.0', { dependencies: { leaky: '^1.0.0' } })
    await staged.npm('own', 'vague', '1.0.0')
    const library = zip([
      {
        name: 'META-INF/maven/org.acme/logs/pom.properties',
        content: 'groupId=org.acme\nartifactId=logs\nversion=2.14.1\n',
      },
    ])
    await staged.send(
      'PUT',
      'jars/g/web/1.0/web-1.0.war',
      zip([{ name: 'WEB-INF/lib/logs-2.14.1.jar', content: library }]),
    )
    await allRead()
    await until(async () => /vague 1\.0\.0/.test(await page('/search?q=vague')))
  })
  after(() => staged?.fleet.close())

  it('is unknown, and no page says "none known", while no source covers the ecosystem', async () => {
    await imported(staged.fleet, 'notice', osv('MAL-0000-1', affected('npm', 'debug', '', { versions: ['4.3.4'] })))
    assert.match(
      await admin.refused('assess images shop good'),
      /^9 Unknown: .*Gap: No source of advisories covers npm/s,
    )
    for (const path of [
      '/browse/images/package/shop?version=good',
      '/browse/own/package/vague?tab=versions',
      '/search?q=vague',
    ])
      assert.doesNotMatch(await page(path), /(?<!Provenance) none known/, path)
    assert.match(await page('/search?q=vague'), /vague 1\.0\.0 unknown/)
  })

  describe('with advisories about npm and Maven', () => {
    before(async () => {
      const advisories = [
        osv('TEST-1', affected('npm', 'leaky', 'introduced:0 fixed:2.0.0'), rated('CRITICAL')),
        osv('TEST-2', affected('npm', 'vague', 'introduced:0')),
        osv('TEST-3', affected('Maven', 'org.acme:logs', 'introduced:2.0 fixed:2.15.0'), {
          ...rated('CRITICAL'),
          aliases: ['CVE-2099-3'],
        }),
      ]
      await imported(staged.fleet, 'all', archiveOf([...wholeEcosystems('npm', 'Maven'), ...advisories]))
      await allRead()
    })

    it('finds advisories in the version, inside it and in its pinned dependencies, whether it waits or not', async () => {
      const expected: [string, string, string, string][] = [
        ['images', 'shop', 'bad', 'found MAL-0000-1 contains linux/amd64'],
        ['images', 'shop', 'good', 'clean'],
        ['jars', 'g:web', '1.0', 'found TEST-3 contains'],
        ['own', 'pinning', '1.0.0', 'found TEST-1 pins'],
        ['own', 'ranging', '1.0.0', 'clean'],
        ['own', 'vague', '1.0.0', 'found TEST-2 itself'],
      ]
      for (const [key, name, version, words] of expected)
        for (const more of ['', '&wait=true']) {
          const { outcome, findings, gaps } = await assessed(key, name, version, more)
          const said = [outcome, ...findings.flatMap(({ id, relation, platforms }) => [id, relation, ...platforms])]
          assert.equal(said.join(' '), words, `${name}${more} ${JSON.stringify(gaps)}`)
        }
    })

    it('the command ends with 0, 8 and 9, and an unrated advisory is a gap above a severity', async () => {
      assert.match(await admin.run('assess images shop good'), /^Clean\. Examined shop@good.* Compared with/)
      assert.match(await admin.refused('assess jars g:web'), /^8 .*TEST-3 +critical +org.acme:logs@2.14.1 .*WEB-INF/s)
      assert.match(await admin.refused('assess own vague --from high'), /^9 .*TEST-2 is not rated/s)
    })

    it('a jar without a POM may be the package of an advisory, so its war is unknown and listed once', async () => {
      const library = zip([{ name: 'org/acme/Logs.class', content: 'code' }])
      await staged.send(
        'PUT',
        'jars/g/bare/1.0/bare-1.0.war',
        zip([{ name: 'WEB-INF/lib/logs-2.14.0.jar', content: library }]),
      )
      assert.match(await admin.refused('assess jars g:bare'), /^9 .*TEST-3 \(critical\) may apply/s)
      await allRead()
      assert.match(JSON.stringify((await assessed('jars', 'g:bare', '1.0')).gaps), /TEST-3 \(critical\) may apply/)
      const wars = (await uses('TEST-3')).containing_packages.map((one) => `${one.package} ${one.is_certain}`)
      assert.deepEqual(wars, ['g:web true', 'g:bare false'])
    })

    it('a damaged archive is never clean', async () => {
      await staged.send(
        'PUT',
        'jars/g/torn/1.0/torn-1.0.war',
        zip([{ name: 'WEB-INF/lib/a.jar', content: 'PK\x03\x04 torn' }]),
      )
      assert.match(await admin.refused('assess jars g:torn'), /^9 .*Gap: g:torn@1.0: .*a\.jar/s)
      await allRead()
      assert.equal((await assessed('jars', 'g:torn', '1.0')).outcome, 'unknown')
      const { outcome, unread_packages } = await uses('org.acme:other')
      assert.deepEqual([outcome, unread_packages], ['unknown', 1])
    })

    it('the pages of an image warn of malware inside, and its tags and contents show the finding', async () => {
      const bad = await page('/browse/images/package/shop?version=bad')
      assert.match(bad, /This version contains malware: debug 4\.3\.4 .*Advisories 1 malware/)
      assert.doesNotMatch(bad, /may be used/)
      assert.match(await page('/browse/images/why/shop?version=bad'), /This version contains malware/)
      assert.match(await page('/browse/images/package/shop?version=good'), /Advisories none known .*may be used/)
      const tags = await page('/browse/images/package/shop?tab=versions')
      for (const row of [/ bad linux.{0,80}B 1 malware/, / good .{0,80}B none known/]) assert.match(tags, row)
      const contents = await page('/browse/images/package/shop?version=bad&tab=contents')
      assert.match(contents, /2 packages .*debug 4\.3\.4 npm .*linux\/amd64 malware MAL-0000-1 debug 4\.3\.5/)
      const path = '/api/v1/repositories/images/version/inventory?package=shop&version=bad&limit=1&after=1'
      const { items, next } = inventoryList.parse(await staged.fleet.api('GET', path))
      assert.deepEqual([items.map(({ version }) => version), next], [['4.3.5'], null])
    })

    it('a node says that it does not know what is inside', async () => {
      await staged.fleet.settled()
      const reply = await fetch(`${staged.fleet.nodeUrls[0]}/browse/images/package/shop?version=bad`)
      assert.match(await reply.text(), /not checked.*Only the primary examines what is inside/)
    })

    it('the page of an advisory and who-uses name images by the tags of their indexes, and list wars', async () => {
      assert.match(
        await page('/advisories/MAL-0000-1'),
        /Images that contain it .*shop bad linux\/amd64 images debug 4\.3\.4/,
      )
      assert.match(await admin.run('who-uses MAL-0000-1'), /^shop:bad \(linux\/amd64\) +images/m)
      assert.match(
        await page('/admin/who-uses?q=cve-2099-3'),
        /Packages that contain it .*g:web 1\.0 jars org.acme:logs 2\.14\.1/,
      )
    })

    it('a CVE leads to the errata that fix it, and names the ecosystems that no source covers', async () => {
      await create('rpms', 'rpm')
      await staged.send('PUT', 'rpms/Packages/shell-1.0-1.noarch.rpm', rpmPackage({ name: 'shell' }))
      await imported(
        staged.fleet,
        'errata',
        osv('ALSA-2099:1', affected('AlmaLinux:9', 'shell', 'introduced:0 fixed:2.0-1'), { related: ['CVE-2099-4'] }),
      )
      assert.deepEqual(
        (await uses('CVE-2099-4')).held.map((one) => one.package),
        ['shell'],
      )
      assert.ok((await uses('CVE-2099-3')).gaps.some(({ kind, reason }) => kind === 'no_source' && /rpm/.test(reason)))
    })

    it('the search finds a CVE, and lists a promoted package once', async () => {
      assert.match(await page('/search?q=cve-2099-3'), /Advisory TEST-3.*Find the affected packages/)
      const found = foundPackageList.parse(await staged.fleet.api('GET', '/api/v1/search/packages?q=CVE-2099-3'))
      assert.deepEqual([found.is_complete, /cairn who-uses CVE-2099-3/.test(found.notice ?? '')], [false, true])
      await staged.stages('s', ['npm'])
      await staged.npm('npm-s1', 'climber', '1.0.0')
      await admin.run('release promote npm-s1/climber@1.0.0')
      await until(async () => /npm-s2/.test(await page('/search?q=climber')))
      assert.match(await page('/search?q=climber'), /1 package .*in npm-s\d npm-s\d/)
    })

    it('a public package opens at the version in use, and has the date of its last publish', async () => {
      await create('outside', 'npm')
      await create('cache', 'npm', {
        repo_type: 'remote',
        upstream_url: `${staged.fleet.primaryUrl}/repository/outside/`,
      })
      for (const version of ['1.0.0', '2.0.0']) await staged.npm('outside', 'leaky', version)
      await staged.get('cache/leaky/-/leaky-1.0.0.tgz')
      await until(async () => /1\.0\.0 is in use: 1 critical/.test(await page('/search?q=leaky&repository=cache')))
      assert.match(
        await page('/browse/cache/package/leaky'),
        /Advisories 1 critical.*Nobody has downloaded the newest version, 2\.0\.0/,
      )
      assert.match(
        await page('/browse/cache/package/leaky?version=2.0.0'),
        /Advisories unknown.*Versions in use here .*1\.0\.0 .{0,40}by upstream .{0,30}B 1 critical/,
      )
      const { items } = packageList.parse(await staged.fleet.api('GET', '/api/v1/repositories/cache/packages'))
      const { time } = JSON.parse((await staged.get('outside/leaky')).text)
      assert.equal(items[0]?.modified_at, time['2.0.0'])
    })

    it('nobody learns what is inside a private image', async () => {
      await create('secret', 'oci', { is_public: false })
      await staged.image('secret', 'payroll', ['1'], [layerWith('debug', '4.3.4')])
      await untilDespiteErrors(async () => /payroll/.test(await page('/advisories/MAL-0000-1')))
      const dora = await staged.user('dora', {})
      assert.match(await dora.refused('assess secret payroll 1'), /^3 /)
      assert.doesNotMatch(await dora.run('who-uses MAL-0000-1'), /payroll|secret/)
      const containers = await (
        await fetch(`${staged.fleet.primaryUrl}/api/v1/advisories/MAL-0000-1/containers`)
      ).text()
      assert.deepEqual([/"shop"/.test(containers), /payroll/.test(containers)], [true, false])
    })

    it('an advisory about a private package is shown only to readers of a version that contains or needs it', async () => {
      const { fleet } = staged
      await create('tools', 'oci', { is_public: false })
      const metadata = { name: 'lib/ledger-1.0.dist-info/METADATA', content: 'Name: ledger\nVersion: 1.0\n' }
      await staged.image('tools', 'report', ['1'], [String(tar([metadata]))])
      const entries = ['ledger', 'salaries'].map((name) => affected('PyPI', name, 'introduced:0'))
      await imported(fleet, 'company', osv('OWN-2026-1', entries, { summary: 'Leaks wages' }))
      await allRead()
      const [ines, otto] = [await staged.user('ines', { tools: ['read'] }), await staged.user('otto', {})]

      const shown = await (await consoleSession(fleet.primaryUrl, 'ines', ADMIN_PASSWORD)).get('/advisories/OWN-2026-1')
      assert.equal(shown.status, 200)
      assert.match(shown.text, /Leaks wages.*Images that contain it.*report.*ledger/s)
      assert.doesNotMatch(shown.text, /salaries/)
      assert.match(await otto.refused('advisory show OWN-2026-1'), /^3 /)

      const told = async (user: Commands) => {
        const answer = whoUsesShape.parse(await user.json('who-uses OWN-2026-1'))
        return [answer.advisories[0]?.summary, answer.block_reach?.every_version_of]
      }
      assert.deepEqual(await told(admin), ['Leaks wages', ['ledger', 'salaries']])
      assert.deepEqual(await told(ines), ['Leaks wages', ['ledger']])
      assert.deepEqual(await told(otto), ['', []])
    })

    it('an image counts as a gap from the moment of its push', async () => {
      const isBehind = (answer: unknown) => /"has_more":true|still being read/.test(JSON.stringify(answer))
      const api = (path: string) => currentAnswer(() => staged.fleet.api('GET', `/api/v1/${path}`), isBehind)
      const counted = async () => containerList.parse(await api('advisories/MAL-0000-1/containers')).unread
      const before = await counted()
      // The damaged jar keeps the image a gap after it was read, so the answers do not depend on who is faster.
      const push = async (key: string) => {
        await create(key, 'oci')
        await staged.image(key, 'app', ['1'], [String(tar([{ name: 'lib/broken.jar', content: `PK\x03\x04${key}` }]))])
      }
      await push('first')
      assert.equal(await counted(), before + 1)
      await push('second')
      assert.match(JSON.stringify(await api('protection?repository=second')), /second: 1 image not read/)
      await push('third')
      assert.match(JSON.stringify(await api('protection/unread?repository=third')), /"package":"app"/)
    })

    it('an exception makes a finding no longer count, and the page still shows it', async () => {
      const until = new Date(Date.now() + 86_400_000).toISOString()
      await staged.fleet.api('POST', '/api/v1/advisory-exceptions', {
        advisory: 'TEST-1',
        reason: 'Not reachable',
        until,
      })
      assert.match(await admin.run('assess own pinning'), /TEST-1 +critical \(exception\)/)
      assert.match(await page('/browse/own/package/pinning'), /Advisories 1 critical excepted/)
    })
  })
})
