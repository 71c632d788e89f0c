/** The doctor of a running node. */
import type { Doctor } from '../../protocol/api/doctor.js'
import type { AppOptions } from '../../protocol/app/app.js'
import { examine } from '../../protocol/doctor/examine.js'
import { checkCertificate, checkDisk, checkReverseProxy } from '../../protocol/doctor/machine.js'
import { NODE_DISK, nodeHealthChecks } from '../../protocol/doctor/node-health.js'
import type { NodeSettings } from '../../protocol/settings.js'

export function nodeDoctor(settings: NodeSettings, { health, ready }: Pick<AppOptions, 'health' | 'ready'>): Doctor {
  return async ({ request }) =>
    examine({
      disk: () => checkDisk(settings.data, NODE_DISK),
      certificates: () => checkCertificate(settings, Date.now()),
      proxies: () => checkReverseProxy(settings, request),
      ...nodeHealthChecks(health(), await ready()),
    })
}
