/** Turns the figures of a job into rows with their limits. */
import type { Measured, Row } from '../bench.js'
import { median } from '../statistics.js'
import type { JobOutcome, Situation, SituationFigures } from './round.js'

/** A build may take `ratio` times as long as the direct one, or `seconds` longer. `bytes` limits the line's share of the client's own. */
const LIMITS: Record<Situation, { title: string; ratio: number; seconds: number; aim: number; bytes?: number }> = {
  new: { title: 'new to the company', ratio: 2.5, seconds: 3, aim: 1.3, bytes: 1.3 },
  other: { title: 'built by another office', ratio: 1.3, seconds: 2, aim: 0.8, bytes: 1.3 },
  again: { title: 'built here before', ratio: 1, seconds: 1, aim: 0.5, bytes: 0.02 },
  added: { title: 'one dependency added', ratio: 1.3, seconds: 2, aim: 0.8 },
}

export function titleOf(situation: Situation): string {
  return LIMITS[situation].title
}

export function buildRows(outcome: JobOutcome, requestsWithoutGuesses: number | undefined): Row[] {
  const { job, figures, failure } = outcome
  const [first] = figures
  return [
    ...figures.flatMap((one) => timeRows(outcome, one)),
    ...figures.flatMap((one) => byteRows(job.name, one)),
    ...(first && figures.some(({ situation }) => situation === 'other') ? [bystanderRow(job.name, first)] : []),
    ...(first && requestsWithoutGuesses ? [requestRow(job.name, first, requestsWithoutGuesses)] : []),
    ...(failure === undefined ? [] : [{ what: job.name, skipped: `the build failed in the situation ${failure}` }]),
  ]
}

function timeRows(
  { job, figures }: JobOutcome,
  { situation, node, verdaccioSeconds, flaw }: SituationFigures,
): Measured[] {
  const { title, ratio, seconds, aim } = LIMITS[situation]
  const alike = figures.filter((other) => (other.situation === 'added') === (situation === 'added'))
  const directs = alike.map(({ direct }) => direct.seconds)
  const direct = median(directs)
  const isOnlyReported = situation === 'new' && job.client.lock !== undefined
  const against = (rival: string, theirs: number, remark = ''): Measured => ({
    what: `${job.name}, ${title}: node ${node.seconds.toFixed(1)} s ÷ ${rival} ${theirs.toFixed(1)} s${remark}${flaw ? ` (${flaw})` : ''}`,
    value: node.seconds / theirs,
    unit: 'x',
    raw: { 'node s': [node.seconds], [`${rival} s`]: rival === 'direct' ? directs : [theirs] },
    notes: [],
  })
  const must = { be: 'at most', value: Math.max(ratio, (direct + seconds) / direct) } as const
  return [
    isOnlyReported ? against('direct', direct) : { ...against('direct', direct, `, aim ${aim}`), must },
    ...(verdaccioSeconds === undefined ? [] : [against('Verdaccio', verdaccioSeconds)]),
  ]
}

function byteRows(name: string, { situation, node, direct, upstream }: SituationFigures): Measured[] {
  const { title, bytes } = LIMITS[situation]
  if (bytes === undefined) return []
  const raw = {
    'line MB': [node.bytes / 1e6],
    'direct MB': [direct.bytes / 1e6],
    'from the upstream to the primary, MB': [upstream.bytes / 1e6],
    'requests to the upstream': [upstream.requests],
    'confirmations by the upstream': [upstream.confirmations],
  }
  const what = `${name}, ${title}: bytes over the line ÷ the client's own`
  return [{ what, value: node.bytes / direct.bytes, unit: 'x', must: { be: 'at most', value: bytes }, raw, notes: [] }]
}

/** What reaches the other office this early is missing from the bytes of its own build. */
function bystanderRow(name: string, { direct, bystanderBytes }: SituationFigures): Measured {
  return {
    what: `${name}, ${LIMITS.new.title}: bytes over the line of the office that does not build ÷ the client's own`,
    value: bystanderBytes / direct.bytes,
    unit: 'x',
    raw: { 'line MB': [bystanderBytes / 1e6] },
    notes: [],
  }
}

function requestRow(name: string, { upstream }: SituationFigures, without: number): Measured {
  return {
    what: `${name}, ${LIMITS.new.title}: requests to the upstream ÷ those without guessing`,
    value: upstream.requests / without,
    unit: 'x',
    must: { be: 'at most', value: 1.5 },
    raw: { requests: [upstream.requests], 'without guessing': [without], confirmations: [upstream.confirmations] },
    notes: ['Confirmations, which the upstream answers with 304, are not counted.'],
  }
}
