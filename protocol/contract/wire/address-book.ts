/** The primary's list of the addresses at which clients reach it and its nodes. Nodes keep a copy for outages. */
import { z } from 'zod'

export const addressBookSchema = z.object({
  primary: z.array(z.string()),
  nodes: z.array(
    z.object({
      id: z.string(),
      urls: z.array(z.string()),
      site: z.string().optional(),
      /** The IP address that the node's heartbeats come from. It is left out unless they are recent and report no trouble. */
      remote: z.string().optional(),
      /** Its own IPv6 addresses, by which clients recognise it even if its heartbeats come over IPv4. Left out with `remote`. */
      own6: z.array(z.string()).optional(),
    }),
  ),
})
export type AddressBook = z.output<typeof addressBookSchema>
