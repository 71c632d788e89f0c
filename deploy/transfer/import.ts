/** The dialogue of `cairn import` with its user and the primary. Ending the command does not end the import. */
import { writeFile } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseDocument } from 'yaml'
import {
  type ImportStatus,
  importList,
  importReport,
  importShape,
  importSummary,
  publishedSince,
} from '../../protocol/rest/shapes/imports.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { plainYaml } from '../../protocol/runtime/pasted-yaml.js'
import { type Client, printable } from '../client.js'
import { readJsonObject, readTextFile } from '../commands/input-file.js'
import { usageError } from '../exit-code.js'
import { record } from '../json-record.js'
import type { RequestBodyOf } from '../routes.js'
import { ask, type ClientFlags, print, readLine, type Terminal, tableOf } from '../terminal.js'
import { differencesText, progressLine, reportText, statusText, surveyText } from './import-text.js'

export interface ImportFlags extends ClientFlags {
  name?: string
  kind?: string
  option?: string[]
  requests?: number
  rate?: number
  out?: string
  yes?: boolean
  user?: string
  token?: boolean
  secrets?: string
  wait?: boolean
  watch?: boolean
  quick?: boolean
  last?: boolean
  undo?: boolean
  forceDeletions?: boolean
}

const LOOK_MS = 1000
/** Where nobody watches, progress goes into a log, and is written less often. */
const LOG_MS = 30_000

export class ImportConversation {
  readonly #client: Client
  readonly #terminal: Terminal
  readonly #flags: ImportFlags

  constructor(client: Client, terminal: Terminal, flags: ImportFlags) {
    this.#client = client
    this.#terminal = terminal
    this.#flags = flags
  }

