/** The part of the REST API that a node answers from its replica. All other requests go to the primary. */

import { archiveReader } from '../../formats/contents.js'
import { formats } from '../../formats/index.js'
import { parsePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { AppHandler } from '../../protocol/process/app/app.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import type { KnownAdvisories } from '../../protocol/registry/advisories/known.js'
import type { Catalogue } from '../../protocol/registry/catalogue/catalogue.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import { type AddressParts, addressesEndpoint } from '../../protocol/rest/api/addresses.js'
import { type ClientPackages, clientPackageEndpoints } from '../../protocol/rest/api/client-package.js'
import { type Doctor, doctorEndpoint, type WarningsParts, warningsEndpoint } from '../../protocol/rest/api/doctor.js'
import { withOwnApiPath } from '../../protocol/rest/api/foreign-paths.js'
import { endpointMatcher } from '../../protocol/rest/api/match.js'
import { openApiEndpoint } from '../../protocol/rest/api/openapi.js'
import { proofEndpoints } from '../../protocol/rest/api/proofs.js'
import type { ReadOptions } from '../../protocol/rest/api/read-options.js'
import { readEndpoints } from '../../protocol/rest/api/reads.js'
import type { FindFiles } from '../../protocol/rest/api/search.js'
import { type Api, serveApi } from '../../protocol/rest/api/serve.js'
import { foreignInterfaces } from '../../protocol/rest/foreign-interfaces.js'
import { cacheReadEndpoints } from '../../protocol/rest/resources/cache-reads.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Prover } from '../../protocol/stores/proofs/prover.js'
import { RIGHTS_ONLY } from '../outdated/gaps.js'
import type { OutdatedGuard } from '../outdated/guard.js'
import type { Replica } from '../replica/replica.js'
import { incompleteRecordsError } from '../repositories/incomplete-records.js'

export interface RestParts extends WarningsParts, Pick<AddressParts, 'addressBook'> {
  state: Replica['state']
  gate: Gate
  registry: Registry
  blobs: Blobs
  replica: Replica
  catalogue: Catalogue
  findFiles: FindFiles
  holds: NonNullable<ReadOptions['holds']>
  prover: Prover
  advisories: KnownAdvisories
  doctor: Doctor
  clientPackages: ClientPackages
  version: string
  /** Whether this node serves callers without credentials. */
  anonymous: boolean
  outdated: OutdatedGuard
  forwarding: (request: HttpRequest) => Promise<Reply>
}

/** `api`: for the pages of this node, which call it in process. */
export function restApi(parts: RestParts): { handler: AppHandler; api: Api } {
  const { state, gate, registry, blobs, replica, catalogue, prover, version, outdated, forwarding } = parts
  const known: ReadOptions = {
    metadata: state,
    gate,
    formats,
    open: (record, principal) => registry.repository(record, principal),
    members: (record) => registry.members(record),
    merges: (record, name) => registry.merges(record, name),
    file: (...asked) => registry.file(...asked),
    blobs,
    contents: archiveReader(),
    holders: (digest) => replica.holders(digest),
    holds: parts.holds,
    findFiles: parts.findFiles,
    catalogue,
    knownAdvisories: parts.advisories,
    authorOf: (number) => prover.authorOf(number),
  }
  const doctor = doctorEndpoint(parts)
  const reads = [
    ...readEndpoints(known),
    ...cacheReadEndpoints(known),
    ...proofEndpoints({ ...known, prover }),
    addressesEndpoint({ ...known, addressBook: parts.addressBook }),
    ...clientPackageEndpoints(parts),
    doctor,
    warningsEndpoint(parts),
  ]
  const api = serveApi([...reads, openApiEndpoint(() => ({ version, endpoints: reads }))], { metadata: state, gate })
  const asked = endpointMatcher(reads.filter(({ asks }) => asks))
  const searches = endpointMatcher(reads.filter(({ name }) => name.startsWith('search.') || name === 'packages.list'))
  // A node that borrows its rows has no catalogue, and must not read whole repositories at the primary.
  const isForPrimary = (request: HttpRequest) =>
    replica.isBorrowing && searches.match(request.method, parsePath(request.path).path).kind !== 'none'
  const answerHere = async (request: HttpRequest): Promise<Reply> => {
    const credentials = request.headers.get('authorization')
    const principal = credentials === undefined ? gate.anonymous : await gate.authenticate(credentials, request.remote)
    if ((principal !== gate.anonymous || parts.anonymous) && isForPrimary(request)) return forwarding(request)
    return api(request, principal) ?? forwarding(request)
  }
  const answer = async (request: HttpRequest): Promise<Reply> => {
    if (!outdated.hasGaps) return answerHere(request)
    if (!request.path.startsWith(doctor.path))
      return outdated.answer(request, { credentials: request.headers.get('authorization') }, answerHere)
    // The primary's doctor would tell about the primary.
    await outdated.require(RIGHTS_ONLY, request.signal)
    return answerHere(request)
  }
  const foreign = foreignInterfaces({
    ...known,
    // Only the primary has build records.
    api: (request, principal) => api(request, principal) ?? forwarding(request),
    outdated,
    forwarded: (request, principal, writes) => {
      const lacksRecords = replica.isBorrowing || !replica.isComplete
      return writes || (lacksRecords && (principal !== gate.anonymous || parts.anonymous))
        ? forwarding(request)
        : undefined
    },
    doubted: (error) => incompleteRecordsError(error, replica.isComplete),
  })
  const handler: AppHandler = (sent) => {
    const request = withOwnApiPath(sent, state)
    // User provisioning (SCIM) reads and writes at the primary.
    if (request.path.startsWith('/scim/')) return forwarding(request)
    if (!request.path.startsWith('/api/v1/')) return foreign(request)
    const reading = request.method === 'GET' || request.method === 'HEAD'
    if (!reading && asked.match(request.method, parsePath(request.path).path).kind === 'none')
      return forwarding(request)
    return answer(request).catch((error: unknown) => {
      throw incompleteRecordsError(error, replica.isComplete)
    })
  }
  return { handler, api }
}
