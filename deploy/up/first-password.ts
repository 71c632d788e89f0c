/**
 * The administrator's first password, if `cairn up` generates it. It lies in a private file until it has been shown, because a start can
 * fail or be interrupted after the primary has created the account.
 */
import { randomBytes } from 'node:crypto'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { UpPlan } from './plan.js'
import { localToken } from './quickstart.js'

/** undefined: the account exists, and its password was shown or chosen before. */
export async function unshownPassword(plan: UpPlan): Promise<string | undefined> {
  const kept = await readFile(fileOf(plan), 'utf8').catch(() => '')
  if (kept !== '') return kept
  if ((await localToken(plan.primary)) !== undefined) return undefined
  const password = randomBytes(15).toString('base64url')
  await writeFile(fileOf(plan), password, { mode: 0o600, flush: true })
  return password
}

export function forgetPassword(plan: UpPlan): Promise<void> {
  return rm(fileOf(plan), { force: true })
}

function fileOf(plan: UpPlan): string {
  return join(plan.dir, 'unshown-password')
}