  async plan(address: string): Promise<void> {
    const { name = nameFor(address), kind, option, requests, rate, yes, json } = this.#flags
    const source = { address, kind, options: option && optionsIn(option) }
    const limits = { requests, bytes_per_second: rate }
    await this.#client.call('POST /imports', { body: { name, source, limits, auth: await this.#auth() } })
    const planned = await this.#awaitEnd(name)
    const file = await this.#save(name, planned.plan ?? '')
    if (!json || !yes) print(this.#terminal, this.#flags, planned, () => surveyText(planned, file))
    const isAsked = !yes && !json && this.#terminal.interactive
    if (yes || (isAsked && /^y/i.test(await ask(`Apply ${file} now? [y/N] `, this.#terminal))))
      await this.#apply(await readTextFile(file, this.#terminal), undefined)
  }

  async apply(file: string): Promise<void> {
    await this.#apply(await readTextFile(file, this.#terminal), await this.#auth())
  }

  async round(name: string, body: RequestBodyOf<'POST /imports/{name}/rounds'>): Promise<void> {
    await this.#client.call('POST /imports/{name}/rounds', { name, body })
    await this.#follow(name)
  }

  async status(name: string | undefined): Promise<void> {
    if (name !== undefined && this.#flags.watch) return this.#follow(name)
    if (name !== undefined) return this.#show(await this.#get(name))
    const { items } = importList.decode(await this.#client.call('GET /imports'))
    const columns = { NAME: 'name', SOURCE: 'address', STATE: 'state', BEGAN: 'began_at' } as const
    print(this.#terminal, this.#flags, items, () => (items.length > 0 ? tableOf(columns, items) : 'No imports'))
  }

  async report(name: string): Promise<void> {
    let ending: string | null = 'No file has failed or was marked, and no repository differs'
    const pages = pagesOf(async (query) =>
      importReport.decode(await this.#client.call('GET /imports/{name}/report', { name, query })),
    )
    for await (const { items, incomplete } of pages) {
      for (const line of items)
        print(this.#terminal, this.#flags, line, () => reportText(name, line, this.#terminal.platform))
      if (items.length > 0 || incomplete !== null) ending = incomplete
    }
    if (ending !== null) this.#terminal.err.write(`${printable(ending)}\n`)
  }

  async accept(name: string, names: string[]): Promise<void> {
    const { undo } = this.#flags
    const status = importShape.decode(
      await this.#client.call('POST /imports/{name}/accept', { name, body: { names, undo } }),
    )
    const lines = [`The plan ${undo ? 'no longer accepts' : 'accepts'} ${names.join(', ')}`, ...differencesText(status)]
    print(this.#terminal, this.#flags, status, () => lines.map(printable).join('\n'))
  }

  async since(name: string): Promise<void> {
    let exporting: string | null = null
    const pages = pagesOf(async (query) =>
      publishedSince.decode(await this.#client.call('GET /imports/{name}/published-since', { name, query })),
    )
    for await (const page of pages) {
      exporting = page.export
      for (const file of page.items)
        print(this.#terminal, this.#flags, file, () => printable(`${file.at}  ${file.repository}  ${file.path}`))
    }
    if (exporting) this.#terminal.err.write(`To take these files back: ${printable(exporting)}\n`)
  }

  async stop(name: string): Promise<void> {
    await this.#client.call('POST /imports/{name}/stop', { name })
    print(this.#terminal, this.#flags, { name }, () => `Stopped. To go on: cairn import round ${name}`)
  }

  async forget(name: string): Promise<void> {
    await this.#client.call('DELETE /imports/{name}', { name })
    print(this.#terminal, this.#flags, { name }, () => `Forgot ${name}`)
  }

  async #apply(plan: string, auth: object | undefined): Promise<void> {
    const document = parseDocument(plainYaml(plan))
    const [fault] = document.errors
    const name = document.get('name')
    const why = fault ? `it is not YAML (${fault.code} in line ${fault.linePos?.[0].line})` : 'it has no name'
    if (typeof name !== 'string') throw usageError(`The file is no plan: ${why}`)
    await this.#client.call('POST /imports/{name}/apply', {
      name,
      body: { plan, auth, secrets: await this.#secrets(name) },
    })
    await this.#follow(name)
  }

  /** Asks in one list for what the source has masked. */
  async #secrets(name: string): Promise<object | undefined> {
    const { secrets: file } = this.#flags
    if (file !== undefined) return readJsonObject(file, this.#terminal)
    if (!this.#terminal.interactive) return undefined
    const { items } = importList.decode(await this.#client.call('GET /imports'))
    const wanted = items.some((one) => one.name === name) ? (await this.#get(name)).secrets : []
    const secrets: Record<string, string> = {}
    for (const { key, upstream_url: url, username } of wanted) {
      const question = `${key}: ${username === null ? 'token' : `password of ${username}`} at ${url} (Enter: later): `
      const secret = await ask(printable(question), this.#terminal, true)
      if (secret !== '') secrets[key] = secret
    }
    return secrets
  }

  async #auth(): Promise<object | undefined> {
    const { user: username, token } = this.#flags
    if (username === undefined && !token) return undefined
    if (username !== undefined && token) throw usageError('Give either --user or --token')
    const question = token ? 'Token for the source: ' : `Password of ${username} at the source: `
    const secret = await (this.#terminal.interactive ? ask(question, this.#terminal, true) : readLine(this.#terminal))
    return token ? { token: secret } : { username, password: secret }
  }

  /** A file that nobody named is not overwritten, since it may have been edited. */
  async #save(name: string, plan: string): Promise<string> {
    const { out } = this.#flags
    for (let number = 1; ; number++) {
      const file = out ?? `${name}${number === 1 ? '' : `-${number}`}.yaml`
      try {
        await writeFile(resolve(this.#terminal.folder, file), plan, { flag: out === undefined ? 'wx' : 'w' })
        return file
      } catch (cause) {
        if (record(cause).code !== 'EEXIST') throw usageError(`${file} cannot be written`, cause)
      }
    }
  }

  /** Throws if the round has not brought everything, or if it is the last one and anything differs. Accepted differences do not count. */
  async #follow(name: string): Promise<void> {
    if (this.#flags.wait === false) return this.#show(await this.#get(name))
    const status = await this.#awaitEnd(name)
    this.#show(status)
    const [round] = status.rounds
    if (round?.is_last && round.differences)
      throw new RegistryError(
        'upstream',
        `Do not switch yet. Resolve or accept each difference, and repeat the last round: cairn import report ${name}`,
      )
    if (
      status.repositories.some(
        ({ failed, problem, differences }) => (failed > 0 || problem !== null) && differences !== 0,
      )
    )
      throw new RegistryError('upstream', `Not everything has come: cairn import report ${name}`)
  }

  async #awaitEnd(name: string): Promise<ImportStatus> {
    const { err, watched } = this.#terminal
    let writtenMs = Date.now()
    for (let pauseMs = 20; ; pauseMs = Math.min(LOOK_MS, pauseMs * 1.5)) {
      const summary = importSummary.decode(await this.#client.call('GET /imports/{name}/progress', { name }))
      const isBusy = summary.state === 'planning' || summary.state === 'copying'
      if (watched) err.write(`\r\x1b[K${isBusy ? progressLine(summary) : ''}`)
      if (summary.state === 'failed') throw new RegistryError('upstream', printable(summary.error ?? 'It has failed'))
      if (summary.state === 'stopped') throw new RegistryError('conflict', `Somebody has stopped the import ${name}`)
      if (!isBusy) return this.#get(name)
      if (!watched && Date.now() - writtenMs > LOG_MS) {
        writtenMs = Date.now()
        err.write(`${progressLine(summary)}\n`)
      }
      await delay(pauseMs)
    }
  }

  async #get(name: string): Promise<ImportStatus> {
    return importShape.decode(await this.#client.call('GET /imports/{name}', { name }))
  }

  #show(status: ImportStatus): void {
    print(this.#terminal, this.#flags, status, () => statusText(status))
  }
}

async function* pagesOf<Page extends { next: string | null }>(
  read: (query: { limit: number; after: string | undefined }) => Promise<Page>,
): AsyncGenerator<Page> {
  for (let after: string | undefined; ;) {
    const page = await read({ limit: 1000, after })
    yield page
    if (page.next === null) return
    after = page.next
  }
}

function nameFor(address: string): string {
  const word = address.includes('://') && URL.canParse(address) ? new URL(address).host : basename(address)
  const name = word.toLowerCase().replace(/[^a-z0-9._-]+/g, '-')
  return name.replace(/^[._-]+/, '').slice(0, 63) || 'folder'
}

function optionsIn(texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    texts.map((text) => {
      const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
      if (name === undefined || value === undefined) throw usageError(`--option takes name=value, not "${text}"`)
      return [name, value]
    }),
  )
}
