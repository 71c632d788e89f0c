/** Archives of Ansible collections, the form in which ansible-galaxy publishes them, and a stand-in for a Galaxy server. */
import { sha256 } from '../../protocol/runtime/sha256.js'
import { type Entry, tgz } from './tar-writer.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status, tagged } from './upstream.js'

export const PUBLISH_PATH = '/api/v3/artifacts/collections/'
const BOUNDARY = '===============0123456789012345678=='

/** The entries that `collection build` writes. `info`: further fields of `collection_info`. */
export function collectionEntries(
  fullName: string,
  version: string,
  info: object = {},
  files: Record<string, string> = { 'code.txt': version },
): [Entry, ...Entry[]] {
  const [namespace, name] = fullName.split('.')
  const listed = (path: string, content: string) => ({
    name: path,
    ftype: 'file',
    chksum_type: 'sha256',
    chksum_sha256: sha256(content),
    format: 1,
  })
  const list = JSON.stringify({ files: Object.entries(files).map((file) => listed(...file)), format: 1 })
  const manifest = {
    collection_info: { namespace, name, version, authors: ['Ann'], dependencies: {}, ...info },
    file_manifest_file: listed('FILES.json', list),
    format: 1,
  }
  return [
    { name: 'MANIFEST.json', content: JSON.stringify(manifest) },
    { name: 'FILES.json', content: list },
    ...Object.entries(files).map(([path, content]) => ({ name: path, content })),
  ]
}

export function collectionTgz(...described: Parameters<typeof collectionEntries>): Buffer {
  return tgz(collectionEntries(...described))
}

/** The request of `collection publish`, with the file in lines of base64. `content` replaces those lines. */
export function publishRequest(
  archive: Buffer,
  { sum = sha256(archive), content = archive.toString('base64').replace(/.{1,76}/g, '$&\r\n') } = {},
): { method: string; path: string; headers: Record<string, string>; body: Buffer } {
  const lines = [
    `--${BOUNDARY}`,
    'Content-Transfer-Encoding: base64',
    'Content-Type: application/octet-stream',
    'Content-Disposition: form-data; name="file"; filename="collection.tar.gz"',
    '',
    content,
    `--${BOUNDARY}`,
    'Content-Type: text/plain',
    'Content-Disposition: form-data; name="sha256"',
    '',
    sum,
    `--${BOUNDARY}--`,
    '',
  ]
  const headers = { 'content-type': `multipart/form-data; boundary="${BOUNDARY}"` }
  return { method: 'POST', path: PUBLISH_PATH, headers, body: Buffer.from(lines.join('\r\n')) }
}

export interface GalaxyRelease {
  version: string
  dependencies?: Record<string, string>
  license?: string[]
  /** Fields that replace those of the entry in the list, and of the version's document. */
  listed?: object
  document?: object
}

export interface GalaxyUpstream extends ScriptedUpstream {
  /** Serves a collection with these versions, the newest first, in pages of two. */
  offer(name: string, releases: GalaxyRelease[]): void
  /** The path of a version's document, after the redirect. */
  documentPath(name: string, version: string): string
}

const PLUGIN = '/api/v3/plugin/ansible/content/published/collections'
const PAGE = 2

/** Like galaxy_ng, it has a web page at its top, and redirects short paths to those of its plugin and archives to a store. */
export async function galaxyUpstream(): Promise<GalaxyUpstream> {
  const server = await scriptedUpstream((request, ...rest) => {
    const short = /^\/api\/v3\/collections\/(.+)$/.exec(request.url ?? '')?.[1]
    status(short ? 302 : 404, short ? { location: `${PLUGIN}/index/${short}` } : {})(request, ...rest)
  })
  const serve = (path: string, document: object) => server.answer(path, tagged(Buffer.from(JSON.stringify(document))))
  const folderOf = (name: string) => `${PLUGIN}/index/${name.replace('.', '/')}/versions/`
  const describe = (
    fullName: string,
    { version, dependencies = {}, license, document }: GalaxyRelease,
    entry: object,
  ) => {
    const [namespace, name] = fullName.split('.')
    const archive = collectionTgz(fullName, version, { dependencies, license })
    const filename = `${namespace}-${name}-${version}.tar.gz`
    server.answer(`${PLUGIN}/artifacts/${filename}`, status(302, { location: `/store/${filename}?signature=1` }))
    server.answer(`/store/${filename}?signature=1`, bytes(archive))
    serve(`${folderOf(fullName)}${version}/`, {
      ...entry,
      artifact: { filename, sha256: sha256(archive), size: archive.length },
      collection: { id: '1', name, href: `${PLUGIN}/index/${namespace}/${name}/` },
      download_url: `${server.url}${PLUGIN.slice(1)}/artifacts/${filename}`,
      name,
      namespace: { name: namespace, metadata_sha256: null },
      signatures: [],
      metadata: {
        authors: ['Ann'],
        contents: [],
        dependencies,
        description: 'Far',
        license: license ?? ['MIT'],
        tags: [],
      },
      git_url: null,
      git_commit_sha: null,
      manifest: { format: 1 },
      files: { files: [], format: 1 },
      ...document,
    })
  }
  server.answer('/', bytes(Buffer.from('<!doctype html>'), { 'content-type': 'text/html' }))
  serve('/api/', { available_versions: { v3: 'v3/', 'pulp-v3': 'pulp/api/v3/', v1: 'v1/' } })
  return {
    ...server,
    documentPath: (name, version) => `${folderOf(name)}${version}/`,
    offer(name, releases) {
      const folder = folderOf(name)
      const data = releases.map((release) => {
        const { version, listed } = release
        const at = `${2020 + (Number.parseInt(version, 10) || 0)}-01-01T00:00:00.123456Z`
        const entry = {
          version,
          href: `${folder}${version}/`,
          created_at: at,
          updated_at: at,
          requires_ansible: '>=2.14',
        }
        describe(name, release, entry)
        return { ...entry, marks: [], ...listed }
      })
      serve(folder.replace(/versions\/$/, ''), { name, updated_at: releases.map(({ version }) => version).join() })
      for (let offset = 0; offset < data.length; offset += PAGE) {
        const next = offset + PAGE < data.length ? `${folder}?limit=${PAGE}&offset=${offset + PAGE}` : null
        const page = { meta: { count: data.length }, links: { next }, data: data.slice(offset, offset + PAGE) }
        serve(folder + (offset === 0 ? '?limit=100' : `?limit=${PAGE}&offset=${offset}`), page)
      }
    },
  }
}
