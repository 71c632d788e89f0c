/**
 * Reads the access logs of registries and of the proxies in front of them, as a stream. Each line is recognized by itself, so files may mix
 * forms. Only the paths of GET and HEAD requests are kept, each once; hosts are dropped.
 */
import { createReadStream } from 'node:fs'
import { open } from 'node:fs/promises'
import { pipeline } from 'node:stream'
import { stripVTControlCharacters } from 'node:util'
import { createGunzip } from 'node:zlib'
import { REPLAY } from '../../protocol/rest/shapes/import-verification.js'
import { Fingerprints } from '../../protocol/runtime/fingerprints.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { record } from '../json-record.js'

export interface LogCounts {
  lines: number
  /** Distinct reads. */
  reads: number
  repeated: number
  /** Requests with other methods, and the messages that some products write between their requests. */
  others: number
  not_understood: number
  /** `FILE:LINE` of the first few lines that were not understood. Their text may hold secrets. */
  not_understood_at: string[]
}

const LINE_CHARACTERS = 32 * 1024
const FORMS: readonly RegExp[] = [
  // The common log format: nginx, Apache, Nexus, and the access logs of Gitea and docker-registry
  /^[^"]*"([A-Z]{3,9}) ([^\s"]{1,4096}) HTTP\/[\d.]{1,3}"/,
  // Artifactory 7, and 6 with one more column
  /^\d[^|]*\|(?:[^|]*\|){3,4}([A-Z]{3,9})\|([^|]{1,4096})\|(?:HTTP\/[\d.]{1,3}\|)?\d{3}\|/,
  // Verdaccio
  /(?:req:|requested) '([A-Z]{3,9}) (\/[^\s']{0,4096})'/,
  // Gitea's router
  /router: [a-z]{4,9} {1,9}([A-Z]{3,9}) (\S{1,4096}) for /,
]
/** How Verdaccio, docker-registry and Gitea begin any line. */
const MESSAGE =
  /^(?:\[[^\]]{1,40}\])? {0,2}[a-z]{4,5} {0,2}-{2}[->] |^\{"level":\d|^time="[^"]{1,40}" level=|^[\d/: ]{20}\S{1,200} \[[A-Z]\] /

export class AccessLogs {
  readonly counts: LogCounts = { lines: 0, reads: 0, repeated: 0, others: 0, not_understood: 0, not_understood_at: [] }
  readonly #seen = new Fingerprints()

  /** The reads that no earlier line had. `name`: the file as the user wrote it. Throws if it cannot be read to its end. */
  async *reads(path: string, name: string): AsyncGenerator<string, void, undefined> {
    const { counts } = this
    let number = 0
    for await (const lines of linesOf(path))
      for (const line of lines) {
        number++
        if (line.trim() === '') continue
        counts.lines++
        const request = line.length > LINE_CHARACTERS ? undefined : requestIn(line)
        if (!request && isMessage(line)) counts.others++
        else if (!request) {
          if (counts.not_understood++ < 3) counts.not_understood_at.push(`${name}:${number}`)
        } else if (request.method !== 'GET' && request.method !== 'HEAD') counts.others++
        else if (!this.#seen.add(request.path)) counts.repeated++
        else {
          counts.reads++
          yield request.path
        }
      }
  }
}

/** undefined: the line is not understood. */
export function requestIn(line: string): { method: string; path: string } | undefined {
  const [method, target] = fieldsIn(stripVTControlCharacters(line).trim())
  if (typeof method !== 'string' || typeof target !== 'string' || !/^[A-Z]+$/.test(method)) return undefined
  // nginx and Apache write unusual bytes as \xHH. Artifactory may leave out the first slash.
  const written = target.replace(/^https?:\/\/[^/]*/i, '').replace(/\\x([0-9a-f]{2})/gi, '%$1')
  const { pathname, search } = new URL(`http://log.invalid/${written.replace(/^\//, '')}`)
  const path = pathname + search
  return path.length > REPLAY.characters ? undefined : { method, path }
}

function isMessage(line: string): boolean {
  return MESSAGE.test(stripVTControlCharacters(line.slice(0, 300))) && !/(?:GET|HEAD) \/|method=/.test(line)
}

function fieldsIn(line: string): [method?: unknown, target?: unknown] {
  if (line.startsWith('{')) {
    const fields = record(jsonIn(line))
    // Docker wraps each line of a container's output.
    if (typeof fields.log === 'string') return fieldsIn(stripVTControlCharacters(fields.log))
    if (typeof fields.request === 'string') return fieldsIn(`"${fields.request}"`)
    const { method, url, uri } = record(fields.request ?? fields.req)
    // Verdaccio also logs what it asks its uplinks.
    if (typeof url === 'string' && !url.startsWith('/')) return []
    return [
      method ?? fields['http.request.method'] ?? fields.request_method,
      url ?? uri ?? fields['http.request.uri'] ?? fields.request_uri,
    ]
  }
  for (const form of FORMS) {
    const [, method, target] = form.exec(line) ?? []
    if (target !== undefined) return [method, target]
  }
  // docker-registry
  return [/ http\.request\.method=([A-Z]+)/.exec(line)?.[1], / http\.request\.uri="?([^\s"]+)/.exec(line)?.[1]]
}

/** Yields the lines of each chunk together. An overlong line is cut, and stays recognizable by its length. */
async function* linesOf(path: string): AsyncGenerator<string[], void, undefined> {
  // The beginning is read only once, so that a pipe works too.
  const file = await open(path)
  const stream = createReadStream('', { fd: file })
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(2), 0, 2, null)
    stream.unshift(buffer.subarray(0, bytesRead))
    const mark = buffer.toString('hex')
    const decoder = new TextDecoder({ fffe: 'utf-16le', feff: 'utf-16be' }[mark] ?? 'utf-8')
    let rest = ''
    for await (const chunk of mark === '1f8b' ? pipeline(stream, createGunzip(), () => undefined) : stream) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
      rest = lines.pop()?.slice(0, LINE_CHARACTERS + 1) ?? ''
      yield lines
    }
    yield [rest]
  } finally {
    stream.destroy()
  }
}
