/** One run of `cairn doctor`. */
import { resolve } from 'node:path'
import { type DoctorFinding, examine, failure } from '../../protocol/doctor/examine.js'
import { RegistryError } from '../../protocol/errors.js'
import type { PartName } from '../claim.js'
import { printable } from '../client.js'
import { typedSettings } from '../commands/options.js'
import { EXIT } from '../exit-code.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { writeBundle } from './bundle.js'
import { type LocalPart, localPart } from './examined-part.js'
import { examineLocal } from './local.js'
import { type Examination, examineRunning } from './running.js'

export interface DoctorFlags extends ClientFlags {
  for?: PartName
  bundle?: string
  strict?: boolean
}

/** Returns the exit code. */
export async function runDoctor(flags: DoctorFlags, terminal: Terminal): Promise<number> {
  const { local, examination } = await examined(flags, terminal)
  const { findings, code } = examination
  print(terminal, flags, { findings }, () => listOf(findings))
  if (flags.bundle !== undefined) {
    await writeBundle(resolve(terminal.folder, flags.bundle), examination, local, terminal)
    terminal.err.write(
      `${flags.bundle} has no secrets, but names of hosts and repositories. Read it before you send it.\n`,
    )
  }
  const isBad = findings.some(({ state }) => state === 'failure' || (flags.strict && state === 'warning'))
  return code ?? (isBad ? EXIT.failed : EXIT.ok)
}

async function examined(
  flags: DoctorFlags,
  terminal: Terminal,
): Promise<{ local: LocalPart | undefined; examination: Examination }> {
  try {
    const local = await localPart(flags.for, typedSettings({ ...flags }), terminal)
    const examining = local ? examineLocal(local, terminal) : examineRunning(await connect(flags, terminal))
    return { local, examination: await examining }
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
    const findings = await examine({ settings: () => [failure(error.message, 'Correct the setting, and check again')] })
    return { local: undefined, examination: { findings } }
  }
}

function listOf(findings: readonly DoctorFinding[]): string {
  const width = Math.max(...findings.map(({ check }) => check.length))
  const line = (state: string, check: string, text: string) =>
    printable(`${state.padEnd(7)}  ${check.padEnd(width)}  ${text}`)
  return findings
    .flatMap(({ state, check, text, remedy }) => [
      line(state === 'failure' ? 'FAILURE' : state, check, text),
      ...(remedy === null ? [] : [line('', '', `-> ${remedy}`)]),
    ])
    .join('\n')
}
