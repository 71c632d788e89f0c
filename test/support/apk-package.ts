/** Writes Alpine packages and indexes, right ones and wrong ones. */
import { createHash, type KeyObject, sign } from 'node:crypto'
import { gunzipSync, gzipSync } from 'node:zlib'
import { type Entry, pax, tar, tgz } from './tar-writer.js'

export interface ApkDraft {
  name: string
  version?: string
  arch?: string
  /** The content of the package's one file, which has the package's name. */
  content?: string | Uint8Array
  /** Further lines of .PKGINFO. A repeated key replaces the usual value. */
  lines?: string[]
}

/** A gzip stream that others follow, so its archive has no end. */
export function cutTgz(entries: Entry[]): Buffer {
  return gzipSync(tar(entries, Buffer.alloc(0)))
}

export function apkStreams(draft: ApkDraft): [signature: Buffer, control: Buffer, data: Buffer] {
  const { name, version = '1.0-r0', arch = 'x86_64', content = `${name} ${version}\n`, lines = [] } = draft
  const checksum = pax('APK-TOOLS.checksum.SHA1', createHash('sha1').update(content).digest('hex'))
  const data = tgz([
    { name: 'pax', type: 'x', content: checksum },
    // abuild leaves a binary checksum where a link would have its target.
    { name, content, target: '\0\0\0APK2@\0' },
  ])
  const datahash = createHash('sha256').update(data).digest('hex')
  const usual = {
    pkgname: name,
    pkgver: version,
    arch,
    size: 4096,
    pkgdesc: 'Made by a test',
    license: 'MIT',
    datahash,
  }
  const info = [...Object.entries(usual).map((pair) => pair.join(' = ')), ...lines, ''].join('\n')
  return [
    cutTgz([{ name: '.SIGN.RSA.builder.rsa.pub', content: 'unknown' }]),
    cutTgz([{ name: '.PKGINFO', content: info }]),
    data,
  ]
}

export function apkOf(draft: ApkDraft): Buffer {
  return Buffer.concat(apkStreams(draft))
}

/** The field C of an index. */
export function apkChecksum(draft: ApkDraft): string {
  return `Q1${createHash('sha1').update(apkStreams(draft)[1]).digest('base64')}`
}

export function apkStanza(draft: ApkDraft, more = ''): string {
  const { name, version = '1.0-r0', arch = 'x86_64' } = draft
  return `C:${apkChecksum(draft)}\nP:${name}\nV:${version}\nA:${arch}\nS:${apkOf(draft).length}\nI:4096\n${more}\n`
}

/** The signature is made with SHA-1, like Alpine's own, and names the key upstream.rsa.pub. */
export function apkIndex(stanzas: readonly string[], key?: KeyObject): Buffer {
  const index = tgz([
    { name: 'DESCRIPTION', content: 'upstream' },
    { name: 'APKINDEX', content: stanzas.join('') },
  ])
  if (!key) return index
  return Buffer.concat([cutTgz([{ name: '.SIGN.RSA.upstream.rsa.pub', content: sign('sha1', index, key) }]), index])
}

/** The files that apk would request for the packages of an index, as ARCHITECTURE/NAME-VERSION, sorted. */
export async function listedApks(reply: Response): Promise<string[]> {
  if (!reply.ok) throw new Error(`${reply.status} ${await reply.text()}`)
  const stanzas = gunzipSync(await reply.arrayBuffer())
    .toString()
    .matchAll(/\nP:(.*)\nV:(.*)\nA:(.*)/g)
  return [...stanzas].map(([, name, version, arch]) => `${arch}/${name}-${version}`).sort()
}

/** Finds the borders in another way than Cairn does: a stream ends where the next header follows whole gzip data. */
export function gzipStreams(file: Buffer): Buffer[] {
  const magic = file.subarray(0, 3)
  for (let at = file.indexOf(magic, 1); at > 0; at = file.indexOf(magic, at + 1))
    try {
      gunzipSync(file.subarray(0, at))
      return [file.subarray(0, at), ...gzipStreams(file.subarray(at))]
    } catch {
      // The bytes only looked like a header.
    }
  return [file]
}
