/** The addresses at which a node may open tunnels to its primary. Join tokens and the replies to heartbeats name them. */
import { z } from 'zod'

/** So many, and so long, fit into a join token. */
const [MOST_URLS, MAX_CHARACTERS] = [4, 300]

export const tunnelUrlsSchema = z.array(z.url({ protocol: /^https$/ }).max(MAX_CHARACTERS)).max(MOST_URLS)

/** Chooses among the primary's URLs for clients. */
export function tunnelUrls(clientUrls: readonly string[]): string[] {
  return clientUrls.filter((url) => url.startsWith('https:') && url.length <= MAX_CHARACTERS).slice(0, MOST_URLS)
}
