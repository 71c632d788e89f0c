/**
 * The support bundle: one JSON file that people can read before they pass it on. It holds findings, versions, settings, metrics, the state of
 * nodes, upstreams and jobs, and the end of the log or its last warnings. Every text in it is censored, wherever it came from.
 */

import { createReadStream } from 'node:fs'
import { rm, stat, writeFile } from 'node:fs/promises'
import { availableParallelism, release, totalmem } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { reasonOf } from '../../protocol/process/doctor/examine.js'
import { keptWarnings } from '../../protocol/process/observe/kept-warnings.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { type Client, readText } from '../client.js'
import { configRows } from '../commands/config.js'
import { KEYS, SETTINGS } from '../config/table.js'
import type { Terminal } from '../terminal.js'
import { programVersion } from '../version.js'
import { censor } from './censor.js'
import type { LocalPart } from './examined-part.js'
import type { Examination } from './running.js'

const LOG_BYTES = 256 * 1024
const METRICS_BYTES = 4 * 1024 * 1024
const METRICS_MS = 30_000
const SECRET_NAME = /SECRET|TOKEN|PASSWORD|CREDENTIAL|_KEY|_HEADERS|_PROXY$/i

export async function makeBundle(
  { findings, client }: Examination,
  local: LocalPart | undefined,
  { environment }: Terminal,
): Promise<unknown> {
  const { platform, arch, version: node } = process
  const bundle = {
    made_at: new Date().toISOString(),
    program: { version: programVersion(), node, platform, arch, kernel: release() },
    machine: { processors: availableParallelism(), memory_bytes: totalmem() },
    findings,
    settings: local && Object.fromEntries(configRows(local.resolved).map(({ name, value }) => [name, value])),
    ...(client && (await stateOf(client))),
    log: await logOf(local, client),
  }
  const secrets = [
    ...KEYS.flatMap((key) => (SETTINGS[key].secret ? (local?.resolved.origins[key].text ?? []) : [])),
    ...Object.entries(environment).flatMap(([name, value]) => (SECRET_NAME.test(name) ? (value ?? []) : [])),
  ]
  const censored = censor(secrets)
  return JSON.parse(
    JSON.stringify(bundle, (_, value: unknown) => (typeof value === 'string' ? censored(value) : value)),
  )
}

/** `file`: '-' is the standard output. */
export async function writeBundle(file: string, bundle: unknown, terminal: Terminal): Promise<void> {
  const json = `${JSON.stringify(bundle, null, 2)}\n`
  if (file === '-') return void terminal.out.write(json)
  const path = resolve(terminal.folder, file)
  // An existing file would keep its mode.
  await rm(path, { force: true })
  await writeFile(path, json, { mode: 0o600, flag: 'wx' })
}

async function stateOf(client: Client): Promise<Record<string, unknown>> {
  const query = { limit: 1000 }
  const metrics = async () =>
    readText(await client.raw('GET', '/metrics', { signal: deadline(METRICS_MS) }), METRICS_BYTES)
  const asked = {
    health: client.health(),
    nodes: client.all('GET /edge-nodes', { query }, query.limit),
    upstreams: client.all('GET /upstreams', { query }, query.limit),
    // The input of a job is whatever somebody typed.
    jobs: client
      .call('GET /jobs', { query: { limit: 100 } })
      .then(({ items }) => items.map(({ input: _, ...job }) => job)),
    metrics: metrics().then((all) => all.split('\n').filter((line) => /^\w/.test(line))),
  }
  const answers = Object.entries(asked).map(async ([name, answer]) => [name, await answer.catch(reasonOf)])
  return Object.fromEntries(await Promise.all(answers))
}

async function logOf(local: LocalPart | undefined, client: Client | undefined): Promise<unknown> {
  if (local) return await endOfLog(local.settings.data).catch(() => keptWarnings(local.settings.data))
  return await client?.call('GET /doctor/warnings').then(({ lines }) => lines, reasonOf)
}

/**
 * Only `cairn up` keeps whole logs in files. The first line is dropped if it may be truncated, since the censor would not recognise half a
 * secret.
 */
async function endOfLog(data: string): Promise<string[]> {
  const path = join(dirname(data), 'logs', `${basename(data)}.log`)
  const start = Math.max(0, (await stat(path)).size - LOG_BYTES)
  const lines = (await text(createReadStream(path, { start, end: start + LOG_BYTES })))
    .split('\n')
    .slice(start > 0 ? 1 : 0, -1)
  // Lines that are not JSON are meant for the person who started Cairn, and may contain the first password.
  return lines.filter((line) => line.startsWith('{'))
}
