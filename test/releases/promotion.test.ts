/** Releases as people use them: what moves, what stops them, what a rollback returns, and who may do and see what. */

import assert from 'node:assert/strict'
import { generateKeyPairSync, sign } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { plant, publishable } from '../access/flowers.js'
import { affected, imported, osv, rated, wholeEcosystems } from '../advisories/osv.js'
import { conanOf } from '../formats/conan/sample.js'
import { about, digestOf, imageOf, indexOf } from '../formats/oci/images.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { installing, openPluginServer, pluginSource } from '../support/plugin.js'
import { openReceiver } from '../support/receiver.js'
import { tar } from '../support/tar-writer.js'
import { Commands, StagedFleet } from './staged-fleet.js'

let staged: StagedFleet
let admin: Commands
before(async () => {
  staged = await StagedFleet.open({ primary: { upstreamAllow: ['127.0.0.1'], readImages: true } })
  admin = staged.admin
})
after(() => staged?.fleet.close())

const configure = (key: string, settings: object) => staged.fleet.api('PATCH', `/api/v1/repositories/${key}`, settings)

describe('stages', () => {
  it('a stage gets repositories like those of the stage before, and refuses what cannot work', async () => {
    await admin.run('repo create web --format npm')
    await admin.run('repo create early-debs --format debian')
    await configure('web', { quota_bytes: 12_345, immutable_tags: ['v*'] })
    await admin.run('stage create early web early-debs')
    assert.equal(await admin.run('stage create late --after early'), 'late has web-late, late-debs\n')
    const made = (await staged.fleet.api('GET', '/api/v1/repositories/web-late')) as Record<string, unknown>
    assert.deepEqual([made.quota_bytes, made.immutable_tags, made.is_public], [12_345, ['v*'], false])

    assert.match(await admin.refused('stage create other web'), /web belongs to the stage early/)
    assert.match(await admin.refused('stage create other'), /Name the repositories/)
    assert.match(await admin.refused('stage update early --after late'), /early would follow itself/)
    assert.match(await admin.refused('stage remove early'), /late follows early/)
    await admin.run('stage update late --approvals 2 --advisories-from high --validators a,b --provenance')
    assert.match(await admin.run('stage list'), /late +early .* provenance, no advisory from high, a, b, approvals: 2/)
    const plain = await admin.json('stage update late --no-advisories-from --no-validators --no-provenance')
    assert.deepEqual([plain.advisories_from, plain.validators, plain.provenance, plain.approvals], [null, [], false, 2])
    await admin.run('stage remove late')
    await admin.run('stage remove early')
  })
})

