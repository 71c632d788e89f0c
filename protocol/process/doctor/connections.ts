/** The doctor's checks of a node's line to the primary, and of its connections to the nodes with which it should share files. */
import { z } from 'zod'
import { explainDials, failedDialSchema } from './dial-failures.js'
import { advice, type Diagnosis, ok, warning } from './examine.js'

/** The neighbours of a node are the other nodes of its site, or all other nodes if it names no site. */
export const neighboursSchema = z.object({
  /** The number of neighbours that the primary has heard from lately. */
  known: z.number(),
  connected: z.number(),
  /** The number of connected neighbours that are reached only through another node. */
  relayed: z.number(),
  /** The number of connected hubs, if the node is in a region and is no hub itself. */
  hubs: z.number().optional(),
  /** One neighbour that the node cannot dial, and why. Older nodes do not tell, and newer ones may know more causes. */
  undialled: z
    .object({ node: z.string().max(64).optional(), failures: z.array(failedDialSchema).max(16) })
    .optional()
    .catch(undefined),
})
export type NeighbourCounts = z.infer<typeof neighboursSchema>

const NEAR_MS = 10
const VERY_FAR_MS = 300

export function checkRoundTrip(ms: number): Diagnosis {
  const takes = `A round trip to the primary takes ${ms < 1 ? 'less than 1' : Math.round(ms)} ms`
  if (ms < NEAR_MS) return ok(`${takes}, which builds hardly notice`)
  const text = `${takes}. A build waits that long for each file or current list that this node has to ask for, or ${Math.round(ms / 10)} s for 100 in a row. Files in the cache do not wait`
  if (ms < VERY_FAR_MS) return ok(text)
  return advice(text, 'Let sync policies or `cairn prefetch` fetch ahead, and build from lock files')
}

/** `name` begins the sentence. */
export function hubProblem(name: string, counts: NeighbourCounts | undefined, page?: string): Diagnosis | undefined {
  if (counts?.hubs !== 0) return undefined
  const text = `${name} reaches no hub of its region, so it gets files and changes from the primary, and changes arrive later`
  return warning(
    text,
    'Start a node of the region with CAIRN_HUB=yes, and open its CAIRN_MESH_PORT to the others',
    page,
  )
}

/** `name` begins the sentence, and `other` names the node in `undialled`. undefined: nothing is wrong, as for the only node of a site. */
export function neighbourProblem(
  name: string,
  site: string | undefined,
  { known, connected, relayed, undialled }: NeighbourCounts,
  page?: string,
  other = 'one of them',
): Diagnosis | undefined {
  const where = site === undefined ? '' : ` at its site ${site}`
  const { text: why, remedy } = explainDials(other, undialled?.failures ?? [])
  if (relayed > 0) {
    const isOnlyWay = relayed === connected
    const text = `${name} reaches ${isOnlyWay ? 'its' : `${relayed} of its ${connected}`} peers${where} only through a relay, so their files take a detour`
    return (isOnlyWay ? warning : advice)(text + why, remedy, page)
  }
  if (connected > 0 && site !== undefined && undialled)
    return advice(`${name} reaches only ${connected} of the ${known} other nodes${where}${why}`, remedy, page)
  if (known === 0 || connected > 0) return undefined
  const text = `${name} has no peer${where}, although other nodes run${where && ' there'}, so it shares no files with them${why}`
  if (site !== undefined) return warning(text, remedy, page)
  return advice(text, `${remedy}. If it is alone in its office, name that in CAIRN_SITE`, page)
}
