/**
 * `cairn verify` for lock files: checks that everything in the file was published with the hashes that it names, and that the signed log
 * proves it. All proofs lead to one checkpoint. They can be saved to a file, which verifies the lock file without a network:
 *
 *     { "format": "npm", "platform": null, "checkpoint": …, "entries": […], "items": […] }
 */
import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { z } from 'zod'
import { parseVerifierKey } from '../../protocol/contract/log/checkpoint.js'
import {
  type LockContent,
  type LockedVersion,
  type UncheckedEntry,
  versionKey,
} from '../../protocol/format/lock-file.js'
import { sentenceOf } from '../../protocol/registry/lock-files/verdict.js'
import { lockProofsShape } from '../../protocol/rest/api/lock-proofs.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import { loadClientFormats } from '../format-modules/setting.js'
import { downloadedSum } from '../lock/downloaded-sum.js'
import { pagesOf } from '../lock/holder.js'
import { readLockFile } from '../lock/lock-file.js'
import {
  type JudgingOptions,
  judgePublished,
  type LockException,
  type LockProofs,
  type PublishedLock,
} from '../lock/published.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { demandLogKey, demandWitnesses, type ProofFlags, trustedLogKey } from './proof.js'

export interface LockFlags {
  repository?: string
  platform?: string
  any?: boolean
  as?: string
}
type Flags = ClientFlags & ProofFlags & LockFlags

const savedShape = lockProofsShape.extend({ format: z.string().max(64), platform: z.string().max(64).nullable() })
type Saved = z.infer<typeof savedShape>

export function isOfLock(saved: unknown): boolean {
  return savedShape.safeParse(saved).success
}

/** `saved`: contents of the file that `--proof` names, if it is given. */
export async function verifyLock(file: string, saved: unknown, flags: Flags, terminal: Terminal): Promise<void> {
  await loadClientFormats(terminal)
  const { locked, elsewhere, unchecked, proofs, key, computeSum } =
    saved === undefined
      ? await lockFromRegistry(file, flags, terminal)
      : await lockFromProof(file, parseSaved(saved), flags, terminal)
  const { format, platform } = proofs
  const trusted = parseVerifierKey(key)
  demandWitnesses(proofs.checkpoint, flags)
  const reading = { format, any: flags.any === true, isPartial: platform !== null, computeSum }
  const published = withUnchecked(await judgePublished(locked, proofs, trusted, reading), unchecked)
  if (flags.saveProof !== undefined && saved === undefined)
    await writeFile(resolve(terminal.folder, flags.saveProof), `${JSON.stringify(proofs)}\n`)
  const { versions, proved, exceptions, checkpoint } = published
  const { number, epoch, time } = checkpoint
  print(terminal, flags, { versions, proved, exceptions, elsewhere, checkpoint: { number, epoch, time } }, () =>
    [...exceptions.map(inWords), ...elsewhere.map((one) => `From no registry: ${one}`), summary(published)].join('\n'),
  )
  throwUnpublished(exceptions, flags.logKey !== undefined || flags.saveProof !== undefined)
}

function parseSaved(saved: unknown): Saved {
  const parsed = savedShape.safeParse(saved)
  if (parsed.success) return parsed.data
  throw new RegistryError('invalid', 'This is not a proof of a lock file', { code: 'proof_invalid' })
}

interface LockToVerify extends Required<LockContent>, Pick<JudgingOptions, 'computeSum'> {
  proofs: Saved
  /** Public key of the log. */
  key: string
}

async function lockFromRegistry(file: string, flags: Flags, terminal: Terminal): Promise<LockToVerify> {
  const client = await connect(flags, terminal)
  const { repository = '' } = flags
  const { format } = await client.call('GET /repositories/{key}', { key: repository })
  const platform = flags.platform ?? null
  const content = await readLockFile(resolve(terminal.folder, file), {
    format,
    name: flags.as,
    platform: flags.platform,
  })
  const key = await trustedLogKey(client, flags.logKey)
  const proofs = await fetchProofs(client, repository, content.locked, {
    ...(platform === null ? {} : { platform }),
    ...(flags.witness === undefined ? {} : { cosigned: true }),
  })
  const found = { ...content, key, proofs: { format, platform, ...proofs } }
  // A saved proof must suffice without any download.
  if (flags.saveProof !== undefined) return found
  return { ...found, computeSum: (proved) => downloadedSum({ client, repository, format }, proved) }
}

async function lockFromProof(file: string, proofs: Saved, flags: Flags, terminal: Terminal): Promise<LockToVerify> {
  const key = demandLogKey(flags)
  const { format, platform } = proofs
  const options = { format, name: flags.as, platform: platform ?? undefined }
  return { ...(await readLockFile(resolve(terminal.folder, file), options)), key, proofs }
}

/** Fetches the proofs page by page. All lead to the checkpoint of the first page. */
async function fetchProofs(
  client: Client,
  key: string,
  locked: readonly LockedVersion[],
  asked: { platform?: string; cosigned?: boolean },
): Promise<LockProofs> {
  const all: LockProofs = { checkpoint: '', entries: [], items: [] }
  const entries = new Map<number, LockProofs['entries'][number]>()
  for (let left = [...locked]; left.length > 0 || all.checkpoint === '';) {
    const [items = []] = pagesOf(left)
    const length = all.checkpoint === '' ? {} : { length: Number(all.checkpoint.split('\n')[1]) }
    const reply = await client.call('POST /repositories/{key}/prove', { key, body: { items, ...asked, ...length } })
    const page = lockProofsShape.safeDecode(reply).data
    if (!page || (items.length > 0 && page.items.length === 0))
      throw new RegistryError('upstream', `${client.url} did not answer as a Cairn registry does`)
    all.checkpoint ||= page.checkpoint
    all.items.push(...page.items)
    for (const entry of page.entries) entries.set(entry.number, entry)
    const told = new Set(page.items.map(versionKey))
    left = left.filter((one) => !told.has(versionKey(one)))
  }
  return { ...all, entries: [...entries.values()] }
}

function withUnchecked(published: PublishedLock, unchecked: readonly UncheckedEntry[]): PublishedLock {
  const missing = unchecked.map((entry): LockException => ({ ...entry, file: null, kind: 'missing' }))
  const exceptions = [...missing, ...published.exceptions]
  return { ...published, versions: published.versions + unchecked.length, exceptions }
}

function summary({ versions, proved, exceptions, checkpoint: { number, time } }: PublishedLock): string {
  const isAll = proved === versions ? 'All' : `${proved} of`
  const unproved = new Set(exceptions.filter(({ kind }) => kind === 'unproved').map(versionKey)).size
  const others = unproved === 0 ? '' : `; ${unproved} are recorded so, without a proof`
  return `${isAll} ${versions} versions were published as the lock file says: proved by a log of ${number} changes, signed ${time}${others}`
}

function inWords(one: LockException): string {
  return sentenceOf({ ...one, differs: one.kind === 'differs' })
}

/** Throws if versions differ or are missing. Missing proofs are an error only if a flag demands them. */
function throwUnpublished(exceptions: readonly LockException[], insists: boolean): void {
  const has = (wanted: LockException['kind']) => exceptions.some(({ kind }) => kind === wanted)
  if (has('differs')) throw new RegistryError('corrupt', 'Other bytes were published than the lock file says')
  if (has('missing')) throw new RegistryError('missing', 'Not all of what the lock file names was published')
  if (insists && has('unproved')) throw new RegistryError('unavailable', 'Not all of it is proved by the log')
}
