/** The doctor of a running node: the checks of its features, of its port, and of what it tells everybody at /health. */

import type { AppOptions } from '../../protocol/process/app/app.js'
import { examine } from '../../protocol/process/doctor/examine.js'
import { checkCertificate, checkReverseProxy } from '../../protocol/process/doctor/machine.js'
import { nodeHealthChecks } from '../../protocol/process/doctor/node-health.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { Doctor } from '../../protocol/rest/api/doctor.js'
import type { RoundTrip } from '../link/round-trip.js'
import type { FeatureReports } from './health.js'

export function nodeDoctor(
  settings: NodeSettings,
  { health, ready }: Pick<AppOptions, 'health' | 'ready'>,
  { roundTrip, reports }: { roundTrip: RoundTrip; reports: FeatureReports },
): Doctor {
  return async (visit) => {
    const isMeasured = health().primary === 'reachable'
    if (isMeasured) await roundTrip.measure()
    // The link may take longer to notice a line that has just gone silent.
    const silence = isMeasured && roundTrip.ms === undefined && { primary: 'unreachable' }
    return examine({
      ...reports.checks(visit),
      certificates: () => checkCertificate(settings, Date.now()),
      proxies: () => checkReverseProxy(settings, visit.request),
      ...nodeHealthChecks({ ...health(), ...silence }, await ready()),
    })
  }
}
