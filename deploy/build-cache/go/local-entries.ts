/**
 * The entries that this machine has. They lie between Go's own in GOCACHE, so `go clean -cache` removes them, too. Files appear by renaming,
 * and an output only after its checksum has been compared, so several commands can share the folder and be killed at any moment.
 *
 * Each caller has its own list of actions. What a pull request's job has compiled on a shared runner is therefore unknown to the next job.
 * The calls are synchronous, because a warm build makes thousands of small ones.
 */
import { createHash, randomUUID } from 'node:crypto'
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface GoEntry {
  output: string
  size: number
  /** When the output was made. `go clean -testcache` expires the results of tests by this time. */
  timeMs: number
}

const HOUR_MS = 3_600_000
const TRIM_EVERY_MS = 24 * HOUR_MS
/** Go keeps its own entries for as long. A use is noted at most once an hour. */
const UNUSED_MS = (5 * 24 + 1) * HOUR_MS
const MARK = '-cairn-'

export class LocalGoEntries {
  readonly #folder: string
  readonly #caller: string

  /** `caller`: a name for the cache and the token, of letters and digits. */
  constructor(folder: string, caller: string) {
    this.#folder = folder
    this.#caller = caller
  }

  pathOf(output: string): string {
    return join(this.#folder, output.slice(0, 2), `${output}${MARK}d`)
  }

  find(action: string): GoEntry | undefined {
    try {
      const path = this.#actionPath(action)
      if (used(path) === undefined) return undefined
      const [, output, size, timeMs] = /^([\da-f]{64}) (\d+) (\d{1,15})\n$/.exec(fs.readFileSync(path, 'latin1')) ?? []
      if (output === undefined || used(this.pathOf(output)) !== Number(size)) return undefined
      return { output, size: Number(size), timeMs: Number(timeMs) }
    } catch {
      return undefined
    }
  }

  /** Throws `invalid` if the body is not the output that the entry names, and otherwise what the disk or the body throws. */
  async store(action: string, { output, size, timeMs }: GoEntry, body: AsyncIterable<Uint8Array>): Promise<void> {
    const path = this.pathOf(output)
    await viaTemporaryFile(path, async (temporary) => {
      const file = fs.openSync(temporary, 'wx')
      const written = await describe(body, (chunk) => fs.writeFileSync(file, chunk)).finally(() => fs.closeSync(file))
      if (written !== `${output} ${size}`) throw new RegistryError('invalid', 'The output does not match its checksum')
      // Windows cannot replace a file that another command has open.
      if (!fs.existsSync(path) || (await describe(fs.createReadStream(path))) !== written)
        fs.renameSync(temporary, path)
      else used(path)
    })
    // If this note cannot be written, the action is only compiled again.
    await viaTemporaryFile(this.#actionPath(action), async (temporary) => {
      fs.writeFileSync(temporary, `${output} ${size} ${timeMs}\n`)
      fs.renameSync(temporary, this.#actionPath(action))
    }).catch(() => undefined)
  }

  /** Once a day, removes the files that have not been used for days, among them those that a killed command has left. */
  trim(): void {
    const note = join(this.#folder, 'cairn-trim.txt')
    const ageOf = (path: string) => Date.now() - (fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0)
    try {
      if (Math.abs(ageOf(note)) < TRIM_EVERY_MS) return
      fs.writeFileSync(note, 'The time of this file is when cairn last removed its unused entries.\n')
      for (const part of fs.readdirSync(this.#folder).filter((name) => /^[\da-f]{2}$/.test(name)))
        for (const name of fs.readdirSync(join(this.#folder, part))) {
          const path = join(this.#folder, part, name)
          if (name.includes(MARK) && ageOf(path) > UNUSED_MS) fs.rmSync(path, { force: true })
        }
    } catch {
      // The rest is removed on another day.
    }
  }

  #actionPath(action: string): string {
    return join(this.#folder, action.slice(0, 2), `${action}${MARK}${this.#caller}-a`)
  }
}

/** Notes the use of a file, and returns its size if it exists. */
function used(path: string): number | undefined {
  const stats = fs.statSync(path, { throwIfNoEntry: false })
  if (stats && Date.now() - stats.mtimeMs > HOUR_MS) fs.utimesSync(path, new Date(), new Date())
  return stats?.size
}

async function viaTemporaryFile(path: string, write: (temporary: string) => Promise<void>): Promise<void> {
  const temporary = `${path}.${randomUUID()}`
  fs.mkdirSync(dirname(path), { recursive: true })
  await write(temporary).finally(() => fs.rmSync(temporary, { force: true }))
}

/** The checksum and the size. */
async function describe(chunks: AsyncIterable<Uint8Array>, write?: (chunk: Uint8Array) => void): Promise<string> {
  const hash = createHash('sha256')
  let size = 0
  for await (const chunk of chunks) {
    write?.(chunk)
    hash.update(chunk)
    size += chunk.length
  }
  return `${hash.digest('hex')} ${size}`
}
