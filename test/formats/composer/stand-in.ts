/** Stands in for Composer repositories. It writes the same packages in the layouts of Packagist, of Satis, and of servers for Composer 1. */
import { createHash } from 'node:crypto'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { type GitServer, gitServer } from '../../support/git-server.js'
import { type ScriptedUpstream, scriptedUpstream, status, tagged } from '../../support/upstream.js'

export type ComposerLayout = 'metadata-url' | 'includes' | 'provider-includes'
type ListedFields = Record<string, unknown>

export class ComposerStandIn {
  readonly url: string
  readonly index: ScriptedUpstream
  readonly forge: GitServer
  /** Further fields of packages.json. */
  root: ListedFields = {}
  readonly #layout: ComposerLayout
  readonly #packages = new Map<string, Map<string, ListedFields>>()
  readonly #notes = new Map<string, ListedFields>()

  private constructor(layout: ComposerLayout, index: ScriptedUpstream, forge: GitServer) {
    this.#layout = layout
    this.index = index
    this.forge = forge
    this.url = `${index.url}php/`
  }

  static async open(layout: ComposerLayout, folder: string): Promise<ComposerStandIn> {
    return new ComposerStandIn(layout, await scriptedUpstream(), await gitServer(folder))
  }

  /** Commits the files, and lists the commit with the forge's archive. `fields` replace those of the entry. Returns the commit. */
  release(
    name: string,
    version: string,
    fields: ListedFields = {},
    files: Record<string, string> = { 'code.txt': version },
  ): string {
    const project = name.toLowerCase()
    const reference = this.forge.commit(project, files, version.includes('dev') ? undefined : version)
    this.list(name, version, { ...this.placeOf(project, reference), ...fields })
    return reference
  }

  placeOf(project: string, reference: string): { source: object; dist: object } {
    return {
      source: { type: 'git', url: `${this.forge.url}${project}.git`, reference },
      dist: { type: 'zip', url: `${this.forge.url}${project}/zipball/${reference}`, reference, shasum: '' },
    }
  }

  /** Without `fields`, the version is taken out. */
  list(name: string, version: string, fields?: ListedFields): void {
    const versions = this.#packages.get(name) ?? new Map<string, ListedFields>()
    if (fields) versions.set(version, { name, version, time: '2020-01-01T00:00:00+00:00', ...fields })
    else versions.delete(version)
    this.#packages.set(name, versions)
    this.write()
  }

  /** Sets fields of the package's document. */
  note(name: string, fields: ListedFields): void {
    this.#notes.set(name, fields)
    this.write()
  }

  write(): void {
    const writers = {
      'metadata-url': this.#asPackagist,
      includes: this.#asSatis,
      'provider-includes': this.#withHashes,
    }
    this.#serve('packages.json', { packages: [], ...writers[this.#layout].call(this), ...this.root })
  }

  async close(): Promise<void> {
    await Promise.all([this.index.close(), this.forge.close()])
  }

  #asPackagist(): ListedFields {
    for (const [name, versions] of this.#packages)
      for (const suffix of ['', '~dev']) {
        const entries = [...versions]
          .filter(([version]) => version.includes('dev') === (suffix !== ''))
          .map(([, one]) => one)
        const notes = suffix === '' && { 'security-advisories': [], ...this.#notes.get(name) }
        this.#serve(`p2/${name}${suffix}.json`, {
          minified: 'composer/2.0',
          packages: { [name]: minified(entries.reverse()) },
          ...notes,
        })
      }
    this.index.answer('/php/downloads/', status(201))
    this.#serve('advisories/', { advisories: [] })
    this.#serve('providers/far/log-implementation.json', {
      providers: [{ name: 'far/logger', description: 'Writes logs', type: 'library' }],
    })
    return {
      'providers-api': `${this.url}providers/%package%.json`,
      'metadata-url': '/php/p2/%package%.json',
      'notify-batch': `${this.url}downloads/`,
      'security-advisories': { metadata: true, 'api-url': `${this.url}advisories/` },
    }
  }

  /** The oldest version of each package lies in a file that another one includes. */
  #asSatis(): ListedFields {
    const part = (start: number, end?: number) =>
      Object.fromEntries(
        [...this.#packages].map(([name, versions]) => [name, Object.fromEntries([...versions].slice(start, end))]),
      )
    const include = (document: object) => {
      const sha1 = createHash('sha1').update(JSON.stringify(document)).digest('hex')
      this.#serve(`include/all%24${sha1}.json`, document)
      return { [`include/all$${sha1}.json`]: { sha1 } }
    }
    return { includes: include({ packages: part(1), includes: include({ packages: part(0, 1) }) }) }
  }

  #withHashes(): ListedFields {
    const hashed = (stem: string, document: object) => {
      this.#serve(`p/${stem}%24${sha256(textOf(document))}.json`, document)
      return { sha256: sha256(textOf(document)) }
    }
    const providers = [...this.#packages].map(([name, versions]) => {
      const entries = [...versions].map(([version, one], uid) => [version, { ...one, uid }])
      return [name, hashed(name, { packages: { [name]: Object.fromEntries(entries) } })]
    })
    const list = (stem: string, some: typeof providers) => [
      `p/${stem}$%hash%.json`,
      hashed(stem, { providers: Object.fromEntries(some) }),
    ]
    return {
      'providers-url': '/php/p/%package%$%hash%.json',
      'provider-includes': Object.fromEntries([
        list('provider-old', providers.slice(0, 1)),
        list('provider-latest', providers.slice(1)),
      ]),
    }
  }

  #serve(path: string, document: object): void {
    this.index.answer(`/php/${path}`, tagged(Buffer.from(textOf(document))))
  }
}

/** A key such as `#12` is written as `12`, in its place, which an object of JavaScript could not keep. A value such as `#12` becomes a number. */
function textOf(document: object): string {
  return JSON.stringify(document)
    .replace(/"#(?=\d+":)/g, '"')
    .replace(/"#(\d+)"/g, '$1')
}

/** Shortens entries in the way of composer/metadata-minifier. */
function minified(entries: ListedFields[]): ListedFields[] {
  return entries.map((entry, at) => {
    const before = entries[at - 1] ?? {}
    const keys = Object.keys({ ...before, ...entry }).filter(
      (key) => JSON.stringify(entry[key]) !== JSON.stringify(before[key]),
    )
    return Object.fromEntries(keys.map((key) => [key, entry[key] ?? '__unset']))
  })
}
