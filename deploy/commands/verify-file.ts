/**
 * The work of `cairn verify`: compares the bytes of a file with the registry's record, and checks the proof from the signed log. The file
 * at a URL is downloaded for this and not kept. A local file with a saved proof needs no registry.
 */

import { resolve } from 'node:path'
import type { ProvedFile } from '../../protocol/contract/log/proof.js'
import { queryOf, recordedPath } from '../../protocol/format/site-question.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import { usageError } from '../exit-code.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { getStream } from '../transfer/get.js'
import { digestOf, openFile } from '../transfer/put.js'
import { type FileTarget, parseTarget } from '../transfer/target.js'
import { connectTo, keyOf } from './files.js'
import { type ProofFlags, prove, provedText, proveSaved, readProof } from './proof.js'
import { isOfLock, type LockFlags, verifyLock } from './verify-lock.js'
import { verifyLog } from './verify-log.js'

interface Verdict {
  digest: string
  /** Files that have these bytes, according to the registry. */
  places: string[]
  proved: ProvedFile | undefined
}

export type VerifyFlags = ClientFlags & ProofFlags & LockFlags & { log?: string }

/** `against`: the repository path to compare a local file with. With a lock file, everything that it names is verified. */
export async function verify(
  what: string | undefined,
  against: string | undefined,
  flags: VerifyFlags,
  terminal: Terminal,
): Promise<void> {
  if (flags.log !== undefined) await verifyLog(flags.log, flags, terminal)
  if (what === undefined) {
    if (flags.log !== undefined) return
    throw usageError('Say what to verify: a URL, a file, or --log')
  }
  const saved = flags.proof === undefined ? undefined : await readProof(flags.proof, terminal)
  if (flags.repository !== undefined || isOfLock(saved)) return verifyLock(what, saved, flags, terminal)
  const { digest, places, proved } = await verdictOn(what, against, saved, flags, terminal)
  const value = {
    verified: true,
    digest,
    recorded_as: places,
    proved: proved ? { at: proved.at, by: proved.by, checkpoint: checkpointJson(proved) } : null,
  }
  print(terminal, flags, value, () =>
    [
      `${what}: sha256 ${digest}, as recorded for ${places.join(', ')}`,
      proved ? provedText(proved) : 'The registry gave no proof of it from its log',
    ].join('\n'),
  )
}

function verdictOn(
  what: string,
  against: string | undefined,
  saved: unknown,
  flags: VerifyFlags,
  terminal: Terminal,
): Promise<Verdict> {
  if (/^https?:\/\//i.test(what)) return verifyUrl(what, flags, terminal)
  const path = resolve(terminal.folder, what)
  return flags.proof === undefined ? verifyFile(path, against, flags, terminal) : verifySaved(path, saved, flags)
}

async function verifyUrl(what: string, flags: VerifyFlags, terminal: Terminal): Promise<Verdict> {
  const named = parseTarget(what)
  const client = await connectTo(named, flags, terminal)
  const target = await withQuery(client, named, new URL(what))
  const recorded = await recordedDigest(client, target)
  const { digest } = await getStream(client, target.urlPath, () => Promise.resolve())
  if (digest !== recorded) throw mismatch(what, digest, recorded)
  return at(client, { key: target.key ?? '', path: target.path, digest }, flags, terminal)
}

/** The mirror of a download site records its answer to a query under a path of its own. Other files do not depend on a query. */
async function withQuery(client: Client, target: FileTarget, { search }: URL): Promise<FileTarget> {
  const answer = { ...target, path: recordedPath({ path: target.path, query: queryOf(search.slice(1)) }) }
  const isRecorded = answer.path !== target.path && (await recordedDigest(client, answer).catch(() => undefined))
  return isRecorded ? answer : target
}

async function verifyFile(
  path: string,
  against: string | undefined,
  flags: VerifyFlags,
  terminal: Terminal,
): Promise<Verdict> {
  const digest = await fileDigest(path)
  if (against !== undefined) {
    const target = parseTarget(against)
    const client = await connectTo(target, flags, terminal)
    const recorded = await recordedDigest(client, target)
    if (digest !== recorded) throw mismatch(path, digest, recorded)
    return at(client, { key: target.key ?? '', path: target.path, digest }, flags, terminal)
  }
  const client = await connect(flags, terminal)
  const { items: found } = await client.call('GET /search/artifacts', { query: { checksum: digest } })
  const [first] = found
  if (!first)
    throw new RegistryError(
      'missing',
      `${client.url} has no record of these bytes (sha256 ${digest}); what a lock file names is verified with --repository`,
    )
  const verdict = await at(client, { key: first.repository, path: first.path, digest }, flags, terminal)
  return { ...verdict, places: found.map((one) => `${one.repository}/${one.path}`) }
}

async function verifySaved(path: string, saved: unknown, flags: VerifyFlags): Promise<Verdict> {
  const digest = await fileDigest(path)
  const proved = proveSaved(digest, saved, flags)
  return { digest, places: [`${proved.repository}/${proved.path}`], proved }
}

async function at(
  client: Client,
  place: { key: string; path: string; digest: string },
  flags: VerifyFlags,
  terminal: Terminal,
): Promise<Verdict> {
  const proved = await prove(client, place, flags, terminal)
  return { digest: place.digest, places: [`${place.key}/${place.path}`], proved }
}

function checkpointJson({ checkpoint }: ProvedFile): { number: number; epoch: number; time: string } {
  const { number, epoch, time } = checkpoint
  return { number, epoch, time }
}

async function fileDigest(path: string): Promise<string> {
  const file = await openFile(path)
  return await digestOf(file).finally(() => file.close())
}

async function recordedDigest(client: Client, target: FileTarget): Promise<string> {
  const file = { key: keyOf(target), path: target.path }
  return (await client.call('GET /repositories/{key}/artifacts/{path*}', file)).digest
}

function mismatch(what: string, digest: string, recorded: string): RegistryError {
  return new RegistryError('corrupt', `${what} has sha256 ${digest}, and ${recorded} is recorded`)
}
