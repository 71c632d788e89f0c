/** Asks a primary or a node which files of a lock file it holds, in pages that respect its limits. The primary can pass the question on to a node. */

import { MAX_NAMED } from '../../protocol/contract/wire/lock-survey.js'
import type { LockedVersion } from '../../protocol/format/lock-file.js'
import type {
  FileAvailability,
  LockedFileState,
  LockedVersionState,
} from '../../protocol/registry/lock-files/holding.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bodyBytes, type Client, printable, record } from '../client.js'

/** Sent with each request, besides the versions. */
export interface LockContext {
  repository: string
  platform: string | undefined
  /** Id of the node that the primary is to ask. undefined: the registry itself answers. */
  node: string | undefined
}

const MAX_VERSIONS = 500
const MAX_CHARACTERS = 700_000
const MAX_LINE = 16 * 1024 * 1024

export class Holder {
  readonly name: string
  readonly #client: Client
  readonly #about: LockContext

  constructor(name: string, client: Client, about: LockContext) {
    this.name = name
    this.#client = client
    this.#about = about
  }

  /** Which files the registry could serve without the network. */
  async ready(locked: readonly LockedVersion[]): Promise<LockedVersionState[]> {
    const all: LockedVersionState[] = []
    if (this.#about.node !== undefined) {
      for await (const found of this.#survey(locked, false)) all.push(found)
      return all
    }
    for (const page of pagesOf(locked)) {
      const { items } = record(await this.#client.json('POST', this.#path('ready'), this.#body(page)))
      all.push(...(Array.isArray(items) ? items.map(foundIn) : []))
    }
    return all
  }

  /** Makes the registry fetch the files that it lacks. Yields each version when it is done. */
  async *prefetch(locked: readonly LockedVersion[]): AsyncGenerator<LockedVersionState, void, undefined> {
    if (this.#about.node !== undefined) yield* this.#survey(locked, true)
    else for (const page of pagesOf(locked)) yield* this.#stream('prefetch', this.#body(page))
  }

  async *#survey(
    locked: readonly LockedVersion[],
    fetch: boolean,
  ): AsyncGenerator<LockedVersionState, void, undefined> {
    for (const page of pagesOf(locked, MAX_NAMED))
      yield* this.#stream('lock-surveys/node', { ...this.#body(page), node: this.#about.node, fetch })
  }

  async *#stream(verb: string, body: object): AsyncGenerator<LockedVersionState, void, undefined> {
    const headers = { 'content-type': 'application/json' }
    const reply = await this.#client.raw('POST', this.#path(verb), { headers, body: JSON.stringify(body) })
    for await (const line of linesOf(reply)) {
      if (line === '') continue
      const said = record(JSON.parse(line))
      if (typeof said.problem === 'string') throw new RegistryError('unavailable', printable(said.problem))
      yield foundIn(said)
    }
  }

  #path(verb: string): string {
    return `/api/v1/repositories/${encodeURIComponent(this.#about.repository)}/${verb}`
  }

  #body(items: LockedVersion[]): object {
    const { platform } = this.#about
    return { items, ...(platform === undefined ? {} : { platform }) }
  }
}

/** Divides the versions into pages that fit into one request. */
export function* pagesOf(locked: readonly LockedVersion[], most = MAX_VERSIONS): Iterable<LockedVersion[]> {
  let page: LockedVersion[] = []
  let characters = 0
  for (const one of locked) {
    const { length } = JSON.stringify(one)
    if (page.length >= most || (page.length > 0 && characters + length > MAX_CHARACTERS)) {
      yield page
      page = []
      characters = 0
    }
    page.push(one)
    characters += length
  }
  if (page.length > 0) yield page
}

async function* linesOf(reply: Response): AsyncIterable<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of bodyBytes(reply)) {
    const [...lines] = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    if (rest.length > MAX_LINE) throw new RegistryError('upstream', 'The reply is larger than it can be')
    yield* lines
  }
  yield rest
}

function foundIn(value: unknown): LockedVersionState {
  const { package: name, version, files, reason } = record(value)
  return {
    package: String(name),
    version: String(version),
    files: (Array.isArray(files) ? files : []).map(fileIn),
    ...(typeof reason === 'string' ? { reason } : {}),
  }
}

const STATES: readonly FileAvailability[] = ['held', 'fetched', 'missing', 'differs']

function fileIn(value: unknown): LockedFileState {
  const { name, state, size, reason } = record(value)
  return {
    name: String(name),
    state: STATES.find((each) => each === state) ?? 'missing',
    ...(typeof size === 'number' ? { size } : {}),
    ...(typeof reason === 'string' ? { reason } : {}),
  }
}
