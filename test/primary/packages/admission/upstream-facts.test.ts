/** Validators get the licence of an upstream's package from its files, where the upstream's listing does not name it. */
import assert from 'node:assert/strict'
import { it, type TestContext } from 'node:test'
import { crateOf, manifestOf, publishBody } from '../../../support/crate.js'
import { gemOf } from '../../../support/gem.js'
import type { Send } from '../../../support/memory-fleet.js'
import { FORM_TYPE, metadataOf, sdist, uploadForm, wheel } from '../../../support/python-package.js'
import { admittingFleet } from './admitting-fleet.js'

const OWN = '/repository/own'

/** Returns what a client gets for each path of a remote repository, whose validator refuses every licence but MIT. */
async function judged(
  t: TestContext,
  format: string,
  publish: (send: Send) => Promise<unknown>,
  paths: string[],
): Promise<string[]> {
  const { fleet, ann, front } = await admittingFleet(t)
  await fleet.repository('own', format)
  await publish(ann)
  await fleet.indexer.settled()
  await fleet.repository('far', format, {
    type: 'remote',
    upstream: `${await front()}${OWN}/${format === 'pypi' ? 'simple/' : ''}`,
  })
  fleet.admission.setValidators([
    {
      name: 'gate',
      mustAgree: true,
      readsFacts: true,
      appliesTo: ({ key }) => key === 'far',
      validate: async ({ facts: { licence = 'none' } }) =>
        licence === 'MIT' ? { verdict: 'pass' } : { verdict: 'refuse', reason: licence },
    },
  ])
  const answers: string[] = []
  for (const path of paths) {
    const reply = await fleet.client('node')(`/repository/far/${path}`)
    answers.push(reply.ok ? 'served' : (/gate: ([\w.-]*\w)/.exec(await reply.text())?.[1] ?? String(reply.status)))
  }
  return answers
}

it('the licence of a wheel and of a source distribution comes from their metadata', async (t) => {
  const files = [wheel, sdist].map((make, i) => {
    const project = { name: 'left', version: `${i + 1}.0` }
    return make(project, { metadata: metadataOf(project).replace('\n', `\nLicense: ${['GPL-3.0-only', 'MIT'][i]}\n`) })
  })
  const publish = async (send: Send) => {
    for (const file of files)
      await send(`${OWN}/legacy/`, { method: 'POST', headers: { 'content-type': FORM_TYPE }, body: uploadForm(file) })
  }
  const paths = ['left/1.0/left-1.0-py3-none-any.whl', 'left/2.0/left-2.0.tar.gz']
  assert.deepEqual(await judged(t, 'pypi', publish, paths), ['GPL-3.0-only', 'served'])
})

it('the licence of a crate comes from its Cargo.toml', async (t) => {
  const draft = { name: 'left', vers: '1.0.0' }
  const body = publishBody(draft, crateOf(draft, [], manifestOf('left', '1.0.0', 'license = "MPL-2.0"\n')))
  const publish = (send: Send) => send(`${OWN}/api/v1/crates/new`, { method: 'PUT', body })
  assert.deepEqual(await judged(t, 'cargo', publish, ['left/left-1.0.0.crate']), ['MPL-2.0'])
})

it('the licence of a gem comes from its specification', async (t) => {
  const body = gemOf({ name: 'left', version: '1.0.0', licenses: ['Ruby'] })
  const publish = (send: Send) => send(`${OWN}/api/v1/gems`, { method: 'POST', body })
  assert.deepEqual(await judged(t, 'rubygems', publish, ['gems/left-1.0.0.gem']), ['Ruby'])
})

it('a jar that is asked for before its POM has the licence of that POM or of its parent, and none without a POM', async (t) => {
  const pathOf = (name: string, ending: string) => `org/example/${name}/1/${name}-1.${ending}`
  const named = (name: string) => `<groupId>org.example</groupId><artifactId>${name}</artifactId><version>1</version>`
  const licensed = (licence: string) =>
    `<packaging>pom</packaging><licenses><license><name>${licence}</name></license></licenses>`
  const poms = {
    free: licensed('MIT'),
    strict: licensed('GPL-2.0-only'),
    good: `<parent>${named('free')}</parent>`,
    dual: `<parent>${named('free')}</parent><licenses>${'<license><name>EPL-2.0</name></license>'.repeat(2)}</licenses>`,
    bad: `<parent>${named('strict')}</parent>`,
  }
  const jars = ['good', 'dual', 'bad', 'bare'].map((name) => pathOf(name, 'jar'))
  const publish = async (send: Send) => {
    for (const [name, more] of Object.entries(poms)) {
      const body = `<project><modelVersion>4.0.0</modelVersion>${named(name)}${more}</project>`
      await send(`${OWN}/${pathOf(name, 'pom')}`, { method: 'PUT', body })
    }
    for (const path of jars) await send(`${OWN}/${path}`, { method: 'PUT', body: 'a jar' })
  }
  assert.deepEqual(await judged(t, 'maven', publish, jars), ['served', 'EPL-2.0', 'GPL-2.0-only', 'none'])
})
