/** `cairn import secrets`: gives imported accounts the password hashes and tokens that only the old registry's database has. */
import type { Command } from 'commander'
import { listOf, printable } from '../client.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { readTextFile } from './input-file.js'
import { clientCommand } from './options.js'

/** Gitea's users with a second factor are left out, so that a password alone opens nothing that it did not open before. */
export const SECRET_QUERIES = {
  Nexus: ['select id as name, password from security_user'],
  Artifactory: ['select username as name, password from access_users'],
  Harbor: [
    'select username as name, password, salt, password_version from harbor_user where not deleted',
    "select 'robot$' || name as name, secret, salt, expiresat as expires from robot where visible",
  ],
  Gitea: [
    'select name, passwd, salt, passwd_hash_algo from "user" where type = 0 and id not in (select uid from two_factor union select user_id from webauthn_credential)',
    'select u.name, t.name as token_name, token_hash, token_salt, token_last_eight, scope from access_token t join "user" u on u.id = t.uid',
  ],
} as const

const HELP = `
The file is an htpasswd file, or CSV with a header line, of up to 1 MB. These queries in the old database make one each:
${Object.entries(SECRET_QUERIES)
  .map(([product, queries]) => `\n  ${product}\n${queries.map((query) => `    ${query}\n`).join('')}`)
  .join('')}
Tokens and API keys whose values you have go into the columns name and token, with a date in the column expires if they end.
They may read, publish and delete whatever their user may. A password that was set here is never replaced.`

export function importSecrets(terminal: Terminal): Command {
  return clientCommand('secrets', 'give imported accounts their old passwords and tokens, from a file')
    .argument('<name>', 'the import, after its first round')
    .argument('<file>', 'password hashes or tokens')
    .option('--prune', 'the file has all tokens that are valid at the source: revoke the other imported ones')
    .addHelpText('after', HELP)
    .action(async (name: string, path: string, flags: ClientFlags & { prune?: true }) => {
      const [client, file] = [await connect(flags, terminal), await readTextFile(path, terminal)]
      const reply = await client.call('POST /imports/{name}/secrets', { name, body: { file, prune: flags.prune } })
      const notes = listOf(reply.notes).map(printable)
      const sum = `Passwords: ${reply.passwords}, tokens: ${reply.tokens}, unchanged: ${reply.unchanged}${flags.prune ? `, revoked: ${reply.revoked}` : ''}`
      print(terminal, flags, reply, () => [...notes, sum].join('\n'))
    })
}
