/** `cairn login` and `cairn logout` change no client's files, so they say what has become of the tokens in those files. */
import { Client } from '../client.js'
import { readJournal } from '../connect/journal.js'
import { type Credential, credentialFor, loginToken } from '../credentials.js'
import type { Terminal } from '../terminal.js'
import { type LoginFlags, logIn } from './log-in.js'
import { publishingRights, setClientTokens } from './machine.js'

export async function replaceLogin(url: string, flags: LoginFlags, terminal: Terminal): Promise<void> {
  const before = await credentialFor(url, terminal)
  let login = await logIn(url, flags, terminal)
  if (!login.machine) return
  const { name, publishes } = login.machine
  const givenUp = before?.machine?.publishes.filter((key) => !publishes.includes(key)) ?? []
  const rights = publishingRights(login)
  const kept = rights.filter(({ keys }) => !keys.some((key) => givenUp.includes(key)))
  if (kept.length < rights.length)
    login = await setClientTokens(new Client({ url, token: await loginToken(login, terminal) }), login, kept, terminal)
  if (before?.machine && (before.username !== login.username || before.machine.name !== name))
    terminal.err.write(
      `The log-in of ${before.username} on ${before.machine.name} has not been revoked, nor have its clients' tokens; the console's page Machines does that.\n`,
    )
  if (isConnected(url, terminal) && tokenIds(before) !== tokenIds(login))
    terminal.err.write('The package clients do not have the tokens of this log-in yet; run `cairn connect`.\n')
}

/** `wasRevoked`: false if the registry has refused the login. It also does that for a suspended user, whose tokens may work again. */
export function explainLogout(url: string, wasRevoked: boolean, terminal: Terminal): void {
  if (!wasRevoked)
    terminal.err.write(
      "The registry has not accepted the log-in, so nothing was revoked. If the console's page Machines still lists this machine, revoke it there.\n",
    )
  if (isConnected(url, terminal))
    terminal.err.write(
      'The package clients still send their old tokens. `cairn connect` gives them new ones, and `cairn connect --undo` restores their files.\n',
    )
}

function isConnected(url: string, terminal: Terminal): boolean {
  try {
    const { connection } = readJournal(terminal)
    return connection?.registry === url && !connection.isAnonymous
  } catch {
    // `cairn connect` reports a damaged journal.
    return false
  }
}

function tokenIds(login: Credential | undefined): string | undefined {
  return login?.machine?.tokens.map(({ id }) => id).join()
}
