/** What the real clients of these tests share: a folder, an OpenPGP key, and machines without settings or caches. */
import { join } from 'node:path'
import { type Client, newHome, program, succeeds } from '../../clients/client.js'
import { writeFiles } from '../command.js'

export const GPG = program('gpg')
export const SIGNER = 'releases@keys.example'

export interface ClientMachine {
  home: string
  /** `line`: the arguments, separated by spaces. `more`: further ones, which may contain spaces. */
  run(client: Client, line: string, ...more: string[]): Promise<string>
}

export interface Workshop {
  /** The folder with `secret.gpg`, `public.gpg` and `public.asc`. */
  keys: string
  machine(files?: Record<string, string>, variables?: Record<string, string>): Promise<ClientMachine>
  close(): Promise<unknown>
}

export async function openWorkshop(dir: string): Promise<Workshop> {
  const keys = await newHome(dir)
  const machine: Workshop['machine'] = async (files = {}, own = {}) => {
    const home = await newHome(dir)
    await writeFiles(home, files)
    const options = { cwd: home, home, variables: { GNUPGHOME: keys, ...own } }
    return { home, run: (client, line, ...more) => succeeds(client, [...line.split(' '), ...more], options) }
  }
  const { run } = await machine()
  await run(GPG, '--batch --passphrase', '', '--quick-generate-key', SIGNER, 'rsa2048', 'sign')
  await run(GPG, `--batch -o ${join(keys, 'secret.gpg')} --export-secret-keys`)
  await run(GPG, `-o ${join(keys, 'public.gpg')} --export`)
  await run(GPG, `-o ${join(keys, 'public.asc')} --armor --export`)
  return { keys, machine, close: () => run(program('gpgconf'), '--kill all') }
}
