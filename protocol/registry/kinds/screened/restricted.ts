/**
 * A member of a virtual repository for a principal who may read only some of its paths. The other packages and files do not exist here, so
 * no origin is asked for them. A package that no deny touches keeps its stamp, and so shares its rendered indexes with all other readers.
 */

import type { RecordedFile } from '../../../contract/records/files.js'
import {
  type FileRecord,
  isIndexSet,
  type Package,
  type VersionKey,
  type VersionRecord,
} from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { Format } from '../../../format/format.js'
import type { Grammar } from '../../../format/grammar.js'
import type { RemoteUpstream } from '../../../format/remote-upstream.js'
import type { MemberRestriction, SingleRepository } from '../../../format/repository.js'
import type { Screen } from '../../../format/screen.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { prefixesToSearch } from '../../../runtime/prefixes.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import { folderOfPackage } from '../../access/denied-files.js'
import { allowsFolder, type PathRights } from '../../access/path-rights.js'
import { anyHasPath } from '../../access/path-set.js'
import { keepFormerMembers } from '../former-members.js'
import { UNKNOWN } from '../recorded.js'
import { fill } from './fill.js'

export interface PackageLayout {
  /** The folder with all files of a package. */
  folderOf: (name: string) => string
  /** The same as in `Grammar`. */
  mentioned: ((path: string) => readonly string[]) | undefined
}

export function packageLayout(grammar: Grammar | undefined, parts: Format['parts']): PackageLayout {
  const folderOf = (recorded: string) => {
    const name = parts?.packageOf(recorded) ?? recorded
    return folderOfPackage(grammar, grammar?.name?.(name) ?? name)
  }
  return { folderOf, mentioned: grammar?.mentioned }
}

export class RestrictedRepository implements SingleRepository, MemberRestriction {
  static {
    keepFormerMembers(RestrictedRepository, 'upstream', 'screen')
  }

  readonly key: string
  readonly record: RepositoryRecord
  readonly target = undefined
  readonly upstream: SingleRepository['upstream']
  readonly screen: Screen
  readonly virtual = undefined
  readonly licenceOf: SingleRepository['licenceOf']
  readonly restriction: MemberRestriction = this
  readonly whole: SingleRepository
  readonly isOutdated = false
  readonly #rights: PathRights
  readonly #layout: PackageLayout

  constructor(whole: SingleRepository, rights: PathRights, layout: PackageLayout) {
    this.key = whole.key
    this.record = whole.record
    this.whole = whole
    this.#rights = rights
    this.#layout = layout
    this.upstream = whole.upstream && this.#restrictedUpstream(whole.upstream)
    this.screen = this.#restrictedScreen(whole.screen)
    this.licenceOf = whole.licenceOf
  }

  get revision(): number {
    return this.whole.revision
  }

