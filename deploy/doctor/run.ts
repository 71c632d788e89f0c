/** One run of `cairn doctor`. */

import { type DoctorFinding, examine, failure } from '../../protocol/process/doctor/examine.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PartName } from '../claim.js'
import { printable } from '../client.js'
import { typedSettings } from '../commands/options.js'
import { EXIT } from '../exit-code.js'
import { IS_SMALL_CLIENT, needFullProgram } from '../small-client/edition.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { makeBundle, writeBundle } from './bundle.js'
import { isUndirected, type LocalPart, localPart } from './examined-part.js'
import { examineInstallation, PACKAGED, type SystemLayout } from './installation.js'
import { examineLocal } from './local.js'
import { type DoctorOutcome, type Examination, examineRunning } from './running.js'

export interface DoctorFlags extends ClientFlags {
  for?: PartName
  bundle?: string
  strict?: boolean
  /** The file with the settings of the service in whose place this process runs (installation.ts). */
  service?: string
}

/** Returns the exit code. */
export async function runDoctor(flags: DoctorFlags, terminal: Terminal, system = PACKAGED): Promise<number> {
  const { findings, code, bundle = { findings } } = await examined(flags, terminal, system)
  if (flags.bundle !== '-') print(terminal, flags, { findings }, () => listOf(findings))
  if (flags.bundle !== undefined) {
    await writeBundle(flags.bundle, bundle, terminal)
    terminal.err.write('The bundle has no secrets, but names of hosts and repositories. Read it before you send it.\n')
  }
  const isBad = findings.some(({ state }) => state === 'failure' || (flags.strict && state === 'warning'))
  return code ?? (isBad ? EXIT.failed : EXIT.ok)
}

async function examined(flags: DoctorFlags, terminal: Terminal, system: SystemLayout): Promise<DoctorOutcome> {
  const { for: part, service } = flags
  const typed = typedSettings({ ...flags })
  const wantsBundle = flags.bundle !== undefined
  const outcome = async (examination: Examination, local?: LocalPart): Promise<DoctorOutcome> =>
    wantsBundle ? { ...examination, bundle: await makeBundle(examination, local, terminal) } : examination
  if (IS_SMALL_CLIENT && (part !== undefined || Object.keys(typed).some((key) => key !== 'url')))
    needFullProgram('Examining a primary or node on this machine')
  try {
    if (IS_SMALL_CLIENT) return await outcome(await examineRunning(await connect(flags, terminal)))
    if (service === undefined && (await isUndirected(part, typed, terminal))) {
      const installed = await examineInstallation(system, { part, typed, wantsBundle }, terminal)
      if (installed) return installed
    }
    const local = await localPart(part, typed, terminal)
    if (local) return await outcome(await examineLocal(local, terminal, service !== undefined), local)
    return await outcome(await examineRunning(await connect(flags, terminal)))
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
    const remedy = `Correct the setting${service === undefined ? '' : ` in ${service}`}, and check again`
    return await outcome({ findings: await examine({ settings: () => [failure(error.message, remedy)] }) })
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
