/** An administrator settles a doubt about the primary's clock (clock.ts). */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { time } from '../../../protocol/rest/shapes/records.js'
import type { PrimaryClock } from './clock.js'

export function confirmClockEndpoint({ clock }: { clock: Pick<PrimaryClock, 'confirm' | 'dateMs'> }) {
  return endpoint({
    name: 'log.confirm_clock',
    method: 'POST',
    path: `${API}/log/confirm-clock`,
    summary:
      "Confirms that the primary's clock is right after a leap, so that the log takes its time and deletions resume",
    access: 'administrator',
    reply: z.object({ time: time.meta({ description: 'The time that was confirmed' }) }),
    handle: async () => {
      clock.confirm()
      return { time: new Date(clock.dateMs()).toISOString() }
    },
  })
}
