/** Describes jobs in words: their state, progress, result and schedule. */
import type { z } from 'zod'
import type { jobShape } from '../../../protocol/rest/shapes/jobs.js'
import { type Content, html } from '../../html.js'
import { bytes, count, duration, grouped } from '../../units.js'
export type Job = z.output<typeof jobShape>

export const JOB_STATES = ['waiting', 'running', 'done', 'failed', 'cancelled']
const LOOKS: Record<string, string> = { done: 'online', running: 'pending', waiting: 'pending', failed: 'offline' }

interface KindWords {
  title: string
  /** The parts of a sentence. `n`: a number in the result. */
  outcome(n: (name: string) => number, result: Readonly<Record<string, unknown>>): (string | false)[]
}

const some = (amount: number, words: (things: string) => string, noun: string, plural?: string) =>
  amount > 0 && words(count(amount, noun, plural))
const failedIn = (amount: number) => some(amount, (them) => `failed in ${them}`, 'repository', 'repositories')
const oldBackups = (amount: number) => some(amount, (them) => `removed ${them}`, 'old backup')
const checkedFiles: KindWords['outcome'] = (n) => [
  `read ${count(n('blobs'), 'file')} with ${bytes(n('bytes'))}`,
  n('repaired') > 0 ? `repaired ${grouped(n('repaired'))}` : 'all are intact',
]

const KINDS = new Map<string, KindWords>(
  Object.entries({
    backup: {
      title: 'Backup',
      outcome: (n) => [
        n('added') > 0 ? `backed up ${bytes(n('addedBytes'))}` : 'backed up the records; no file was new',
        some(n('damaged') + n('absent'), (them) => `left out ${them}`, 'missing or damaged file'),
        oldBackups(n('removed')),
      ],
    },
    'backup-prune': { title: 'Removal of old backups', outcome: (n) => [oldBackups(n('removed'))] },
    'backup-verify': {
      title: 'Check of a backup',
      outcome: (n) => [`read ${count(n('files'), 'file')}`, 'found no damage'],
    },
    'repository-restore': {
      title: 'Restore of a repository',
      outcome: (n, { repository }) => [
        `restored ${count(n('restored'), 'version')} to ${String(repository)}`,
        some(n('refused'), (them) => `could not restore ${them}`, 'version'),
      ],
    },
    'import-plan': { title: 'Plan of an import', outcome: (n) => [`found ${count(n('files'), 'file')}`] },
    import: {
      title: 'Round of an import',
      outcome: (n) => [
        some(n('files'), (them) => `copied ${them}`, 'file'),
        some(n('removed'), (them) => `removed ${them}`, 'file'),
        some(n('failed'), (them) => `could not copy ${them}`, 'file'),
      ],
    },
    garbage: {
      title: 'Garbage collection',
      outcome: (n) => [
        n('deleted') > 0 && `deleted ${count(n('deleted'), 'file')} and freed ${bytes(n('freedBytes'))}`,
        some(n('expiredUploads'), (them) => `removed ${them}`, 'abandoned upload'),
      ],
    },
    retention: {
      title: 'Retention',
      outcome: (n) => [
        n('removed') > 0 && `removed ${count(n('removed'), 'version')} with ${bytes(n('willFreeBytes'))}`,
        n('expired') > 0 && `dropped ${count(n('expired'), 'cached file')} with ${bytes(n('freedBytes'))}`,
        failedIn(n('failed')),
      ],
    },
    restore: {
      title: 'Undoing of retention',
      outcome: (n) => [
        `restored ${count(n('restored'), 'version')}`,
        some(n('failed'), (them) => `could not restore ${them}`, 'version'),
      ],
    },
    scrub: { title: 'Check of stored files', outcome: checkedFiles },
    'storage-check': { title: 'Check and repair of stored files', outcome: checkedFiles },
    'storage-move': {
      title: 'Move of the files',
      outcome: (n) => [`copied ${count(n('copied'), 'file')} with ${bytes(n('copiedBytes'))}`],
    },
    'verify-signatures': {
      title: 'Verification of signatures',
      outcome: (n) => [
        `verified ${count(n('verified'), 'version')}`,
        some(n('missing') + n('failed'), (them) => `did not accept ${them}`, 'version'),
      ],
    },
    'judge-again': {
      title: 'New verdicts of a plugin',
      outcome: (n) => [`freed ${count(n('freed'), 'version')}`, `still withholds ${grouped(n('withheld'))}`],
    },
    'try-plugin': {
      title: 'Trial of a plugin',
      outcome: (n) => [`saw ${count(n('versions'), 'version')}`, `would let ${grouped(n('pass'))} pass`],
    },
    advisories: {
      title: 'Update of advisories',
      outcome: (n) => [
        `added ${count(n('added'), 'advisory', 'advisories')}`,
        `blocked ${count(n('blocked'), 'version')}`,
      ],
    },
    upkeep: {
      title: 'Upkeep',
      outcome: (n) => [
        `tidied ${count(n('repositories') - n('failed'), 'repository', 'repositories')}`,
        failedIn(n('failed')),
      ],
    },
  } satisfies Record<string, KindWords>),
)

