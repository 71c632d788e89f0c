/**
 * Verdaccio from npm, installed once into .build/rivals. It stores packages on disk, has no web interface, logs only fatal errors, and lets
 * anyone publish, so that it has no credentials to check.
 */
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import type { RigProcess } from './child.js'
import type { NetworkHost } from './network.js'
import { freePort } from './ports.js'
import type { Rig } from './rig.js'
import { serve } from './served.js'

export interface Verdaccio {
  url: string
  version: string
  process: RigProcess
}

/** Makes Verdaccio a cache of an upstream, on a simulated host. */
export interface VerdaccioCache {
  host: NetworkHost
  upstream: string
  /** The PEM file of the upstream's certificate authority. */
  authority: string
  ttlSeconds: number
}

const VERSION = '6.10.4'
const INSTALL_MS = 180_000

/** `missing` gives the reason if Verdaccio is not available. */
export async function startVerdaccio(
  rig: Rig,
  say: (sentence: string) => void,
  cache?: VerdaccioCache,
): Promise<Verdaccio | { missing: string }> {
  const home = join(packageRoot(), '.build', 'rivals', `verdaccio-${VERSION}`)
  const program = join(home, 'node_modules', 'verdaccio', 'bin', 'verdaccio')
  const installed = join(home, 'installed')
  if (!existsSync(installed)) {
    say(`installing Verdaccio ${VERSION} once`)
    const failure = await install(home, VERSION)
    if (failure !== undefined) return { missing: `Verdaccio could not be installed: ${failure}` }
    await writeFile(installed, '')
  }
  const dir = await rig.directory()
  const config = join(dir, 'config.yaml')
  await writeFile(config, configuration(dir, cache))
  const port = await freePort()
  const url = `http://${cache?.host.side ?? '127.0.0.1'}:${port}`
  const own = [process.execPath, program, '--config', config, '--listen', new URL(url).host]
  const [command = '', ...args] = [...(cache?.host.prefix ?? []), ...own]
  const env = cache ? { PATH: process.env.PATH, NODE_EXTRA_CA_CERTS: cache.authority } : process.env
  return {
    url,
    version: VERSION,
    process: await serve(rig, { command, args, env, ready: `${url}/-/ping`, deadlineMs: 30_000 }),
  }
}

/** Returns the first line of the error output if it fails. */
async function install(home: string, version: string): Promise<string | undefined> {
  await rm(home, { recursive: true, force: true })
  await mkdir(home, { recursive: true })
  // An indirect dependency names a dist-tag, which mirrors may not have.
  const manifest = { private: true, dependencies: { verdaccio: version }, overrides: { 'node-fetch': '2.7.0' } }
  await writeFile(join(home, 'package.json'), JSON.stringify(manifest))
  const args = ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--loglevel', 'error']
  const child = spawn('npm', args, { cwd: home, stdio: ['ignore', 'ignore', 'pipe'], timeout: INSTALL_MS })
  let words = ''
  child.stderr.on('data', (chunk: Buffer) => {
    words = (words + chunk.toString('utf8')).slice(-2000)
  })
  const code = await new Promise<number | string>((resolve) => {
    child.once('error', (error) => resolve(error.message))
    child.once('close', (status, signal) => resolve(status ?? signal ?? 'unknown'))
  })
  return code === 0 ? undefined : (words.trim().split('\n')[0] ?? '') || String(code)
}

function configuration(dir: string, cache: VerdaccioCache | undefined): string {
  const uplinks = cache ? { upstream: { url: cache.upstream, maxage: `${cache.ttlSeconds}s` } } : {}
  return `storage: ${dir}/storage
auth:
  htpasswd: { file: ${dir}/htpasswd }
uplinks: ${JSON.stringify(uplinks)}
packages:
  '**': { access: $all, publish: $all, unpublish: $all${cache ? ', proxy: upstream' : ''} }
max_body_size: 1000mb
publish: { allow_offline: true }
server: { keepAliveTimeout: 60 }
web: { enable: false }
log: { type: stdout, format: json, level: fatal }
`
}
