/** The REST endpoint with the doctor's list. A node answers it about itself. */
import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import { type HttpRequest, siteUrl } from '../../http/request.js'
import type { DoctorFinding } from '../../process/doctor/examine.js'
import { doctorShape } from '../shapes/doctor.js'
import { endpoint } from './endpoint.js'
import { API } from './reads.js'

export interface DoctorVisit {
  request: HttpRequest
  principal: Principal
  /** Whether to send requests to other machines for the sake of the checks. */
  isThorough: boolean
}

export type Doctor = (visit: DoctorVisit) => Promise<DoctorFinding[]>

export function doctorEndpoint({ doctor }: { doctor: Doctor }) {
  return endpoint({
    name: 'doctor.get',
    method: 'GET',
    path: `${API}/doctor`,
    summary: 'Checks this primary or node, and tells what to do about each problem',
    access: 'auditor',
    reply: doctorShape,
    handle: ({ request, principal }) => report(doctor, { request, principal, isThorough: false }),
  })
}

export function thoroughDoctorEndpoint({ doctor }: { doctor: Doctor }) {
  return endpoint({
    name: 'doctor.run',
    method: 'POST',
    path: `${API}/doctor`,
    summary: 'Checks the primary, and tries its upstreams, its proxy, its address for nodes and its backups, too',
    access: 'administrator',
    reply: doctorShape,
    handle: ({ request, principal }) => report(doctor, { request, principal, isThorough: true }),
  })
}

export interface WarningsParts {
  warnings: () => Promise<string[]>
}

export function warningsEndpoint({ warnings }: WarningsParts) {
  return endpoint({
    name: 'doctor.warnings',
    method: 'GET',
    path: `${API}/doctor/warnings`,
    summary: 'Returns the last warnings and errors that this primary or node has logged',
    access: 'administrator',
    reply: z.object({ lines: z.array(z.string()).meta({ description: 'JSON lines, the oldest first' }) }),
    handle: async () => ({ lines: await warnings() }),
  })
}

async function report(doctor: Doctor, visit: DoctorVisit) {
  const findings = await doctor(visit)
  return { checked_at: new Date().toISOString(), site: siteUrl(visit.request), findings }
}
