/**
 * Proofs for `cairn verify`: the signed log proves that the primary has published these bytes. A saved proof can be
 * checked without a network:
 *
 *     { "path": "a/b.bin", "checkpoint": …, "file": {…}, "repository": {…} }
 */

import { readFile, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { z } from 'zod'
import { parseVerifierKey, verifierKey } from '../../protocol/contract/log/checkpoint.js'
import { parseWitnessKey, requireWitnesses } from '../../protocol/contract/log/cosignature.js'
import { LogKeys } from '../../protocol/contract/log/keys.js'
import { type ProvedFile, proofShape, verifyProof } from '../../protocol/contract/log/proof.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'
import { type Client, listOf } from '../client.js'
import { usageError } from '../exit-code.js'
import type { Terminal } from '../terminal.js'

export interface WitnessFlags {
  /** Public keys of witnesses. */
  witness?: string[]
  /** Number of witnesses that must have signed. Default: all named ones. */
  witnesses?: number
}

export interface ProofFlags extends WitnessFlags {
  logKey?: string
  saveProof?: string
  proof?: string
}

const savedShape = proofShape.extend({ path: z.string().max(4096) })

/** undefined: the registry has no proof, and no flag demands one. Throws `corrupt` for a proof about other bytes. */
export async function prove(
  client: Client,
  { key, path, digest }: { key: string; path: string; digest: string },
  flags: ProofFlags,
  terminal: Terminal,
): Promise<ProvedFile | undefined> {
  const { logKey, saveProof, witness, witnesses } = flags
  const insists = [logKey, saveProof, witness, witnesses].some((flag) => flag !== undefined)
  const answer = await client.call('GET /repositories/{key}/proof/{path*}', { key, path }).catch((error: unknown) => {
    const none = error instanceof RegistryError && ['missing', 'unavailable'].includes(error.kind)
    if (insists || !none) throw error
    return undefined
  })
  if (answer === undefined) return undefined
  const saved = parse({ ...answer, path } satisfies z.input<typeof savedShape>)
  const trusted = await trustedLogKey(client, logKey)
  const proved = check(saved, trusted, digest, flags)
  if (saveProof !== undefined) await writeFile(resolve(terminal.folder, saveProof), `${JSON.stringify(saved)}\n`)
  return proved
}

/** The pinned key, or else the key that the registry reports. Throws `corrupt` if the pinned key was replaced and has stopped signing. */
export async function trustedLogKey(client: Client, pinned: string | undefined): Promise<string> {
  const { key, successions } = await client.call('GET /log')
  if (pinned === undefined) return key
  const { fleet, publicKey } = parseVerifierKey(pinned)
  const keys = new LogKeys(fleet, publicKey, listOf(successions))
  if (keys.at(new Date()).some((good) => Buffer.compare(good, publicKey) === 0)) return pinned
  throw new RegistryError(
    'corrupt',
    `This key of the log was replaced, and signs no more; the one that it leads to is ${verifierKey(fleet, keys.newest)}`,
    { code: 'log_key_replaced' },
  )
}

/** Checks a proof from a file, without a registry. */
export function proveSaved(digest: string, saved: unknown, flags: ProofFlags): ProvedFile {
  return check(parse(saved), demandLogKey(flags), digest, flags)
}

/** The key that `--log-key` names. It is needed without a registry, and its absence throws `invalid`. */
export function demandLogKey({ logKey }: ProofFlags): string {
  if (logKey === undefined)
    throw usageError('Say whose log to believe: --log-key, as GET /api/v1/log of your registry tells it')
  return logKey
}

/** Throws `corrupt` if too few witnesses have cosigned the checkpoint. */
export function demandWitnesses(note: string, { witness = [], witnesses = witness.length }: WitnessFlags): void {
  if (witnesses > witness.length)
    throw usageError('Name the witnesses that count with --witness, as GET /api/v1/log tells them')
  requireWitnesses(note, witness.map(parseWitnessKey), witnesses)
}

/** Reads the file of `--proof`. undefined: the file is not JSON. */
export async function readProof(proof: string, terminal: Terminal): Promise<unknown> {
  const bytes = await readFile(resolve(terminal.folder, proof)).catch((cause: unknown) => {
    throw new RegistryError('missing', `${proof} cannot be read`, { cause })
  })
  return jsonIn(decodeSavedText(bytes, proof))
}

export function provedText({ repository, path, at, by, checkpoint }: ProvedFile): string {
  return `Published as ${repository}/${path} at ${at} by ${by}, in a log of ${checkpoint.number} changes, signed ${checkpoint.time}`
}

function check(saved: z.infer<typeof savedShape>, logKey: string, digest: string, flags: WitnessFlags): ProvedFile {
  const { fleet, publicKey } = parseVerifierKey(logKey)
  const proved = verifyProof(saved, saved.path, fleet, publicKey)
  demandWitnesses(saved.checkpoint, flags)
  if (proved.digest === digest) return proved
  throw new RegistryError('corrupt', `The proof is about other bytes (sha256 ${proved.digest})`, {
    code: 'proof_invalid',
  })
}

function parse(value: unknown): z.infer<typeof savedShape> {
  const parsed = savedShape.safeParse(value)
  if (parsed.success) return parsed.data
  throw new RegistryError('invalid', 'This is not a proof', { code: 'proof_invalid' })
}
