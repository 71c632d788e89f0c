/** A source for imports whose contents a test sets. Its files are served by HTTP; the primary must run in this process. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Source, SourceItem, SourceKind, SourceRepository } from '../../primary/import/source.js'
import type { SourceHttp } from '../../primary/import/source-http.js'
import { loadSourceKinds } from './parts.js'

const sourceKinds = (await loadSourceKinds()) as SourceKind[]

export interface ScriptedFile extends SourceItem {
  /** undefined: the source lists the file and answers 404. */
  bytes: string | Uint8Array | undefined
}

export interface ScriptedRepository extends Omit<SourceRepository, 'type'> {
  type?: SourceRepository['type']
  files?: ScriptedFile[]
  /** What a quick round is told. */
  changed?: ScriptedFile[]
  /** The listing breaks off after its first file. */
  isBroken?: boolean
}

export class ScriptedSource {
  repositories: ScriptedRepository[] = []
  /** The files that were requested, as 'repository/path'. */
  readonly requested: string[] = []
  /** Returns true if it has answered the request. */
  intercept: (request: IncomingMessage, response: ServerResponse) => boolean | Promise<boolean> = () => false
  /** Default: the source has no users and rights. */
  people: Source['people']
  address = ''
  readonly #server = createServer((request, response) => void this.#answer(request, response))
  readonly #kind: SourceKind = {
    name: 'scripted',
    title: 'Scripted',
    detect: async (place) =>
      place.type === 'address' && place.url.href === this.address ? this.#source(place.http) : undefined,
  }

  static async open(): Promise<ScriptedSource> {
    const source = new ScriptedSource()
    await once(source.#server.listen(0, '127.0.0.1'), 'listening')
    source.address = `http://127.0.0.1:${(source.#server.address() as AddressInfo).port}/`
    sourceKinds.unshift(source.#kind)
    return source
  }

  close(): void {
    sourceKinds.splice(sourceKinds.indexOf(this.#kind), 1)
    this.#server.close()
    this.#server.closeAllConnections()
  }

  #source(http: SourceHttp): Source {
    const find = ({ name }: SourceRepository) => this.repositories.find((one) => one.name === name)
    return {
      repositories: async () => this.repositories.map((one) => ({ type: 'local', ...one })),
      items: (repository) => listed(find(repository)?.files, find(repository)?.isBroken ? http : undefined),
      changes: { mark: async () => 'now', since: (repository) => listed(find(repository)?.changed) },
      ...(this.people && { people: this.people }),
      read: ({ name }, { path }) => http.bytes(encodeURIComponent(`${name}/${path}`)),
    }
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const asked = decodeURIComponent(request.url?.slice(1) ?? '')
    this.requested.push(asked)
    if (await this.intercept(request, response)) return
    const { name, files = [] } = this.repositories.find((one) => asked.startsWith(`${one.name}/`)) ?? {}
    const bytes = files.find(({ path }) => `${name}/${path}` === asked)?.bytes
    response.writeHead(bytes === undefined ? 404 : 200).end(bytes)
  }
}

async function* listed(files: readonly ScriptedFile[] = [], broken?: SourceHttp): AsyncGenerator<SourceItem> {
  for (const { bytes = '', ...item } of files) {
    const digests = { sha1: createHash('sha1').update(bytes).digest('hex') }
    yield { size: Buffer.byteLength(bytes), digests, ...item }
    await broken?.json('next-page')
  }
}
