/**
 * Small files that a node does not have yet, beside the same kind of files at the primary. No file is asked for twice, at either of them,
 * and the files come from all over the company's repositories.
 *
 * On shared cores this is a ratio of processor time. The node does what the primary does for a request, and also verifies and stores the
 * file, while the primary still looks it up and reads it.
 */
import { pairCount } from '../rate.js'
import { load } from '../rig/load.js'
import { cpuSeconds } from '../rig/proc.js'
import { shuffled } from '../simulation/random.js'
import { median, pairs } from '../statistics.js'
import { type CompanyPart, restartCold, untilQuiet } from './company.js'
import { filePathOf } from './formats/makers.js'
import type { CompanyPlan } from './plan.js'

const CLIENTS = 64
const MOST_FILES = 6000
const LEAST_RATIO = 0.6

export const coldFiles: CompanyPart = {
  name: 'cold-files',
  async run(company, context) {
    await restartCold(company)
    const { primary, edges, rest, nodePid, primaryPid } = company.cairn
    const [node = ''] = edges
    const pids = { node: await nodePid(0), primary: await primaryPid() }
    await untilQuiet(company)
    const unread = shuffledFiles(company.plan)
    // The first pair only warms the processes up.
    const count = Math.min(MOST_FILES, Math.floor(unread.length / (2 * (pairCount(context) + 1))))
    const costs: Record<string, number[]> = {}
    const rate = async (url: string, costOf: Record<string, number>) => {
      const before = await Promise.all(Object.values(costOf).map(cpuSeconds))
      const headers = { authorization: rest.authorization }
      const { perSecond } = await load('download', { url, headers, clients: CLIENTS, paths: unread.splice(-count) })
      for (const [at, [name, pid]] of Object.entries(costOf).entries()) {
        const seconds = ((await cpuSeconds(pid)) ?? Number.NaN) - (before[at] ?? Number.NaN)
        costs[name] = [...(costs[name] ?? []), (seconds / count) * 1e6]
      }
      return perSecond
    }
    await rate(node, {})
    await rate(primary, {})
    const { ours, theirs, ratios } = await pairs(
      pairCount(context),
      () => rate(node, { 'µs of the node': pids.node, 'µs of the primary behind the node': pids.primary }),
      () => rate(primary, { 'µs of the primary alone': pids.primary }),
    )
    return [
      {
        what: `small files that a node must fetch, ${CLIENTS} clients ÷ the same at the primary`,
        value: median(ratios),
        unit: 'x',
        must: { be: 'at least', value: LEAST_RATIO },
        raw: { 'node, /s': ours, 'primary, /s': theirs, ...costs },
        notes: [
          `${count} tarballs, jars and wheels in each run. Node, primary, Postgres and the clients share the cores.`,
          'Processor time is given for each file, without that of Postgres.',
        ],
      },
    ]
  },
}

function shuffledFiles({ packages }: CompanyPlan): string[] {
  const withFiles = packages.filter(({ repository }) => repository.format !== 'oci')
  return shuffled(withFiles.flatMap((one) => Array.from({ length: one.versions }, (_, i) => filePathOf(one, i))))
}
