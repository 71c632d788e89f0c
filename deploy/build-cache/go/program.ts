/**
 * `cairn cache go KEY`, which the go command starts as its GOCACHEPROG. It answers from the local folder, and else from the registry. Every
 * go command waits for its start, so the code for the network is loaded only at the first miss.
 */
import { isAbsolute } from 'node:path'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { usageError } from '../../exit-code.js'
import { variable } from '../../platform/home.js'
import type { Terminal } from '../../terminal.js'
import { keptOpen } from '../kept-open.js'
import { type GoEntry, LocalGoEntries } from './local-entries.js'
import { type GoCacheRegistry, goCacheRegistry } from './registry.js'
import { type GoCacheRequest, goRequests } from './requests.js'
import type { SharedGoEntries } from './shared-entries.js'

type GoPut = Extract<GoCacheRequest, { command: 'put' }>

/** Returns when the go command has closed the cache, or has ended. */
export async function serveGoCache(key: string, url: string | undefined, terminal: Terminal): Promise<void> {
  const folder = variable(terminal, 'GOCACHE') ?? ''
  if (!isAbsolute(folder) || terminal.interactive)
    throw usageError(`The go command starts this command by itself, after: export GOCACHEPROG="cairn cache go ${key}"`)
  const reply = (fields: object): void => void terminal.out.write(`${JSON.stringify(fields)}\n`)
  const warn = (sentence: string): void => void terminal.err.write(`cairn: ${sentence}\n`)
  reply({ ID: 0, KnownCommands: ['get', 'put', 'close'] })
  const registry = await goCacheRegistry(url, terminal).catch(
    (error: unknown): GoCacheRegistry => ({ url, identity: '', token: () => Promise.reject(error) }),
  )
  const cache = new GoCache(key, folder, registry, warn)
  for await (const request of goRequests(terminal.input as AsyncIterable<Buffer>)) {
    const answer = (fields: object): void => reply({ ID: request.id, ...fields })
    if (request.command === 'close') return answer(await cache.close())
    if (request.command === 'put') answer(await cache.put(request))
    else void cache.get(request.action).then(answer)
  }
}

/** Its methods return the fields of their replies. */
class GoCache {
  readonly #local: LocalGoEntries
  readonly #open: () => Promise<SharedGoEntries | undefined>
  readonly #missedMs = new Map<string, number>()
  #shared: Promise<SharedGoEntries | undefined> | undefined

  constructor(key: string, folder: string, registry: GoCacheRegistry, warn: (sentence: string) => void) {
    this.#local = new LocalGoEntries(folder, sha256(`${key} ${registry.identity}`).slice(0, 32))
    this.#open = async () => {
      try {
        const [{ url = '' }, token] = [registry, await registry.token()]
        if (!/^https?:\/\//.test(url))
          throw usageError('No registry is known; set CAIRN_URL to its address with https://, or run `cairn login`')
        const { SharedGoEntries } = await import('./shared-entries.js')
        return new SharedGoEntries({ url, key, token }, this.#local, warn)
      } catch (error) {
        warn(`${messageOf(error)}. The build goes on without the cache ${key}`)
        return undefined
      }
    }
  }

  async get(action: string): Promise<object> {
    const entry = this.#local.find(action) ?? (await (await this.#sharedEntries())?.fetch(action))
    if (!entry) this.#missedMs.set(action, performance.now())
    if (!entry) return { Miss: true }
    const { output, size, timeMs } = entry
    const id = Buffer.from(output, 'hex').toString('base64')
    return { OutputID: id, Size: size, Time: new Date(timeMs), DiskPath: this.#local.pathOf(output) }
  }

  async put({ action, output, size, body }: GoPut): Promise<object> {
    const entry: GoEntry = { output, size, timeMs: Date.now() }
    const missedMs = this.#missedMs.get(action)
    const durationMs = missedMs === undefined ? undefined : performance.now() - missedMs
    const isNew = this.#local.find(action)?.output !== output
    try {
      await this.#local.store(action, entry, keptOpen(body))
    } catch (error) {
      for await (const _ of body);
      return { Err: `cairn: ${messageOf(error)}` }
    }
    if (isNew) void this.#sharedEntries().then((shared) => shared?.upload(action, entry, durationMs))
    return { DiskPath: this.#local.pathOf(output) }
  }

  async close(): Promise<object> {
    await (await this.#shared)?.close()
    this.#local.trim()
    return {}
  }

  #sharedEntries(): Promise<SharedGoEntries | undefined> {
    this.#shared ??= this.#open()
    return this.#shared
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
