/**
 * A registry to import from: it answers like Verdaccio, from memory, so that it takes little of the processor time that is measured.
 * Package `p{n}` has the versions 1.0.0 to 1.0.{versions - 1}.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tgz } from '../load/tar.js'

export interface OldRegistry {
  url: string
  /** The keys are paths, without the leading slash. */
  files: Map<string, Buffer>
  /** Called before each reply. */
  onRequest: (path: string) => unknown
  close(): Promise<void>
}

export async function oldRegistry(packages: number, versions: number): Promise<OldRegistry> {
  const files = new Map<string, Buffer>()
  const server = createServer(async ({ url = '' }, response) => {
    await registry.onRequest(url)
    const body = files.get(url.slice(1))
    response.writeHead(body ? 200 : 404).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const close = async () => {
    server.close()
    server.closeAllConnections()
  }
  const registry: OldRegistry = { url, files, onRequest: () => undefined, close }
  const names = Array.from({ length: packages }, (_, n) => `p${n}`)
  const json = (value: object) => Buffer.from(JSON.stringify(value))
  files.set('-/ping', json({}))
  files.set('-/all?local=1', json({ _updated: 99_999, ...Object.fromEntries(names.map((name) => [name, { name }])) }))
  for (const name of names) {
    const entries: Record<string, object> = {}
    const time: Record<string, string> = {}
    for (let n = 0; n < versions; n++) {
      const manifest = { name, version: `1.0.${n}`, description: 'A small package', main: 'index.js' }
      const path = `${name}/-/${name}-${manifest.version}.tgz`
      const content = { 'package/package.json': json(manifest), 'package/index.js': Buffer.from(`exports.n = ${n}\n`) }
      const tarball = Buffer.from(tgz(Object.entries(content).map(([file, bytes]) => ({ path: file, content: bytes }))))
      const shasum = createHash('sha1').update(tarball).digest('hex')
      files.set(path, tarball)
      entries[manifest.version] = { ...manifest, dist: { tarball: url + path, shasum } }
      time[manifest.version] = new Date(Date.UTC(2020, 0, 1 + n)).toISOString()
    }
    files.set(name, json({ name, 'dist-tags': { latest: `1.0.${versions - 1}` }, versions: entries, time }))
  }
  return registry
}
