/** A primary, and a folder in which `cairn apply` runs against it. */
import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { cairn, type Said } from '../../../deploy/scripted.js'
import { type TestFleet, testFleet } from '../../../support/fleet.js'
import { newDatabase } from '../../../support/shared-postgres.js'

export interface ApplySite extends TestFleet {
  databaseUrl: string
  environment: Record<string, string>
  write(file: string, text: string | Buffer): Promise<void>
  run(...args: string[]): Promise<Said>
  /** Writes and applies a file, expects success, and returns the output. */
  apply(file: string, text: string, ...flags: string[]): Promise<string>
  /** The same for a file that must be refused. Returns the errors. */
  refused(file: string, text: string, ...flags: string[]): Promise<string>
  /** Applies a text from standard input. */
  pipe(text: string, ...flags: string[]): Promise<Said>
  get(path: string): Promise<Record<string, unknown>>
  /** A new token of the administrator. */
  token(scope: string): Promise<string>
}

export async function applySite(): Promise<ApplySite> {
  const databaseUrl = (await newDatabase()) ?? assert.fail('The tests have no shared Postgres')
  const fleet = await testFleet({ primary: { databaseUrl, upstreamAllow: ['127.0.0.1'] } })
  const login = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
  const expecting =
    (code: number, stream: 'out' | 'err'): ApplySite['apply'] =>
    async (file, text, ...flags) => {
      await site.write(file, text)
      const said = await site.run(file, ...flags)
      assert.equal(said.code, code, said.out + said.err)
      return said[stream]
    }
  const site: ApplySite = {
    ...fleet,
    databaseUrl,
    environment: {},
    write: async (file, text) => {
      await mkdir(dirname(join(fleet.dir, file)), { recursive: true })
      await writeFile(join(fleet.dir, file), text)
    },
    run: (...args) => cairn(['apply', ...args], { folder: fleet.dir, environment: { ...site.environment, ...login } }),
    pipe: (input, ...flags) => cairn(['apply', '-', ...flags], { folder: fleet.dir, environment: login, input }),
    token: async (scope) =>
      Object(await fleet.api('POST', '/api/v1/auth/tokens', { name: scope, scopes: [scope] })).value,
    apply: expecting(0, 'out'),
    refused: expecting(1, 'err'),
    get: async (path) => Object(await fleet.api('GET', `/api/v1${path}`)),
  }
  return site
}
