/** What is recorded about the bytes of a path, as their `meta`: the parts of the upstream's reply that clients and rules need, and its companions. */
import { z } from 'zod'

const stateSchema = z.object({
  type: z.enum(['html', 'json', 'text']).optional(),
  isGzip: z.literal(true).optional(),
  /** The path to which the upstream has redirected. */
  location: z.string().optional(),
  /** The fixed path at which the site has the same file. */
  original: z.string().optional(),
  /** The queries of other pages, by their relation to this one (RFC 8288). */
  links: z.record(z.string(), z.string()).optional(),
  /** The contents in base64, by the endings of their names. */
  companions: z.record(z.string(), z.string()).optional(),
})
export type SiteState = z.output<typeof stateSchema>

export function parseState(meta: string | undefined): SiteState {
  return (meta && stateSchema.safeParse(JSON.parse(meta)).data) || {}
}