export function isOpen({ state }: Pick<Job, 'state'>): boolean {
  return state === 'running' || state === 'waiting'
}

export function stateOf({ state, is_cancelled }: Job): Content {
  return html`<span class="state ${LOOKS[state] ?? ''}">${is_cancelled && state === 'running' ? 'ending' : state}</span>`
}

export function timeTaken({ started_at, ended_at }: Job, nowMs: number): string {
  if (started_at === null) return '—'
  return duration((ended_at === null ? nowMs : Date.parse(ended_at)) - Date.parse(started_at))
}

/** A bar where the end is known, and the amount in words. */
function progressOf({ progress }: Job): Content {
  if (!progress) return undefined
  const { done, total, unit } = progress
  const amount = (value: number) => (unit === 'bytes' ? bytes(value) : grouped(value))
  const words = `${amount(done)}${total === null ? '' : ` of ${amount(total)}`}${unit === 'bytes' ? '' : ` ${unit}`}`
  const bar = html`<meter min="0" max="${Math.max(1, total ?? 1)}" value="${done}" aria-label="Progress"></meter> `
  return html`${total !== null && bar}${words}`
}

/** The newest run of each kind, if it has failed. `jobs`: the newest first. */
export function failedLast(jobs: readonly Job[]): Job[] {
  return jobs.filter((job) => job.state === 'failed' && jobs.find(({ kind }) => kind === job.kind) === job)
}

export function titleOf(kind: string): string {
  return KINDS.get(kind)?.title ?? kind
}

/** A sentence about the outcome, or the progress so far. */
export function outcomeOf(job: Job): Content {
  const { error, state, progress, result, kind } = job
  if (error !== null) return error
  if (state === 'running' && progress) return progressOf(job)
  if (result === null) return undefined
  const parts = KINDS.get(kind)?.outcome((name) => Number(result[name] ?? 0), result)
  const said = parts?.filter((part) => part !== false) ?? resultOf(job).map((pair) => pair.join(' '))
  return said.length === 0
    ? 'There was nothing to do.'
    : `${said.join(', ').replace(/^./, (first) => first.toUpperCase())}.`
}

/** Results have names such as `freedBytes`, which become `freed` unless another field has that name. */
export function resultOf({ result }: Job): [name: string, value: string][] {
  return Object.entries(result ?? {}).map(([name, value]) => {
    const short = name.replace(/Bytes$/, '')
    const words = (result && short in result ? name : short).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
    const isSize = typeof value === 'number' && /bytes$/i.test(name)
    return [words, isSize ? bytes(value) : typeof value === 'number' ? grouped(value) : String(value)]
  })
}

/** For example 'every day at 03:00 UTC', or 'every 6 hours'. */
export function rhythmOf({ every_seconds: every, at }: { every_seconds: number; at: string | null }): string {
  const [unit, seconds] = unitOf(every)
  const amount = every / seconds
  return `every ${amount === 1 ? unit : count(amount, unit)}${at === null ? '' : ` at ${at} UTC`}`
}

/** The largest unit that expresses the time in whole numbers. */
export function unitOf(seconds: number): [unit: string, seconds: number] {
  return TIME_UNITS.find(([, length]) => seconds % length === 0) ?? ['second', 1]
}

export const TIME_UNITS: [unit: string, seconds: number][] = [
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
]
