/** Runs `cairn import verify`: one request for the repositories, and then one for each batch of reads from the access logs. */
import { access, constants } from 'node:fs/promises'
import { resolve } from 'node:path'
import { REPLAY, type VerifyLine, verifyLine } from '../../protocol/rest/shapes/import-verification.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { splitAt } from '../../protocol/runtime/split.js'
import { bodyBytes } from '../client.js'
import { usageError } from '../exit-code.js'
import type { RequestBodyOf } from '../routes.js'
import { type ClientFlags, connect, type Terminal } from '../terminal.js'
import { AccessLogs } from './access-log.js'
import { type VerifyOutcome, VerifyOutput } from './verify-output.js'
import { usersOf } from './verify-users.js'

export interface VerifyFlags extends ClientFlags {
  user?: string[]
  users?: string
  log?: string[]
  address?: string
  repository?: string[]
  sample?: number
  checksums?: boolean
  publish?: boolean
}

const LINE_BYTES = 1024 * 1024
/** Leaves room in a request of 1 MiB for escapes and for the users. */
const BATCH_CHARACTERS = 256 * 1024

export async function verifyImport(name: string, flags: VerifyFlags, terminal: Terminal): Promise<VerifyOutcome> {
  const { log: files = [], address, repository: repositories, sample, checksums, publish } = flags
  for (const file of files)
    await access(resolve(terminal.folder, file), constants.R_OK).catch((cause: unknown) => {
      throw usageError(`${file} cannot be read`, cause)
    })
  const client = await connect(flags, terminal)
  const given = await usersOf(flags.user ?? [], flags.users, terminal)
  const output = new VerifyOutput(terminal, flags)
  const ask = async (
    more: Pick<RequestBodyOf<'POST /imports/{name}/verify'>, 'users' | 'reads'>,
  ): Promise<Extract<VerifyLine, { type: 'summary' }>> => {
    const body = { address, repositories, sample, checksums, publish, ...more }
    const headers = { 'accept-encoding': 'identity' }
    const reply = await client.open('POST /imports/{name}/verify', { name, headers, body })
    let last: VerifyLine | undefined
    for await (const text of splitAt(bodyBytes(reply), '\n', LINE_BYTES)) {
      const line = verifyLine.safeParse(jsonIn(text)).data
      if (!line) throw new RegistryError('upstream', 'The primary sent a line that this command does not understand')
      await output.add(line)
      if (line.type === 'summary') last = line
    }
    if (last?.type === 'summary') return last
    throw new RegistryError('unavailable', 'The primary broke off before the comparison was complete')
  }
  const first = await ask({ users: given })
  if (files.length === 0) return output.end(first.users)
  // Refused credentials are not sent again, so that no account gets locked.
  const users = given.filter((user) => first.users.includes(user.name))
  const logs = new AccessLogs()
  let isComplete = first.is_complete
  for await (const reads of batchesOf(logs, files, terminal, output))
    if (isComplete) isComplete = (await ask({ users, reads })).is_complete
  if (output.counts.logged_reads === 0) await output.gap('No read of the log was replayed')
  return output.end(first.users, logs.counts)
}

async function* batchesOf(
  logs: AccessLogs,
  files: readonly string[],
  { folder }: Terminal,
  output: VerifyOutput,
): AsyncGenerator<string[], void, undefined> {
  const batch: string[] = []
  let characters = 0
  for (const file of files) {
    const before = { ...logs.counts }
    try {
      for await (const read of logs.reads(resolve(folder, file), file)) {
        characters += read.length
        if (batch.push(read) < REPLAY.reads && characters < BATCH_CHARACTERS) continue
        characters = 0
        yield batch.splice(0)
      }
    } catch (error) {
      await output.gap(`${file} could not be read to its end: ${error instanceof Error ? error.message : error}`)
    }
    const [lines, unread] = [logs.counts.lines - before.lines, logs.counts.not_understood - before.not_understood]
    if (unread > lines / 2) await output.gap(`Most lines of ${file} were not understood: ${unread} of ${lines}`)
  }
  if (batch.length > 0) yield batch
}
