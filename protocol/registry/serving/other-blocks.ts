/**
 * Keeps the mirror of a download site from being a way around the blocks of other repositories. A file is refused if its address is that of
 * a blocked version, or if its bytes are. Only blocks and notices of malware count: a minimum age, a review or a limit on vulnerabilities is
 * the policy of one repository.
 */
import type { Digest, ScopedPath } from '../../contract/records/files.js'
import type { FileRecord, VersionKey } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { JudgedVersion, ReasonSource, VersionRefusal } from '../../format/reason.js'
import type { RepositoryMember, SingleRepository } from '../../format/repository.js'
import type { UpstreamProtocol } from '../../format/upstream.js'
import { pathBelow } from '../../format/upstream-url.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { KnownAdvisories } from '../advisories/known.js'
import { ignoreOutage } from '../kinds/checks.js'
import type { OtherBlocks } from '../kinds/screened/site.js'
import { joinReasons, RejudgedReasons } from '../rules/derived.js'

export interface BlocksOfRegistryParts {
  metadata: Pick<Metadata, 'clock' | 'configured' | 'repositories' | 'scope' | 'file'>
  advisories?: Pick<KnownAdvisories, 'advisor'> | undefined
  holders?: ((digest: Digest) => Promise<ScopedPath[]>) | undefined
  upstreamOf?: ((record: RepositoryRecord) => UpstreamProtocol | undefined) | undefined
  /** A repository behind its rules, or the members of a virtual one behind its rules, too. */
  members: (record: RepositoryRecord) => readonly RepositoryMember[]
}

const FOR_EVER = Number.POSITIVE_INFINITY

/** It holds for one revision of the configuration. */
export class BlocksOfRegistry implements OtherBlocks {
  readonly configured: number
  /** It refuses nothing, but its digest changes whenever an answer of this class may. undefined: nothing is blocked anywhere. */
  readonly reasons: ReasonSource | undefined
  readonly #parts: BlocksOfRegistryParts
  readonly #remotes: readonly RepositoryRecord[]
  /** The repositories that block a file by its digest. */
  readonly #byDigest = new Map<string, RepositoryRecord>()
  readonly #screens = new Map<string, SingleRepository[]>()

  constructor(parts: BlocksOfRegistryParts) {
    const { metadata, advisories } = parts
    const all = metadata.repositories().filter(({ snapshot }) => !snapshot)
    this.configured = metadata.configured
    this.#parts = parts
    this.#remotes = all.filter(({ type, upstream = '' }) => type === 'remote' && URL.canParse(upstream))
    for (const record of all)
      for (const { digest } of record.rules?.blocked ?? []) if (digest) this.#byDigest.set(digest, record)
    const oneOfEachFormat = [...new Map(all.map((record) => [record.format, record])).values()]
    const advisors = oneOfEachFormat.flatMap((record) => advisories?.advisor(record) ?? [])
    if (advisors.length === 0 && !all.some(({ rules }) => rules?.blocked.length)) return
    const revision = `${metadata.clock.origin}c${this.configured}`
    const joined = joinReasons([{ digest: revision, about: () => undefined }, ...advisors])
    this.reasons = new RejudgedReasons(joined, () => undefined)
  }

  async onAddress(scope: string, url: URL): Promise<VersionRefusal | undefined> {
    for (const record of this.#remotes) {
      const version = record.scope === scope ? undefined : await this.#versionAt(record, url)
      const refusal = version && this.#refusalIn(record, { ...version, publishedAt: '', files: [], meta: '' })
      if (refusal) return refusal
    }
    return undefined
  }

  /** Versions share files such as licences, so bytes count as blocked in a repository only if it allows none of its copies. */
  async onBytes(scope: string, file: FileRecord): Promise<VersionRefusal | undefined> {
    const { metadata, holders } = this.#parts
    const blocking = this.#byDigest.get(file.digest)
    if (blocking && blocking.scope !== scope) return told(blocking, 'blocked', `${blocking.key} blocks its SHA-256`)
    const copies = file.size === 0 ? [] : ((await holders?.(file.digest)) ?? [])
    for (const other of new Set(copies.map((copy) => copy.scope))) {
      const record = other === scope ? undefined : metadata.scope(other)
      if (!record || record.snapshot || record.type === 'virtual') continue
      const paths = copies.flatMap((copy) => (copy.scope === other ? copy.path : []))
      const refusals = await Promise.all(paths.map((path) => this.#refusalOfCopy(record, path)))
      if (refusals.every(Boolean)) return refusals[0]
    }
    return undefined
  }

  /** The upstream's listing is read only for a package that a block may concern. */
  async #versionAt(record: RepositoryRecord, url: URL): Promise<VersionKey | undefined> {
    const named = this.#parts.upstreamOf?.(record)?.versionAt?.(url)
    const path = named ? undefined : pathBelow(new URL(`${record.upstream?.replace(/\/$/, '')}/`), url)
    if (!path) return named
    const screens = this.#screensOf(record)
    const name = screens[0]?.upstream?.packageOf(path)
    if (name === undefined) return undefined
    const asked = screens.find(({ screen }) => screen?.concerns(name, FOR_EVER) && !screen.reserves(name))
    return asked?.owner(path)
  }

  async #refusalOfCopy(record: RepositoryRecord, path: string): Promise<VersionRefusal | undefined> {
    const [copy, [repository]] = [await this.#parts.metadata.file(record.scope, path), this.#screensOf(record)]
    if (!copy || !repository) return undefined
    const recorded = await repository.recorded(copy.package, copy.version).catch(ignoreOutage)
    return this.#refusalIn(record, { ...copy, meta: recorded?.meta ?? '', files: [...(recorded?.files ?? []), copy] })
  }

  #refusalIn(record: RepositoryRecord, version: JudgedVersion): VersionRefusal | undefined {
    for (const { screen } of this.#screensOf(record)) {
      const { rule, reason = '' } = screen?.judge(version, FOR_EVER) ?? {}
      if (rule === 'blocked' || rule === 'malware') return told(record, rule, reason)
    }
    return undefined
  }

  /** The repository behind its own rules, and behind those of each virtual repository that has it. */
  #screensOf({ scope, format }: RepositoryRecord): SingleRepository[] {
    const { metadata, members } = this.#parts
    const screens =
      this.#screens.get(scope) ??
      metadata
        .repositories()
        .filter((one) => one.scope === scope || (one.type === 'virtual' && one.format === format))
        .flatMap((one) => members(one).flatMap(({ record, repository }) => (record.scope === scope ? repository : [])))
    this.#screens.set(scope, screens)
    return screens
  }
}

/** The reason follows the path of the refused file. Its reader may have no right to know about a private repository. */
function told(record: RepositoryRecord, rule: VersionRefusal['rule'], why: string): VersionRefusal {
  const reason = 'is the same file as one that another repository blocks'
  return { rule, reason: record.public ? `${reason}: ${why}` : reason }
}