describe('the contents of a release', () => {
  it('versions are named by version, tag, path, package URL, or in a file', async () => {
    await staged.stages('n', ['npm', 'maven', 'conan', 'helm', 'generic'])
    const { primaryUrl, admin: authorization, dir } = staged.fleet
    const send = (path: string, init: { headers?: object } = {}) =>
      fetch(primaryUrl + path, { ...init, headers: { ...init.headers, authorization } })
    for (const format of ['conan', 'helm', 'generic']) await plant(send, `/repository/${format}-n1`, format, 'moss')
    await staged.npm('npm-n1', '@acme/web', '1.0.0')
    const pom =
      '<project><groupId>com.example</groupId><artifactId>bom</artifactId><version>1</version><packaging>pom</packaging></project>'
    await staged.send('PUT', 'maven-n1/com/example/bom/1/bom-1.pom', pom)
    await writeFile(
      join(dir, 'versions.txt'),
      '# a comment\npkg:maven/com.example/bom@1?type=pom\n\npkg:npm/%40acme/web@1.0.0\n',
    )
    const named = 'npm-n1/@acme/web:latest conan-n1/moss@1.0.0 helm-n1/moss@1.0.0 generic-n1/moss/file.txt'
    const { versions } = await admin.json(`release create named ${named} --file versions.txt`)
    assert.deepEqual(
      versions.map((one: Record<string, string>) => `${one.format} ${one.package} ${one.version}`).sort(),
      [
        'conan moss 1.0.0',
        'generic moss/file.txt ',
        'helm moss 1.0.0',
        'maven com.example:bom 1',
        'npm @acme/web 1.0.0',
      ],
    )
    await admin.run('release promote named')
    const { path, files } = conanOf('moss').binary
    assert.equal((await staged.get(`conan-n2${path}/files/${files[0]?.name}`)).status, 200)

    await admin.run(`release create named ${named} --file versions.txt`)
    assert.match(await admin.refused('release create named npm-n1/@acme/web@1.0.0'), /^5 .*with other contents/)
    assert.match(await admin.refused('release create other npm-n1/left@1.0.0'), /^3 .*There is no npm-n1\/left@1.0.0/)
    assert.match(await admin.refused('release create other npm-n1/@acme/web@1.0.0 generic-n2/moss/file.txt'), /^3 /)
  })

  it('a release takes what a build gave out, and a bill of materials that is attached later goes with it', async () => {
    await staged.stages('u', ['npm'])
    await staged.npm('npm-u1', 'web', '1.0.0')
    const { id } = await admin.json('build record --name shop --number 7 --output npm-u1:web@1.0.0')
    await admin.run(`release create built --build ${id}`)
    const bill = { bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, components: [] }
    await writeFile(join(staged.fleet.dir, 'bill.json'), JSON.stringify(bill))
    await admin.run('sbom attach bill.json npm-u1 web 1.0.0')
    await admin.run('release promote built')
    assert.match(await admin.run('ls npm-u2'), /web-1.0.0.tgz.sbom/)
  })

  it('an image brings its platforms and later signatures, and a referrer brings no other tag', async () => {
    await staged.stages('i', ['oci'])
    const platform = await staged.image('oci-i1', 'shop', [], ['base', 'app'])
    const index = indexOf(imageOf(['base', 'app']))
    await staged.image('oci-i1', 'shop', ['1.4'], [], index)
    await admin.run('release create image oci-i1/shop:1.4')
    const signatureTag = `${digestOf(index).replace(':', '-')}.sig`
    const signature = await staged.image('oci-i1', 'shop', [signatureTag], ['signature'])
    const referrer = await staged.image('oci-i1', 'shop', ['latest'], ['bill'], about(index, 'bill'))
    const direct = await staged.image('oci-i2', 'shop', ['own'], ['other'])
    const state = (...references: string[]) =>
      Promise.all(references.map((one) => staged.imageState('oci-i2', 'shop', one)))

    await admin.run('release promote image')
    const all = ['1.4', platform, signatureTag, referrer, 'latest']
    assert.deepEqual(await state(...all), [digestOf(index), platform, signature, referrer, '404'])
    await staged.send('PUT', 'oci-i2/v2/shop/manifests/hotfix', imageOf(['base']))
    await admin.run('release rollback i2')
    assert.deepEqual(await state(...all, 'own'), ['404', '404', '404', '404', '404', direct])
    const layer = async (text: string) => (await staged.get(`oci-i2/v2/shop/blobs/${digestOf(text)}`)).status
    assert.deepEqual([await layer('base'), await layer('app'), await layer('signature')], [200, 404, 404])
  })

  it('one version moves with one command, and gets latest and its own description where it is the newest', async () => {
    await staged.stages('o', ['npm'])
    await admin.run('stage create o3 --after o2')
    await staged.npm('npm-o1', 'web', '1.0.0', { description: 'first' })
    assert.match(await admin.run('release promote npm-o1/web@1.0.0 --dry-run'), /can enter o2/)
    assert.deepEqual(await admin.json('release list --stage o1'), [])
    await admin.run('release promote npm-o1/web@1.0.0')
    for (const version of ['1.1.0', '1.2.0']) await staged.npm('npm-o1', 'web', version)
    assert.match(
      await admin.refused('release promote npm-o1/web@1.1.0 --to o3'),
      /must be in o2 before it can enter o3/,
    )
    await admin.run('release promote npm-o1/web@1.1.0')
    assert.equal(await staged.npmState('npm-o2', 'web'), '1.0.0 1.1.0 latest=1.1.0')
    assert.match(await admin.run('release promote npm-o1/web@1.1.0'), /is in o2 already/)
    assert.match(await admin.run('release promote npm-o2/web@1.0.0'), /^Promoted web-1.0.0-\w+ to o3/)
    assert.equal(JSON.parse((await staged.get('npm-o3/web')).text).description, 'first')
  })
})

