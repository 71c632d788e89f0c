/** Ends the sessions that began while the primary's clock was ahead, as soon as the log corrects that time. They could last for years. */
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { PrimaryAccounts } from './accounts.js'

export async function sweepAtClockCorrections(
  accounts: Pick<PrimaryAccounts, 'sweep'>,
  { storage: { state }, life, log }: { storage: Pick<PrimaryStorage, 'state'>; life: Lifetime; log: Logger },
): Promise<void> {
  const turn = new SerialQueue()
  const onError = (error: unknown) => log.warn(errorFields(error), 'sessions from a wrong time were not removed')
  const sweep = () => turn.run(() => accounts.sweep()).catch(onError)
  const idle = () => turn.run(async () => undefined)
  const stop = state.onChange((change) => {
    if (change.kind === 'access' && change.subject === 'clock' && change.record) void sweep()
  })
  life.following(idle)
  life.onClose(() => {
    stop()
    return idle()
  })
  if (state.access('clock', 'correction')) await sweep()
}
