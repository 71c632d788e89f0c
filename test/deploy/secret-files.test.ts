/** Secret settings that come from files, and the settings of a node that joins by itself. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { nodeSettings } from '../../deploy/config/parts.js'
import { resolveSettings } from '../../deploy/config/resolve.js'
import { withSecretFiles } from '../../deploy/config/secret-files.js'
import type { ProgramPart } from '../../deploy/config/table.js'

const SECRET = '0123456789abcdef0123456789abcdef'
let folder: string

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cairn-secrets-'))
  const files = { secret: `${SECRET}\n`, password: ' spaces count \r\n', empty: '\n', large: 'x'.repeat(70_000) }
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
})
after(() => rm(folder, { recursive: true, force: true }))

async function values(part: ProgramPart, variables: Record<string, string>) {
  const environment = await withSecretFiles(part, variables, folder)
  return resolveSettings(part, { options: {}, environment, file: undefined, folder }).values
}

it('a secret is read from its file, without the end of the line', async () => {
  const read = await values('primary', { CAIRN_JOIN_SECRET_FILE: 'secret', CAIRN_ADMIN_PASSWORD_FILE: 'password' })
  assert.deepEqual([read.joinSecret, read.adminPassword], [SECRET, ' spaces count '])
})

it('a client command does not read the secret files of servers', async () => {
  await assert.doesNotReject(values('client', { CAIRN_DATABASE_URL_FILE: 'absent' }))
})

for (const [what, variables, sentence] of [
  ['is missing', { CAIRN_JOIN_SECRET_FILE: SECRET }, /^The file that \w+ names cannot be read \(ENOENT\)$/],
  ['is a folder', { CAIRN_JOIN_SECRET_FILE: '.' }, /EISDIR/],
  ['is empty', { CAIRN_JOIN_SECRET_FILE: 'empty' }, /is empty/],
  ['is too large', { CAIRN_JOIN_SECRET_FILE: 'large' }, /too large/],
  ['competes with its variable', { CAIRN_JOIN_SECRET_FILE: 'secret', CAIRN_JOIN_SECRET: SECRET }, /not both/],
  ['belongs to no secret', { CAIRN_PORT_FILE: 'secret' }, /no setting CAIRN_PORT_FILE/],
] as const)
  it(`a secret file that ${what} is refused`, () => assert.rejects(values('primary', variables), { message: sentence }))

it('a node that joins by itself needs the address of the primary', async () => {
  const sharedJoin = async (variables: Record<string, string>) =>
    nodeSettings(await values('node', { CAIRN_JOIN_SECRET: SECRET, ...variables })).sharedJoin
  assert.equal((await sharedJoin({ CAIRN_FLEET_URL: 'primary.example' }))?.url, 'https://primary.example:9080')
  assert.equal((await sharedJoin({ CAIRN_FLEET_URL: 'https://primary.example:1/' }))?.url, 'https://primary.example:1')
  await assert.rejects(sharedJoin({}), /CAIRN_FLEET_URL/)
})
