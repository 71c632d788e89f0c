/**
 * The doctor of a running primary. Its quick checks ask only the database and the bucket, as `/ready` does, so the console can show them
 * all the time. A thorough visit also tries other machines.
 */
import type { Doctor } from '../../protocol/api/doctor.js'
import { examine } from '../../protocol/doctor/examine.js'
import { checkCertificate, checkReverseProxy } from '../../protocol/doctor/machine.js'
import type { PrimarySettings } from '../../protocol/settings.js'
import { type BackgroundParts, backgroundChecks } from './background.js'
import { checkFleetAddress, checkNodes, type MemberParts } from './nodes.js'
import { type StorageParts, storageChecks } from './storage.js'
import { checkOutgoingProxy, checkUpstreams, type UpstreamParts } from './upstreams.js'

export type DoctorParts = StorageParts & BackgroundParts & MemberParts & UpstreamParts

/** A page waits for the quick checks. */
const QUICK_MS = 5_000

export function primaryDoctor(settings: PrimarySettings, parts: DoctorParts): Doctor {
  return ({ request, principal, isThorough }) =>
    examine(
      {
        ...storageChecks(settings, parts, isThorough),
        certificates: () => checkCertificate(settings, Date.now()),
        ports: () => (isThorough ? checkFleetAddress(settings, parts.storage.keys.tls.pin) : []),
        proxies: async () => [
          ...checkReverseProxy(settings, request),
          ...(isThorough ? await checkOutgoingProxy(settings) : []),
        ],
        upstreams: () => checkUpstreams(parts, isThorough),
        nodes: () => checkNodes(parts),
        ...backgroundChecks(parts, principal),
      },
      isThorough ? undefined : QUICK_MS,
    )
}
