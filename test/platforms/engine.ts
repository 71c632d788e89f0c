/** The Docker engine that `.ci/engine` starts for a test, and the images that `.ci/image` has built. No other engine is ever used. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { type Client, program, type Ran, type RunOptions, run, succeeds } from '../clients/client.js'
import { untilDespiteErrors } from '../support/fleet.js'

const HOST = process.env.CAIRN_TEST_DOCKER
const DOCKER = program('docker')
export const IMAGES = join(packageRoot(), '.build', 'images')
export const ARCHITECTURE = process.arch.replace('x64', 'amd64')
export const engineMissing = { skip: HOST === undefined && 'there is no engine; .ci/platforms starts one' }

/** A folder for the files of this process. Containers need no clean-up, since they end with the engine. */
export const scratch = mkdtempSync(join(tmpdir(), 'cairn-platform-'))
process.once('exit', () => spawnSync('rm', ['-rf', scratch]))

/** A program that `.ci/platforms` installs from conda-forge. */
export function ofConda(name: string): Client {
  return { name, command: [join(packageRoot(), '.build', 'platforms', 'bin', name)] }
}

export function withEngine(variables: Record<string, string> = {}): RunOptions {
  if (HOST === undefined) throw new Error('There is no engine')
  return { cwd: scratch, home: scratch, variables: { TMPDIR: scratch, DOCKER_HOST: HOST, ...variables } }
}

export async function docker(...args: string[]): Promise<string> {
  return (await succeeds(DOCKER, args, withEngine({ DOCKER_BUILDKIT: '0' }))).trim()
}

/** For commands that may fail, and for those that write to both streams. */
export function tryDocker(...args: string[]): Promise<Ran> {
  return run(DOCKER, args, withEngine())
}

export function inspect(container: string, field: string): Promise<string> {
  return docker('inspect', '--format', `{{${field}}}`, container)
}

/** Throws with the container's log if the condition does not come true. */
export async function awaitContainer(container: string, condition: () => Promise<boolean>): Promise<void> {
  try {
    await untilDespiteErrors(condition)
  } catch (cause) {
    throw new Error((await tryDocker('logs', '--tail', '40', container)).output, { cause })
  }
}

export function awaitReady(container: string, url: string): Promise<void> {
  return awaitContainer(container, async () => (await request(`${url}/ready`)).ok)
}

/** Each request has its own connection, since a kept one may lead to a container that was killed. */
export function request(url: string, { headers, ...init }: RequestInit = {}): Promise<Response> {
  return fetch(url, { ...init, headers: { ...headers, connection: 'close' }, signal: AbortSignal.timeout(120_000) })
}

export function asAdmin(password: string): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`admin:${password}`).toString('base64')}` }
}

/** Creates a public repository FORMAT-local for each format. */
export async function createRepositories(url: string, password: string, formats: string[]): Promise<void> {
  const headers = { ...asAdmin(password), 'content-type': 'application/json' }
  for (const format of formats) {
    const body = JSON.stringify({ key: `${format}-local`, format, repo_type: 'local', is_public: true })
    const reply = await request(`${url}/api/v1/repositories`, { method: 'POST', headers, body })
    if (!reply.ok && reply.status !== 409) throw new Error(await reply.text())
  }
}

/** A scheduled backup locks its place for a moment, which could fall together with the backup or the restore of a test. */
export const PAUSE_BACKUPS = 'CAIRN_TOKEN_FILE=/data/part/local-admin-token cairn job schedule backup --pause'
