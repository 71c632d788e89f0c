/** The uploads that the manual of Nexus shows for its components API, sent to a node. The repositories had other names there. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { debOf } from '../support/debian-package.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { packed } from '../support/npm-package.js'
import { rpmPackage } from '../support/rpm-package.js'

type Form = Record<string, string | File>

const POM = '<project><groupId>org.example</groupId><artifactId>moss</artifactId><version>2.0</version></project>'
const file = (name: string, content: string | Buffer = name) => new File([content], name)
let fleet: TestFleet

before(async () => {
  fleet = await testFleet({ nodes: 1 })
  for (const format of ['generic', 'maven', 'npm', 'debian', 'rpm']) {
    const settings = format === 'debian' ? { settings: { default_suite: 'trixie' } } : {}
    const names = { key: `new-${format}`, former_names: [`Old.${format}`] }
    await fleet.api('POST', '/api/v1/repositories', { ...names, format, ...settings })
  }
  const last = `${fleet.nodeUrls[0]}/api/v1/repositories/new-rpm`
  await until(async () => (await fetch(last, { headers: { authorization: fleet.admin } })).ok)
})
after(() => fleet?.close())

function upload(repository: string, form: Form, authorization = fleet.admin): Promise<Response> {
  const body = new FormData()
  for (const [name, value] of Object.entries(form)) body.set(name, value)
  const url = `${fleet.nodeUrls[0]}/service/rest/v1/components?repository=${repository}`
  return fetch(url, { method: 'POST', headers: authorization ? { authorization } : {}, body })
}

const UPLOADS: [title: string, format: string, form: Form, served: Record<string, string>][] = [
  [
    'raw files get the directory and the names of the form',
    'generic',
    {
      'raw.asset1': file('a'),
      'raw.asset1.filename': 'notes.txt',
      'raw.asset2': file('b'),
      'raw.asset2.filename': 'sub/b.txt',
      'raw.directory': '/docs/2026/',
    },
    { 'docs/2026/notes.txt': 'a', 'docs/2026/sub/b.txt': 'b' },
  ],
  [
    'Maven files get the coordinates, classifiers and extensions of the form',
    'maven',
    {
      'maven2.groupId': 'org.example',
      'maven2.artifactId': 'fern',
      'maven2.version': '1.0',
      'maven2.generate-pom': 'true',
      'maven2.asset1': file('build.bin'),
      'maven2.asset1.extension': 'jar',
      'maven2.asset2': file('setup'),
      'maven2.asset2.classifier': 'windows',
      'maven2.asset2.extension': 'exe',
    },
    {
      'org/example/fern/1.0/fern-1.0.jar': 'build.bin',
      'org/example/fern/1.0/fern-1.0-windows.exe': 'setup',
      'org/example/fern/1.0/fern-1.0.pom': '<artifactId>fern</artifactId>',
    },
  ],
  [
    'a POM tells the coordinates of a file before it',
    'maven',
    { asset1: file('out.jar'), 'asset1.extension': 'jar', asset2: file('pom.xml', POM), 'asset2.extension': 'pom' },
    { 'org/example/moss/2.0/moss-2.0.jar': 'out.jar', 'org/example/moss/2.0/moss-2.0.pom': POM },
  ],
  [
    'an npm package is listed',
    'npm',
    { 'npm.asset': file('fern.tgz', packed({ name: 'fern', version: '1.2.3' })) },
    { fern: '"latest":"1.2.3"' },
  ],
  [
    'a Debian package goes into the default suite',
    'debian',
    { 'apt.asset': file('fern.deb', debOf({ package: 'fern' })) },
    { 'dists/trixie/Release': 'main/binary-amd64/Packages' },
  ],
  [
    'an RPM is taken by the name in the form',
    'rpm',
    { 'yum.asset': file('blob', rpmPackage({ name: 'fern' })), 'yum.asset.filename': 'fern.rpm' },
    { '/api/v1/repositories/new-rpm/packages': '"fern"' },
  ],
]

for (const [title, format, form, served] of UPLOADS)
  it(`in an upload for Nexus, ${title}`, async () => {
    const reply = await upload(`Old.${format}`, form)
    assert.equal(reply.status, 204, await reply.text())
    for (const [path, text] of Object.entries(served)) {
      const url = new URL(path, `${fleet.nodeUrls[0]}/repository/Old.${format}/`)
      await until(async () => {
        const read = await fetch(url, { headers: { authorization: fleet.admin } })
        return (await read.text()).includes(text) && read.ok
      })
    }
  })

it('an upload for Nexus is refused without credentials, a file, a repository, or a safe path', async () => {
  const form = { 'raw.directory': 'x', 'raw.asset1': file('a') }
  assert.equal((await upload('Old.generic', form, '')).status, 404)
  assert.equal((await upload('Old.generic', { 'raw.directory': 'x' })).status, 400)
  assert.equal((await upload('nowhere', form)).status, 404)
  assert.equal((await upload('Old.generic', { ...form, 'raw.directory': '../new-maven' })).status, 400)
})
