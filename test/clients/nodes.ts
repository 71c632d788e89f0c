/** Waits for the nodes of a fleet, which hear of each change a moment after the primary has acknowledged it. */
import { type TestFleet, until } from '../support/fleet.js'

interface MachineHealth {
  records?: string
  peers?: number
}

/** Stops the primary once the nodes can do without it: they have all records, and the primary has introduced them to each other. */
export async function cutOff(fleet: TestFleet): Promise<void> {
  for (const url of fleet.nodeUrls)
    await until(async () => {
      const { records, peers = 0 } = await healthOf(url)
      return records === 'complete' && peers >= fleet.nodeUrls.length - 1
    })
  await fleet.settled()
  await fleet.stopPrimary()
}

async function healthOf(url: string): Promise<MachineHealth> {
  return (await (await fetch(`${url}/health`)).json()) as MachineHealth
}
