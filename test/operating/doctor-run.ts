/** Runs `cairn doctor` in this process, and looks for findings. */
import assert from 'node:assert/strict'
import type { DoctorFinding } from '../../protocol/process/doctor/examine.js'
import { cairn, type Scene } from '../deploy/scripted.js'

export interface DoctorRun {
  code: number
  findings: DoctorFinding[]
}

export async function doctor(args: string[], scene: Scene): Promise<DoctorRun> {
  const { code, out, err } = await cairn(['doctor', '--json', ...args], scene)
  assert.notEqual(out, '', err)
  const { findings } = JSON.parse(out) as DoctorRun
  for (const { state, remedy, text } of findings) assert.equal(remedy === null, state === 'ok', text)
  return { code, findings }
}

/** `state` undefined: any. */
export function finds(
  { findings }: Pick<DoctorRun, 'findings'>,
  check: string,
  state: DoctorFinding['state'] | undefined,
  text: RegExp,
): void {
  const isFound = findings.some(
    (one) => one.check === check && one.state === (state ?? one.state) && text.test(one.text),
  )
  assert.ok(isFound, `no ${state} of ${check} like ${text} in ${JSON.stringify(findings, null, 2)}`)
}
