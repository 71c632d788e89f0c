/** Rows as they arrive from a baseline or from the primary. */
import type { BaselineRow } from '../../protocol/contract/log/baseline.js'
import { FLEET, type FleetRecordKind } from '../../protocol/contract/records/changes.js'
import type { Tables } from '../../protocol/contract/records/rows.js'
import type { FleetRows } from '../../protocol/stores/metadata/state.js'

/** Rows in their stored form and in the order of their keys, in batches. */
export type GivenRows = AsyncIterable<readonly BaselineRow[]> | Iterable<readonly BaselineRow[]>

/**
 * Passes the rows on, and adds those of the fleet to `fleet`. They are parsed while LevelDB writes the previous batch, and reading them back
 * would take several times as long.
 */
export async function* parsingInto(fleet: FleetRows, given: GivenRows): AsyncGenerator<readonly BaselineRow[]> {
  for await (const batch of given) {
    for (const { key, json } of batch) {
      // Appending copies the key. A mere part of a string would keep the text of its whole batch in memory.
      const [table, scope, kind, id = ''] = `${key}\0`.split('\0')
      if (scope !== FLEET) continue
      if (table === 'repository') fleet.repositories.push(JSON.parse(json) as Tables['repository'])
      if (table === 'access') fleet.access.push([kind as FleetRecordKind, id, JSON.parse(json) as Tables['access']])
    }
    yield batch
  }
}
