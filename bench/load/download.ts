/** Clients that download each of many files once, as fast as they are answered. */
import { LoadConnection } from './connection.js'

export interface DownloadOptions {
  url: string
  headers: Record<string, string>
  clients: number
  paths: string[]
}

/** Throws unless every reply has the status 200. */
export async function download({ url, headers, clients, paths }: DownloadOptions): Promise<{ perSecond: number }> {
  const connections = Array.from({ length: clients }, () => new LoadConnection(url))
  await Promise.all(connections.map((connection) => connection.open()))
  const left = [...paths]
  const startedAt = performance.now()
  const client = async (connection: LoadConnection) => {
    for (let path = left.pop(); path !== undefined; path = left.pop()) {
      const { status } = await connection.request({ path, headers })
      if (status !== 200) throw new Error(`GET ${path} answered ${status}`)
    }
  }
  try {
    await Promise.all(connections.map(client))
  } finally {
    for (const connection of connections) connection.close()
  }
  return { perSecond: paths.length / ((performance.now() - startedAt) / 1000) }
}
