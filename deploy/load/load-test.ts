/** `cairn bench --url`: puts a bounded load of reads on a running registry, and says how much it holds. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'
import { type ClientFlags, counted, print, registryFor, size, type Terminal, table } from '../terminal.js'
import { findAddresses, type LoadAddress } from './addresses.js'
import type { LoadResult } from './load.js'
import { hasFailed, isHeld, type RampLimits, rampUp, SLOW_P99_MS } from './ramp.js'

export interface LoadTestFlags extends ClientFlags, RampLimits {
  repository?: string[]
}

/** Above this share of its time, the load generator is what limits the rate. */
const OWN_LIMIT = 0.9

export async function loadTest(terminal: Terminal, flags: LoadTestFlags): Promise<void> {
  const target = await registryFor(flags, terminal)
  if (target.token === undefined)
    terminal.err.write(
      `You are not logged in, so only public repositories are read. To log in: cairn login --url ${target.url}\n`,
    )
  const { repositories, addresses } = await findAddresses(new Client(target), flags.repository)
  if (addresses.length === 0)
    throw new RegistryError(
      'missing',
      'There is nothing to read: found no published file of at most 1 MiB that you may download',
    )
  const sources = repositories === 1 ? 'one repository' : `${repositories} repositories`
  terminal.err.write(`Reading ${amountOf(addresses)} of ${sources}. This counts as downloads.\n`)
  const { first, unread, steps } = await rampUp(target, addresses, flags)
  const [best] = steps.filter(isHeld).sort((a, b) => b.requestsPerSecond - a.requestsPerSecond)
  const value = {
    url: target.url,
    repositories,
    addresses: addresses.length,
    answered: first.answered.size,
    unread,
    first_reads: fieldsOf(first),
    steps: steps.map(fieldsOf),
    holds_requests_per_second: best ? Math.round(best.requestsPerSecond) : null,
    limited_by_client: best !== undefined && best.ownLoad > OWN_LIMIT,
  }
  const rows = [['first', ...cellsOf(first)], ...steps.map((step) => ['repeated', ...cellsOf(step)])]
  print(terminal, flags, value, () =>
    [
      table(['READS', 'CONNECTIONS', 'PER SECOND', 'DATA', 'MEDIAN', 'P99', 'FAILED'], rows),
      ...(steps.length > 0 ? ['', `The repeated reads used ${amountOf([...first.answered])}.`] : []),
      ...(best && unread > 0
        ? [`Time ran out before ${unread} more were read, so caches helped more than they should. Raise --seconds.`]
        : []),
      ...(best ? conclusion(best, steps.at(-1) ?? best) : []),
    ].join('\n'),
  )
  if (hasFailed(first))
    throw new RegistryError(
      'unavailable',
      'More than 1 % of the first reads failed, so no load was put on the registry',
    )
  if (!best) throw new RegistryError('unavailable', 'The registry did not hold the load of one connection')
}

function conclusion(best: LoadResult, last: LoadResult): string[] {
  const rate = Math.round(best.requestsPerSecond).toLocaleString('en-US')
  const lines = [`It holds ${rate} reads a second, and answers 99 % of them within ${best.p99Ms.toFixed(1)} ms.`]
  if (!isHeld(last)) {
    const trouble = last.p99Ms > SLOW_P99_MS ? 'replies got slow' : 'requests failed'
    lines.push(`With ${last.connections} connections ${trouble}, so the test stopped there.`)
  } else if (best.ownLoad > OWN_LIMIT)
    lines.push('This program could not ask faster, so the registry may hold more. Run it on several machines at once.')
  else if (best === last) lines.push('It may hold more with more --connections.')
  return lines
}

function amountOf(addresses: readonly LoadAddress[]): string {
  const files = addresses.filter(({ kind }) => kind === 'file').length
  return `${counted(files, 'file')} and ${counted(addresses.length - files, 'document')}`
}

function cellsOf({ connections, requestsPerSecond, bytesPerSecond, medianMs, p99Ms, failures }: LoadResult): unknown[] {
  const failed = Object.entries(failures).map(([status, count]) => `${count} × ${status}`)
  const times = [medianMs, p99Ms].map((ms) => `${ms.toFixed(1)} ms`)
  const data = `${size(Math.round(bytesPerSecond))}/s`
  return [connections, Math.round(requestsPerSecond), data, ...times, failed.join(', ') || 'none']
}

function fieldsOf(result: LoadResult): Record<string, unknown> {
  return {
    connections: result.connections,
    requests_per_second: Math.round(result.requestsPerSecond),
    bytes_per_second: Math.round(result.bytesPerSecond),
    median_ms: result.medianMs,
    p99_ms: result.p99Ms,
    failures: result.failures,
  }
}
