/** The remote repositories through which the jobs build. They have default settings. */
import type { Office, OfficeProcess } from '../rig/office.js'
import type { BuildJob, BuildSource } from './build.js'

export async function createMirrors({ rest, settled }: Office, jobs: readonly BuildJob[]): Promise<void> {
  for (const { client, upstream } of jobs)
    await rest.createRepository(keyOf(client.format), client.format, true, {
      repo_type: 'remote',
      upstream_url: `${upstream.url}/`,
    })
  await settled()
}

/** The client runs on the host of the primary or node. */
export function mirrorAt(part: OfficeProcess | undefined, { client }: BuildJob): BuildSource {
  if (!part?.host) throw new Error('the fleet has no such part')
  return { host: part.host, registry: `http://127.0.0.1:${new URL(part.url).port}/repository/${keyOf(client.format)}` }
}

function keyOf(format: string): string {
  return `${format}-mirror`
}
