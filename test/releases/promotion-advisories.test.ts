/** What a promotion, a release and a rollback say about advisories: found, clean or unknown, and the ways past a lasting gap. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { affected, archiveOf, imported, osv, rated, wholeEcosystems } from '../advisories/osv.js'
import { CONFIG, digestOf, IMAGE, imageOf, indexOf } from '../formats/oci/images.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, untilDespiteErrors } from '../support/fleet.js'
import { tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { type Commands, StagedFleet } from './staged-fleet.js'

interface PushedFile {
  title?: string
  mediaType: string
  bytes: Buffer
}

const ORAS_DEFAULT = 'application/vnd.oci.image.layer.v1.tar'
const NOTES: PushedFile = { title: 'NOTES', mediaType: ORAS_DEFAULT, bytes: Buffer.from('Tested by hand') }
const LOGGER = zip([
  {
    name: 'META-INF/maven/org.example/logger/pom.properties',
    content: 'groupId=org.example\nartifactId=logger\nversion=2.14.1\n',
  },
])

function npmTar(name: string): Buffer {
  return tar([{ name: 'package/package.json', content: JSON.stringify({ name, version: '1.0.0' }) }])
}

describe('advisories about a release', () => {
  let staged: StagedFleet
  let admin: Commands
  before(async () => {
    staged = await StagedFleet.open({ primary: { readImages: true } })
    admin = staged.admin
    const advisories = [
      osv('TEST-CRITICAL', affected('npm', 'leaky', 'introduced:0 fixed:2.0.0'), rated('CRITICAL')),
      osv('TEST-LOGGER', affected('Maven', 'org.example:logger', 'introduced:0 fixed:2.15.0'), rated('CRITICAL')),
      osv('TEST-UNRATED', affected('npm', 'vague', 'introduced:0')),
    ]
    await imported(staged.fleet, 'test', archiveOf([...wholeEcosystems('npm', 'Maven'), ...advisories]))
  })
  after(() => staged?.fleet.close())

  const conditionOf = async (release: string) => (await admin.json(`release show ${release}`)).next[0].conditions[0]

  it('a clean release says what was examined, and one with a finding ends with 5 and a link to the manual', async () => {
    await staged.stages('a', ['npm'], '--advisories-from critical')
    for (const version of ['1.0.0', '2.0.0']) await staged.npm('npm-a1', 'leaky', version)
    for (const options of ['', ' --dry-run', ' --accept-gaps anyway'])
      assert.match(
        await admin.refused(`release promote npm-a1/leaky@1.0.0${options}`),
        /^5 .*TEST-CRITICAL.*See http.*\/docs\/repositories\/stages/s,
      )
    const [clean] = (await admin.json('release promote npm-a1/leaky@2.0.0')).conditions
    assert.deepEqual([clean.state, clean.outcome, clean.gaps], ['met', 'clean', []])
    assert.match(clean.examined, /leaky@2\.0\.0.* as of \d{4}-\d\d-\d\d/)
  })

  it('a library inside a war stops it, and a library that cannot be read makes the condition unknown', async () => {
    await staged.stages('w', ['maven'], '--advisories-from critical')
    for (const [version, library, refusal] of [
      ['1.0', LOGGER, /^5 .*org.example:logger@2.14.1 in .*TEST-LOGGER/s],
      ['2.0', LOGGER.subarray(0, 60), /^5 .*It is not known.*library.jar/s],
    ] as const) {
      const war = zip([{ name: 'WEB-INF/lib/library.jar', content: library }])
      await staged.send('PUT', `maven-w1/org/example/shop/${version}/shop-${version}.war`, war)
      assert.match(await admin.refused(`release promote maven-w1/org.example:shop@${version} --dry-run`), refusal)
    }
  })

  it('a finding that follows from a private parent POM or jar stops a promoter, who is not told its name', async () => {
    await staged.stages('h', ['maven'], '--advisories-from critical --tolerated-gaps chain_ends,uncertain')
    await staged.fleet.api('POST', '/api/v1/repositories', { key: 'private', format: 'maven' })
    const coordinates = (name: string, version: string) =>
      `<groupId>org.example</groupId><artifactId>${name}</artifactId><version>${version}</version>`
    const sendPom = (key: string, name: string, more: string) =>
      staged.send(
        'PUT',
        `${key}/org/example/${name}/1/${name}-1.pom`,
        `<project>${coordinates(name, '1')}${more}</project>`,
      )
    const jar = zip([{ name: 'Private.class', content: 'code' }])
    await staged.send('PUT', 'private/org/example/logger/2.0/logger-2.0.jar', jar)
    await sendPom(
      'private',
      'base',
      `<dependencies><dependency>${coordinates('logger', '2.0')}</dependency></dependencies>`,
    )
    await sendPom('maven-h1', 'child', `<parent>${coordinates('base', '1')}</parent>`)
    await staged.send(
      'PUT',
      'maven-h1/org/example/site/1/site-1.war',
      zip([{ name: 'WEB-INF/lib/a.jar', content: jar }]),
    )
    const promoter = await staged.user('promoter', { 'maven-h*': ['read', 'write'] })
    for (const name of ['child', 'site']) {
      await promoter.run(`release create h-${name} maven-h1/org.example:${name}@1`)
      assert.match(await admin.refused(`release promote h-${name}`), /^5 .*org.example:logger@2.0.*TEST-LOGGER/s)
      for (const answer of [
        await promoter.refused(`release promote h-${name}`),
        await promoter.refused(`release promote h-${name} --dry-run --json`),
        await promoter.run(`release show h-${name} --json`),
      ]) {
        assert.match(answer, /files that you may not see/)
        assert.doesNotMatch(answer, /logger/i)
      }
    }
    assert.match(await promoter.refused('release promote h-child'), /^5 /)
    await staged.send('PUT', 'maven-h1/org/example/open/1/open-1.war', zip([{ name: 'a.jar', content: LOGGER }]))
    assert.match(await promoter.refused('release promote maven-h1/org.example:open@1'), /^5 .*TEST-LOGGER/s)
  })

  /** Pushes one file as oras does, with tags or as an attachment of the manifest `subject`. */
  async function pushFile(key: string, tags: string[], file: PushedFile, subject?: string): Promise<void> {
    const { title, mediaType, bytes } = file
    const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`
    await staged.send('POST', `${key}/v2/files/blobs/uploads/?digest=${digest}`, bytes)
    const annotations = title && { 'org.opencontainers.image.title': title }
    const manifest = JSON.stringify({
      schemaVersion: 2,
      mediaType: IMAGE,
      artifactType: 'application/vnd.unknown.artifact.v1',
      config: { mediaType: 'application/vnd.oci.empty.v1+json', digest: digestOf(CONFIG), size: CONFIG.length },
      layers: [{ mediaType, digest, size: bytes.length, annotations }],
      subject: subject && { mediaType: IMAGE, digest: digestOf(subject), size: subject.length },
    })
    await staged.image(key, 'files', tags, [], manifest)
  }

  it('a file that is pushed as an OCI artifact is examined, whatever the media type of its layer', async () => {
    await staged.stages('f', ['oci'], '--advisories-from critical')
    const nameless = zip([{ name: 'org/example/Logger.class', content: 'code' }])
    const rows: [PushedFile, RegExp][] = [
      [{ title: 'leaky.tgz', mediaType: 'application/gzip', bytes: gzipSync(npmTar('leaky')) }, /^5 .*TEST-CRITICAL/s],
      [{ title: 'notes.txt', mediaType: 'text/plain', bytes: LOGGER }, /^5 .*TEST-LOGGER \(critical\)/s],
      [{ mediaType: 'application/vnd.in-toto+json', bytes: LOGGER }, /^5 .*TEST-LOGGER \(critical\)/s],
      [{ mediaType: 'application/octet-stream', bytes: LOGGER }, /^5 .*TEST-LOGGER \(critical\)/s],
      [{ title: 'a.jar', mediaType: 'application/java-archive', bytes: LOGGER.subarray(0, 60) }, /^5 +unknown/],
      [{ title: 'logger-2.14.1.jar', mediaType: ORAS_DEFAULT, bytes: nameless }, /^5 +unknown.*TEST-LOGGER/s],
    ]
    for (const [at, [file, refusal]] of rows.entries()) {
      await pushFile('oci-f1', [`v${at}`], file)
      assert.match(await admin.refused(`release promote oci-f1/files:v${at} --dry-run`), refusal)
    }
    assert.match(await admin.run('sbom get oci-f1 files v0'), /pkg:npm\/leaky@1\.0\.0/)
    await untilDespiteErrors(async () => /files:v0/.test(await admin.run('who-uses leaky@1.0.0')))
    await pushFile('oci-f1', ['notes'], NOTES)
    assert.match(await admin.run('release promote oci-f1/files:notes'), /has nothing that advisories name/)
  })

  it('a package that is attached to an image stops its release, and attached notes change nothing', async () => {
    await staged.stages('t', ['oci'], '--advisories-from critical')
    const layers = [String(npmTar('harmless'))]
    await staged.image('oci-t1', 'files', ['v1'], layers)
    await admin.run('release create attached oci-t1/files:v1')
    await pushFile('oci-t1', [], NOTES, imageOf(layers))
    assert.equal((await conditionOf('attached')).outcome, 'clean')
    await pushFile('oci-t1', [], { title: 'scan.json', mediaType: 'application/json', bytes: LOGGER }, imageOf(layers))
    assert.match(await admin.refused('release promote attached'), /^5 .*TEST-LOGGER \(critical\)/s)
    assert.match(await admin.run('release show attached'), /1, up to critical.*Found: org.example:logger/s)
  })

  it('an archive in a repository of plain files is examined, whatever its name', async () => {
    await staged.stages('n', ['generic'], '--advisories-from critical')
    await staged.send('PUT', 'generic-n1/notes.txt', LOGGER)
    assert.match(await admin.refused('release promote generic-n1/notes.txt'), /^5 .*TEST-LOGGER \(critical\)/s)
    assert.match(await admin.refused('assess generic-n1 notes.txt'), /advisories affect notes\.txt\./)
  })

  it('unrated advisories are counted and listed, and stop a release only where the stage refuses them', async () => {
    await staged.stages('u', ['npm'], '--advisories-from low')
    await staged.npm('npm-u1', 'vague', '1.0.0')
    await admin.run('release create vague npm-u1/vague@1.0.0')
    const { state, outcome, unrated, sentence, details } = await conditionOf('vague')
    assert.deepEqual([state, outcome, unrated], ['met', 'unknown', 1])
    assert.match(`${sentence} ${details}`, /1 matching advisory is not rated.*TEST-UNRATED/)
    await admin.run('stage update u2 --refuse-unrated')
    assert.match(await admin.refused('release promote vague --accept-gaps anyway'), /^5 .*not rated.*TEST-UNRATED/)
  })

  it('a gap ends with 9, until an administrator accepts it on record or the stage tolerates its kind', async () => {
    await staged.stages('g', ['debian'], '--advisories-from high')
    const writer = await staged.user('writer', { 'debian-g*': ['read', 'write'] })
    for (const version of ['1.0', '2.0']) {
      await staged.deb('debian-g1', 'agent', version)
      await writer.run(`release create agent-${version} debian-g1/agent@${version}`)
    }
    assert.match(
      await writer.refused('release promote agent-1.0'),
      /^5 .*No source of advisories covers.*--accept-gaps/,
    )
    assert.match(await writer.refused('release promote agent-1.0 --dry-run'), /^5 +unknown/)
    assert.match(await writer.refused('release promote agent-1.0 --accept-gaps hurry'), /^4 .*Only an administrator/)
    assert.match(await admin.run('release promote agent-1.0 --accept-gaps scanned'), /The gaps are accepted/)
    assert.match(await writer.run('release show agent-1.0'), /admin +promoted, accepting gaps: scanned +g2/)
    const trail = await staged.fleet.api('GET', '/api/v1/admin/audit?subject=agent-1.0')
    assert.match(JSON.stringify(trail), /"accepted_gaps":"[^"]*No source of advisories covers/)

    await admin.run('stage update g2 --tolerated-gaps uncertain')
    assert.match(await writer.refused('release promote agent-2.0'), /^5 /)
    await admin.run('stage update g2 --tolerated-gaps no_source,unread')
    assert.match(
      await writer.run('release promote agent-2.0'),
      /do not cover all of the release.*No source of advisories/s,
    )
  })

  it('a release shows its findings before the button that promotes it, and a rollback warns of them', async () => {
    await staged.stages('r', ['npm'])
    for (const version of ['1.0.0', '2.0.0']) {
      await staged.npm('npm-r1', 'leaky', version)
      await admin.run(`release create r-${version} npm-r1/leaky@${version}`)
    }
    const session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const { text } = await session.get('/admin/releases/r-1.0.0')
    const [, link = ''] = /Findings and gaps.*?href="([^"]*TEST-CRITICAL)".*Promote to r2/s.exec(text) ?? []
    assert.equal((await session.get(link)).status, 200)
    assert.doesNotMatch((await session.get('/admin/releases/r-2.0.0')).text, /Findings and gaps/)
    for (const version of ['1.0.0', '2.0.0']) await admin.run(`release promote r-${version}`)
    assert.match(await admin.run('release rollback r2 --dry-run'), /Warning: .* returns to leaky@1.0.0.*TEST-CRITICAL/)
  })

  it('a platform of a blocked index cannot be promoted by its own digest', async () => {
    await staged.stages('p', ['oci'])
    const platform = await staged.image('oci-p1', 'shop', [], ['layer'])
    const index = await staged.image('oci-p1', 'shop', ['v1'], [], indexOf(imageOf(['layer'])))
    const blocked = [{ name: 'shop', versions: index, reason: 'steals tokens' }]
    await staged.fleet.api('PATCH', '/api/v1/repositories/oci-p1', { blocked })
    assert.match(await admin.refused(`release promote oci-p1/shop@${platform}`), /^5 .*steals tokens/s)
  })
})
