/** Sends the report of one step of a build, in as many requests as its inputs need. */
import type { z } from 'zod'
import type { buildReport, recordedBuildShape } from '../../protocol/rest/shapes/builds.js'
import type { Client } from '../client.js'

type Report = z.input<typeof buildReport>
export type StepReport = Report & { [K in 'step' | 'inputs']: NonNullable<Report[K]> }
type Recorded = z.output<typeof recordedBuildShape>

/** Even entries of the largest size fit into a request. */
const INPUTS_PER_REQUEST = 500

export async function sendReport(client: Client, { inputs, outputs = [], ...rest }: StepReport): Promise<Recorded> {
  const sum = { id: '', inputs: 0, outputs: 0, left_out: 0 }
  for (let at = 0; at === 0 || at < inputs.length; at += INPUTS_PER_REQUEST) {
    // The outputs come first, so that nothing is recorded if one of them is refused.
    const part = { ...rest, inputs: inputs.slice(at, at + INPUTS_PER_REQUEST), outputs: at === 0 ? outputs : [] }
    const reply = await client.call('POST /builds', { body: part })
    sum.id = reply.id
    for (const count of ['inputs', 'outputs', 'left_out'] as const) sum[count] += reply[count]
  }
  return sum
}

export function recordedText({ id, inputs, outputs, left_out: leftOut }: Recorded): string {
  const left = leftOut === 0 ? '' : `, ${leftOut} left out`
  return `Recorded in build ${id}: ${inputs} ${inputs === 1 ? 'input' : 'inputs'}, ${outputs} ${outputs === 1 ? 'output' : 'outputs'}${left}`
}
