/** Logs this machine in, with a browser, a password or the token of a CI job, and stores the login. */
import { tokenHash, tokenId } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, PRIMARY_TOO_OLD } from '../client.js'
import { readTextFile } from '../commands/input-file.js'
import { type Credential, credentialFor, storeCredential } from '../credentials.js'
import { usageError } from '../exit-code.js'
import { type ClientFlags, isRunner, print, type Terminal } from '../terminal.js'
import { logInByBrowser, NO_PAGE } from './by-browser.js'
import { logInByPassword, type PasswordFlags } from './by-password.js'
import { hasKeychain, removeSecret, writeSecret } from './keychain.js'
import { knownMachine, renew, setClientTokens, thisMachine } from './machine.js'

export interface LoginFlags extends ClientFlags, PasswordFlags {
  oidcTokenFile?: string
  browser?: boolean
  admin?: boolean
  keychain?: boolean
  /** false: `--no-publish`. */
  publish?: string[] | false
}

/** Says what it has done. `registry`: the address under which the login is stored, if that is another one of the same fleet. */
export async function logIn(url: string, flags: LoginFlags, terminal: Terminal, registry = url): Promise<Credential> {
  const before = await credentialFor(registry, terminal)
  const login =
    flags.oidcTokenFile === undefined
      ? await logPersonIn({ url, registry, before }, flags, terminal)
      : await exchange({ url, registry }, flags.oidcTokenFile, flags, terminal)
  if (before && before.token === undefined) await removeSecret(before.id, terminal)
  return login
}

interface LoginPlace {
  url: string
  registry: string
  before?: Credential | undefined
}

async function logPersonIn(place: LoginPlace, flags: LoginFlags, terminal: Terminal): Promise<Credential> {
  const { url, registry } = place
  const usesKeychain = flags.keychain !== false && (await hasKeychain(terminal))
  const made = await newLogin(place, usesKeychain, flags, terminal)
  const { id, value = '', username, scopes, expires_at = null } = made.token
  const client = new Client({ url, token: value })
  if (usesKeychain && !(await writeSecret(id, value, terminal))) {
    await client.call('DELETE /auth/tokens/{id}', { id })
    throw new RegistryError('unavailable', "The system's keychain did not take the log-in; --no-keychain uses a file")
  }
  const machine = 'machine_id' in made ? knownMachine(made, terminal) : undefined
  const kept = place.before?.machine
  if (machine && kept?.id === machine.id) machine.tokens = kept.tokens
  let login: Credential = { username, token: usesKeychain ? undefined : value, id, machine }
  await storeCredential(registry, login, terminal)
  // With its token for reading at hand, the machine can be connected while the primary is away.
  if (machine)
    login = await (machine.tokens.length > 0
      ? renew(client, login, terminal)
      : setClientTokens(client, login, [], terminal))
  const stored_in = usesKeychain ? 'keychain' : 'file'
  print(terminal, flags, { url, username, expires_at, scopes, stored_in }, () => `Logged in to ${url} as ${username}`)
  if (!scopes.includes('*')) {
    const may = machine?.publishes.length ? `read, and publish to ${machine.publishes.join(', ')}` : 'only read'
    terminal.err.write(`This log-in can ${may}. \`cairn login --publish KEY\` or \`--admin\` asks for more.\n`)
  }
  return login
}

async function newLogin({ url, before }: LoginPlace, usesKeychain: boolean, flags: LoginFlags, terminal: Terminal) {
  const client = new Client({ url, token: undefined })
  const own = thisMachine(terminal)
  const known = before?.machine?.name === own.name ? before.machine : undefined
  const machine = { ...own, id: known?.id, expires_in_days: flags.days }
  const publishes = flags.publish === false ? [] : [...new Set([...(known?.publishes ?? []), ...(flags.publish ?? [])])]
  if (flags.username === undefined && !flags.passwordStdin) {
    if (isRunner(terminal) && !flags.browser)
      throw usageError('Username is missing, and nobody can be asked here; `--help` lists the options that give it')
    try {
      const asks_everything = usesKeychain || flags.admin === true
      return await logInByBrowser(client, { ...machine, asks_everything, publishes }, terminal)
    } catch (error) {
      const isLacking = error instanceof RegistryError && ['insecure', NO_PAGE, PRIMARY_TOO_OLD].includes(error.code)
      if (!isLacking || flags.browser) throw error
      terminal.err.write(`${error.message}, so this needs a password.\n`)
    }
  }
  const made = await logInByPassword(client, machine, flags, terminal)
  return { ...made, publishes: made.token.username === before?.username ? publishes : flags.publish || [] }
}

async function exchange(
  { url, registry }: LoginPlace,
  file: string,
  flags: LoginFlags,
  terminal: Terminal,
): Promise<Credential> {
  const token = await readTextFile(file, terminal)
  const client = new Client({ url, token: undefined })
  const given = await client.call('POST /auth/oidc/exchange', { body: { token: token.trim() } })
  const { username, access_token: value, expires_in: seconds } = given
  const login: Credential = { username, token: value, id: tokenId(tokenHash(value)), isWorkload: true }
  await storeCredential(registry, login, terminal)
  print(
    terminal,
    flags,
    { url, username, expires_in: seconds },
    () => `Logged in to ${url} as ${username} for ${Math.floor(seconds / 60)} minutes`,
  )
  return login
}