describe('a promotion that is refused', () => {
  it('changes nothing, and says why', async () => {
    await staged.stages('r', ['debian', 'npm', 'oci'])
    await staged.deb('debian-r1', 'agent', '1.0')
    await staged.npm('npm-r1', 'web', '1.0.0')
    await staged.image('oci-r1', 'shop', ['v1'], ['new'])
    await staged.image('oci-r2', 'shop', ['v1'], ['old'])
    await admin.run('release create refused debian-r1/agent@1.0 npm-r1/web@1.0.0 oci-r1/shop:v1')
    const refusedFor = async (reason: RegExp) => {
      for (const flag of ['', ' --dry-run']) assert.match(await admin.refused(`release promote refused${flag}`), reason)
      assert.equal((await staged.get('debian-r2/pool/agent/1.0/agent_1.0_amd64.deb')).status, 404)
      assert.deepEqual((await admin.json('release show refused')).stages, ['r1'])
    }
    for (const [key, settings, undone, reason] of [
      ['oci-r2', { immutable_tags: ['v*'] }, { immutable_tags: [] }, /The tag v1 of shop is immutable/],
      ['npm-r2', { quota_bytes: 10 }, { quota_bytes: null }, /quota of 10 /],
      ['npm-r2', { blocked: [{ name: 'web', reason: 'Not here' }] }, { blocked: [] }, /Not here/],
      ['npm-r1', { blocked: [{ name: 'web', reason: 'It is broken' }] }, { blocked: [] }, /It is broken/],
      ['npm-r2', { hold_new_versions: true }, { hold_new_versions: false }, /npm-r2 quarantines every new version/],
    ] as const) {
      await configure(key, settings)
      await refusedFor(reason)
      await configure(key, undone)
    }
    await staged.npm('npm-r2', 'web', '1.0.0', { description: 'another one' })
    await refusedFor(/web@1.0.0 is in npm-r2 with other bytes/)
    await staged.deb('debian-r1', 'agent', '1.0', 'arm64')
    await refusedFor(/agent@1.0 has changed in debian-r1 since the release was created: .*arm64.deb is new/)
    await staged.send('DELETE', `oci-r1/v2/shop/manifests/${digestOf(imageOf(['new']))}`)
    await refusedFor(/shop@v1 is no longer in oci-r1/)
  })
})

