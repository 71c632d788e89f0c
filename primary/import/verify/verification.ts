/**
 * `cairn import verify`: asks the old registry and Cairn the same questions at the old addresses, and reports each difference and each
 * question that found no answer. It knows neither formats nor products, and does not read the import's journal.
 */
import { setMaxListeners } from 'node:events'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { Addresses } from '../../../protocol/registry/serving/addresses.js'
import { Resolver } from '../../../protocol/registry/serving/resolver.js'
import type { VerifyLine } from '../../../protocol/rest/shapes/import-verification.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Slots } from '../../../protocol/runtime/slots.js'
import { credentialOf } from '../../packages/repositories/repositories.endpoints.js'
import type { OriginCredential } from '../../packages/upstream/credentials.js'
import { urlOf, withSource } from '../connect.js'
import type { RepositoryDifference } from '../differences.js'
import { refuseOwnAddress } from '../own-address.js'
import type { ImportParts } from '../parts.js'
import { type ImportPlan, wantedIn } from '../plan.js'
import type { Source } from '../source.js'
import { SourceHttp } from '../source-http.js'
import { clientViewOf } from '../sources/client-views.js'
import { signIn } from './callers.js'
import { VerifyFindings } from './findings.js'
import { compareLivePackages } from './live-packages.js'
import type { VerifyOptions } from './options.js'
import { pairsOf } from './pair.js'
import { replayReads } from './replay.js'
import { compareRepositories } from './repositories.js'
import type { VerifyRun } from './run.js'
import { cairnSide, requestFor } from './sides.js'

export interface VerifyRequest {
  options: VerifyOptions
  principal: Principal
  /** The administrator's own header, with which Cairn's side is read. */
  authorization: string
  signal: AbortSignal
  /** Resolves when the reader is ready for more. */
  send(line: VerifyLine): Promise<void>
}

export interface VerifiedImport {
  plan: ImportPlan
  /** The users and rights that the newest round could not bring. Asking as other users would not find them. */
  losses: readonly RepositoryDifference[]
  credential: OriginCredential | undefined
  /** Keeps rounds and other verifications away from the source meanwhile. */
  turn: Slots
}

/** Progress also keeps proxies from closing a quiet connection. */
const PROGRESS_MS = 2000

/** Throws for options that do not fit the plan, before any line is sent. Every later failure becomes a gap. */
export async function verify(parts: ImportParts, imported: VerifiedImport, request: VerifyRequest): Promise<void> {
  const { plan, credential, turn } = imported
  const { options, principal, authorization, signal, send } = request
  const url = oldAddress(plan, options)
  setMaxListeners(0, signal)
  const findings = new VerifyFindings(plan, send, signal)
  const run: VerifyRun = {
    parts,
    plan,
    findings,
    signal,
    old: url && { url, view: await clientViewOf(plan, url) },
    administrator: { principal, cairn: cairnSide(parts, { authorization }, signal) },
    callers: [],
    sample: options.sample ?? Number.POSITIVE_INFINITY,
    trustsChecksums: options.checksums,
    asksToPublish: options.publish,
    resolve: resolving(parts, signal),
  }
  const { counts } = findings
  await send({ type: 'progress', counts })
  const timer = setInterval(() => void send({ type: 'progress', counts }), PROGRESS_MS)
  const limits = { requests: plan.limits.requests, bytesPerSecond: plan.limits.bytes_per_second ?? undefined }
  const beside =
    url && options.address !== undefined ? new SourceHttp({ url, limits, outside: parts.outside, signal }) : undefined
  let isComplete = false
  try {
    await turn.enter(signal)
    await withSource(parts, { ...plan, credential, signal }, (source, _, http = beside) =>
      compare(run, imported, options, source, http),
    ).finally(() => turn.leave())
    isComplete = true
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof RegistryError)) parts.log.error(errorFields(error), 'an import was not verified')
    const reason = error instanceof RegistryError ? error.message : "The primary's log has the reason"
    await findings.gap({ repository: '' }, `The comparison ended early. ${reason}`)
  } finally {
    clearInterval(timer)
    await beside?.close()
  }
  for (const note of findings.notes.values()) await send(note)
  await send({
    type: 'summary',
    counts,
    users: [...new Set(run.callers.map(({ name }) => name))],
    is_complete: isComplete,
  })
}

async function compare(
  run: VerifyRun,
  { plan, losses, credential }: VerifiedImport,
  { users: given, address, reads, repositories }: VerifyOptions,
  source: Source,
  http: SourceHttp | undefined,
): Promise<void> {
  const { old, findings } = run
  const users = given.map(({ name, auth }) => ({ name, credential: credentialOf(auth) }))
  // A log comes in many requests, and Cairn would count each refusal of the import's password against the account of that name.
  const own = address === undefined ? { credential: credential?.credential, comparesRights: !reads } : undefined
  if (old && http) run.callers = await signIn(run, old, http, { own, users, triesRefused: !reads })
  if (old && http && address !== undefined) await refuseOwnAddress(run.parts, http, old.url, plan.repositories)
  const pairs = await pairsOf(run)
  const named = pairs.filter(({ planned }) => repositories.includes(planned.from))
  const names = new Set([...repositories, ...named.flatMap(({ place }) => place.members ?? [])])
  const isChosen = (name: string) => names.size === 0 || names.has(name)
  const chosen = pairs.filter(({ planned }) => isChosen(planned.from))
  if (reads) return replayReads(run, chosen, reads)
  for (const { repository, path, reason } of losses) await findings.difference('login', { repository, path }, reason)
  for (const { from } of wantedIn(plan)) if (!isChosen(from)) findings.note('These repositories were not chosen', from)
  await compareRepositories(run, source, pairs, isChosen)
  if (address !== undefined) await compareLivePackages(run, chosen, users)
  if (old?.view.unlisted)
    findings.note(`The source does not list ${old.view.unlisted}, so only --log shows whether clients would miss any`)
  if (old) return
  const sentence =
    'The source is a folder, so indexes, tags and rights were not compared; name the running registry with --address'
  // A folder with accounts is that of a registry.
  if (source.people) await findings.gap({ repository: '' }, sentence)
  else findings.note(sentence)
}

function oldAddress(plan: ImportPlan, { address, repositories, users }: VerifyOptions): URL | undefined {
  const unknown = repositories.find((name) => !wantedIn(plan).some(({ from }) => from === name))
  if (unknown !== undefined)
    throw new RegistryError('missing', `The plan of ${plan.name} imports no repository ${unknown}`)
  const own = urlOf(plan.source.address)
  if (own && address !== undefined)
    throw new RegistryError('invalid', `--address is for imports from a folder; this one is verified at ${own.href}`)
  const url = own ?? urlOf(address ?? '')
  if (!url && (address !== undefined || users.length > 0))
    throw new RegistryError('invalid', 'The source is a folder: give the URL of the running registry with --address')
  return url
}

function resolving(parts: ImportParts, signal: AbortSignal): VerifyRun['resolve'] {
  const { metadata, formats, settings } = parts
  const addresses = new Addresses(metadata, formats, () => undefined, settings.publicUrls)
  const resolver = new Resolver(metadata, formats)
  return (url) => {
    const request = addresses.normalized(requestFor(parts, url, signal))
    try {
      const address = addresses.of(request)
      return address && !(address instanceof RegistryError) ? resolver.resolve(request, address) : undefined
    } catch (error) {
      if (error instanceof RegistryError) return undefined
      throw error
    }
  }
}