  showsPackage(name: string): boolean | undefined {
    return !isIndexSet(name) && allowsFolder(this.#rights, this.#layout.folderOf(name))
  }

  showsFile(path: string): boolean {
    if (!this.#rights.allows(path)) return false
    if (this.record.type === 'local') return true
    // A path outside the folder of a denied package can still tell the upstream its name.
    const isDenied = (name: string | undefined) =>
      name !== undefined &&
      name !== path &&
      !isIndexSet(name) &&
      anyHasPath(this.#rights.denied, this.#layout.folderOf(name))
    return ![this.upstream?.packageOf(path), ...(this.#layout.mentioned?.(path) ?? [])].some(isDenied)
  }

  shownVersion(version: VersionRecord): VersionRecord | undefined {
    const shows = this.showsPackage(version.package)
    if (shows !== undefined) return shows ? version : undefined
    const files = version.files.filter(({ path }) => this.#rights.allows(path))
    if (files.length === version.files.length) return version
    return files.length > 0 ? { ...version, files } : undefined
  }

  stamp(name: string, reference?: string): string | Promise<string> {
    const shows = this.showsPackage(name)
    if (shows === false) return UNKNOWN
    const stamp = this.whole.stamp(name, reference)
    if (shows) return stamp
    const marked = (known: string) => (known === UNKNOWN ? known : `${known}~${this.#rights.digest}`)
    return typeof stamp === 'string' ? marked(stamp) : stamp.then(marked)
  }

  async package(name: string): Promise<Package | undefined> {
    const found = this.#hides(name) ? undefined : await this.whole.package(name)
    if (!found || found.versions === 0 || this.showsPackage(name) || this.record.type === 'remote') return found
    let versions = 0
    for await (const _ of this.versions(name)) versions++
    return versions > 0 ? { ...found, versions } : undefined
  }

  packages(page: PageRequest): Promise<Package[]> {
    // Counting the versions of an upstream's packages would fetch all their listings.
    const isShown = async ({ name }: Package) =>
      this.showsPackage(name) ?? (this.record.type === 'remote' || (await this.package(name)) !== undefined)
    return fill(
      page,
      (next) => this.whole.packages(next),
      ({ name }) => name,
      isShown,
    )
  }

  async outline(section: string): Promise<Outline> {
    const whole = await this.whole.outline(section)
    const { digest } = this.#rights
    return {
      ...whole,
      stamp: `${whole.stamp}~${digest}`,
      claims: (name) => whole.claims(name) && !this.#hides(name),
      package: (name) => {
        const found = this.#hides(name) ? undefined : whole.package(name)
        if (!found || this.showsPackage(name)) return found
        const versions = async () => (await found.versions()).flatMap((one) => this.shownVersion(one) ?? [])
        return { stamp: `${found.stamp}~${digest}`, versions }
      },
    }
  }

  async *versions(name: string): AsyncIterable<VersionRecord> {
    if (this.#hides(name)) return
    for await (const version of this.whole.versions(name)) {
      const shown = this.shownVersion(version)
      if (shown) yield shown
    }
  }

  async version(name: string, version: string): Promise<VersionRecord | undefined> {
    const found = (await this.#hidesVersion(name, version)) ? undefined : await this.whole.version(name, version)
    return found && this.shownVersion(found)
  }

  async recorded(name: string, version: string): Promise<VersionRecord | undefined> {
    const found = this.#hides(name) ? undefined : await this.whole.recorded(name, version)
    return found && this.shownVersion(found)
  }

  async tags(name: string): Promise<Record<string, string>> {
    const shown: [string, string][] = []
    for (const [tag, version] of Object.entries(this.#hides(name) ? {} : await this.whole.tags(name)))
      if (!(await this.#hidesVersion(name, version))) shown.push([tag, version])
    return Object.fromEntries(shown)
  }

  async tag(name: string, tag: string): Promise<string | undefined> {
    const version = this.#hides(name) ? undefined : await this.whole.tag(name, tag)
    return version === undefined || (await this.#hidesVersion(name, version)) ? undefined : version
  }

  async file(path: string): Promise<FileRecord | undefined> {
    return this.showsFile(path) ? this.whole.file(path) : undefined
  }

  async fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.showsFile(path) ? this.whole.fileOrArrival(path) : undefined
  }

  async files(page: PageRequest): Promise<FileRecord[]> {
    const { prefix: asked = '', after, anyCase, limit } = page
    const found: FileRecord[] = []
    const isShown = async ({ path }: FileRecord) => this.showsFile(path)
    for (const prefix of anyCase ? [asked] : prefixesToSearch(this.#rights.prefixes, asked, after)) {
      const rest = { ...page, prefix, limit: limit - found.length }
      if (rest.limit > 0)
        found.push(
          ...(await fill(
            rest,
            (next) => this.whole.files(next),
            ({ path }) => path,
            isShown,
          )),
        )
    }
    return found
  }

  async owner(path: string): Promise<VersionKey | undefined> {
    return this.showsFile(path) ? this.whole.owner(path) : undefined
  }

  open(file: RecordedFile): Promise<Bytes> {
    return this.whole.open(file)
  }

  ready(file: RecordedFile): Bytes | undefined {
    return this.whole.ready(file)
  }

  /** Replies are repeated by the stamps of `whole`. */
  fileStamp(): undefined {
    return undefined
  }

  held(): SingleRepository {
    return new RestrictedRepository(this.whole.held(), this.#rights, this.#layout)
  }

  #restrictedUpstream(upstream: RemoteUpstream<SingleRepository>): RemoteUpstream<SingleRepository> {
    const { askDates } = upstream
    return {
      ...upstream,
      freshness: (name, reference) => (this.#hides(name) ? undefined : upstream.freshness(name, reference)),
      renew: async (name, reference) =>
        this.#hides(name) ? { known: false, stale: false } : upstream.renew(name, reference),
      refuseWithdrawn: async (name) => (this.#hides(name) ? undefined : upstream.refuseWithdrawn(name)),
      withoutListing: async (path) => (this.showsFile(path) ? upstream.withoutListing(path) : undefined),
      askDates: askDates && ((name, path) => (this.#hides(name) ? undefined : askDates(name, path))),
      revalidating: () => new RestrictedRepository(upstream.revalidating(), this.#rights, this.#layout),
    }
  }

  /** There is a screen even without rules, which tells the catalogue that its lines alone do not say what may be shown. */
  #restrictedScreen(screen: Screen | undefined): Screen {
    return {
      reserves: (name) => !this.#hides(name) && screen?.reserves(name) === true,
      concerns: (name, ageMs) => screen?.concerns(name, ageMs) === true,
      judge: (version, atMs) => screen?.judge(version, atMs),
      judgeOf: async (name) => screen?.judgeOf(name) ?? (() => undefined),
      withLicence: async (version, file) =>
        screen && this.showsFile(file.path) ? screen.withLicence(version, file) : version,
      withPackages: async (version, file) =>
        screen && this.showsFile(file.path) ? screen.withPackages(version, file) : version,
      blocks: async (file) => screen?.blocks(file) ?? false,
      withheldTag: async (name, tag) => {
        const withheld = this.#hides(name) ? undefined : await screen?.withheldTag(name, tag)
        return withheld && !(await this.#hidesVersion(name, withheld.version)) ? withheld : undefined
      },
    }
  }

  #hides(name: string): boolean {
    return this.showsPackage(name) === false
  }

  async #hidesVersion(name: string, version: string): Promise<boolean> {
    const shows = this.showsPackage(name)
    if (shows !== undefined) return !shows
    const recorded = await this.whole.recorded(name, version)
    return recorded !== undefined && !this.shownVersion(recorded)
  }
}
