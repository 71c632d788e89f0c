/**
 * A stand-in for the hub that real clients can read. The hub's source is closed, so this follows its documented API and what the source of
 * huggingface_hub expects: redirects to the right spelling, trees in pages, large files at a second host, and error codes in headers.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { type HubFiles, hashOf } from '../../support/hub.js'
import { type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

interface HubCommit {
  id: string
  title: string
  files: HubFiles
  parent: HubCommit | undefined
  /** The answer to a recursive listing. */
  items: HubItem[]
}

interface HubItem {
  type: string
  oid: string
  size: number
  path: string
  lfs?: { oid: string; size: number; pointerSize: number }
}

interface HubModel {
  name: string
  info: object
  /** The keys are the full names of the refs. */
  refs: Map<string, HubCommit>
  commits: HubCommit[]
}

const DATE = '2025-01-01T00:00:00.000Z'
const [PAGE_ITEMS, PAGE_COMMITS] = [1000, 2]
const API =
  /^\/api\/(?:models\/|(?=datasets|kernels))(.+?)(?:\/(revision|tree|paths-info|commits|refs)(?:\/([^/]+)\/?(.*))?)?$/
const RESOLVE = /^\/(.+?)\/(resolve)\/([^/]+)\/(.+)$/

const gitIdOf = (content: string): string => hashOf(`blob ${Buffer.byteLength(content)}\0${content}`, 'sha1')

export class HubServer {
  readonly #models = new Map<string, HubModel>()
  readonly #large = new Map<string, Buffer>()
  site!: ScriptedUpstream
  storage!: ScriptedUpstream

  static async start(): Promise<HubServer> {
    const hub = new HubServer()
    hub.site = await scriptedUpstream((request, response) => void hub.#answer(request, response))
    hub.storage = await scriptedUpstream((request, response) =>
      sendFile(request, response, hub.#large.get(request.url?.slice(1, 65) ?? '') ?? Buffer.alloc(0)),
    )
    return hub
  }

  get url(): string {
    return this.site.url
  }

  async close(): Promise<void> {
    await Promise.all([this.site.close(), this.storage.close()])
  }

  /** Commits `files` in place of all earlier ones. Returns the commit. */
  push(name: string, files: HubFiles, { ref = 'refs/heads/main', info = {} } = {}): string {
    const model: HubModel = this.#models.get(name.toLowerCase()) ?? { name, info, refs: new Map(), commits: [] }
    this.#models.set(name.toLowerCase(), model)
    const title = `Change ${model.commits.length + 1}`
    const parent = model.refs.get(ref) ?? model.refs.get('refs/heads/main')
    const commit = { id: gitIdOf(name + title), title, files, parent, items: itemsOf(files) }
    model.commits.push(commit)
    model.refs.set(ref, commit)
    for (const content of Object.values(files)) if (Buffer.isBuffer(content)) this.#large.set(hashOf(content), content)
    return commit.id
  }

  /** Drops all commits of a model but those of its refs, as a forced push does. */
  squash(name: string): void {
    const model = this.#model(name)
    model.commits = [...model.refs.values()]
    for (const commit of model.commits) commit.parent = undefined
  }

  alias(former: string, name: string): void {
    this.#models.set(former.toLowerCase(), this.#model(name))
  }

  #model(name: string): HubModel {
    const model = this.#models.get(name.toLowerCase())
    if (!model) throw new Error(`The hub has no ${name}`)
    return model
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '', this.url)
    const json = (value: unknown, headers = {}) =>
      void response.writeHead(200, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(value))
    const refuse = (status: number, code: string, headers = {}) =>
      void response.writeHead(status, { 'x-error-code': code, ...headers }).end()
    const [, name = '', route = 'revision', written = 'main', rest = ''] =
      API.exec(url.pathname) ?? RESOLVE.exec(url.pathname) ?? []
    const model = this.#models.get(name.toLowerCase())
    if (!model) return refuse(401, 'RepoNotFound')
    if (model.name !== name)
      return void response.writeHead(307, { location: url.pathname.replace(name, model.name) + url.search }).end()
    if (route === 'refs') return json(refsOf(model))
    const [revision, path] = [decodeURIComponent(written), decodeURIComponent(rest)]
    const commit =
      ['', 'refs/heads/', 'refs/tags/'].map((prefix) => model.refs.get(prefix + revision)).find(Boolean) ??
      model.commits.find(({ id }) => revision.length >= 5 && id.startsWith(revision))
    if (!commit) return refuse(404, 'RevisionNotFound')
    const page = (items: unknown[], key: string, size: number) => {
      const at = Number(url.searchParams.get(key) ?? 0)
      url.searchParams.set(key, String(at + 1))
      const next = items.length > (at + 1) * size && { link: `<${url}>; rel="next"` }
      json(items.slice(at * size, (at + 1) * size), { ...next })
    }
    if (route === 'revision') return json(infoOf(model, commit))
    if (route === 'commits') return page(historyOf(commit), 'p', PAGE_COMMITS)
    if (route === 'paths-info') {
      const paths = new URLSearchParams(await text(request)).getAll('paths')
      return json(commit.items.filter((item) => paths.includes(item.path)))
    }
    if (route === 'tree') {
      const [prefix, isRecursive] = [path && `${path}/`, /true/i.test(url.searchParams.get('recursive') ?? '')]
      const items = commit.items.filter(
        (item) => item.path.startsWith(prefix) && (isRecursive || !item.path.includes('/', prefix.length)),
      )
      return items.length > 0 ? page(items, 'cursor', PAGE_ITEMS) : refuse(404, 'EntryNotFound')
    }
    response.setHeader('x-repo-commit', commit.id)
    const content = commit.files[path]
    if (content === undefined) return refuse(404, 'EntryNotFound')
    if (typeof content === 'string') return sendFile(request, response, Buffer.from(content), gitIdOf(content))
    const location = `${this.storage.url}${hashOf(content)}?Signature=a+b%2Fc`
    response
      .writeHead(302, { location, 'x-linked-etag': `"${hashOf(content)}"`, 'x-linked-size': content.length })
      .end()
  }
}

