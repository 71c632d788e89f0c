/** Cargo resolves and vendors crates of a sparse registry that changes. The stand-in follows the chapter "Registry Index" of the Cargo book. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { crateOf, manifestOf } from '../../support/crate.js'
import { scriptedUpstream, status, tagged } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import { CARGO, cargo, writeProject } from './cargo-command.js'

const FILES = ['Cargo.lock', 'vendor']
const folderOf = (name: string) =>
  name.length > 3 ? `${name.slice(0, 2)}/${name.slice(2, 4)}` : name.length === 3 ? `3/${name[0]}` : name.length
const needs = (name: string, req: string, more = {}) => ({
  name,
  req,
  features: [],
  optional: false,
  default_features: true,
  target: null,
  kind: 'normal',
  ...more,
})

async function sparseRegistry() {
  const index = await scriptedUpstream()
  const crates = new Map<string, Buffer>()
  const lines = new Map<string, string[]>()
  let folder = ''
  const store = await scriptedUpstream((request, ...rest) => {
    const crate = crates.get(decodeURIComponent(request.url ?? '').replace(`/${folder}/`, ''))
    // Like S3, the store answers 403 for what it lacks.
    ;(crate ? tagged(crate) : status(403))(request, ...rest)
  })
  const edit = (name: string, change: (lines: string[]) => string[]) => {
    const [key, changed] = [name.toLowerCase(), change(lines.get(name) ?? [])]
    lines.set(name, changed)
    index.answer(`/${folderOf(key)}/${key}`, tagged(Buffer.from(changed.join('\r\n'))))
  }
  const found = [{ name: 'moss-leaf', max_version: '1.1.0', description: 'Green' }]
  const answer = tagged(Buffer.from(JSON.stringify({ crates: found, meta: { total: 1 } })))
  const api = await scriptedUpstream(answer)
  return {
    url: index.url,
    edit,
    release: (name: string, vers: string, fields = {}, manifest = '') => {
      const crate = crateOf({ name, vers }, [], manifestOf(name, vers, manifest))
      const cksum = createHash('sha256').update(crate).digest('hex')
      crates.set(`${folderOf(name)}/${cksum}/${name}-${vers}.crate`, crate)
      edit(name, (all) => [
        ...all,
        JSON.stringify({ name, vers, deps: [], cksum, features: {}, yanked: false, ...fields }),
      ])
    },
    keepCratesIn: (name: string) => {
      folder = name
      const dl = `${store.url}${name}/{prefix}/{sha256-checksum}/{crate}-{version}.crate`
      index.answer('/config.json', tagged(Buffer.from(JSON.stringify({ dl, api: api.url.slice(0, -1), future: 1 }))))
    },
    close: async () => void (await Promise.all([index, store, api].map((server) => server.close()))),
  }
}

compare({
  format: 'cargo',
  title: 'cargo with odd crates',
  differences: [
    {
      matches: /file (vendor\/twice\/|Cargo\.lock: . checksum)/,
      page: 'cargo.md',
      says: 'Cairn keeps the last line',
    },
  ],
  clients: [CARGO],
  upstream: async () => {
    const registry = await sparseRegistry()
    const { release, edit } = registry
    registry.keepCratesIn('first')
    for (const name of ['a', 'me', 'api', 'Big_Name', 'spare']) release(name, '1.0.0')
    release('moss-leaf', '1.0.0', { pubtime: '2020-01-02T03:04:05Z', unknown: [1] })
    release('moss-leaf', '1.0.1', { v: 99 })
    edit('moss-leaf', (all) => [...all, '{"name":"moss-leaf","vers":', ''])
    release('zip-sys', '0.3.0+zlib-1.2.13', {
      deps: [needs('short', '^1', { package: 'a', optional: true }), needs('me', '*', { target: 'cfg(windows)' })],
      features2: { default: ['dep:short'] },
      rust_version: '1.60',
      v: 2,
    })
    // Some servers append a line for a version that was published again.
    release('twice', '1.0.0')
    release('twice', '1.0.0', {}, 'description = "again"')
    return registry
  },
  steps: [
    {
      title:
        'short names, capitals, build metadata, renamed dependencies, and lines that are broken, repeated or too new',
      run: async (machine) => {
        const named = ['api', 'Big_Name', 'moss-leaf', 'twice'].map((name) => `${name} = "1"`)
        await writeProject(machine, [...named, 'zip-sys = "0.3"'])
        await cargo(machine, 'vendor --respect-source-config')
        await cargo(machine, 'info --registry up zip-sys', { isListing: true })
        await cargo(machine, 'add --registry up big-name')
      },
      files: [...FILES, 'Cargo.toml'],
    },
    {
      title: 'a search, and a crate that does not exist yet',
      run: async (machine) => {
        assert.match(await cargo(machine, 'search --registry up green', { isListing: true }), /moss-leaf = "1\.1\.0"/)
        await cargo(machine, 'add --registry up newcomer', { fails: true })
        await cargo(machine, 'add --registry up --dry-run spare')
      },
      files: FILES,
    },
    {
      title: 'a yank, a release and a new crate',
      change: ({ edit, release }) => {
        edit('moss-leaf', (all) => all.map((line) => line.replace('"yanked":false', '"yanked":true')))
        release('moss-leaf', '1.1.0')
        release('newcomer', '0.1.0-rc.1')
      },
      run: async (machine) => {
        await writeProject(machine, ['moss-leaf = "1"', 'newcomer = "0.1.0-rc"'])
        await cargo(machine, 'update')
        assert.match(await cargo(machine, 'update moss-leaf --precise 1.0.0'), /yanked/)
        await cargo(machine, 'vendor --respect-source-config')
      },
      files: FILES,
    },
    {
      title: 'the crates move to another address, while their index files stay the same',
      isOnNewMachine: true,
      change: ({ keepCratesIn }) => keepCratesIn('second'),
      run: async (machine) => {
        await writeProject(machine, ['spare = "1"'])
        await cargo(machine, 'vendor --respect-source-config')
      },
      files: FILES,
    },
  ],
})
