/**
 * The main path of each feature whose other tests are long ones, at one primary and by the program `cairn`. The table names the quick test of
 * every feature, so that `npm test` leaves none out.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../deploy/root.js'
import { armour } from '../protocol/runtime/openpgp/packets.js'
import { SigningKey } from '../protocol/runtime/openpgp/signing-key.js'
import { affected, downloadNpm, imported, osv, publishNpm } from './advisories/osv.js'
import { cairn as command } from './deploy/scripted.js'
import { importAll } from './import/command.js'
import { doctor, finds } from './operating/doctor-run.js'
import { type SignedFleet, signedFleet } from './releases/signature-fleet.js'
import { isLong } from './runner/long.js'
import { untilDespiteErrors } from './support/fleet.js'
import { importFolder } from './support/importing.js'
import { packed, publishDocument } from './support/npm-package.js'
import { installing, pluginSource } from './support/plugin.js'
import { newDatabase } from './support/shared-postgres.js'

const HERE = 'every-feature'
/** For each folder below primary/ that has a `feature.ts`, a quick test below test/. */
const QUICK_TESTS: Record<string, string> = {
  backups: HERE,
  'backups/rescue': 'primary/rescue',
  'database/log': 'node/baselines',
  'delivery/build-caches': 'primary/delivery/build-caches',
  'delivery/builds': HERE,
  'delivery/releases': HERE,
  fleet: 'whole-path',
  import: HERE,
  'integrations/messages': 'messages',
  'integrations/plugins': HERE,
  'integrations/configuration': 'primary/integrations/configuration/apply',
  'integrations/webhooks': 'webhooks',
  jobs: 'storage',
  'jobs/workers': 'primary/workers',
  packages: 'primary/home-pages',
  'packages/admission': HERE,
  'packages/repositories': 'primary/repository-pages',
  'packages/retention': 'storage',
  'packages/snapshots': HERE,
  'packages/upstream': 'upstreams',
  people: 'rights',
  'people/ci': 'primary/workload',
  'people/identity': 'primary/oidc',
  'people/machines': 'machines/logging-in',
  'people/scim': 'scim',
  'protection/advisories': HERE,
  'protection/inventory': HERE,
  'protection/overview': 'protection',
  'protection/rules': 'rules',
  'protection/sbom': HERE,
  'protection/severities': 'danger',
  'protection/signatures': HERE,
  'protection/assessment': HERE,
  'protection/who-uses': HERE,
  storage: 'every-format',
  'storage/content': 'primary/garbage',
  'storage/usage': 'storage',
}

it('every feature of the primary has a quick test', () => {
  const features = readdirSync(join(packageRoot(), 'primary'), { recursive: true, encoding: 'utf8' })
    .filter((path) => basename(path) === 'feature.ts' && path !== 'feature.ts')
    .map(dirname)
  assert.deepEqual(Object.keys(QUICK_TESTS).sort(), features.sort())
  for (const name of Object.values(QUICK_TESTS)) {
    assert.ok(existsSync(join(packageRoot(), 'test', `${name}.test.ts`)), `There is no test ${name}`)
    assert.ok(!isLong(`${name}.test.js`), `${name} is a long test`)
  }
})

