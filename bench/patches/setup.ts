/** What every measurement of patches starts with: a new primary without nodes, a tag for images, and the folder of inputs. */
import { built } from '../../test/clients/client.js'
import type { Context, Row } from '../bench.js'
import { inputsFolder } from '../rig/inputs.js'
import { Rig } from '../rig/rig.js'
import { type CraneTag, craneTag } from './crane.js'
import { type FarOffices, farOffices } from './far-offices.js'

export interface PatchSetup extends Context {
  offices: FarOffices
  tag: CraneTag
  inputs: string
}

export type PatchParts = Record<string, (setup: PatchSetup) => Promise<Row[]>>

/** Runs the parts that CAIRN_BENCH_PARTS names, or all. */
export async function runParts(context: Context, parts: PatchParts): Promise<Row[]> {
  const [crane] = built('crane').command ?? []
  if (!crane) return [{ what: 'patches', skipped: 'crane is not installed; `.ci/clients crane` does that' }]
  const inputs = await inputsFolder(context.rig)
  const rig = new Rig()
  context.rig.onClose(() => rig.close())
  const rows: Row[] = []
  for (const [section, measure] of Object.entries(parts)) {
    if (process.env.CAIRN_BENCH_PARTS?.split(',').includes(section) === false) continue
    const offices = await farOffices(rig)
    if ('missing' in offices) return [{ what: 'patches', skipped: offices.missing }]
    const found = await measure({ ...context, rig, offices, inputs, tag: await craneTag(rig, crane, offices) })
    rows.push(...found.map((row) => ({ ...row, section })))
    await rig.close()
  }
  return rows
}
