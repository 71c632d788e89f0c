/**
 * Fetches each reply of a real registry once, and keeps it on disk with the replay's addresses in place of the registry's.
 *
 * The registry may be a cache that strips what the public ones offer. So that the rivals are as fast as they really are, a recording gets
 * an ETag, the listings of npm, PyPI and Cargo get gzip, and npm's abbreviated documents are abbreviated.
 */
import { createHash, randomUUID } from 'node:crypto'
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { pause } from '../../rig/until.js'
import { emptyRecording, type Recording, recordingOf } from './recording.js'

export interface RecorderPlan {
  folder: string
  format: string
  /** The replay's origin for each real one. */
  origins: ReadonlyMap<string, string>
  /** Called for each request to the real registry, when it starts and when it ends. */
  onRecord(): void
}

const ABBREVIATED = 'application/vnd.npm.install-v1+json'
const PYPI_JSON = 'application/vnd.pypi.simple.v1+json'
const ABBREVIATED_FIELDS =
  'name version deprecated dependencies acceptDependencies optionalDependencies devDependencies bundleDependencies peerDependencies peerDependenciesMeta bin directories dist engines _hasShrinkwrap hasInstallScript funding cpu os'.split(
    ' ',
  )
const KEPT_HEADERS = [
  'content-type',
  'etag',
  'last-modified',
  'cache-control',
  'vary',
  'x-checksum-sha1',
  'x-checksum-md5',
]
/** The paths of listings, for the formats whose listings contain addresses or are compressed on request. */
const LISTINGS: Record<string, RegExp> = { npm: /^(?!.*\.tgz$)/, pypi: /\/$/, cargo: /^(?!.*(\.crate|\/download)$)/ }
const REFUSALS = [400, 403, 404, 410]
const ATTEMPTS = 3
const AT_ONCE = 16

export class Recorder {
  readonly #plan: RecorderPlan
  readonly #loaded = new Map<string, Promise<Recording>>()
  readonly #queue = new ParallelQueue(AT_ONCE)

  constructor(plan: RecorderPlan) {
    this.#plan = plan
  }

  /** A failure of the registry is answered with 502, and is not kept. */
  get(url: string, accept = ''): Promise<Recording> {
    const isListing = LISTINGS[this.#plan.format]?.test(url) ?? false
    const type = (isListing && [ABBREVIATED, PYPI_JSON].find((known) => accept.includes(known))) || '*/*'
    const name = createHash('sha256').update(`${type} ${url}`).digest('hex')
    const file = join(this.#plan.folder, name)
    const recording =
      this.#loaded.get(name) ??
      read(file)
        .catch(async () => write(file, await this.#record(url, type, isListing)))
        .catch(() => {
          this.#loaded.delete(name)
          return emptyRecording(502)
        })
    this.#loaded.set(name, recording)
    return recording
  }

  async #record(url: string, type: string, isListing: boolean): Promise<Recording> {
    this.#plan.onRecord()
    const { reply, body } = await this.#queue.run(() => download(url, type)).finally(this.#plan.onRecord)
    if (reply.status !== 200) return emptyRecording(reply.status)
    const headers = Object.fromEntries([...reply.headers].filter(([name]) => KEPT_HEADERS.includes(name)))
    if (!isListing) return recordingOf(body, headers, reply.headers.has('content-encoding'))
    let text = body.toString('utf8')
    for (const [real, replayed] of this.#plan.origins)
      text = text.replaceAll(`${real}:443`, replayed).replaceAll(real, replayed)
    if (type !== ABBREVIATED || headers['content-type'] === type) return recordingOf(Buffer.from(text), headers, true)
    return recordingOf(Buffer.from(abbreviated(text)), { ...headers, 'content-type': type }, true)
  }
}

async function download(url: string, accept: string): Promise<{ reply: Response; body: Buffer }> {
  for (let attempt = 1; ; attempt++) {
    try {
      const reply = await fetch(url, { headers: { accept }, signal: AbortSignal.timeout(120_000) })
      const body = Buffer.from(await reply.arrayBuffer())
      if (reply.status === 200 || REFUSALS.includes(reply.status)) return { reply, body }
      throw new Error(`${url} answered ${reply.status}`)
    } catch (error) {
      if (attempt === ATTEMPTS) throw error
      await pause(attempt * 1000)
    }
  }
}

function abbreviated(text: string): string {
  const whole = JSON.parse(text) as Record<string, unknown> & {
    versions?: Record<string, object>
    time?: { modified?: string }
  }
  const versions = Object.entries(whole.versions ?? {}).map(([version, manifest]) => [
    version,
    Object.fromEntries(Object.entries(manifest).filter(([field]) => ABBREVIATED_FIELDS.includes(field))),
  ])
  const { name, 'dist-tags': tags, time } = whole
  return JSON.stringify({ name, 'dist-tags': tags, versions: Object.fromEntries(versions), modified: time?.modified })
}

/** A file has the status and the headers on its first line, and then the body. */
async function read(file: string): Promise<Recording> {
  const bytes = await readFile(file)
  const end = bytes.indexOf('\n')
  return { ...(JSON.parse(bytes.toString('utf8', 0, end)) as Omit<Recording, 'body'>), body: bytes.subarray(end + 1) }
}

async function write(file: string, recording: Recording): Promise<Recording> {
  const { body, ...head } = recording
  const unfinished = `${file}.${randomUUID()}`
  await mkdir(join(file, '..'), { recursive: true })
  await writeFile(unfinished, [`${JSON.stringify(head)}\n`, body])
  await rename(unfinished, file)
  return recording
}
