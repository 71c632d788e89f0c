/** `cairn audit`: exports the audit trail, and verifies its hash chain, which works without a registry too. */
import { createReadStream, createWriteStream } from 'node:fs'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { Command } from 'commander'
import type { ChainCheck, exportedShape } from '../../primary/people/accounts/audit-chain.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bodyBytes, type Client } from '../client.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { clientCommand, wholeNumber } from './options.js'

export function auditCommand(terminal: Terminal): Command {
  return new Command('audit')
    .description('export and verify the audit trail')
    .addCommand(
      clientCommand('export', 'export the audit trail as JSON lines, oldest first')
        .argument('[file]', 'file to write; default: standard output')
        .option('--after <id>', 'only rows after this one', wholeNumber(0, Number.MAX_SAFE_INTEGER), 0)
        .action(async (file: string | undefined, flags: ClientFlags & { after: number }) => {
          const lines = Readable.from(exported(await connect(flags, terminal), flags.after))
          if (file === undefined) for await (const chunk of lines) terminal.out.write(chunk)
          else await pipeline(lines, createWriteStream(resolve(terminal.folder, file), { mode: 0o600 }))
        }),
    )
    .addCommand(
      clientCommand('verify', 'check that no row was changed, removed or inserted')
        .argument('[file]', 'exported file; default: the audit trail of the registry')
        .option('--head <hash>', 'hash from an earlier check that must be in the trail')
        .action(async (file: string | undefined, flags: ClientFlags & { head?: string }) => {
          const { check, head } =
            file === undefined ? await online(flags, terminal) : await offline(file, flags, terminal)
          const { rows, unchained, from, hash } = check
          print(terminal, flags, { rows, unchained, from: from ?? null, hash, head: head ?? null }, () => {
            const begins = from === undefined ? '' : ` from row ${from} on`
            const older = unchained === 0 ? '' : `, after ${unchained} older rows without a hash`
            return `${rows} rows${begins} are unchanged${older}; the chain ends in ${hash}`
          })
        }),
    )
}

/** Verifies the registry's trail, which must contain the hash that the registry reports as the end of the chain. */
async function online(flags: ClientFlags & { head?: string }, terminal: Terminal) {
  const client = await connect(flags, terminal)
  const { hash: head } = await client.call('GET /admin/audit/head')
  const check = await checked(exported(client, 0), [head, ...(flags.head === undefined ? [] : [flags.head])])
  return { check, head }
}

async function offline(file: string, { head }: { head?: string }, { folder }: Terminal) {
  const stream = createReadStream(resolve(folder, file))
  return { check: await checked(stream, head === undefined ? [] : [head]), head }
}

async function checked(chunks: AsyncIterable<Uint8Array>, heads: readonly string[]): Promise<ChainCheck> {
  const chain = await import('../../primary/people/accounts/audit-chain.js')
  const check = new chain.ChainCheck()
  const missing = new Set(heads.map((head) => head.toLowerCase()))
  missing.delete(check.hash)
  let number = 0
  for await (const line of createInterface({ input: Readable.from(chunks), crlfDelay: Number.POSITIVE_INFINITY })) {
    number++
    check.push(rowOf(line, number, chain.exportedShape))
    missing.delete(check.hash)
  }
  const [lost] = missing
  if (lost !== undefined)
    throw new RegistryError('corrupt', `No row has the hash ${lost}: the trail was cut, or written anew`, {
      code: 'audit_broken',
    })
  return check
}

function rowOf(line: string, number: number, shape: typeof exportedShape) {
  try {
    return shape.parse(JSON.parse(line))
  } catch (cause) {
    throw new RegistryError('corrupt', `Line ${number} is no row of an audit trail`, { cause, code: 'audit_broken' })
  }
}

async function* exported(client: Client, after: number): AsyncIterable<Uint8Array> {
  yield* bodyBytes(await client.open('GET /admin/audit/export', { query: { after } }))
}
