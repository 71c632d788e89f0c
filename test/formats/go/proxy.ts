/** A stand-in for a module proxy with a checksum database. Like the public one, it redirects to another host for the zips. */
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../support/upstream.js'
import { zip } from '../../support/zip-writer.js'
import { ChecksumDatabase, DATABASE } from './checksum-database.js'

export interface Release {
  /** The lines of go.mod after the first. null: the module has none. */
  goMod?: string | null
  files?: Record<string, string>
  isUnlisted?: true
  /** Queries that lead to this version, such as a branch. */
  queries?: string[]
}

export interface ModuleProxy extends Pick<ScriptedUpstream, 'url' | 'close'> {
  database: ChecksumDatabase
  /** The documents by their decoded paths. */
  documents: Map<string, string | Buffer>
  release(module: string, version: string, release?: Release): void
  /** A script takes the place of the compiler, and prints the version. */
  releaseToolchain(name: string): void
}

export const PLATFORM = { os: process.platform, architecture: process.arch === 'x64' ? 'amd64' : process.arch }

const escaped = (name: string) => name.replace(/[A-Z]/g, (letter) => `!${letter.toLowerCase()}`)

export async function moduleProxy(): Promise<ModuleProxy> {
  const database = new ChecksumDatabase()
  database.grow(600)
  const documents = new Map<string, string | Buffer>()
  const pathOf = (url = '') => decodeURIComponent(url.slice(1))
  const store = await scriptedUpstream((request, ...rest) =>
    bytes(Buffer.from(documents.get(pathOf(request.url)) ?? ''))(request, ...rest),
  )
  const proxy = await scriptedUpstream((request, response, nth) => {
    const path = pathOf(request.url)
    const found = documents.get(path) ?? database.read(path.replace(`sumdb/${DATABASE}/`, ''))
    if (found === undefined)
      response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' }).end('not found: unknown revision\n')
    else if (path.endsWith('.zip'))
      status(302, { location: new URL(`.${request.url}`, store.url).href })(request, response, nth)
    else bytes(Buffer.from(found))(request, response, nth)
  })
  const release: ModuleProxy['release'] = (module, version, { goMod = '', files, isUnlisted, queries = [] } = {}) => {
    const text = `module ${module}\n${goMod ?? ''}`
    const all = Object.entries({
      'a.go': `package a // ${version}\n`,
      ...(goMod !== null && { 'go.mod': text }),
      ...files,
    })
    const entries = all.map(([name, content]) => ({ name: `${module}@${version}/${name}`, content }))
    const [folder, file] = [`${escaped(module)}/@v/`, escaped(version)]
    const Origin = { VCS: 'git', URL: `https://${module}`, Hash: 'ab'.repeat(20) }
    const info = JSON.stringify({ Version: version, Time: '2020-01-02T03:04:05Z', Origin })
    documents.set(`${folder}${file}.zip`, zip(entries)).set(`${folder}${file}.mod`, text)
    documents.set(`${folder}list`, `${isUnlisted ? '' : `${version}\n`}${documents.get(`${folder}list`) ?? ''}`)
    for (const query of [version, ...queries])
      documents.set(query === 'latest' ? `${escaped(module)}/@latest` : `${folder}${escaped(query)}.info`, info)
    const byName = Object.fromEntries(entries.map(({ name, content }) => [name, content]))
    database.add(`${escaped(module)}@${file}`, module, version, byName, text)
  }
  return {
    url: proxy.url,
    database,
    documents,
    release,
    releaseToolchain: (name) =>
      release('golang.org/toolchain', `v0.0.1-${name}.${PLATFORM.os}-${PLATFORM.architecture}`, {
        goMod: null,
        files: {
          'bin/go': `#!/bin/sh\necho go version ${name}\n`,
          'bin/gofmt': '',
          'lib/time': '',
          'pkg/tool/vet': '',
          'go.env': `GOSUMDB=${database.key}\n`,
        },
      }),
    close: async () => void (await Promise.all([proxy.close(), store.close()])),
  }
}
