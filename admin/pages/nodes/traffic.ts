/** What a node has served, fetched and saved, for nodes of the earlier versions that report these sums instead of a history. */
import type { z } from 'zod'
import type { nodeShape } from '../../../protocol/rest/shapes/nodes.js'
import { type Content, html } from '../../html.js'
import { moment, properties } from '../../table.js'
import { bytes } from '../../units.js'

export function trafficSection({ recent_traffic: traffic }: z.output<typeof nodeShape>): Content {
  if (!traffic)
    return html`<section><h2>Traffic</h2>${properties(['Served', 'unknown'], ['Saved', 'unknown'])}
<p class="note">This node’s version keeps no record of its traffic. The record begins when the node is upgraded.</p></section>`
  const { to_clients_bytes: served, saved_bytes: saved, from_peers_bytes: fromPeers } = traffic
  return html`<section><h2>Traffic since ${moment(traffic.since)}</h2>${properties(
    ['Served', `${bytes(served)} to clients, and ${bytes(traffic.to_peers_bytes)} to other nodes`],
    [
      'Fetched',
      `${bytes(traffic.from_primary_bytes)} from the primary, ${bytes(traffic.from_upstreams_bytes)} from upstreams through it, and ${bytes(fromPeers)} from other nodes`,
    ],
    ['Patches', patchWords(traffic.rebuilt_bytes, traffic.patch_bytes)],
    ['Saved', savedWords(saved, served)],
  )}
<p class="note">The saving is what clients received, less all that the node fetched. The figures cover 30 days at most. Charts begin when the node is upgraded.</p></section>`
}

function patchWords(rebuilt: number, patches: number): string {
  if (rebuilt <= patches) return 'none has saved anything yet'
  return `${bytes(rebuilt)} of files came as ${bytes(patches)} of patches, so ${bytes(rebuilt - patches)} stayed off the line`
}

function savedWords(saved: number, served: number): string {
  if (saved > 0) return `${bytes(saved)}, or ${Math.floor((100 * saved) / served)} % of what clients received`
  return saved === 0 ? 'nothing yet' : `nothing yet: the node fetched ${bytes(-saved)} more than clients received`
}
