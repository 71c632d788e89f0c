/**
 * The sources of advisories, and imports into them. Uploads add to a source. An archive at a URL replaces the source's list, unless parts of
 * it cannot be read or it has lost more than half of it: then the missing advisories stay. Nothing that fails changes a list.
 */
import { isDeepStrictEqual } from 'node:util'
import { quoted } from '../../../formats/text/quoted.js'
import {
  type AdvisorySourceRecord,
  type CoveredTopics,
  type ImportedList,
  LIST_REVISION,
} from '../../../protocol/contract/records/advisories.js'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Format } from '../../../protocol/format/format.js'
import { archivesIn, publishedAt, withArchives } from '../../../protocol/registry/advisories/archives.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { AdvisoryDelivery } from './delivery.js'
import type { AdvisoryMatcher } from './matcher.js'
import type { MergedList } from './merge.js'
import { ecosystemNamed } from './source-state.js'

export interface AdvisorySourcesParts {
  metadata: Pick<Metadata, 'access' | 'accessAll'>
  ledger: Pick<Ledger, 'commit'>
  blobs: Pick<Blobs, 'write'>
  lists: AdvisoryLists
  matcher: AdvisoryMatcher
  formats: readonly Format[]
  /** The folder for the temporary files of imports. */
  folder: string
  now: () => string
}

export interface ImportReport extends Pick<MergedList, 'added' | 'changed' | 'removed'> {
  /** The number of advisories in the delivery, including those for other ecosystems. */
  read: number
  foreign: number
  unreadable: number
  unrated: number
  /** Sentences about ratings that were not understood. They are no fault of the source. */
  remarks: string[]
  /** False: it has less than half of the source's advisories, or a tenth of it is unreadable, so it is no new edition of them. */
  isWhole: boolean
  /** Sentences about what was left out, or kept. */
  problems: string[]
  /** Versions here that have become affected, and how many of them are blocked. */
  affected: number
  blocked: number
  /** The first blocked packages of local repositories. They are listed because they may be the organisation's own. */
  blockedLocal: { repository: string; package: string }[]
  /** The time that it took to find the affected versions. */
  matchMs: number
}

const MOST_SOURCES = 100
const LOCAL_TOLD = 20
/** Each confirmation is a change in the log, so an unchanged list gets one a day. */
const CONFIRM_MS = 86_400_000

export class AdvisorySources {
  readonly #parts: AdvisorySourcesParts
  #isRehearsal = false

  constructor(parts: AdvisorySourcesParts) {
    this.#parts = parts
  }

