/** Configuration files: `cairn apply`, and the files that a primary applies at its start. It is the last feature, since it uses all others. */
import { failure } from '../../../protocol/process/doctor/examine.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { feature } from '../../feature.js'
import { Claims } from './claims.js'
import { configurationEndpoints } from './configuration.endpoints.js'
import type { TargetParts } from './target.js'

const RETRY_MS = 60_000
const NOT_APPLIED = 'The configuration that CAIRN_APPLY names is not applied'

async function open(parts: TargetParts) {
  const { settings, storage, log, life } = parts
  const claims = new Claims(storage.pool, storage.sealingKey)
  const applying = new SerialQueue()
  const pending = await claims.where(({ instance }) => instance === null)
  if (pending.length > 0)
    await (await import('./at-start.js'))
      .settleInterrupted({ ...parts, claims }, pending)
      .catch((error) => log.warn(errorFields(error), 'the owners of an interrupted apply were not settled'))
  let problems: string[] = []
  const { apply: path } = settings
  if (path !== undefined) {
    const { applyAtStart } = await import('./at-start.js')
    const attempt = async () => {
      const earlier = problems.join()
      problems = await applying.run(() => applyAtStart({ ...parts, claims }, path))
      if (problems.length > 0 && problems.join() !== earlier)
        log.error({ alarm: true, problems }, 'the configuration is not applied; it is tried again every minute')
    }
    await attempt()
    const retry = async () => {
      if (problems.length > 0 && !life.ending.aborted) await attempt()
    }
    if (problems.length > 0) life.regularly(retry, RETRY_MS, 'the configuration was not applied')
  }
  return { configuring: { ...parts, claims, applying }, applyProblems: () => problems }
}

export const configurationFeature = feature({
  open,
  endpoints: [configurationEndpoints],
  observe: ({ applyProblems }, metrics) =>
    metrics.gauge(
      'cairn_configuration_problems',
      'Problems that keep the files of CAIRN_APPLY from being applied.',
      () => applyProblems().length,
    ),
  checks: ({ applyProblems }) => ({
    configuration: () =>
      applyProblems()
        .slice(0, 5)
        .map((problem) => failure(`${NOT_APPLIED}. ${problem}`, 'Correct the file; it is read again every minute')),
  }),
  impairment: ({ applyProblems }) => (applyProblems().length > 0 ? NOT_APPLIED : undefined),
  state: { tables: { applied_resource: { is: 'carried', parcel: 'applied', by: 'left(id, 2)' } } },
})
