/**
 * Takes jobs through the situations with one new fleet. The jobs must have different formats: files are stored by digest, so one job would
 * otherwise find another's. Each situation has all jobs in turn, so they wait out the time to live together.
 */
import { reason } from '../projects/project.js'
import type { Office } from '../rig/office.js'
import type { Rig } from '../rig/rig.js'
import { pause } from '../rig/until.js'
import { startVerdaccio } from '../rig/verdaccio.js'
import { type BuildJob, type BuildSource, build, type FinishedBuild, type ProjectVariant } from './build.js'
import { createMirrors, mirrorAt } from './mirror.js'
import type { UpstreamCounts } from './replay/replay.js'
import { type OfficeSetup, withFleet } from './setup.js'
import { bytesOn, bytesOnceQuiet } from './traffic.js'

export type Situation = (typeof SITUATIONS)[number]

export interface RoundPlan {
  /** Begins with `new`, on which the others rely. */
  situations: readonly Situation[]
  hasVerdaccio: boolean
}

export interface SituationFigures {
  situation: Situation
  node: { seconds: number; bytes: number }
  direct: { seconds: number; bytes: number }
  /** The bytes on the line of the office that did not build. */
  bystanderBytes: number
  verdaccioSeconds?: number
  /** What the primary asked during the build through the node. */
  upstream: UpstreamCounts
  /** Something that makes the figures doubtful. */
  flaw?: typeof RECORDED | typeof NOT_EXPIRED
}

export interface JobOutcome {
  job: BuildJob
  figures: SituationFigures[]
  failure?: string
}

interface RunningJob extends JobOutcome {
  verdaccio?: BuildSource
  builtAt: number
}

export const SITUATIONS = ['new', 'other', 'again', 'added'] as const
export const RECORDED = 'the upstream was recorded meanwhile'
const NOT_EXPIRED = 'the primary never stopped asking the upstream'
/** The default of `metadata_ttl_seconds`. */
const TTL_SECONDS = 60
const EXPIRY_MS = (TTL_SECONDS + 2) * 1000
const LONGEST_WAIT_MS = 600_000

export function round(setup: OfficeSetup, jobs: readonly BuildJob[], plan: RoundPlan): Promise<JobOutcome[]> {
  // The other office's node always runs, because a peer changes how a node fetches files.
  return withFleet(setup, { nodes: 2 }, async (fleet, rig) => {
    await createMirrors(fleet, jobs)
    const running: RunningJob[] = jobs.map((job) => ({ job, figures: [], builtAt: 0 }))
    const ofNpm = running.find(({ job }) => job.client.format === 'npm')
    if (ofNpm && plan.hasVerdaccio) await addVerdaccio(setup, rig, ofNpm)
    for (const situation of plan.situations)
      for (const one of running.filter(({ failure }) => failure === undefined)) {
        try {
          one.figures.push(await measure(setup, fleet, one, situation))
        } catch (error) {
          setup.signal.throwIfAborted()
          one.failure = `${situation}: ${reason(error).missing}`
          setup.say(`${one.job.name}, ${one.failure}`)
        }
      }
    return running
  })
}

async function addVerdaccio({ network, replay, say }: OfficeSetup, rig: Rig, running: RunningJob): Promise<void> {
  const [{ host }] = network.offices
  const cache = { host, upstream: `${running.job.upstream.url}/`, authority: replay.authority, ttlSeconds: TTL_SECONDS }
  const verdaccio = await startVerdaccio(rig, say, cache)
  if ('missing' in verdaccio) say(verdaccio.missing)
  else running.verdaccio = { host, registry: verdaccio.url }
}

async function measure(
  setup: OfficeSetup,
  fleet: Office,
  running: RunningJob,
  situation: Situation,
): Promise<SituationFigures> {
  const { job, verdaccio } = running
  const { counts } = job.upstream
  const variant = situation === 'added' ? job.added : job.plain
  const direct = await directBuild(setup, job, variant)
  const hasExpired = situation === 'new' || (await untilExpired(running, setup.signal))
  const at = situation === 'other' ? 1 : 0
  const { line } = setup.network.offices[at]
  const bystander = setup.network.offices[at === 0 ? 1 : 0].line
  const [before, bytesBefore, bystanderBefore] = [{ ...counts }, await bytesOn(line), await bytesOn(bystander)]
  const { seconds } = sameAs(direct, await build(setup, job, variant, mirrorAt(fleet.nodes[at], job)))
  const node = { seconds, bytes: (await bytesOnceQuiet(line)) - bytesBefore }
  const bystanderBytes = (await bytesOn(bystander)) - bystanderBefore
  // Another office's build leaves this office's Verdaccio as empty as it is in the first situation.
  const rival =
    verdaccio && situation !== 'other' ? sameAs(direct, await build(setup, job, variant, verdaccio)) : undefined
  running.builtAt = performance.now()
  const growth = (name: keyof UpstreamCounts): number => counts[name] - before[name]
  const upstream = {
    requests: growth('requests'),
    confirmations: growth('confirmations'),
    bytes: growth('bytes'),
    recorded: growth('recorded'),
  }
  const flaw = upstream.recorded > 0 ? RECORDED : hasExpired ? undefined : NOT_EXPIRED
  setup.say(
    `${job.name}, ${situation}: node ${seconds.toFixed(1)} s, direct ${direct.seconds.toFixed(1)} s` +
      `${rival ? `, Verdaccio ${rival.seconds.toFixed(1)} s` : ''}; ${(node.bytes / 1e6).toFixed(2)} MB on the line, ` +
      `direct ${(direct.bytes / 1e6).toFixed(2)} MB; upstream asked ${upstream.requests} times, and ` +
      `${upstream.confirmations} to confirm${flaw ? `; ${flaw}` : ''}`,
  )
  return {
    situation,
    node,
    direct,
    bystanderBytes,
    upstream,
    ...(rival && { verdaccioSeconds: rival.seconds }),
    ...(flaw && { flaw }),
  }
}

/** Repeats the build if it had to wait for the real registry. */
async function directBuild(
  setup: OfficeSetup,
  job: BuildJob,
  variant: ProjectVariant,
): Promise<FinishedBuild & { bytes: number }> {
  const { internet, offices } = setup.network
  for (let attempt = 0; attempt < 3; attempt++) {
    const [recorded, before] = [job.upstream.counts.recorded, await bytesOn(internet)]
    const built = await build(setup, job, variant, { host: offices[0].host, registry: job.upstream.url })
    if (job.upstream.counts.recorded === recorded) return { ...built, bytes: (await bytesOn(internet)) - before }
  }
  throw new Error('the client keeps asking for what cannot be recorded')
}

/** Waits until whatever the last build, or the primary after it, has learned from the upstream is too old. Returns false if it gives up. */
async function untilExpired({ job, builtAt }: RunningJob, signal: AbortSignal): Promise<boolean> {
  const limit = performance.now() + LONGEST_WAIT_MS
  while (performance.now() < limit) {
    signal.throwIfAborted()
    const left = Math.max(builtAt, job.upstream.lastAskedAt) + EXPIRY_MS - performance.now()
    if (left <= 0) return true
    await pause(Math.min(left, 1000))
  }
  return false
}

function sameAs(direct: FinishedBuild, built: FinishedBuild): FinishedBuild {
  if (built.files.join() === direct.files.join()) return built
  const onlyIn = (one: FinishedBuild, other: FinishedBuild): string =>
    one.files.find((file) => !other.files.includes(file)) ?? 'nothing'
  throw new Error(`the result has ${onlyIn(built, direct)}, where the direct build has ${onlyIn(direct, built)}`)
}