describe('the main path of each feature', () => {
  let registry: SignedFleet
  let databaseUrl: string
  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail('the run has no shared database server')
    registry = await signedFleet(0, { databaseUrl })
  })
  after(() => registry?.fleet.close())

  const cairn = (line: string): Promise<string> => registry.staged.admin.run(line)
  const download = (key: string, name: string, version = '1.0.0'): Promise<string> =>
    downloadNpm(registry.fleet.primaryUrl, key, name, version)
  const publish = (key: string, name: string, more: object = {}): Promise<unknown> =>
    registry.fleet.api('PUT', `/repository/${key}/${name}`, publishDocument({ name, version: '1.0.0', ...more }))

  it('a quarantined version is served after it is approved', async () => {
    await cairn('repo create reviewed --format npm --public --quarantine')
    await publish('reviewed', 'moss')
    assert.match(await download('reviewed', 'moss'), /^403 .*is quarantined/)
    await cairn('quarantine approve reviewed moss@1.0.0')
    assert.equal(await download('reviewed', 'moss'), '200')
  })

  it('an advisory about malware blocks the version that it names', async () => {
    await registry.create('infested', 'npm')
    await publishNpm(registry.fleet, 'infested', 'worm', '1.0.0', '1.1.0')
    await imported(registry.fleet, 'files', osv('MAL-0000-1', affected('npm', 'worm', '', { versions: ['1.1.0'] })))
    assert.match(await download('infested', 'worm', '1.1.0'), /^403 .*blocked as malware \(MAL-0000-1\)/)
    assert.equal(await download('infested', 'worm'), '200')
  })

  it('who-uses finds a package that depends on a version', async () => {
    await registry.create('used', 'npm')
    await publish('used', 'leaf')
    await publish('used', 'branch', { dependencies: { leaf: '^1.0.0' } })
    await untilDespiteErrors(async () => /branch/.test(await cairn('who-uses leaf@1.0.0')))
  })

  it('the assessment of a version finds malware among its pinned dependencies', async () => {
    await registry.create('pinned', 'npm')
    await publish('pinned', 'host', { dependencies: { tick: '1.0.0' } })
    await imported(registry.fleet, 'files', osv('MAL-0000-2', affected('npm', 'tick', 'introduced:0')))
    assert.match(await registry.staged.admin.refused('assess pinned host'), /^8 .*MAL-0000-2 +malware +tick@1\.0\.0/s)
  })

  it('the SBOM of a version names it and its dependency', async () => {
    await registry.create('listed', 'npm')
    await publish('listed', 'fern', { dependencies: { spore: '2.0.0' } })
    const sbom = await cairn('sbom get listed fern 1.0.0')
    assert.match(sbom, /pkg:npm\/fern@1\.0\.0/)
    assert.match(sbom, /pkg:npm\/spore/)
  })

  it('a signature policy quarantines a version until a trusted key has signed it', async () => {
    const now = new Date().toISOString()
    const key = new SigningKey(await SigningKey.create('ann <ann@keys.example>', now))
    const path = 'signed/org/example/lib/1.0/lib-1.0.pom'
    const pom = '<project><groupId>org.example</groupId><artifactId>lib</artifactId><version>1.0</version></project>'
    await registry.create('signed', 'maven', { signers: [{ key: armour('PUBLIC KEY BLOCK', key.publicKeyBytes) }] })
    await registry.send('PUT', path, pom)
    assert.match(await registry.pull(path), /^403 .*has no signature/)
    assert.equal(await registry.send('PUT', `${path}.asc`, armour('SIGNATURE', key.sign(pom, now))), '201 ')
    assert.equal(await registry.pull(path), '200')
  })

  it('a plugin refuses a package with its own sentence', async () => {
    await registry.create('guarded', 'npm')
    const code =
      "export function validate({ facts }) { if (facts.dependencies?.length) return { refuse: 'Too needy' } }"
    await registry.api(
      'POST',
      'plugins',
      installing(pluginSource({ name: 'alone' }, code), { repositories: ['guarded'] }),
    )
    await assert.rejects(publish('guarded', 'needy', { dependencies: { leaf: '1.0.0' } }), /403 .*Too needy/)
    await publish('guarded', 'modest')
  })

  it('the outputs of a recorded build become a release, which is promoted to the next stage', async () => {
    await registry.staged.stages('s', ['npm'])
    await publish('npm-s1', 'web')
    const { id } = await registry.staged.admin.json('build record --name shop --number 7 --output npm-s1:web@1.0.0')
    await cairn(`release create built --build ${id}`)
    assert.match(await download('npm-s2', 'web'), /^404 /)
    await cairn('release promote built')
    assert.equal(await download('npm-s2', 'web'), '200')
  })

  it('a snapshot serves only what its repository had when it was taken', async () => {
    await registry.create('growing', 'npm')
    await publish('growing', 'ivy')
    await cairn('repo snapshot growing spring')
    await publish('growing', 'ivy', { version: '2.0.0' })
    const read = (version: string) => registry.send('GET', `spring/ivy/-/ivy-${version}.tgz`)
    assert.match(await read('1.0.0'), /^200 /)
    assert.match(await read('2.0.0'), /^404 /)
  })

  it('a package in a folder is imported with its bytes', async () => {
    const [folder, tarball] = [join(importFolder(registry.fleet), 'old'), packed({ name: 'reed', version: '1.0.0' })]
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, 'reed.tgz'), tarball)
    await importAll(registry.fleet, 'old', ['old'])
    const listed = await cairn('ls old-npm --json')
    assert.ok(listed.includes(createHash('sha256').update(tarball).digest('hex')), listed)
  })

  it('a backup is made and verified', async () => {
    const { dir } = registry.fleet
    const environment = {
      CAIRN_DATA: join(dir, 'primary'),
      CAIRN_DATABASE_URL: databaseUrl,
      CAIRN_BACKUP: join(dir, 'backups'),
    }
    await cairn('recovery create --out key')
    // The command `cairn primary` would have marked the data directory as a primary's.
    await writeFile(join(dir, 'primary', 'version'), 'cairn primary 1\n')
    for (const args of [['create'], ['verify', '--recovery-key-file', 'key']]) {
      const { code, out, err } = await command(['backup', ...args], { folder: dir, environment })
      assert.equal(code, 0, out + err)
    }
  })

  it('the doctor examines a running primary', async () => {
    const environment = { CAIRN_URL: registry.fleet.primaryUrl, CAIRN_TOKEN: registry.staged.admin.token }
    finds(await doctor([], { folder: registry.fleet.dir, environment }), 'credentials', 'ok', /expires soon/)
  })
})