  /** The sources of a rehearsal, which stores no list and matches no version. */
  over(
    copy: Pick<AdvisorySourcesParts, 'metadata' | 'ledger'>,
  ): Pick<AdvisorySources, 'get' | 'save' | 'declare' | 'remove'> {
    const sources = new AdvisorySources({ ...this.#parts, ...copy })
    sources.#isRehearsal = true
    return sources
  }

  all(): AdvisorySourceRecord[] {
    return this.#parts.metadata.accessAll('advisorySource').sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  /** Throws `missing`. */
  get(name: string): AdvisorySourceRecord {
    const source = this.#parts.metadata.access('advisorySource', name)
    if (source) return source
    throw new RegistryError('missing', `There is no source of advisories named ${name}`)
  }

  /** Creates a source, or gives it another URL. Its advisories stay until the next update. */
  save(name: string, url: string, by: string): Promise<void> {
    return this.#change(() => this.#commit(name, { ...this.#orNew(name), url }, by))
  }

  /** Records that a source's list is still the one at its URL, so that nodes can tell a stale list from a quiet one. */
  async confirm(name: string, by: string): Promise<void> {
    const now = this.#parts.now()
    if (Date.parse(now) - Date.parse(this.get(name).confirmed ?? '') < CONFIRM_MS) return
    await this.#change(() => this.#commit(name, { ...this.get(name), confirmed: now }, by))
  }

  /** Says what a source covers, in place of Cairn's judgement. It replaces the earlier declaration. Throws `missing`, `invalid`. */
  declare(name: string, typed: Record<string, CoveredTopics>, by: string): Promise<void> {
    const named = Object.entries(typed).map(([one, covers]) => [ecosystemNamed(one, this.#parts.formats), covers])
    const declared: Record<string, CoveredTopics> = Object.fromEntries(named)
    return this.#change(() => this.#commit(name, { ...this.get(name), declared }, by))
  }

  /** Removes a source together with its advisories. Throws `missing`. */
  remove(name: string, by: string): Promise<void> {
    return this.#change(async () => {
      this.get(name)
      if (this.#isRehearsal) return this.#commit(name, null, by)
      // A listing cannot be removed, so an empty one releases the list's bytes.
      await this.#commit(name, null, by, await this.#store(Buffer.from('\n')))
      await this.#parts.lists.refresh()
    })
  }

  /** Adds a file to a source without a URL, which is created if need be. Throws `invalid`, `too_large`, `conflict`. */
  async upload(name: string, body: AsyncIterable<Uint8Array>, by: string, signal: AbortSignal): Promise<ImportReport> {
    return this.import(body, by, signal, () => {
      const source = this.#orNew(name)
      if (source.url === undefined) return source
      throw new RegistryError('conflict', `The source ${name} follows a URL; upload files to another one`)
    })
  }

  /** `current` returns the source's record, or throws if the source no longer accepts this delivery. */
  async import(
    body: AsyncIterable<Uint8Array>,
    by: string,
    signal: AbortSignal,
    current: () => AdvisorySourceRecord,
  ): Promise<ImportReport> {
    const { matcher, folder, formats } = this.#parts
    current()
    const { AdvisoryDelivery } = await import('./delivery.js')
    const delivery = await AdvisoryDelivery.read(body, { folder, formats, signal })
    const { advisories: read, foreign, unreadable, unrated, problems } = delivery
    const report: ImportReport = {
      read,
      foreign,
      unreadable,
      unrated,
      remarks: [...delivery.unknownRatings].map(
        (rating) => `The severity ${quoted(rating)} is not known, so its advisories count as not rated`,
      ),
      problems,
      isWhole: true,
      added: 0,
      changed: 0,
      removed: 0,
      affected: 0,
      blocked: 0,
      blockedLocal: [],
      matchMs: 0,
    }
    let stopCounting = () => {}
    let matchingSinceMs = 0
    const change = async () => {
      const since = matcher.basis
      const { added, changed, removed, packages, isWhole } = await this.#merge(current(), delivery, by)
      Object.assign(report, { added, changed, removed, isWhole })
      stopCounting = countInto(report, matcher)
      matchingSinceMs = performance.now()
      return { since, packages }
    }
    await matcher.catchUp(change).finally(() => stopCounting())
    return { ...report, matchMs: Math.round(performance.now() - matchingSinceMs) }
  }

  async #merge(
    source: AdvisorySourceRecord,
    delivery: AdvisoryDelivery,
    by: string,
  ): Promise<MergedList & { isWhole: boolean }> {
    const { lists, now, formats } = this.#parts
    const { mergeRows } = await import('./merge.js')
    const { id, url, list } = source
    await lists.refresh()
    const table = list && lists.table(id, list.blob.digest)
    if (list && !table && url === undefined)
      throw new RegistryError(
        'unavailable',
        `The list of ${id} cannot be read; remove the source, and upload its files again`,
      )
    const before = table && { table, counts: list.counts }
    const known = before ? before.counts.advisories + before.counts.withdrawn : 0
    const isReadable = delivery.unreadable * 10 <= delivery.advisories
    const isWhole = isReadable && delivery.advisories * 2 >= known
    const isSuspect = delivery.unreadable > 0 || !isWhole
    if (url !== undefined && before && isSuspect)
      delivery.problems.push('The delivery seems incomplete, so advisories that it lacks were kept')
    const isReplaced = url !== undefined && !isSuspect
    const merged = await mergeRows(before, delivery.buckets, isReplaced)
    const delivered = isReadable ? delivery.tally.archives(now(), url && publishedAt(url, formats)) : {}
    const facts = {
      hasArchive: delivery.isArchive || list?.hasArchive === true,
      archives: before && !isReplaced ? withArchives(archivesIn(list), delivered) : delivered,
      revision: isWhole || !before ? LIST_REVISION : (list.revision ?? 0),
    }
    const isSame = before && merged.added + merged.changed + merged.removed === 0
    if (isSame && isDeepStrictEqual({ ...list, ...facts }, list)) return { ...merged, isWhole }
    const blob = isSame ? list.blob : await this.#store(merged.bytes)
    const imported: ImportedList = { blob, at: isSame ? list.at : now(), counts: merged.counts, ...facts }
    const confirmed = url !== undefined && isWhole ? { confirmed: now() } : {}
    await this.#commit(id, { ...source, ...confirmed, list: imported }, by, blob)
    await lists.refresh()
    return { ...merged, isWhole }
  }

  #change(work: () => Promise<void>): Promise<void> {
    if (this.#isRehearsal) return work()
    return this.#parts.matcher.catchUp(() => work().then(() => undefined))
  }

  #orNew(name: string): AdvisorySourceRecord {
    const known = this.#parts.metadata.access('advisorySource', name)
    if (!known && this.all().length >= MOST_SOURCES)
      throw new RegistryError('conflict', `There can be at most ${MOST_SOURCES} sources of advisories`)
    return known ?? { id: name }
  }

  #store(bytes: Buffer): Promise<StoredBlob> {
    return this.#parts.blobs.write(singleChunk(bytes), { limit: bytes.length })
  }

  async #commit(id: string, record: AdvisorySourceRecord | null, by: string, blob?: StoredBlob): Promise<void> {
    const listing: Step[] = blob ? [{ kind: 'listing', package: `advisories/${id}`, blob }] : []
    const steps: Step[] = [...listing, { kind: 'access', subject: 'advisorySource', id, record }]
    await this.#parts.ledger.commit({ scope: FLEET, steps, by })
  }
}

/** Returns a function that stops the counting. */
function countInto(report: ImportReport, matcher: AdvisoryMatcher): () => void {
  const { blockedLocal } = report
  return matcher.onAffected(({ key, type }, notes) => {
    const blocked = notes.filter(({ isBlocked }) => isBlocked)
    report.affected += notes.length
    report.blocked += blocked.length
    // The versions of one package may be announced in several calls.
    for (const { package: name } of type === 'local' ? blocked : []) {
      const isListed = blockedLocal.some((one) => one.repository === key && one.package === name)
      if (!isListed && blockedLocal.length < LOCAL_TOLD) blockedLocal.push({ repository: key, package: name })
    }
  })
}