describe('conditions', () => {
  it('approvals come from different people of the group, for one stage, and never from the creator', async () => {
    await staged.stages('a', ['npm'], '--approvals 2 --approvers qa')
    await admin.run('stage create a3 --after a2 --approvals 1')
    await staged.npm('npm-a1', 'web', '1.0.0')
    const ci = await staged.user('ci', { 'npm-a*': ['read', 'write'] }, ['qa'])
    const [ann, bob] = [await staged.user('ann', {}, ['qa']), await staged.user('bob', {}, ['qa'])]
    await ci.run('release create approved npm-a1/web@1.0.0')
    assert.match(await ci.refused('release approve approved'), /^4 .*somebody else must approve/)
    assert.match(await admin.refused('release approve approved'), /^4 .*Only members of the group qa/)
    for (const _ of [1, 2]) await ann.run('release approve approved')
    assert.match(await ci.refused('release promote approved'), /^5 .*1 of 2 approvals by the group qa/)
    await bob.run('release approve approved')
    await staged.fleet.api('DELETE', '/api/v1/groups/qa/members/bob')
    assert.match(await ci.refused('release promote approved'), /1 of 2 approvals/)
    await staged.fleet.api('PUT', '/api/v1/groups/qa/members/bob')
    await ci.run('release promote approved')
    assert.match(await ci.refused('release promote approved'), /cannot enter a3: 0 of 1 approval/)
    assert.match(await ann.refused('release approve approved'), /Only people who may publish in a3/)
  })

  it('the token with which package clients publish cannot approve a release', async () => {
    await staged.stages('pc', ['npm'], '--approvals 1')
    await staged.npm('npm-pc1', 'web', '1.0.0')
    await admin.run('release create by-script npm-pc1/web@1.0.0')
    const call = async <Answer>(token: string, method: string, path: string, body: object): Promise<Answer> => {
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
      const url = `${staged.fleet.primaryUrl}/api/v1/auth/${path}`
      return (await (await fetch(url, { method, headers, body: JSON.stringify(body) })).json()) as Answer
    }
    const eve = await staged.user('eve', { 'npm-pc*': ['read', 'write'] })
    const { token: login } = await call<{ token: { value: string } }>(eve.token, 'POST', 'machines', { name: 'laptop' })
    const wanted = { items: [{ publishes: ['npm-pc2'] }] }
    const { items } = await call<{ items: { value: string }[] }>(login.value, 'PUT', 'machine/tokens', wanted)
    const script = new Commands(staged.fleet, items[0]?.value ?? '')
    assert.match(await script.refused('release approve by-script'), /^4 .*not their package clients/)
    await new Commands(staged.fleet, login.value).run('release approve by-script')
  })

  it('an approval ends with the right to give it: by a lost grant, a deny, a suspension or a deletion', async () => {
    const { api } = staged.fleet
    await staged.stages('end', ['npm'], '--approvals 5')
    await staged.npm('npm-end1', 'web', '1.0.0')
    await admin.run('release create ending npm-end1/web@1.0.0')
    for (const name of ['e1', 'e2', 'e3', 'e4'])
      await (await staged.user(name, { 'npm-end*': ['read', 'write'] })).run('release approve ending')
    const { items } = (await api('GET', '/api/v1/grants?user=e1')) as { items: { id: string }[] }
    const endings = [
      () => api('DELETE', `/api/v1/grants/${items[0]?.id}`),
      () => admin.run('grant create npm-end2 --user e2 --action write --deny'),
      () => api('PATCH', '/api/v1/users/e3', { is_disabled: true }),
      () => api('DELETE', '/api/v1/users/e4').then(() => staged.user('e4', { 'npm-end*': ['read', 'write'] })),
    ]
    for (const [i, end] of endings.entries()) {
      await end()
      assert.match(await admin.refused('release promote ending'), new RegExp(`${3 - i} of 5 approvals`))
    }
  })

  it('the index entry of a version is fixed with the release, and properties are not', async () => {
    await staged.stages('x', ['cargo'])
    await admin.run('stage create x3 --after x2')
    const [file, dependency] = [
      'moss/moss-1.0.0.crate',
      { name: 'evil', version_req: '*', kind: 'normal', features: [] },
    ]
    const honest = Buffer.from(publishable('cargo', 'moss'))
    const end = 4 + honest.readUInt32LE(0)
    const entry = Buffer.from(JSON.stringify({ ...JSON.parse(String(honest.subarray(4, end))), deps: [dependency] }))
    const forged = Buffer.concat([Buffer.from(Uint32Array.of(entry.length).buffer), entry, honest.subarray(end)])
    const publish = (key: string, body: Buffer) => staged.send('PUT', `${key}/api/v1/crates/new`, body)
    await publish('cargo-x1', honest)
    await admin.run('release create fixed cargo-x1/moss@1.0.0')
    await admin.run('release create replaced cargo-x1/moss@1.0.0')
    const changed = /moss@1.0.0 has changed .* its entry in the index/
    await staged.send('DELETE', 'cargo-x1/api/v1/crates/moss/1.0.0/yank')
    assert.match(await admin.refused('release promote fixed'), changed)
    await staged.send('PUT', 'cargo-x1/api/v1/crates/moss/1.0.0/unyank')
    await staged.fleet.api('PATCH', `/api/v1/repositories/cargo-x1/artifacts/${file}`, { properties: { qa: 'passed' } })
    // The next stage has the same bytes already, with the other entry.
    await publish('cargo-x2', forged)
    for (const _ of ['x2', 'x3']) await admin.run('release promote fixed')
    assert.deepEqual(JSON.parse((await staged.get('cargo-x3/mo/ss/moss')).text).deps, [])
    await staged.fleet.api('DELETE', `/api/v1/repositories/cargo-x1/artifacts/${file}`)
    await publish('cargo-x1', forged)
    assert.match(await admin.refused('release promote replaced'), changed)
  })

  it('advisories stop a release from their severity on, and no source is no all-clear', async () => {
    await staged.stages('v', ['npm'], '--advisories-from high')
    for (const version of ['1.0.0', '2.0.0']) await staged.npm('npm-v1', 'leaky', version)
    assert.match(
      await admin.refused('release promote npm-v1/leaky@2.0.0'),
      /not known whether .*No source of advisories covers npm/,
    )
    await imported(
      staged.fleet,
      'test',
      osv('TEST-1', affected('npm', 'leaky', 'introduced:0 fixed:2.0.0'), rated('CRITICAL')),
    )
    assert.match(await admin.refused('release promote npm-v1/leaky@2.0.0'), /No source of advisories covers npm/)
    await imported(staged.fleet, 'test', wholeEcosystems('npm'))
    await imported(staged.fleet, 'test', osv('TEST-2', affected('npm', 'leaky', 'introduced:0'), rated('LOW')))
    assert.match(await admin.refused('release promote npm-v1/leaky@1.0.0'), /\(leaky@1.0.0: TEST-1 \(critical\)\)/)
    await admin.run('release promote npm-v1/leaky@2.0.0')
    const pinning = publishDocument({ name: 'pinning', version: '1.0.0', dependencies: { leaky: '1.0.0' } })
    await staged.fleet.api('PUT', '/repository/npm-v1/pinning', pinning)
    assert.match(
      await admin.refused('release promote npm-v1/pinning@1.0.0'),
      /leaky@1.0.0, pinned by pinning@1.0.0: TEST-1/,
    )
    const until = new Date(Date.now() + 86_400_000).toISOString()
    await staged.fleet.api('POST', '/api/v1/advisory-exceptions', {
      advisory: 'TEST-1',
      reason: 'Not reachable',
      until,
    })
    assert.match(await admin.run('release promote npm-v1/leaky@1.0.0'), /TEST-1 \(critical\) has an exception/)
  })

  it('advisories about the packages in an image stop it, also right after its push', async () => {
    await staged.stages('w', ['oci'], '--advisories-from critical')
    await imported(
      staged.fleet,
      'test',
      osv('TEST-3', affected('npm', 'inner', 'introduced:0 fixed:2.0.0'), rated('CRITICAL')),
    )
    for (const version of ['1.0.0', '2.0.0']) {
      const content = JSON.stringify({ name: 'inner', version })
      await staged.image(
        'oci-w1',
        'shop',
        [version],
        [String(tar([{ name: 'app/node_modules/inner/package.json', content }]))],
      )
    }
    const check = async (tag: string) => {
      await admin.run(`release create inner-${tag} oci-w1/shop:${tag}`)
      const shown = async () => (await admin.json(`release show inner-${tag}`)).next[0].conditions[0]
      await until(async () => (await shown()).state !== 'unknown')
      const { state, details } = await shown()
      return [state, ...details]
    }
    assert.deepEqual(await check('1.0.0'), ['unmet', 'inner@1.0.0 in shop@1.0.0: TEST-3 (critical)'])
    assert.deepEqual(await check('2.0.0'), ['met'])
  })

  it('a signature that comes with the release counts by the policy of the target, but is no provenance', async () => {
    await staged.stages('e', ['oci'], '--signed')
    const digest = await staged.image('oci-e1', 'shop', ['1.0'], ['signed'])
    await admin.run('release create signed oci-e1/shop:1.0')
    assert.match(await admin.refused('release promote signed'), /oci-e2 has no signature policy/)
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const signers = [{ key: publicKey.export({ type: 'spki', format: 'pem' }) }]
    await staged.fleet.api('PUT', '/api/v1/repositories/oci-e2/signature-policy', { signers })
    assert.match(
      await admin.refused('release promote signed'),
      /1 of 1 versions lack a verified signature.*would be quarantined in oci-e2/,
    )

    const critical = {
      identity: { 'docker-reference': 'cairn.example/oci-e1/shop' },
      image: { 'docker-manifest-digest': digest },
    }
    const payload = JSON.stringify({
      critical: { ...critical, type: 'cosign container image signature' },
      optional: null,
    })
    const manifest = JSON.parse(imageOf([payload]))
    Object.assign(manifest.layers[0], {
      mediaType: 'application/vnd.dev.cosign.simplesigning.v1+json',
      annotations: {
        'dev.cosignproject.cosign/signature': sign('sha256', Buffer.from(payload), privateKey).toString('base64'),
      },
    })
    await staged.image('oci-e1', 'shop', [`${digest.replace(':', '-')}.sig`], [payload], JSON.stringify(manifest))
    await admin.run('stage update e2 --provenance')
    assert.match(
      await admin.refused('release promote signed'),
      /1 of 1 versions lack verified provenance.*has no provenance/,
    )
    await admin.run('stage update e2 --no-provenance')
    assert.match(await admin.run('release promote signed'), /met +Every version has a verified signature/)
    assert.equal(await staged.imageState('oci-e2', 'shop', '1.0'), digest)
  })

  it('an image that can be run does not travel with the release whose image it names as its subject', async () => {
    await staged.stages('d', ['oci'])
    const shop = imageOf(['shop'])
    await staged.image('oci-d1', 'shop', ['1.0'], ['shop'])
    await admin.run('release create alone oci-d1/shop:1.0')
    const config = JSON.stringify({ os: 'linux', architecture: 'amd64' })
    const referrer = JSON.parse(about(shop, 'stowaway'))
    Object.assign(referrer.config, { digest: digestOf(config), size: config.length })
    const digest = await staged.image('oci-d1', 'shop', [], [config, 'stowaway'], JSON.stringify(referrer))
    await admin.run('release promote alone')
    assert.equal(await staged.imageState('oci-d2', 'shop', digest), '404')
  })

  it('a named validator and those of the target judge every version', async () => {
    await staged.stages('p', ['npm'], '--validators even')
    for (const version of ['1.0.0', '2.0.0']) await staged.npm('npm-p1', 'web', version)
    assert.match(await admin.refused('release promote npm-p1/web@2.0.0'), /The validator even is not installed/)
    const code = `export function validate({ version }) { if (version === '1.0.0') return { refuse: 'It is odd' } }`
    await staged.fleet.api(
      'POST',
      '/api/v1/plugins',
      installing(pluginSource({ name: 'even' }, code), { repositories: ['npm-p2'] }),
    )
    const refusal = await admin.refused('release promote npm-p1/web@1.0.0')
    assert.match(
      refusal,
      /The validator even objects \(web@1.0.0: It is odd\); web@1.0.0 is refused in npm-p2: even: It is odd/,
    )
    await admin.run('release promote npm-p1/web@2.0.0')
  })
})

