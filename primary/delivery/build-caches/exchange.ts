/**
 * The primary's side of the exchange of protected entries between offices, below /fleet/v1/caches/. Fillers bring their entries here, and the
 * offices that use a cache fetch them from here. No office's line thus carries an entry for another one. The messages are in
 * wire/cache-entries.ts.
 *
 *     POST report    the node's report        -> the ends of the journals
 *     POST journal   {cache, from, before}    -> a page of the journal
 *     POST fetch     {cache, places}          -> a stream of entries
 *     POST offer     {heads}                  -> {wanted: a flag for each}
 *     PUT  entries   a stream of entries      -> 204
 */

import { z } from 'zod'
import type { NodeRecord } from '../../../protocol/contract/records/fleet.js'
import { cacheReportSchema } from '../../../protocol/contract/wire/build-cache-report.js'
import {
  type EntryHead,
  entryQuestionSchema,
  type JournalEnds,
  journalPageSchema,
  PROTECTED_SPACE,
} from '../../../protocol/contract/wire/cache-entries.js'
import { readJson } from '../../../protocol/http/body.js'
import { empty, json, type Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { cacheAsRepository } from '../../../protocol/registry/access/cache-rights.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { CacheKeeper, OpenCaches } from '../../../protocol/registry/build-cache/keeper.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { noEndpoint } from '../../fleet/fleet.js'
import type { CacheReports } from './reports.js'

export interface CacheExchangeParts {
  metadata: Pick<Metadata, 'access' | 'head'>
  gate: Pick<Gate, 'node' | 'decide'>
  keeper: CacheKeeper
  reports: CacheReports
}

const journalQuestion = z.object({ cache: z.string().max(64), from: z.number(), before: z.number() })
const offer = journalPageSchema.pick({ heads: true })
/** Nodes report at this interval, or less often where that would be more than one report in `REPORT_GAP_MS`. */
const [REPORT_MS, REPORT_GAP_MS] = [3_000, 20]

export async function answerNode(parts: CacheExchangeParts, node: NodeRecord, request: HttpRequest): Promise<Reply> {
  const { metadata, gate, keeper, reports } = parts
  const holds = (key: string) => {
    const cache = metadata.access('buildCache', key)
    return cache !== undefined && gate.decide(gate.node(node.id), 'read', cacheAsRepository(cache)).allowed
  }
  const held = <Asked extends { cache: string }>(asked: Asked): Asked => {
    if (holds(asked.cache)) return asked
    throw new RegistryError('missing', 'There is no such cache')
  }
  const isOwn = ({ cache, space, writer }: EntryHead) =>
    space === PROTECTED_SPACE && writer.node === node.id && holds(cache)
  const opened = await keeper.opened()
  const { entries } = opened
  switch (`${request.method} ${request.path.split('/')[4]}`) {
    case 'POST report':
      if (node.ephemeral) throw new RegistryError('forbidden', 'A temporary node does not report')
      reports.hear(node.id, await readJson(request, cacheReportSchema))
      return json(journalEnds(parts, opened, holds))
    case 'POST journal': {
      const { cache, from, before } = held(await readJson(request, journalQuestion))
      return json(await entries.journal(cache, from, before))
    }
    case 'POST fetch': {
      const { cache, places } = held(await readJson(request, entryQuestionSchema))
      const body = entries.send(
        cache,
        places.filter(({ space }) => space === PROTECTED_SPACE),
      )
      return { status: 200, headers: { 'content-type': 'application/octet-stream' }, body }
    }
    case 'POST offer': {
      const { heads } = await readJson(request, offer)
      return json({ wanted: await Promise.all(heads.map((head) => isOwn(head) && entries.wants(head))) })
    }
    case 'PUT entries':
      await entries.receive(request.body, isOwn)
      return empty()
    default:
      return noEndpoint()
  }
}

function journalEnds(
  { metadata, reports }: CacheExchangeParts,
  { id, entries }: OpenCaches,
  holds: (key: string) => boolean,
): JournalEnds {
  const shelves = entries.store.shelves.all.filter(({ cache, isProtected }) => isProtected && holds(cache))
  const ends = Object.fromEntries(shelves.map((shelf) => [shelf.cache, entries.store.end(shelf)]))
  return {
    store: id,
    ends,
    logNumber: metadata.head.number,
    everyMs: Math.max(REPORT_MS, reports.nodes * REPORT_GAP_MS),
  }
}
