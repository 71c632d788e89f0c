/** What the program says about modules in CAIRN_FORMATS that it cannot use. It stops before it opens any data or port. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { promisify } from 'node:util'
import { environmentOf, hasEnvironment } from '../../deploy/client-variables.js'
import { setupsOf } from '../../deploy/connect/setups.js'
import { loadModules } from '../../deploy/format-modules/load.js'
import { built } from '../../deploy/root.js'
import { formats, isBuiltIn } from '../../formats/index.js'
import { canConnect, clientNamesOf, guidesOf, installLineOf } from '../../protocol/format/client-lines.js'
import { stepsOf } from '../../protocol/format/guide-text.js'
import { setupTarget, userMachine } from './connect/laptop.js'
import { cairn, scripted } from './scripted.js'

const builtIn = [...formats]
let folder: string
before(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'cairn-modules-')))
  await writeFile(join(folder, 'package.json'), '{ "type": "commonjs" }')
})
after(async () => {
  // Other test files share this process, and its list of formats.
  Object.assign(formats, builtIn, { length: builtIn.length })
  await rm(folder, { recursive: true, force: true })
})

const exporting = (fields: string) => `export const mine = { name: 'mine', hashes: [], routes: [], ${fields} }`

const FAULTS: [title: string, source: string | undefined, sentence: string][] = [
  ['is missing', undefined, 'does not exist'],
  ['throws', "\nthrow new Error('no licence')", 'failed to load in line 2: Error: no licence'],
  ['has a syntax error', 'export const = 1', 'failed to load: SyntaxError'],
  ['imports a name that cairn/format lacks', "import { nothing } from 'cairn/format'", "export named 'nothing'"],
  ['has no format', 'export const limits = { bytes: 1 }', 'exports no format'],
  ['has a format without hashes', exporting('hashes: undefined'), 'contract of formats: hashes must be a list'],
  ['has a misspelt field', exporting('indexSet: {}'), 'a format has no field indexSet'],
  ['has a name with a slash', exporting("name: 'a/b'"), 'name must be 1 to 32 of a-z'],
  ['has half of an index', exporting('indexSets: { lists() {} }'), 'indexSets.entries must be a function'],
  [
    'has a route without a handler',
    `import { read } from 'cairn/format'\n${exporting("routes: [read('/:name')]")}`,
    'routes.0.handle must be a function',
  ],
  ['takes the name of a format', exporting("name: 'npm'"), '"npm", which belongs to the format npm'],
  ['takes the root of a format', exporting("root: 'v2'"), '"v2", which belongs to the format oci'],
  ['takes an address of the registry', exporting("name: 'api'"), 'the registry needs for its own addresses'],
  ['shares a root that nobody has', exporting("sharesRootOf: 'npm'"), 'which is not a format with a root'],
]

for (const [index, [title, source, sentence]] of FAULTS.entries())
  it(`a node does not start with a module that ${title}`, async () => {
    const file = join(folder, `fault-${index}.js`)
    if (source !== undefined) await writeFile(file, source)
    const { code, err } = await cairn(['node', '--port', '0', '--formats', file], { folder })
    assert.notEqual(code, 0)
    assert.ok(err.startsWith(`cairn: The format module ${file} `) && err.includes(sentence), err)
    assert.equal(existsSync(join(folder, 'data')), false)
  })

it('a module may be named twice, but two modules may not have the same format', async () => {
  for (const file of ['one.js', 'two.js']) await writeFile(join(folder, file), exporting("name: 'twice'"))
  const { err } = await cairn(['node', '--port', '0'], {
    folder,
    environment: { CAIRN_FORMATS: 'one.js, ./one.js,two.js' },
  })
  assert.match(err, /two\.js takes the name "twice", which belongs to the format twice/)
  assert.equal(formats.filter(({ name }) => name === 'twice').length, 1)
})

it('a module keeps a name that a built-in format has got later', async () => {
  for (const name of ['alpine', 'composer', 'conda', 'gitlfs', 'huggingface', 'terraform']) {
    const file = join(folder, `${name}.js`)
    await writeFile(file, exporting(`name: '${name}', title: 'Ours'`))
    assert.equal(isBuiltIn(name), true)
    await loadModules([file])
    const titles = formats.filter((format) => format.name === name).map(({ title }) => title)
    assert.deepEqual([titles, isBuiltIn(name)], [['Ours'], false])
  }
})

it('a module that describes the guide, cairn run and cairn connect one by one still has all three', async () => {
  const file = join(folder, 'earlier.js')
  const members = `name: 'earlier',
    clients: ({ base, user, package: asked = ANY_PACKAGE }) => [{
      client: 'old',
      configure: linesOf('~/.oldrc', withCredentials(base, user)),
      install: shell('old add ' + exactly(asked, '@')),
    }],
    environment: ({ base, token }) => ({ variables: { OLD_URL: base, OLD_TOKEN: token } }),
    async setups() {
      const files = ({ base }, { home }) =>
        [{ path: home + '/.oldrc', syntax: 'ini', entries: [{ key: ['url'], text: this.name + '=' + base }] }]
      return [{ programs: ['old'], files, sources: async () => [] }]
    }`
  const names = 'ANY_PACKAGE, exactly, linesOf, shell, withCredentials'
  await writeFile(file, `import { ${names} } from 'cairn/format'\n${exporting(members)}`)
  await loadModules([file])
  const format = formats.find(({ name }) => name === 'earlier') ?? assert.fail()
  const target = { base: 'https://cairn.example/r', key: 'r', user: 'ann', isPublic: false, token: 't', folder }

  const [guide = assert.fail()] = guidesOf(format, target)
  assert.deepEqual(
    stepsOf(guide, true).map(({ title, code }) => `${title}: ${code}`),
    [
      'Set up: https://ann:YOUR-TOKEN@cairn.example/r',
      'Install: old add your-package',
      'In CI: https://ann:$CAIRN_TOKEN@cairn.example/r',
    ],
  )
  assert.equal(installLineOf(format, { ...target, package: { name: 'a', version: '1' } }), 'old add a@1')
  assert.deepEqual([clientNamesOf(format), hasEnvironment(format), canConnect(format)], [['old'], true, true])
  assert.deepEqual(environmentOf(format, target), { variables: { OLD_URL: target.base, OLD_TOKEN: 't' } })
  const [setup] = await setupsOf(format)
  assert.deepEqual(setup?.files(setupTarget(target), userMachine()), [
    { path: '/home/ann/.oldrc', syntax: 'ini', entries: [{ key: ['url'], text: `earlier=${target.base}` }] },
  ])
})

it('a client command loads the modules of the environment, and none that a file in its folder names', async (t) => {
  const registry = await scripted()
  t.after(() => registry.close())
  const project = join(folder, 'project')
  await mkdir(project)
  await writeFile(join(project, 'cairn.config.json'), '{ "formats": ["of-file.js"] }')
  await writeFile(join(project, 'some.lock'), '')
  const line = ['verify', 'some.lock', '--repository', 'some', '--url', registry.url]
  assert.doesNotMatch((await cairn(line, { folder: project })).err, /format module/)
  const environment = { CAIRN_FORMATS: 'of-variable.js' }
  assert.match((await cairn(line, { folder: project, environment })).err, /of-variable\.js does not exist/)
})

it('a module gets cairn/format from the running program, even if another copy lies beside it', async () => {
  const other = join(folder, 'beside', 'node_modules', 'cairn')
  await mkdir(other, { recursive: true })
  await writeFile(join(other, 'package.json'), '{ "exports": { "./format": "./format.mjs" } }')
  await writeFile(join(other, 'format.mjs'), "throw new Error('the other copy')")
  const file = join(folder, 'beside', 'mine.js')
  await writeFile(file, `import { RegistryError } from 'cairn/format'\n${exporting('title: RegistryError')}`)
  const started = promisify(execFile)(
    process.execPath,
    [built('deploy/cairn.js'), 'up', '--port', '0', '--formats', file],
    {
      cwd: folder,
    },
  )
  await assert.rejects(started, /mine\.js breaks the contract of formats: title must be a text/)
})
