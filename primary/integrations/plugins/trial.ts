/**
 * Tries a validator on the versions that are stored, as a job. Nothing has an effect: verdicts are only counted, changes to the store are
 * forgotten, and requests other than GET and HEAD stop the run.
 */
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { pluginTrialShape } from '../../../protocol/rest/shapes/plugins.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches } from '../../../protocol/runtime/glob.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type JobData, type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import type { ValidatorHost } from '../../packages/admission/validator.js'
import type { Downloads } from '../../packages/repositories/downloads.js'
import type { HostParts } from './host.js'
import { type InstalledPlugin, sees } from './plugin.js'
import type { Plugins } from './plugins.js'
import type { RunnerParts } from './runner.js'
import { missingSettings } from './settings.js'
import { scratchStore } from './store.js'

export interface TrialParts extends Pick<ValidatorHost, 'storedCandidates'> {
  plugins: Pick<Plugins, 'get'>
  metadata: Pick<Metadata, 'repositories'>
  downloads: Pick<Downloads, 'recent' | 'flush'>
  hostOf: (plugin: string) => Promise<HostParts>
}

type TrialFinding = z.output<typeof pluginTrialShape>['findings'][number]

export const TRIAL_JOB = 'try-plugin'
const MOST_FINDINGS = 200
const RECENT_DAYS = 30
const MOST_PRINTED = 200
/** A trial ends early after so many failures in a row, each of which may take the whole deadline. */
const MOST_FAILURES = 10

export function trialJob(parts: TrialParts): JobKind {
  return jobKind({
    name: TRIAL_JOB,
    summary: 'Tries a validator on the versions that are stored, without effect',
    input: z.strictObject({ plugin: z.string().max(63), repository: z.string().max(200).optional() }),
    run: async ({ plugin: name, repository }, job) => {
      const plugin = parts.plugins.get(name)
      return tryPlugin(plugin, triedRepositories(plugin, repository, parts.metadata), parts, job)
    },
  })
}

/** `pattern`: in place of the plugin's own repositories. Throws `invalid` if there is nothing to try. */
export function triedRepositories(
  plugin: InstalledPlugin,
  pattern: string | undefined,
  metadata: TrialParts['metadata'],
): RepositoryRecord[] {
  const { name, manifest } = plugin
  if (!manifest.functions.includes('validate')) throw new RegistryError('invalid', `${name} is no validator`)
  const missing = missingSettings(manifest.settings, plugin)
  if (missing.length > 0)
    throw new RegistryError('invalid', `${name} cannot run without the settings: ${missing.join(', ')}`)
  const found = metadata
    .repositories()
    .filter(
      ({ key, type }) => type !== 'virtual' && (pattern === undefined ? sees(plugin, key) : matches(pattern, key)),
    )
  if (found.length > 0) return found
  throw new RegistryError(
    'invalid',
    `No local or remote repository matches ${pattern ?? plugin.repositories.join(', ')}`,
  )
}

async function tryPlugin(
  plugin: InstalledPlugin,
  repositories: readonly RepositoryRecord[],
  parts: TrialParts,
  job: RunningJob,
): Promise<JobData> {
  const { PluginRunner, subjectOf } = await import('./runner.js')
  const runner = new PluginRunner(plugin, withoutEffect(await parts.hostOf(plugin.name), job), { mostThreads: 1 })
  const counts = { pass: 0, refuse: 0, hold: 0, fail: 0 }
  const findings: TrialFinding[] = []
  let downloads = 0
  let done = 0
  let failuresInRow = 0
  const result = (isComplete: boolean) => ({ versions: done, ...counts, is_complete: isComplete, downloads, findings })
  try {
    await runner.start()
    await parts.downloads.flush()
    for (const repository of repositories)
      for await (const candidate of parts.storedCandidates(repository)) {
        job.signal.throwIfAborted()
        if (failuresInRow === MOST_FAILURES) return result(false)
        const outcome = await runner.validate(
          subjectOf(candidate, plugin.manifest),
          deadline(plugin.deadlineMs, job.signal),
        )
        const found = 'value' in outcome ? outcome.value : ({ verdict: 'fail', reason: outcome.failure } as const)
        counts[found.verdict === 'wait' ? 'hold' : found.verdict]++
        failuresInRow = found.verdict === 'fail' ? failuresInRow + 1 : 0
        if (found.verdict !== 'pass') {
          const { package: name, version, files } = candidate
          const count = await parts.downloads.recent(
            repository.scope,
            files.map(({ path }) => path),
            RECENT_DAYS,
          )
          downloads += count
          keep(findings, { repository: repository.key, package: name, version, ...found, downloads: count })
        }
        job.progress({ done: ++done, unit: 'versions' })
      }
    job.signal.throwIfAborted()
    return result(true)
  } finally {
    runner.close()
  }
}

/** Keeps the findings with the most downloads, in that order. */
function keep(findings: TrialFinding[], finding: TrialFinding): void {
  findings.splice(findings.findLastIndex(({ downloads }) => downloads >= finding.downloads) + 1, 0, finding)
  findings.splice(MOST_FINDINGS)
}

function withoutEffect({ send, store }: HostParts, job: RunningJob): RunnerParts {
  let printed = 0
  return {
    store: scratchStore(store),
    send: async (request, mostBytes, signal) => {
      if (request.method === 'GET' || request.method === 'HEAD') return send(request, mostBytes, signal)
      throw new RegistryError('forbidden', `It wanted to ${request.method} to ${request.url.host}; a trial only reads`)
    },
    release: async () => undefined,
    print: (line) => {
      if (printed++ < MOST_PRINTED) job.log(line)
    },
  }
}
