/**
 * The first request for an index after a restart, beside the last one before it. One client asks for one package after the other. Other
 * packages are requested first, so that the figure is about the index, and not about code that V8 has yet to compile.
 *
 * No index is rendered again. A small one can still miss the aim: before the restart its reply is repeated from memory (hot.ts), while the
 * first request goes the whole way, and reads the package's stamp from Postgres or LevelDB. If rules concern a package, that request also
 * reads all its versions, since the stamp counts the hidden ones. The company has no such rules.
 */
import { randomBytes } from 'node:crypto'
import type { Row } from '../bench.js'
import { LoadConnection } from '../load/connection.js'
import { NPM_HEADERS } from '../load/npm-headers.js'
import { median } from '../statistics.js'
import { type Company, type CompanyPart, untilQuiet } from './company.js'
import { documentPathOf } from './formats/makers.js'
import { tokenText } from './people.js'
import type { PlannedPackage } from './plan.js'

type MachineName = (typeof MACHINES)[number]

/** The times of one request for each measured package, in milliseconds. */
interface PassTimes {
  usual: number[]
  largest: number
}

/** The passes of one process at one machine. */
type Passes = Record<'first' | 'second' | 'last', PassTimes>

const MACHINES = ['primary', 'node'] as const
const MOST_SLOWER = 2
/** So many packages are measured, and as many others warm the code. */
const PACKAGES = 200
const WARMING_PASSES = 5
/** The daily scrub would run beside the measurements. Only a trusted proxy may name any host. */
const SETTINGS = { CAIRN_SCRUB_RATE: '0', CAIRN_TRUSTED_PROXIES: '127.0.0.1' }

export const restart: CompanyPart = {
  name: 'restart',
  async run(company, { quick, say }) {
    // Indexes contain the address. Ports change with each restart, so the client acts as a proxy for a host,
    // for which nothing is rendered at first.
    const host = `${randomBytes(4).toString('hex')}.example.com`
    const processes: Record<MachineName, Passes>[] = []
    for (let restarts = 0; restarts <= (quick ? 1 : 5); restarts++) {
      await company.restart(SETTINGS)
      await untilQuiet(company)
      const { primary, edges } = company.cairn
      const passes = {
        primary: await passesAt(company, primary, host),
        node: await passesAt(company, edges[0] ?? '', host),
      }
      processes.push(passes)
      for (const machine of MACHINES) {
        const times = Object.values(passes[machine]).map(({ usual }) => median(usual).toFixed(2))
        say(`${machine}, start ${restarts + 1}: the median index took ${times.join(', then ')} ms`)
      }
    }
    await company.restart()
    const largest = `of ${company.plan.largestPackage.versions.toLocaleString('en-US')} versions`
    return MACHINES.flatMap((machine) => {
      const own = processes.map((one) => one[machine])
      return [
        rowOf(`an index ${largest} at the ${machine}`, own, (times) => times.largest),
        rowOf(`the median index at the ${machine}`, own, (times) => median(times.usual)),
      ]
    })
  },
}

function rowOf(subject: string, processes: readonly Passes[], msOf: (times: PassTimes) => number): Row {
  const series = (pass: keyof Passes) => processes.map((passes) => msOf(passes[pass]))
  const [[rendered = Number.NaN, ...after], before] = [series('first'), series('last').slice(0, -1)]
  const ratio = after.map((ms, at) => ms / (before[at] ?? Number.NaN))
  return {
    what: `the first request for ${subject} after a restart ÷ before`,
    value: median(ratio),
    unit: 'x',
    must: { be: 'at most', value: MOST_SLOWER },
    raw: {
      'ms after': after,
      'ms before': before,
      'ms for the second request after': series('second').slice(1),
      'ms when it is rendered': [rendered],
      ratio,
    },
    notes: [],
  }
}

async function passesAt({ plan }: Company, url: string, host: string): Promise<Passes> {
  // An image's document is its list of tags, which clients seldom ask for.
  const all = plan.packages.filter((one) => one !== plan.largestPackage && one.repository.format !== 'oci')
  const step = Math.max(2, Math.floor(all.length / PACKAGES))
  const [measured, warming] = [0, 1].map((offset) => all.filter((_, at) => at % step === offset))
  const connection = new LoadConnection(url)
  const time = async (one: PlannedPackage) => {
    const authorization = `Bearer ${tokenText(Number(one.repository.publisher.replace('user-', '')))}`
    const accept = one.repository.format === 'npm' ? {} : { accept: '*/*' }
    const path = documentPathOf(one)
    const { status, ms } = await connection.request({
      path,
      headers: { ...NPM_HEADERS, ...accept, 'x-forwarded-host': host, authorization },
    })
    if (status !== 200) throw new Error(`${path} answered ${status}`)
    return ms
  }
  const timeAll = async (packages: readonly PlannedPackage[] = []) => {
    const times: number[] = []
    for (const one of packages) times.push(await time(one))
    return times
  }
  const pass = async () => ({ usual: await timeAll(measured), largest: await time(plan.largestPackage) })
  try {
    for (let done = 0; done < WARMING_PASSES; done++) await timeAll(warming)
    return { first: await pass(), second: await pass(), last: await pass() }
  } finally {
    connection.close()
  }
}
