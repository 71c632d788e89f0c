/** Gathers the credentials with which `cairn import verify` asks: from a file, a prompt or standard input. Errors never repeat a secret. */
import { readTextFile } from '../commands/input-file.js'
import { usageError } from '../exit-code.js'
import { ask, readLine, type Terminal } from '../terminal.js'

export interface VerifyUser {
  name: string
  auth: { username: string; password: string } | { token: string }
}

export async function usersOf(
  names: readonly string[],
  file: string | undefined,
  terminal: Terminal,
): Promise<VerifyUser[]> {
  if (names.some((name) => name.includes(':'))) throw usageError('--user takes only a name; the password is asked for')
  const users = file === undefined ? [] : usersIn(await readTextFile(file, terminal), file)
  const piped = terminal.interactive || names.length === 0 ? [] : (await readLine(terminal)).split(/\r?\n/)
  for (const name of names) {
    const password = terminal.interactive ? await ask(`Password of ${name}: `, terminal, true) : piped.shift()
    if (!password) throw usageError(`The password of ${name} is missing; standard input needs a line for each --user`)
    users.push({ name, auth: { username: name, password } })
  }
  const taken = new Set(['anonymous'])
  for (const { name } of users) {
    if (taken.has(name)) throw usageError(`The user ${name} is named twice`)
    taken.add(name)
  }
  return users
}

function usersIn(text: string, file: string): VerifyUser[] {
  const users = text.split('\n').flatMap((line, index): VerifyUser[] => {
    if (/^\s*(?:#|$)/.test(line)) return []
    const [, username, isToken, secret] = /^\s*([^\s:"{[]+)( token)?:(.+)$/.exec(line) ?? []
    if (username === undefined || secret === undefined)
      throw usageError(`Line ${index + 1} of ${file} is neither NAME:PASSWORD nor NAME token:TOKEN`)
    if (isToken) return [{ name: `${username} token`, auth: { token: secret.trim() } }]
    return [{ name: username, auth: { username, password: secret } }]
  })
  if (users.length === 0) throw usageError(`${file} names no user`)
  return users
}
