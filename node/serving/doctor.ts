/** The doctor of a running node. */

import type { Doctor } from '../../protocol/api/doctor.js'
import type { AppOptions } from '../../protocol/app/app.js'
import { examine } from '../../protocol/doctor/examine.js'
import { checkCertificate, checkDisk, checkReverseProxy } from '../../protocol/doctor/machine.js'
import { NODE_DISK, nodeHealthChecks } from '../../protocol/doctor/node-health.js'
import type { NodeSettings } from '../../protocol/settings.js'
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
