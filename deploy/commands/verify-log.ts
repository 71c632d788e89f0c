/**
 * `cairn verify --log FILE`: checks that the log continues from the checkpoint in the file, and saves the newest checkpoint there. Repeated
 * checks, from different places too, detect a registry that shows different logs to different clients, or has removed entries.
 */
import { readFile, rename, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { type Checkpoint, parseVerifierKey } from '../../protocol/contract/log/checkpoint.js'
import { isConsistent } from '../../protocol/contract/log/consistency.js'
import { contradictionError, contradicts } from '../../protocol/contract/log/contradiction.js'
import { LogKeys } from '../../protocol/contract/log/keys.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listOf } from '../client.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { demandWitnesses, type WitnessFlags } from './proof.js'

export async function verifyLog(
  file: string,
  flags: ClientFlags & WitnessFlags & { logKey?: string },
  terminal: Terminal,
): Promise<void> {
  const path = resolve(terminal.folder, file)
  const client = await connect(flags, terminal)
  const told = await client.call('GET /log')
  const { fleet, publicKey } = parseVerifierKey(flags.logKey ?? told.key)
  // The saved checkpoint may be signed with a key that was replaced since.
  const keys = new LogKeys(fleet, publicKey, listOf(told.successions))
  const checked = (note: string) => keys.verify(note).checkpoint
  const kept = await readFile(path, 'utf8').catch(() => undefined)
  const before = kept === undefined ? undefined : checked(kept)
  const isCosigned = flags.witness !== undefined || flags.witnesses !== undefined
  let note = (isCosigned ? told.witnessed : undefined) ?? told.checkpoint
  demandWitnesses(note, flags)
  // Checked before the proof is requested, since there can be no proof for a shorter log.
  refuseContradiction(before, checked(note))
  if (before && before.number > 0 && before.number <= checked(note).number) {
    const query = { from: before.number, to: isCosigned ? checked(note).number : undefined }
    const answer = await client.call('GET /log/consistency', { query })
    if (!isCosigned) note = answer.checkpoint
    if (!isConsistent(before, checked(note), Buffer.from(answer.proof, 'base64')))
      throw contradictionError({ sentence: `The log of ${before.number} in ${file} is not how the present one begins` })
  }
  const now = checked(note)
  const newest = before && before.number > now.number ? before : now
  if (newest === now) await replace(path, note)
  const { number, epoch, time } = newest
  print(terminal, flags, { number, epoch, time, from: before?.number ?? null }, () =>
    before
      ? `The log of ${number} changes, signed ${time}, goes on from the one of ${before.number} in ${file}`
      : `The log has ${number} changes, signed ${time}; its checkpoint is kept in ${file}`,
  )
}

function refuseContradiction(before: Checkpoint | undefined, now: Checkpoint): void {
  const sentence = before && contradicts(before, now)
  if (sentence !== undefined) throw contradictionError({ sentence })
  if (before && before.epoch !== now.epoch)
    throw new RegistryError(
      'corrupt',
      `The log is of epoch ${now.epoch}, and the one that was kept of epoch ${before.epoch}`,
    )
}

async function replace(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text)
  await rename(`${path}.new`, path)
}
