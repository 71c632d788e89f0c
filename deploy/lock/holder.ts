/** Asks a primary or a node which files of a lock file it holds, in pages that respect its limits. The primary can pass the question on to a node. */

import { MAX_NAMED } from '../../protocol/contract/wire/lock-survey.js'
import type { LockedVersion } from '../../protocol/format/lock-file.js'
import type {
  FileAvailability,
  LockedFileState,
  LockedVersionState,
} from '../../protocol/registry/lock-files/holding.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bodyBytes, type Client, listOf, printable } from '../client.js'
import type { ItemOf } from '../routes.js'

/** Sent with each request, besides the versions. */
export interface LockContext {
  repository: string
  platform: string | undefined
  /** Id of the node that the primary is to ask. undefined: the registry itself answers. */
  node: string | undefined
}

/** The streams of a prefetch and of a survey have one of these on each line, too. */
type ReportedVersion = ItemOf<'POST /repositories/{key}/ready'>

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
      const { items } = await this.#client.call('POST /repositories/{key}/ready', this.#request(page))
      all.push(...listOf(items).map(foundIn))
    }
    return all
  }

  /** Makes the registry fetch the files that it lacks. Yields each version when it is done. */
  async *prefetch(locked: readonly LockedVersion[]): AsyncGenerator<LockedVersionState, void, undefined> {
    if (this.#about.node !== undefined) yield* this.#survey(locked, true)
    else
      for (const page of pagesOf(locked))
        yield* reportedIn(await this.#client.open('POST /repositories/{key}/prefetch', this.#request(page)))
  }

  async *#survey(
    locked: readonly LockedVersion[],
    fetch: boolean,
  ): AsyncGenerator<LockedVersionState, void, undefined> {
    for (const page of pagesOf(locked, MAX_NAMED)) {
      const { key, body } = this.#request(page)
      const request = { key, body: { ...body, node: this.#about.node, fetch } }
      yield* reportedIn(await this.#client.open('POST /repositories/{key}/lock-surveys/node', request))
    }
  }

  #request(items: LockedVersion[]) {
    const { repository, platform } = this.#about
    return { key: repository, body: { items, platform } }
  }
}

async function* reportedIn(reply: Response): AsyncGenerator<LockedVersionState, void, undefined> {
  for await (const line of linesOf(reply)) {
    if (line === '') continue
    const said: ReportedVersion | { problem: string } = JSON.parse(line)
    if ('problem' in said) throw new RegistryError('unavailable', printable(said.problem))
    yield foundIn(said)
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

function foundIn({ package: name, version, files, reason }: ReportedVersion): LockedVersionState {
  return {
    package: name,
    version,
    files: listOf(files).map(fileIn),
    ...(typeof reason === 'string' ? { reason } : {}),
  }
}

const STATES: readonly FileAvailability[] = ['held', 'fetched', 'missing', 'differs']

function fileIn({ name, state, size, reason }: ReportedVersion['files'][number]): LockedFileState {
  return {
    name,
    state: STATES.find((each) => each === state) ?? 'missing',
    ...(typeof size === 'number' ? { size } : {}),
    ...(typeof reason === 'string' ? { reason } : {}),
  }
}
