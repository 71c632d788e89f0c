/** Counts what a source holds and what cannot come, and estimates time and space. It reads a few files to measure the source's speed. */

import { statfs } from 'node:fs/promises'
import type { ImportSurvey } from '../../protocol/rest/shapes/imports.js'
import { amount } from '../../protocol/runtime/amount.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { MappedRepository } from './mapping.js'
import type { ImportParts } from './parts.js'
import { placeItem } from './placed-item.js'
import type { ImportPlan } from './plan.js'
import type { RoundProgress } from './progress.js'
import { seriesFault } from './series.js'
import { fileCountOf, type Source, type SourceItem, type SourceRepository } from './source.js'

export interface SurveyParts {
  source: Source
  product: string
  limits: ImportPlan['limits']
  progress: RoundProgress
  signal: AbortSignal
}

interface CountedRepository {
  files: number
  bytes: number
  unsized: number
  notes: string[]
  /** The largest file. */
  sample?: { repository: SourceRepository; item: SourceItem }
}

const REFUSALS_NAMED = 5
const SAMPLE_BYTES = 16 * 1024 * 1024
/** The rate that a primary on a small machine can sustain. */
const FILES_PER_SECOND = 200
const BYTES_PER_SECOND = 200 * 1024 * 1024

export async function survey(
  parts: ImportParts,
  surveying: SurveyParts,
  mapped: readonly MappedRepository[],
): Promise<ImportSurvey> {
  const startedMs = parts.nowMs()
  const repositories: ImportSurvey['repositories'] = []
  const all: CountedRepository = { files: 0, bytes: 0, unsized: 0, notes: [] }
  for (const { source, planned, notes } of mapped) {
    const { from, key, type, format, skip } = planned
    const counted = skip || type !== 'local' ? undefined : await count(parts, surveying, source, format)
    const { files = 0, bytes = 0, unsized = 0, sample } = counted ?? {}
    const fault = skip ? undefined : await seriesFault(parts.pool, parts.metadata.repository(key)?.scope, source)
    if (fault !== undefined) notes.push(fault)
    repositories.push({
      from,
      key: skip ? null : key,
      type,
      format,
      files,
      bytes,
      notes: [...notes, ...(counted?.notes ?? [])],
    })
    all.files += files
    all.bytes += bytes
    all.unsized += unsized
    if (sample && isLarger(sample.item, all.sample?.item)) all.sample = sample
  }
  const { files, bytes, unsized } = all
  const seconds = Math.ceil((parts.nowMs() - startedMs) / 1000 + (await copyingSeconds(parts, surveying, all)))
  const free = await freeBytes(parts)
  const notes = [
    unsized > 0 && `The source does not tell the size of ${unsized} files, so more space and time are needed.`,
    free !== null && `${amount(free)} are free here${free < bytes ? ', which is NOT ENOUGH' : ''}.`,
    'Unless the plan says otherwise, imported versions cause no webhooks or mails.',
  ].filter((note) => typeof note === 'string')
  const at = new Date(startedMs).toISOString()
  return { product: surveying.product, at, files, bytes, seconds, free_bytes: free, notes, repositories }
}

async function count(
  { formats, settings }: ImportParts,
  { source, progress, signal }: SurveyParts,
  repository: SourceRepository,
  format: string,
): Promise<CountedRepository> {
  const support = (await formats.find(({ name }) => name === format)?.imports?.()) ?? {}
  const counted: CountedRepository = { files: 0, bytes: 0, unsized: 0, notes: [] }
  let refused = 0
  progress.repository = repository.name
  try {
    for await (const listed of source.items(repository)) {
      signal.throwIfAborted()
      const item = placeItem(listed, support)?.item
      if (!item) continue
      const { path, size } = item
      const isTooLarge = (size ?? 0) > settings.maxUploadBytes
      const refusal = item.refusal ?? (isTooLarge ? 'It is larger than CAIRN_MAX_UPLOAD_BYTES' : undefined)
      if (refusal !== undefined) {
        if (++refused <= REFUSALS_NAMED) counted.notes.push(`${path} cannot come: ${refusal}`)
        continue
      }
      if (isLarger(item, counted.sample?.item)) counted.sample = { repository, item }
      if (repository.counts) return { ...counted, ...repository.counts }
      counted.files += fileCountOf(item)
      counted.bytes += size ?? 0
      if (size === undefined) counted.unsized++
      progress.listed(fileCountOf(item), size ?? 0)
    }
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof RegistryError)) throw error
    counted.notes.push(`It could not be listed: ${error.message}`)
  }
  if (refused > REFUSALS_NAMED)
    counted.notes.push(`${refused - REFUSALS_NAMED} more files cannot come; the report will list them`)
  return counted
}

function isLarger(item: SourceItem, than: SourceItem | undefined): boolean {
  return !than || (item.size ?? 0) > (than.size ?? 0)
}

/** Concurrent requests share the wait for the first byte. The measured rate of one stream is taken as the total rate. */
async function copyingSeconds(
  { nowMs }: ImportParts,
  { source, limits }: SurveyParts,
  { files, bytes, sample }: CountedRepository,
): Promise<number> {
  const startedMs = nowMs()
  let [firstMs, read] = [startedMs, 0]
  try {
    for await (const chunk of sample ? source.read(sample.repository, sample.item) : []) {
      if (read === 0) firstMs = nowMs()
      read += chunk.length
      if (read >= SAMPLE_BYTES) break
    }
  } catch (error) {
    // The round reports a file that cannot be read.
    if (!(error instanceof RegistryError)) throw error
  }
  const measured = read < SAMPLE_BYTES / 16 ? Infinity : (read * 1000) / Math.max(1, nowMs() - firstMs)
  const perFile = Math.max(1 / FILES_PER_SECOND, (firstMs - startedMs) / 1000 / limits.requests)
  return files * perFile + bytes / Math.min(measured, BYTES_PER_SECOND, limits.bytes_per_second ?? Infinity)
}

async function freeBytes({ settings }: ImportParts): Promise<number | null> {
  if (settings.storage.place?.startsWith('s3://')) return null
  const { bavail, bsize } = await statfs(settings.storage.place ?? settings.data).catch(() => statfs(settings.data))
  return bavail * bsize
}