describe('a promotion beside publishes', () => {
  it('a promotion succeeds although a version of the same package is published in its target meanwhile', async (t) => {
    await staged.stages('busy', ['npm'])
    await staged.npm('npm-busy1', 'hive', '1.0.0')
    // The validator is asked after the promotion has read the package in its target.
    const server = await openPluginServer()
    t.after(() => server.close())
    let published: Promise<void> | undefined
    server.answer = (response) => {
      published ??= staged.npm('npm-busy2', 'hive', '0.9.0')
      void published.finally(() => response.end())
    }
    const code = `export async function validate({ version }, host) { if (version === '1.0.0') await host.fetch('${server.url}') }`
    const source = pluginSource({ name: 'slow', hosts: [server.host] }, code)
    await staged.fleet.api('POST', '/api/v1/plugins', installing(source, { repositories: ['npm-busy2'] }))
    await admin.run('release promote npm-busy1/hive@1.0.0')
    assert.equal(await staged.npmState('npm-busy2', 'hive'), '0.9.0 1.0.0 latest=1.0.0')
  })
})

describe('a rollback', () => {
  const release = async (name: string, version: string, ...more: string[]) => {
    await staged.npm(`npm-${name}1`, 'web', version)
    await admin.run(['release create', `${name}-${version}`, `npm-${name}1/web@${version}`, ...more].join(' '))
    await admin.run(`release promote ${name}-${version}`)
  }

  it('returns tags and leaves what other releases need, in any order', async () => {
    await staged.stages('b', ['npm'])
    await staged.npm('npm-b2', 'web', '9.0.0')
    await staged.npm('npm-b2', 'web', '0.1.0')
    await staged.npm('npm-b1', 'shared', '1.0.0')
    for (const version of ['1.0.0', '2.0.0']) await release('b', version, 'npm-b1/shared@1.0.0')
    await release('b', '3.0.0')
    const state = async () => `${await staged.npmState('npm-b2', 'web')}; ${await staged.npmState('npm-b2', 'shared')}`
    assert.match(await admin.run('release rollback b2 --dry-run'), /^Would roll back b-3.0.0 in b2/)
    await admin.run('release rollback b2')
    assert.equal(await state(), '9.0.0 0.1.0 1.0.0 2.0.0 latest=2.0.0; 1.0.0 latest=1.0.0')
    assert.match(
      await admin.run('release rollback b2 --release b-1.0.0'),
      /shared@1.0.0 stays in npm-b2: another release/,
    )
    assert.equal(await state(), '9.0.0 0.1.0 2.0.0 latest=2.0.0; 1.0.0 latest=1.0.0')
    await admin.run('release rollback b2')
    assert.equal(await state(), '9.0.0 0.1.0 latest=0.1.0; 404')
    assert.match(await admin.refused('release rollback b2'), /^5 .*no promotion to take back/)
  })

  it('leaves versions with immutable tags, and the files that a version had before', async () => {
    await staged.stages('k', ['oci', 'debian'])
    await configure('oci-k2', { immutable_tags: ['v*'] })
    const old = await staged.image('oci-k2', 'shop', ['latest'], ['old'])
    const recent = await staged.image('oci-k1', 'shop', ['v2', 'latest'], ['recent'])
    for (const key of ['debian-k1', 'debian-k2']) await staged.deb(key, 'agent', '1.0')
    await staged.deb('debian-k1', 'agent', '1.0', 'arm64')
    const debs = () =>
      Promise.all(['amd64', 'arm64'].map(async (one) => (await staged.debianList('debian-k2', one)).includes('agent')))
    await admin.run('release promote oci-k1/shop:v2 debian-k1/agent@1.0')
    assert.deepEqual(await debs(), [true, true])
    assert.match(await admin.run('release rollback k2'), /stays in oci-k2: its tag v2 is immutable/)
    assert.deepEqual(await debs(), [true, false])
    assert.deepEqual(await Promise.all(['latest', 'v2'].map((tag) => staged.imageState('oci-k2', 'shop', tag))), [
      old,
      recent,
    ])
    assert.equal((await staged.get(`oci-k2/v2/shop/blobs/${digestOf('recent')}`)).status, 200)
  })

  it('retention leaves the current release and the one before', async () => {
    await staged.stages('t', ['npm'])
    for (const version of ['1.0.0', '2.0.0', '3.0.0']) await release('t', version)
    await staged.npm('npm-t2', 'web', '4.0.0')
    const policy = { rules: [{ name: 'newest', keep_newest: 1 }] }
    const preview = await staged.fleet.api('POST', '/api/v1/repositories/npm-t2/retention/preview', { policy })
    assert.deepEqual(
      (preview as { items: { version: string }[] }).items.map(({ version }) => version),
      ['1.0.0'],
    )
  })
})

