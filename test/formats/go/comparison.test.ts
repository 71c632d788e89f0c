/** The go command resolves, verifies and downloads modules at a proxy that changes. */
import assert from 'node:assert/strict'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'
import { GO, go } from './go-command.js'
import { type ModuleProxy, moduleProxy } from './proxy.js'

const COMMITS = ['v0.0.0-20200102030405-abcdef123456', 'v0.0.0-20210102030405-123456abcdef'] as const
const FILES = ['go.mod', 'go.sum', 'vendor']
const LISTING = { isListing: true } as const
const IMPORTS = [
  'example.test/Upper/Case',
  'example.test/leaf',
  'example.test/leaf/v2/deep/er',
  'example.test/old',
  'example.test/untagged',
  'example.test/~who/repo.git',
  'gopkg.in/dotted.v3',
  'example.test/index.html',
]

const verified = (machine: ComparedMachine, { database }: ModuleProxy) => {
  return (line: string, options: ComparedRunOptions = {}) =>
    go(machine, line, { ...options, variables: { GOSUMDB: database.key, ...options.variables } })
}

compare({
  format: 'go',
  title: 'the go command with odd modules, a checksum database and toolchains',
  clients: [GO],
  upstream: async () => {
    const proxy = await moduleProxy()
    proxy.release('example.test/Upper/Case', 'v1.0.0-RC.1')
    proxy.release('example.test/leaf', 'v1.9.0')
    proxy.release('example.test/leaf', 'v1.10.0', { goMod: 'require example.test/hidden v0.1.0\n' })
    proxy.release('example.test/leaf/v2', 'v2.0.0', { files: { 'deep/er/b.go': 'package er\n' } })
    proxy.release('example.test/hidden', 'v0.1.0', { isUnlisted: true })
    proxy.release('example.test/old', 'v3.1.0+incompatible', { goMod: null, queries: ['v3.1.0'] })
    proxy.release('example.test/untagged', COMMITS[0], { isUnlisted: true, queries: ['latest', 'Main', 'abcdef1'] })
    for (const module of IMPORTS.slice(5)) proxy.release(module, module.endsWith('.v3') ? 'v3.0.1' : 'v0.0.1')
    // This proxy puts times into its list, as the protocol allows, and one of its lines is no version.
    proxy.documents.set('example.test/old/@v/list', 'master\r\nv3.1.0+incompatible 2020-01-02T03:04:05Z\r\n')
    proxy.releaseToolchain('go1.98.0')
    return proxy
  },
  steps: [
    {
      title: 'imports are resolved to capitals, major versions, +incompatible, commits and unlisted versions',
      run: async (machine, proxy) => {
        const run = verified(machine, proxy)
        const imports = IMPORTS.map((path) => `import _ "${path}"\n`).join('')
        await machine.write({ 'go.mod': 'module example.test/app\n\ngo 1.16\n', 'app.go': `package app\n${imports}` })
        for (const line of ['mod tidy', 'mod vendor', 'get example.test/old@v3.1.0 example.test/untagged@abcdef1'])
          await run(line)
        await run('list -m -json example.test/untagged@Main example.test/leaf@v1.9', LISTING)
        await run('list -m -u -versions example.test/leaf example.test/old example.test/untagged', LISTING)
      },
      files: FILES,
    },
    {
      title: 'a version that does not exist yet',
      run: async (machine, proxy) =>
        void (await verified(machine, proxy)('mod download -json example.test/leaf@v1.11.0', { fails: true })),
      files: FILES,
    },
    {
      title: 'a release that retracts and deprecates, a moved branch, and a database that has grown',
      change: (proxy) => {
        proxy.database.grow(300)
        proxy.release('example.test/leaf', 'v1.11.0', { goMod: '// It eats data.\nretract v1.10.0\n' })
        proxy.release('example.test/untagged', COMMITS[1], { isUnlisted: true, queries: ['latest', 'Main'] })
      },
      run: async (machine, proxy) => {
        const run = verified(machine, proxy)
        assert.match(await run('get example.test/leaf@v1.10.0'), /retracted by module author: It eats data/)
        await run('list -m -u -retracted all', LISTING)
        for (const line of ['get example.test/leaf@latest example.test/untagged@Main', 'mod vendor']) await run(line)
      },
      files: FILES,
    },
    {
      title: 'a new machine verifies old and new records of the database',
      isOnNewMachine: true,
      change: (proxy) => proxy.database.grow(300),
      run: async (machine, proxy) => {
        const modules = 'example.test/leaf@v1.10.0 example.test/leaf@v1.9.0 example.test/leaf@v1.11.0'
        await verified(machine, proxy)(`mod download -json ${modules}`, LISTING)
      },
      files: ['../home/go/pkg/mod/example.test'],
    },
    {
      title: 'toolchains by GOTOOLCHAIN and by a line in go.mod',
      change: (proxy) => proxy.releaseToolchain('go1.99rc1'),
      run: async (machine, proxy) => {
        const version = (GOTOOLCHAIN: string) =>
          verified(machine, proxy)('version', { ...LISTING, variables: { GOTOOLCHAIN } })
        assert.match(await version('go1.98.0'), /go version go1\.98\.0/)
        await machine.write({ 'go.mod': 'module example.test/app\n\ngo 1.21\n\ntoolchain go1.99rc1\n' })
        assert.match(await version('auto'), /go version go1\.99rc1/)
      },
      files: ['../home/go/pkg/mod/golang.org'],
    },
  ],
  differences: [
    {
      matches: /^output of `go mod download -json example.test\/leaf@v1\.11\.0`: .*404/,
      page: 'go.md',
      says: 'Cairn says so in its own words',
    },
  ],
})
