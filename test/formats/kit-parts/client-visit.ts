/** One download by a real client. test/clients/NAME.test.ts tries everything else that the client can do. */
import { gunzipSync } from 'node:zlib'
import type { Client } from '../../clients/client.js'

export interface ClientVisit {
  /** `program(NAME)` for one on the PATH, or `built(NAME)` for one that install-clients.sh links. The test is skipped if it is missing. */
  client: Client
  /** The arguments of each run, one run after the other. They must name the repository, so that no public registry is asked. */
  runs: string[][]
  /** Environment variables. Switch update checks and telemetry off here. */
  variables?: Record<string, string>
  /** Files to write beforehand, by their paths in the client's folder, which is its working directory and its home. */
  files?: Record<string, string>
  /** The end of the path of a file that the client leaves in that folder. */
  leaves: string
  /** Reads an index over the whole repository, which follows a publish a little later. The client starts when the index names `moss`. */
  index?: () => Promise<string>
}

/** The body at a URL, unpacked if it is gzipped. */
export async function textOf(url: string): Promise<string> {
  const bytes = Buffer.from(await (await fetch(url)).arrayBuffer())
  return (bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString()
}