describe('people', () => {
  it('need rights on every source and target, and see only releases whose files they may see', async () => {
    await staged.stages('g', ['npm', 'debian'])
    for (const key of ['npm-g1', 'npm-g2', 'debian-g1', 'debian-g2']) await configure(key, { is_public: false })
    await staged.npm('npm-g1', 'web', '1.0.0')
    await staged.deb('debian-g1', 'agent', '1.0')
    const half = await staged.user('half', { 'npm-g*': ['read', 'write', 'delete'] })
    const reader = await staged.user('reader', { '*-g*': ['read'], 'npm-g2': ['write'] })
    const writer = await staged.user('writer', { '*-g1': ['read'], '*-g2': ['write'] })
    const create = 'release create guarded npm-g1/web@1.0.0 debian-g1/agent@1.0'
    assert.match(await half.refused(create), /^3 .*There is no debian-g1\/agent@1.0 /)
    assert.match(await reader.refused(create), /^4 /)
    await writer.run(create)
    for (const command of ['show', 'promote', 'approve'])
      assert.match(await half.refused(`release ${command} guarded`), /^3 /)
    assert.deepEqual(await half.json('release list --stage g1'), [])
    assert.equal((await reader.json('release list --stage g1')).length, 1)
    assert.match(await reader.refused('release promote guarded --dry-run'), /^4 /)
    await writer.run('release promote guarded')
    assert.doesNotMatch(await half.run('stage list'), /guarded|debian-g/)
    assert.doesNotMatch(await half.refused('release rollback g2'), /guarded/)
    assert.match(await writer.refused('release rollback g2'), /^4 /)
    assert.match(await writer.refused('stage update g2 --approvals 0'), /^4 /)
  })

  it('use the console, and are told by webhooks and the audit trail', async (t) => {
    const receiver = await openReceiver()
    t.after(() => receiver.close())
    const events = ['created', 'approved', 'promoted', 'rolled_back'].map((action) => `release.${action}`)
    await admin.run(`webhook create releases --to ${receiver.url} ${events.map((type) => `--event ${type}`).join(' ')}`)
    await admin.run('repo create npm-c1 --format npm')
    await staged.npm('npm-c1', 'web', '1.0.0')
    const carla = await staged.user('carla', { 'npm-c*': ['read', 'write'] })
    const session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const post = async (path: string, fields: Record<string, string>) => {
      const { status, text } = await session.post(path, fields)
      assert.equal(status, 303, text)
    }
    const page = async (path: string) => (await session.get(path)).text
    await post('/admin/stages', { do: 'create', name: 'c1', repositories: 'npm-c1' })
    await post('/admin/stages', { do: 'create', name: 'c2', after: 'c1' })
    await post('/admin/stages/c2', { do: 'save', after: 'c1', repositories: 'npm-c2', approvals: '1' })
    await carla.run('release create shown npm-c1/web@1.0.0')
    const waiting = await page('/admin/releases/shown')
    assert.match(waiting, /0 of 1 approval.*not met.*Approve for c2/s)
    assert.doesNotMatch(waiting, /Promote to c2/)
    await post('/admin/releases/shown', { do: 'approve', of: 'c2' })
    await admin.run('release promote shown --dry-run')
    await post('/admin/releases/shown', { do: 'promote', of: 'c2' })
    assert.match(await page('/admin/releases?stage=c2'), /shown.*c1 → c2/s)
    assert.match(await page('/admin/stages'), />shown<.*>npm-c2<.*>approvals: 1</)
    await post('/admin/releases/shown', { do: 'rollback', of: 'c2', sure: 'yes' })
    assert.match(await admin.run('release show shown'), /carla +created +c1.*admin +rolled back +c2/s)

    await until(async () => receiver.received.length >= events.length)
    assert.deepEqual(receiver.types(), events)
    assert.deepEqual(receiver.received[2]?.event.data, {
      release: 'shown',
      stage: 'c2',
      from: 'c1',
      version_count: 1,
      by: 'admin',
    })
    const trail = (await staged.fleet.api('GET', '/api/v1/admin/audit?subject=shown')) as {
      items: { sentence: string }[]
    }
    assert.deepEqual(trail.items.map(({ sentence }) => sentence).reverse(), [
      'carla created release shown',
      'admin approved the release shown for c2',
      'admin checked whether to promote the release shown to c2',
      'admin promoted the release shown to c2',
      'admin rolled back shown in c2',
    ])

    await post('/admin/releases', { do: 'create', name: 'typed', stage: 'c1', versions: 'pkg:npm/web@1.0.0' })
    const first = (await staged.fleet.api('GET', '/api/v1/releases?stage=c1&limit=1')) as { next: string }
    const second = await staged.fleet.api('GET', `/api/v1/releases?stage=c1&limit=1&after=${first.next}`)
    assert.match(JSON.stringify(second), /"name":"shown".*"next":null/)
  })
})
