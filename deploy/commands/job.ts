/** `cairn job …`: shows what runs in the background of the primary, and starts, cancels and plans it. */

import { type Command, InvalidArgumentError, Option } from 'commander'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { listOf } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ItemOf, ReplyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, size, type Terminal, table, tableOf } from '../terminal.js'
import { clientCommand, wholeNumber } from './options.js'
import { commandGroup, type NamedValues, rest } from './rest.js'

type ListedJob = ItemOf<'GET /jobs'>

const UNITS: Record<string, number> = { m: 60, h: 3600, d: 86_400 }

export function jobCommand(terminal: Terminal): Command {
  const state = (job: ListedJob, { id }: NamedValues): string => `Job ${id} is ${stateOf(job)}`
  const summary = 'show and manage the jobs of the primary, such as garbage collection'
  return commandGroup('job', summary, terminal, [
    rest('list', 'GET /jobs', {
      summary: 'list jobs, the newest first',
      fields: { limit: 100 },
      options: {
        '--kind <name>': 'only jobs of this kind, such as garbage',
        '--state <state>': { choices: ['waiting', 'running', 'done', 'failed', 'cancelled'] },
        '--limit <number>': { about: 'most jobs to list; default: 50', field: null, parse: wholeNumber(1, 10_000) },
      },
      most: 50,
      columns: { ID: 'id', KIND: 'kind', STATE: stateOf, STARTED: 'started_at', OUTCOME: outcomeOf },
    }),
    rest('show <id>', 'GET /jobs/{id}', {
      summary: 'show a job with its log',
      says: jobText,
    }),
    rest('run <kind>', 'POST /jobs', {
      summary: 'start a job',
      arguments: { kind: 'such as garbage; `cairn job schedule` lists them' },
      options: { '--input <json>': { about: 'what the job is about', parse: jsonObject } },
      says: ({ id }) => `Job ${id}: cairn job show ${id}`,
    }),
    rest('cancel <id>', 'POST /jobs/{id}/cancel', {
      summary: 'cancel a job that has not ended',
      says: state,
    }),
    rest('retry <id>', 'POST /jobs/{id}/retry', {
      summary: 'continue a job that failed or was cancelled',
      says: state,
    }),
    schedule(terminal),
  ])
}

function jobText({ log, input, result, progress, ...fields }: ReplyOf<'GET /jobs/{id}'>): string {
  const rows = [
    ...Object.entries(fields),
    ...(fields.state === 'running' ? [['progress', progressOf(progress)]] : []),
    ...fieldsOf(input),
    ...fieldsOf(result),
  ]
  return [table(['FIELD', 'VALUE'], rows), ...listOf(log).map(({ at, line }) => `${at}  ${line}`)].join('\n')
}

const SCHEDULE: Columns<ItemOf<'GET /job-schedules'>> = {
  KIND: 'kind',
  EVERY: ({ every_seconds }) => intervalText(every_seconds),
  AT: 'at',
  NEXT: ({ is_paused, next_at }) => (is_paused ? 'paused' : next_at),
  DOES: 'summary',
}

interface ScheduleFlags extends ClientFlags {
  every?: number
  at?: string | false
  pause?: boolean
  resume?: boolean
  input?: object
}

function schedule(terminal: Terminal): Command {
  return clientCommand('schedule', 'list the jobs that run regularly, or change when one of them runs')
    .argument('[kind]')
    .option('--every <time>', 'interval, such as 30m, 6h or 1d', interval)
    .option('--at <HH:MM>', 'time of day in UTC')
    .option('--no-at', 'count the interval from the last run')
    .addOption(new Option('--pause', 'do not run it until it is resumed').conflicts('resume'))
    .option('--resume', 'run it again')
    .option('--input <json>', 'what the job is about', jsonObject)
    .action(async (kind: string | undefined, flags: ScheduleFlags) => {
      const client = await connect(flags, terminal)
      const changes = {
        ...(flags.every === undefined ? {} : { every_seconds: flags.every }),
        ...(flags.at === undefined ? {} : { at: flags.at === false ? null : flags.at }),
        ...(flags.pause || flags.resume ? { is_paused: flags.pause === true } : {}),
        ...(flags.input === undefined ? {} : { input: flags.input }),
      }
      const isChange = Object.keys(changes).length > 0
      if (isChange && kind === undefined) throw usageError('Name the job that is to run then')
      if (isChange) await client.call('PATCH /job-schedules/{kind}', { kind: kind ?? '', body: changes })
      const { items } = await client.call('GET /job-schedules')
      const shown = listOf(items).filter((one) => kind === undefined || one.kind === kind)
      print(terminal, flags, shown, () => tableOf(SCHEDULE, shown))
    })
}

function stateOf({ state, is_cancelled }: ListedJob): string {
  return state === 'running' && is_cancelled ? 'ending' : state
}

function outcomeOf({ state, error, result, progress }: ListedJob): string {
  if (state === 'running') return progressOf(progress) ?? ''
  if (typeof error === 'string') return error
  return fieldsOf(result)
    .map(([name, value]) => phraseOf(name, value))
    .join(', ')
}

/** A field such as `is full` reads as "full" or "not full". */
function phraseOf(name: string, value: string): string {
  if (!name.startsWith('is ')) return `${name} ${value}`
  return name.replace('is ', value === 'true' ? '' : 'not ')
}

function progressOf(progress: ListedJob['progress']): string | undefined {
  if (!progress) return undefined
  const { done, total, unit } = progress
  if (unit === 'bytes') return typeof total === 'number' ? `${size(done)} of ${size(total)}` : size(done)
  return typeof total === 'number' ? `${done} of ${total} ${unit}` : `${done} ${unit}`
}

/** Names such as `freedBytes` become `freed`, with a readable size, unless another field has that name. */
function fieldsOf(data: unknown): [string, string][] {
  if (typeof data !== 'object' || data === null) return []
  return Object.entries(data).map(([name, value]) => {
    const short = name.replace(/Bytes$/, '')
    if (/Bytes$|^bytes$/.test(name)) return [words(short in data ? name : short), size(value)]
    return [words(name), typeof value === 'object' ? JSON.stringify(value) : String(value)]
  })
}

function words(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
}

function interval(text: string): number {
  const [, count, unit = ''] = /^(\d{1,6})([mhd])$/.exec(text) ?? []
  const seconds = Number(count) * (UNITS[unit] ?? Number.NaN)
  if (seconds >= 60) return seconds
  throw new InvalidArgumentError('It must be a number with m, h or d, such as 6h.')
}

function intervalText(seconds: number): string {
  const [unit, length] = Object.entries(UNITS).findLast(([, one]) => seconds % one === 0) ?? ['s', 1]
  return `${seconds / length}${unit}`
}

function jsonObject(text: string): object {
  const value = jsonIn(text)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw new InvalidArgumentError('It must be a JSON object.')
}