function sendFile({ headers }: IncomingMessage, response: ServerResponse, file: Buffer, id = hashOf(file)): void {
  const [isRange, from, to] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '') ?? []
  const body = file.subarray(Number(from ?? 0), to ? Number(to) + 1 : undefined)
  const range = isRange && { 'content-range': `bytes ${from}-${Number(from) + body.length - 1}/${file.length}` }
  response
    .writeHead(range ? 206 : 200, {
      etag: `"${id}"`,
      'accept-ranges': 'bytes',
      'content-length': body.length,
      ...range,
    })
    .end(body)
}

function itemsOf(files: HubFiles): HubItem[] {
  const paths = Object.keys(files).sort()
  const folders = new Set(paths.flatMap((path) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))))
  const fileAt = (path: string, content = files[path] ?? ''): HubItem => {
    const size = Buffer.byteLength(content)
    if (typeof content === 'string') return { type: 'file', oid: gitIdOf(content), size, path }
    const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${hashOf(content)}\nsize ${size}\n`
    const lfs = { oid: hashOf(content), size, pointerSize: pointer.length }
    return { type: 'file', oid: gitIdOf(pointer), size, lfs, path }
  }
  return [
    ...[...folders].map((path) => ({ type: 'directory', oid: gitIdOf(path), size: 0, path })),
    ...paths.map((path) => fileAt(path)),
  ]
}

function infoOf({ name, info }: HubModel, { id: sha, files }: HubCommit): object {
  const id = name.replace(/^(?:datasets|kernels)\//, '')
  const siblings = Object.keys(files)
    .sort()
    .map((rfilename) => ({ rfilename }))
  const usual = { author: id.split('/')[0], private: false, gated: false, disabled: false, tags: [], downloads: 7 }
  return { id, sha, lastModified: DATE, ...usual, ...info, siblings }
}

function refsOf({ refs }: HubModel): object {
  const below = (prefix: string) =>
    [...refs].flatMap(([ref, { id }]) =>
      ref.startsWith(prefix) ? { name: ref.slice(prefix.length), ref, targetCommit: id } : [],
    )
  return { branches: below('refs/heads/'), tags: below('refs/tags/'), converts: below('refs/convert/') }
}

function historyOf({ id, title, parent }: HubCommit): object[] {
  return [{ id, title, message: '', date: DATE, authors: [{ user: 'ann' }] }, ...(parent ? historyOf(parent) : [])]
}
