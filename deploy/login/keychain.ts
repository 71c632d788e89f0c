/**
 * Keeps logins in the system's keychain, through the system's own programs, since the command has no native code. A secret travels through
 * a pipe, never on a command line, which other users can see.
 */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Home } from '../platform/home.js'
import { findProgram, invocation, windowsProgram } from '../platform/programs.js'

interface KeychainCall {
  args: string[]
  input?: string
}

/** Ids and secrets have only characters that need no quoting. */
interface KeychainProgram {
  path(home: Home): string | undefined
  write(id: string, secret: string): KeychainCall
  read(id: string): KeychainCall
  remove(id: string): KeychainCall
}

const SERVICE = 'cairn'
const PLAIN = /^[\w-]+$/
/** A locked keychain asks the user for its password. */
const WAIT_MS = 60_000

/** The Secret Service of GNOME, KDE and others. */
const SECRET_SERVICE: KeychainProgram = {
  path: (home) => findProgram('secret-tool', home),
  write: (id, input) => ({ args: ['store', '--label', 'Cairn log-in', 'service', SERVICE, 'account', id], input }),
  read: (id) => ({ args: ['lookup', 'service', SERVICE, 'account', id] }),
  remove: (id) => ({ args: ['clear', 'service', SERVICE, 'account', id] }),
}

const MACOS: KeychainProgram = {
  path: (home) => findProgram('security', home),
  write: (id, secret) => ({ args: ['-i'], input: `add-generic-password -U -s ${SERVICE} -a ${id} -w ${secret}\n` }),
  read: (id) => ({ args: ['find-generic-password', '-s', SERVICE, '-a', id, '-w'] }),
  remove: (id) => ({ args: ['delete-generic-password', '-s', SERVICE, '-a', id] }),
}

/** The Credential Manager. Only Windows PowerShell, which every Windows has, can load its class. */
const WINDOWS: KeychainProgram = {
  path: (home) => windowsProgram('WindowsPowerShell/v1.0/powershell.exe', home),
  write: (id, input) => ({
    args: vault(
      `$v.Add([Windows.Security.Credentials.PasswordCredential]::new('${SERVICE}', '${id}', [Console]::In.ReadLine()))`,
    ),
    input,
  }),
  read: (id) => ({ args: vault(`$c = $v.Retrieve('${SERVICE}', '${id}'); $c.RetrievePassword(); $c.Password`) }),
  remove: (id) => ({ args: vault(`$v.Remove($v.Retrieve('${SERVICE}', '${id}'))`) }),
}

/** Tries it with a value that is no secret, because a session through SSH may have the program but no keychain that opens. */
export async function hasKeychain(home: Home): Promise<boolean> {
  const id = `trial-${randomUUID()}`
  const works = await writeSecret(id, id, home)
  if (works) await removeSecret(id, home)
  return works
}

/** Returns whether the secret can be read back. */
export async function writeSecret(id: string, secret: string, home: Home): Promise<boolean> {
  if (!PLAIN.test(secret) || (await run((one) => one.write(id, secret), id, home)) === undefined) return false
  return (await run((one) => one.read(id), id, home)) === secret
}

export async function readSecret(id: string, home: Home): Promise<string> {
  const secret = await run((one) => one.read(id), id, home)
  if (secret && PLAIN.test(secret)) return secret
  const sentence = "Your log-in cannot be read from the system's keychain; unlock that, or run `cairn login` again"
  throw new RegistryError('unauthenticated', sentence, { code: 'keychain' })
}

/** An entry that stays holds only a token that has been revoked. */
export async function removeSecret(id: string, home: Home): Promise<void> {
  await run((one) => one.remove(id), id, home)
}

/** Returns the output, or undefined if the program is missing or fails. */
function run(call: (program: KeychainProgram) => KeychainCall, id: string, home: Home): Promise<string | undefined> {
  const program = home.platform === 'win32' ? WINDOWS : home.platform === 'darwin' ? MACOS : SECRET_SERVICE
  const path = program.path(home)
  if (path === undefined || !PLAIN.test(id)) return Promise.resolve(undefined)
  const { args: given, input = '' } = call(program)
  const { file, args, options } = invocation(path, given, home)
  return new Promise((resolve) => {
    execFile(file, args, { ...options, timeout: WAIT_MS, windowsHide: true }, (error, output) =>
      resolve(error ? undefined : output.trim()),
    )
      // A program that fails at once does not read its input.
      .stdin?.on('error', () => undefined)
      .end(input)
  })
}

function vault(statements: string): string[] {
  const open =
    '$v = [Windows.Security.Credentials.PasswordVault, Windows.Security.Credentials, ContentType = WindowsRuntime]::new()'
  return ['-NoProfile', '-NonInteractive', '-Command', `$ErrorActionPreference = 'Stop'; ${open}; ${statements}`]
}
