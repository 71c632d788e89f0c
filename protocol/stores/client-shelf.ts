/**
 * The packages of the small client that a primary or node keeps: the newest few, so that an install line in a script still works after an
 * upgrade. A package is named by its SHA-256, which is checked when it is read.
 */
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { type ClientPin, PIN_FILE } from '../contract/wire/client-offer.js'
import { sha256 } from '../runtime/sha256.js'
import { tarEntry } from '../runtime/tar-entry.js'

const KEPT = 5

export class ClientShelf {
  readonly #dir: string
  /** All downloads of the package that was read last share its bytes. */
  #last: { digest: string; bytes: Buffer } | undefined

  constructor(data: string) {
    this.#dir = join(data, 'client')
  }

  async read(digest: string): Promise<Buffer | undefined> {
    if (this.#last?.digest === digest) return this.#last.bytes
    const bytes = await this.stored(digest)
    if (bytes) this.#last = { digest, bytes }
    return bytes
  }

  /** Like `read`, but only from the disk. */
  async stored(digest: string): Promise<Buffer | undefined> {
    if (!/^[0-9a-f]{64}$/.test(digest)) return undefined
    const bytes = await readFile(join(this.#dir, `${digest}.tgz`)).catch(() => undefined)
    return bytes && sha256(bytes) === digest ? bytes : undefined
  }

  /** `current`: the digest of a package that must stay. If the disk refuses, this throws, and the package is still served from memory. */
  async add(bytes: Buffer, current = sha256(bytes)): Promise<void> {
    const digest = sha256(bytes)
    const file = join(this.#dir, `${digest}.tgz`)
    try {
      await mkdir(this.#dir, { recursive: true })
      await writeFile(`${file}.new`, bytes, { flush: true })
      await rename(`${file}.new`, file)
    } catch (error) {
      this.#last = { digest, bytes }
      await rm(`${file}.new`, { force: true }).catch(() => undefined)
      throw error
    }
    const others = (await readdir(this.#dir)).filter((name) => !name.startsWith(current))
    const dated = await Promise.all(others.map(async (name) => ({ name, ...(await stat(join(this.#dir, name))) })))
    for (const { name } of dated.sort((a, b) => b.mtimeMs - a.mtimeMs).slice(KEPT - 1))
      await rm(join(this.#dir, name), { force: true })
  }
}

/** The small client that the build has put into this program. `root`: the package's folder. */
export async function builtClient(
  root: string,
): Promise<{ version: string; build: string; bytes: Buffer } | undefined> {
  const folder = join(root, 'dist', 'program')
  for (const name of await readdir(folder).catch(() => [])) {
    const version = /^cairn-client-(.+)\.tgz$/.exec(name)?.[1]
    if (version === undefined) continue
    const bytes = await readFile(join(folder, name))
    return { version, build: sha256(bytes).slice(0, 12), bytes }
  }
  return undefined
}

/** The package for one fleet. Gzip files may be joined, so the pin is put in front, uncompressed: that gives equal bytes on every machine. */
export function withPin(built: Buffer, { fleet, key, build }: ClientPin): Buffer {
  const entry = tarEntry(`package/${PIN_FILE}`, Buffer.from(`${JSON.stringify({ fleet, key, build })}\n`))
  return Buffer.concat([gzipSync(entry, { level: 0 }), built])
}
