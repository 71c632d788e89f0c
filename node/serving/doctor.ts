/** The doctor of a running node. */

import type { AppOptions } from '../../protocol/process/app/app.js'
import { examine } from '../../protocol/process/doctor/examine.js'
import { checkCertificate, checkDisk, checkReverseProxy } from '../../protocol/process/doctor/machine.js'
import { NODE_DISK, nodeHealthChecks } from '../../protocol/process/doctor/node-health.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { Doctor } from '../../protocol/rest/api/doctor.js'
import type { RoundTrip } from '../link/round-trip.js'

export function nodeDoctor(
  settings: NodeSettings,
  { health, ready }: Pick<AppOptions, 'health' | 'ready'>,
  roundTrip: RoundTrip,
): Doctor {
  return async ({ request }) => {
    const isMeasured = health().primary === 'reachable'
    if (isMeasured) await roundTrip.measure()
    // The link may take longer to notice a line that has just gone silent.
    const silence = isMeasured && roundTrip.ms === undefined && { primary: 'unreachable' }
    return examine({
      disk: () => checkDisk(settings.data, NODE_DISK),
      certificates: () => checkCertificate(settings, Date.now()),
      proxies: () => checkReverseProxy(settings, request),
      ...nodeHealthChecks({ ...health(), ...silence }, await ready()),
    })
  }
}
