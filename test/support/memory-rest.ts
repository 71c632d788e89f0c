/** The REST endpoints that primary and nodes share, over a fleet in memory. */
import assert from 'node:assert/strict'
import { archiveReader } from '../../formats/contents.js'
import { formats } from '../../formats/index.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import type { ReadOptions } from '../../protocol/rest/api/read-options.js'
import { readEndpoints } from '../../protocol/rest/api/reads.js'
import { type Api, serveApi } from '../../protocol/rest/api/serve.js'
import type { MemoryFleet } from './memory-fleet.js'
import { bodyOf, requestOf } from './request.js'

export interface AskedBy {
  /** Name of a user; default: nobody. */
  as?: string
  side?: 'primary' | 'node'
}

// biome-ignore lint/suspicious/noExplicitAny: tests compare replies as they are.
export type GetJson = (path: string, by?: AskedBy) => Promise<any>

type MoreReads = Pick<ReadOptions, 'authorOf' | 'listedFindings' | 'packageUses' | 'usage'>

export function apisOver(
  fleet: MemoryFleet,
  more: MoreReads = {},
): Record<'primary' | 'node', { api: Api; gate: Gate }> {
  const open = (side: 'primary' | 'node') => {
    const registry = fleet[side]
    const gate = side === 'primary' ? fleet.gate : fleet.nodeGate
    const { state } = fleet.ledger
    const reads: ReadOptions = {
      metadata: state,
      gate,
      formats,
      open: (record, principal) => registry.repository(record, principal),
      members: (record) => registry.members(record),
      merges: (record, name) => registry.merges(record, name),
      file: (...asked) => registry.file(...asked),
      blobs: fleet.blobs,
      catalogue: fleet.catalogue,
      contents: archiveReader(),
      ...more,
    }
    return { api: serveApi(readEndpoints(reads), { metadata: state, gate }), gate }
  }
  return { primary: open('primary'), node: open('node') }
}

/** Returns a function that gets the document at a path below /api/v1, or rejects with the refusal. */
export function restOver(fleet: MemoryFleet, more: MoreReads = {}): GetJson {
  const sides = apisOver(fleet, more)
  return async (path, { as, side = 'primary' } = {}) => {
    const { api, gate } = sides[side]
    const principal = as === undefined ? gate.anonymous : await gate.authenticate(`Bearer ${await fleet.token(as)}`)
    await fleet.catalogue.settled()
    const reply = await api(requestOf('GET', `/api/v1${path}`), principal)
    assert.ok(reply, path)
    return JSON.parse(String(await bodyOf(reply)))
  }
}
