/** What the tests of snapshots share. */
import { type TestFleet, until } from '../support/fleet.js'

/** Waits until the first node has applied all changes that the primary has made so far. */
export async function caughtUp({ primaryUrl, nodeUrls }: TestFleet): Promise<void> {
  const numberAt = async (url: string | undefined) =>
    ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
  const number = await numberAt(primaryUrl)
  await until(async () => (await numberAt(nodeUrls[0])) >= number)
}
