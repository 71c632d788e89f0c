/** Validators and blocks get the licence of an upstream's package from its files, where the upstream's listing does not name it. */
import assert from 'node:assert/strict'
import { it, type TestContext } from 'node:test'
import { NO_RULES } from '../../../../protocol/contract/records/repositories.js'
import { crateOf, manifestOf, publishBody } from '../../../support/crate.js'
import { gemOf } from '../../../support/gem.js'
import type { Send } from '../../../support/memory-fleet.js'
import { FORM_TYPE, metadataOf, sdist, uploadForm, wheel } from '../../../support/python-package.js'
import { admittingFleet, PASS } from './admitting-fleet.js'

const OWN = '/repository/own'

/**
 * Returns what a client gets for each path of a remote repository, whose validator refuses every licence but MIT. Asserts that blocks of the
 * refused licences agree: at a node that has nothing cached, and for files that were cached before the blocks, also while it is cut off.
 */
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
  const remote = { type: 'remote', upstream: `${await front()}${OWN}/${format === 'pypi' ? 'simple/' : ''}` } as const
  await fleet.repository('far', format, remote)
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
  const answersOf = async (key: string, side: 'primary' | 'node' = 'node') => {
    const answers: string[] = []
    for (const path of paths) {
      const reply = await fleet.client(side)(`/repository/${key}/${path}`)
      const text = await reply.text()
      answers.push(reply.ok ? 'served' : (/gate: ([\w.-]*\w)/.exec(text)?.[1] ?? `${reply.status} ${text}`))
    }
    return answers
  }
  const answers = await answersOf('far')

  const expected = answers.map((answer) => (answer === 'none' ? 'served' : answer))
  const blocked = expected.flatMap((licence) => (licence === 'served' ? [] : { licence, reason: `gate: ${licence}` }))
  const rules = { ...NO_RULES, blocked }
  await fleet.repository('cold', format, { ...remote, rules })
  assert.deepEqual(await answersOf('cold'), expected)
  await fleet.repository('warm', format, remote)
  assert.ok((await answersOf('warm')).every((answer) => answer === 'served'))
  await fleet.repository('all', format, { type: 'virtual', members: ['warm'], rules })
  assert.deepEqual(await answersOf('all', 'primary'), expected)
  await fleet.repository('warm', format, { ...remote, rules })
  assert.deepEqual(await answersOf('warm'), expected)
  fleet.cutOff = true
  assert.deepEqual(await answersOf('cold'), expected)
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

it('modules that wait for the licence of their parent are served when the parent has been deployed here', async (t) => {
  const { fleet, ann, validate } = await admittingFleet(t)
  await fleet.repository('own', 'maven')
  validate('own', ({ facts }) => (facts.licence ? PASS : { verdict: 'wait', reason: 'no licence' }))
  const pathOf = (name: string) => `${OWN}/org/example/${name}/1/${name}-1.pom`
  const named = (name: string) => `<groupId>org.example</groupId><artifactId>${name}</artifactId><version>1</version>`
  const deploy = async (name: string, more: string) => {
    const body = `<project>${named(name)}<packaging>pom</packaging>${more}</project>`
    assert.ok((await ann(pathOf(name), { method: 'PUT', body })).ok)
  }
  const parents = { leaf: 'middle', middle: 'root', stray: 'other' }
  const statuses = () =>
    Promise.all(Object.keys(parents).map(async (name) => (await fleet.client('node')(pathOf(name))).status))
  for (const [name, parent] of Object.entries(parents)) await deploy(name, `<parent>${named(parent)}</parent>`)
  assert.deepEqual(await statuses(), [403, 403, 403])
  await deploy('root', '<licenses><license><name>MIT</name></license></licenses>')
  assert.deepEqual(await statuses(), [200, 200, 403])
})
