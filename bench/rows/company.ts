/**
 * Cairn with the data of a large company (company/plan.ts): a million versions with `--full`, a tenth of everything otherwise, and a
 * hundredth with `--quick`.
 *
 *     CAIRN_BENCH_PARTS=lists,database   runs only these parts
 *     CAIRN_BENCH_COMPANY=DIR            generates the company there, or uses the one that is there, and keeps it
 */
import { resolve } from 'node:path'
import type { Bench, Row } from '../bench.js'
import { besideJobs } from '../company/beside-jobs.js'
import { coldFiles } from '../company/cold-files.js'
import { type CompanyPart, openCompany } from '../company/company.js'
import { databaseSize } from '../company/database.js'
import { growth } from '../company/growth.js'
import { jobs } from '../company/jobs.js'
import { lists } from '../company/lists.js'
import { peakMemory } from '../company/memory.js'
import { newNode } from '../company/new-node.js'
import { sizesAt } from '../company/plan.js'
import { reads } from '../company/reads.js'
import { restart } from '../company/restart.js'
import { soak } from '../company/soak.js'

/** In the order in which they run. Those that add versions come after those that measure the company as it was planned. */
const PARTS: readonly CompanyPart[] = [
  // The size is taken first, since the other parts leave counts of downloads behind.
  databaseSize,
  coldFiles,
  newNode,
  lists,
  growth,
  restart,
  peakMemory,
  reads,
  jobs,
  besideJobs,
]

export const company: Bench = {
  name: 'company',
  title: 'Reads, lists, jobs, memory and disk with the data of a large company',
  async run(context) {
    const { CAIRN_BENCH_PARTS: names, CAIRN_BENCH_COMPANY: kept } = process.env
    const parts = names ? names.split(',').map(partNamed) : PARTS
    const dir = kept ? resolve(kept) : await context.rig.directory()
    const running = await openCompany(context, dir, sizesAt(context.full ? 1 : context.quick ? 0.01 : 0.1))
    const rows: Row[] = []
    for (const part of parts) {
      context.say(part.name)
      const section = `${part.name}, ${running.plan.sizes.versions.toLocaleString('en-US')} versions`
      for (const row of await part.run(running, context)) rows.push({ ...row, section })
    }
    return rows
  },
}

function partNamed(name: string): CompanyPart {
  const all = [...PARTS, soak]
  const part = all.find((one) => one.name === name)
  if (!part) throw new Error(`there is no part ${name}, only ${all.map((one) => one.name).join(', ')}`)
  return part
}
