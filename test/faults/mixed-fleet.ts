/**
 * A fleet in which only the parts that a test kills, pauses or measures are processes of their own. The others run in the test's process,
 * where a start takes a fraction of the processor time.
 */
import assert from 'node:assert/strict'
import { packageRoot } from '../../deploy/root.js'
import type { RunningPart } from '../../protocol/process/settings.js'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import type { FleetDraft } from '../support/fleet.js'
import { heard } from '../support/heard.js'
import { startNode, startPrimary } from '../support/parts.js'
import { fleetOfParts, Part, type PartMaker, type ProcessFleet } from '../support/processes.js'

const PROGRAM = { root: packageRoot(), version: '0.0.0-test', ...(heard && { logTo: heard }) }

/** A part that gets a process only when it is started with a failpoint. Otherwise `kill` stops it cleanly, whatever the signal. */
class InProcessPart extends Part {
  #running: RunningPart | undefined

  override async start(crashAt?: Failpoint): Promise<void> {
    if (crashAt !== undefined) return super.start(crashAt)
    const { settings } = this
    this.#running = await ('fleetPort' in settings ? startPrimary(settings, PROGRAM) : startNode(settings, PROGRAM))
  }

  override get pid(): number {
    return assert.fail('Only a part that is listed in `spawned` has a process id')
  }

  override async kill(signal?: NodeJS.Signals): Promise<void> {
    await this.#running?.close()
    this.#running = undefined
    await super.kill(signal)
  }
}

export interface MixedFleetDraft extends Omit<FleetDraft, 'clocks'> {
  /** The parts that always run as processes. Nodes are counted from 1. */
  spawned?: ('primary' | `node-${number}`)[]
}

/** Starts everything, with a database on the run's shared server. `databaseUrl: undefined` asks for the embedded one. */
export function mixedFleet(draft: MixedFleetDraft = {}): Promise<ProcessFleet> {
  const partOf: PartMaker = (kind, settings, name) =>
    draft.spawned?.some((one) => one === name)
      ? new Part(kind, { ...settings, logLevel: heard?.level ?? 'error' })
      : new InProcessPart(kind, settings)
  return fleetOfParts(partOf, draft)
}
