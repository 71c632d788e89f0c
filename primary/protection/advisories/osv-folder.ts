/**
 * Fetches the document of a source. Cairn knows OSV's ecosystems by their names up to the first dot, while OSV's folders have the whole
 * names. If `NAME/all.zip` is not there, the list `ecosystems.txt` beside the folders tells the whole name.
 */
import { collect } from '../../../protocol/runtime/chunks.js'
import type { UpstreamClient } from '../../packages/upstream/client.js'

type ArchiveClient = Pick<UpstreamClient, 'get'>

const MAX_LIST_BYTES = 256 * 1024

export async function getArchive(
  client: ArchiveClient,
  url: URL,
  request: { headers: Record<string, string>; signal: AbortSignal },
): ReturnType<ArchiveClient['get']> {
  const reply = await client.get(url, request)
  const [folder = '', file] = url.pathname.split('/').slice(-2)
  if (reply.status !== 404 || file !== 'all.zip') return reply
  reply.cancel()
  const names = await ecosystemsBeside(client, url, request.signal)
  const whole = names.find((name) => name.startsWith(`${folder}.`))
  return whole === undefined ? reply : client.get(beside(url, `${encodeURIComponent(whole)}/all.zip`), request)
}

/** Empty if the server has no such list. */
async function ecosystemsBeside(client: ArchiveClient, archive: URL, signal: AbortSignal): Promise<string[]> {
  const reply = await client.get(beside(archive, 'ecosystems.txt'), { headers: {}, signal })
  try {
    return reply.status === 200 ? String(await collect(reply.body, MAX_LIST_BYTES)).split(/\r?\n/) : []
  } finally {
    reply.cancel()
  }
}

/** The query stays, since that of a mirror may be its credential. */
function beside(archive: URL, path: string): URL {
  return new URL(`../${path}${archive.search}`, archive)
}
