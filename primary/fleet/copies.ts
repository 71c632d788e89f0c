/** Finds the machines that have a blob: the primary, and the connected nodes that answer in time. */
import type { Digest } from '../../protocol/contract/records/files.js'
import type { HoldingsSurvey } from './holdings-survey.js'

export interface BlobCopies {
  primary: boolean
  nodes: { name: string; site: string | undefined }[]
  /** Connected nodes that did not answer. */
  silent: number
}

const DEADLINE_MS = 3_000
/** Nodes of earlier versions ignore `digests`, and report all blobs whose digests begin with this many zero bits: hardly any. */
export const ONLY_NAMED = 48

/** Throws `throttled`. */
export async function copiesOf(
  { holdings, has }: { holdings: Pick<HoldingsSurvey, 'ask'>; has: (digest: Digest) => Promise<boolean> },
  digest: Digest,
): Promise<BlobCopies> {
  const { told, silent } = await holdings.ask(ONLY_NAMED, DEADLINE_MS, [digest])
  const nodes = told.filter(({ digests }) => digests.has(digest)).map(({ node, site }) => ({ name: node.name, site }))
  return { primary: await has(digest), nodes: nodes.sort((a, b) => (a.name < b.name ? -1 : 1)), silent }
}
