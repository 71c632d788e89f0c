/** Writes the suites and flat repositories of an upstream, as dak, reprepro and apt-ftparchive lay them out. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { gzipSync } from 'node:zlib'
import { controlOf, type DebDraft, debOf } from '../../support/debian-package.js'
import type { GpgKey } from '../../support/gpg-key.js'
import type { StaticSite } from '../../support/static-site.js'

export interface ArchivedDeb extends DebDraft {
  /** The field Filename. */
  at: string
}

export interface SuiteDraft {
  /** The folder of the Release file, with a slash at its end. */
  folder: string
  /** The first lines of the Release file. Default: there is no such file. */
  fields?: string[]
  /** The text of each list by its path. The ending tells the compression. */
  lists: Record<string, string>
  /** The suite has Release and Release.gpg, and no InRelease. */
  isDetached?: true
}

const hashOf = (name: string, bytes: Uint8Array) => createHash(name).update(bytes).digest('hex')
/** apt ignores a Release file that is not newer than the last one. */
let dateMs = Date.now() - 3_600_000

/** Writes the packages, and returns their list. `base`: the folder that the client's address names. */
export async function pool({ put }: StaticSite, debs: readonly ArchivedDeb[], base = ''): Promise<string> {
  let list = ''
  for (const deb of debs) {
    const bytes = debOf(deb)
    await put(posix.join(base, deb.at), bytes)
    list += `${controlOf(deb)}Filename: ${deb.at}\nSize: ${bytes.length}\nSHA256: ${hashOf('sha256', bytes)}\n\n`
  }
  return list
}

export async function writeSuite({ put }: StaticSite, key: GpgKey, suite: SuiteDraft): Promise<void> {
  const { folder, fields, lists, isDetached } = suite
  const named = new Map<string, Buffer>()
  for (const [path, text] of Object.entries(lists)) {
    const [, plain = path, ending] = /^(.*)\.(gz|xz|bz2)$/.exec(path) ?? []
    const packer = ending === 'bz2' ? 'bzip2' : 'xz'
    const bytes = ending === 'gz' ? gzipSync(text) : ending ? execFileSync(packer, { input: text }) : Buffer.from(text)
    // A Release file also names the unpacked list, which the server lacks.
    named.set(plain, Buffer.from(text)).set(path, bytes)
    await put(folder + path, bytes)
    if (fields?.includes('Acquire-By-Hash: yes'))
      await put(posix.join(folder, posix.dirname(path), 'by-hash/SHA256', hashOf('sha256', bytes)), bytes)
  }
  if (!fields) return
  const sums = (hash: string) => [...named].map(([path, bytes]) => ` ${hashOf(hash, bytes)} ${bytes.length} ${path}`)
  dateMs += 1000
  const date = `Date: ${new Date(dateMs).toUTCString().replace('GMT', 'UTC')}`
  const release = [...fields, date, 'MD5Sum:', ...sums('md5'), 'SHA256:', ...sums('sha256'), ''].join('\n')
  await put(`${folder}Release`, release)
  if (isDetached) await put(`${folder}Release.gpg`, await key.sign(release, '--detach-sign'))
  else await put(`${folder}InRelease`, await key.sign(release, '--clearsign'))
}
