/**
 * `cairn run -- npm ci`: runs a command next to a temporary node, with environment variables that make package clients use the node. The
 * node joins with a join key, finds peers on the local network, and leaves nothing behind but the record of the build.
 */

import { randomUUID } from 'node:crypto'
import { constants } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Command } from 'commander'
import type { RunningNode } from '../../node/main.js'
import type { VisibleRepository } from '../../node/serving/visible-repositories.js'
import type { Format } from '../../protocol/format/format.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { JobCache } from '../build-cache/job-cache.js'
import { cacheKey } from '../build-cache/key.js'
import { recordStep } from '../builds/run-record.js'
import { environmentOf, hasEnvironment, writeClientFiles } from '../client-variables.js'
import { nodeSettings } from '../config/parts.js'
import { credentialFor, loginToken } from '../credentials.js'
import { loadClientFormats } from '../format-modules/setting.js'
import { lockFilesNaming } from '../lock/naming.js'
import type { Home, Variables } from '../platform/home.js'
import { makePrivate } from '../platform/private-file.js'
import { startProgram } from '../platform/programs.js'
import { chosenSites } from '../sites.js'
import { settingsFor, type Terminal } from '../terminal.js'
import { programVersion } from '../version.js'
import { repeatable } from './options.js'
import { pastProxy } from './past-proxy.js'

interface RunFlags {
  join?: string
  repository?: string[]
  cache?: string
  record: boolean
  buildName?: string
  buildNumber?: string
}

const READY_MS = 60_000
const CATCH_UP_MS = 600_000
const POLL_MS = 10
/** Exit code of shells for a command that was not found. */
const NOT_FOUND = 127
const MOST_NAMED = 10
const PREFERRED = ['virtual', 'remote', 'local']

export function runCommand(terminal: Terminal, exit: (code: number) => void): Command {
  return new Command('run')
    .description('run a command whose package clients use a temporary node')
    .usage('[options] -- <command> [arguments...]')
    .argument('<command...>')
    .option('--join <key>', 'join key from `cairn node create --ephemeral` (CAIRN_JOIN)')
    .option(
      '--repository <key>',
      'repository for the clients of its format; repeatable; default: a virtual one',
      repeatable,
    )
    .option('--cache <key>', 'build cache for Gradle, Bazel, ccache, sccache, Turborepo, Nx and Go', cacheKey)
    .option('--build-name <name>', "name in the build's record; default: from the CI system's variables")
    .option('--build-number <number>', 'steps with the same name and number add to one record')
    .option('--no-record', 'do not record what the command downloads and publishes')
    .passThroughOptions()
    .action(async (command: string[], flags: RunFlags) => {
      const { withNodeFolder } = await import('../node-folder.js')
      exit(await withNodeFolder((folder) => runBeside(command, flags, folder, terminal)))
    })
}

async function runBeside(
  command: string[],
  { join: key, repository = [], cache, record, buildName, buildNumber }: RunFlags,
  folder: string,
  terminal: Terminal,
): Promise<number> {
  // On Windows, the temporary folder of a service is open to other accounts.
  makePrivate(folder, terminal)
  const mdns = terminal.environment.CAIRN_MDNS || 'yes'
  const options = { join: key, data: folder, host: '127.0.0.1', port: '0', logLevel: 'silent', mdns }
  const { values, origins } = await settingsFor('node', options, terminal)
  const client = await settingsFor('client', {}, terminal)
  const home = client.values.url[0] ?? ''
  const login = client.values.token === undefined ? await credentialFor(home, terminal) : undefined
  const token = login ? await loginToken(login, terminal) : client.values.token
  await loadClientFormats(terminal)
  const { startNode } = await import('../../node/main.js')
  const { formats } = await import('../../formats/index.js')
  const { BuildStepWatch } = await import('../../node/serving/build-step.js')
  const watch = record ? new BuildStepWatch(randomUUID()) : undefined
  const node = await startNode(nodeSettings(values, origins), {
    version: programVersion(),
    buildStep: watch,
    onlyBorrows: true,
  })
  let jobCache: JobCache | undefined
  try {
    await untilSynced(node)
    const found = await node.visibleRepositories(token)
    const chosen = chooseRepositories(found, repository, formats)
    const doubt = describeDoubt(found, chosen, repository)
    if (doubt !== undefined) terminal.err.write(`cairn: ${doubt}\n`)
    const sites = [...chosenSites(found, repository).values()].map((one) => ({
      ...one.repository,
      mirrored_site: one.site,
    }))
    const variables = await clientVariables([...chosen, ...sites], { url: node.url, token, folder }, formats, terminal)
    if (cache !== undefined) {
      const { openJobCache } = await import('../build-cache/job-cache.js')
      const inherited = { ...terminal.environment, ...variables }
      const registry = client.origins.url.source === 'default' ? undefined : home
      jobCache = await openJobCache(
        { key: cache, url: node.url, registry, site: values.site, token, folder, inherited },
        terminal,
      )
    }
    const startedAt = new Date()
    const exitCode = await exitCodeOf(
      command,
      { CAIRN_URL: node.url, ...pastProxy(terminal.environment), ...variables, ...jobCache?.variables },
      terminal,
    )
    for (const name of await lockFilesNaming(node.url, terminal.folder))
      terminal.err.write(
        `cairn: ${name} names the temporary node. Before you commit it, replace ${node.url} with the address of a node that stays\n`,
      )
    const step = { program: command[0] ?? '', startedAt, exitCode, named: { name: buildName, number: buildNumber } }
    if (watch) await recordStep({ ...step, watch }, { url: node.url, token }, terminal)
    return exitCode
  } finally {
    await jobCache?.close()
    await node.close()
  }
}

/**
 * Waits until the node has the log and the lists of advisories, from the primary or, if that is unreachable, from its peers. A node that is
 * still catching up with a primary that answers gets more time.
 */
async function untilSynced(node: RunningNode): Promise<void> {
  for (let waited = 0; ; waited += POLL_MS) {
    const { number, log_number, records, outdated } = node.health()
    if (records !== 'arriving' && number === log_number && !outdated) return
    if (outdated && waited >= CATCH_UP_MS)
      throw new RegistryError('unavailable', `The node did not catch up in time: ${outdated}`)
    if (!outdated && waited >= READY_MS)
      throw new RegistryError(
        'unavailable',
        'The node heard nothing of its fleet; can the primary or a peer be reached?',
      )
    await delay(POLL_MS)
  }
}

/**
 * Chooses a repository for each format with clients to set up: the one that was named, else a virtual, remote or local one, in this order.
 * One that the join key excludes comes last. The node then refuses the clients, which would otherwise turn to their public registries.
 * Throws `missing`.
 */
function chooseRepositories(
  found: readonly VisibleRepository[],
  named: readonly string[],
  formats: readonly Format[],
): VisibleRepository[] {
  const wanted = named.map((key) => {
    const repository = found.find((one) => one.key === key)
    if (!repository) throw new RegistryError('missing', `There is no repository ${key} that you may see`)
    if (!repository.isHeld) throw new RegistryError('missing', `The join key does not allow the repository ${key}`)
    return repository
  })
  return formats.filter(hasEnvironment).flatMap(({ name }) => {
    const own = wanted.find(({ format }) => format === name)
    const others = found
      .filter(({ format }) => format === name)
      .sort((a, b) => Number(b.isHeld) - Number(a.isHeld) || PREFERRED.indexOf(a.type) - PREFERRED.indexOf(b.type))
    return own ?? others[0] ?? []
  })
}

/** Names the repositories that were chosen among several, since another one may hold what the build needs. */
function describeDoubt(
  found: readonly VisibleRepository[],
  chosen: readonly VisibleRepository[],
  named: readonly string[],
): string | undefined {
  const doubtful = chosen.flatMap(({ key, format, type }) => {
    const others = found.filter((one) => one.isHeld && one.format === format && one.key !== key).map((one) => one.key)
    if (named.includes(key) || type === 'virtual' || others.length === 0) return []
    const more = others.length > MOST_NAMED ? ` or ${others.length - MOST_NAMED} others` : ''
    return `${key} for ${format} (not ${others.slice(0, MOST_NAMED).join(', ')}${more})`
  })
  return doubtful.length === 0 ? undefined : `Uses ${doubtful.join('; ')}. --repository chooses another one`
}

async function clientVariables(
  repositories: readonly VisibleRepository[],
  { url, token, folder }: { url: string; token: string | undefined; folder: string },
  formats: readonly Format[],
  { environment: inherited, platform }: Home,
): Promise<Record<string, string>> {
  const all: Record<string, string> = {}
  for (const { key, format: name, type, isPublic, mirrored_site: mirroredSite } of repositories) {
    const own = join(folder, 'clients', key)
    const base = `${url}/repository/${key}`
    const format = formats.find((one) => one.name === name)
    const kind = { isPublic, isLocal: type === 'local', isRemote: type === 'remote' }
    const made =
      format && environmentOf(format, { base, key, token, folder: own, mirroredSite, platform, ...kind }, inherited)
    Object.assign(all, made?.variables)
    await writeClientFiles(own, made?.files)
  }
  return all
}

/** Runs the command, forwards signals to it, and returns its exit code in the way of shells. */
function exitCodeOf(command: string[], variables: Variables, home: Home): Promise<number> {
  return new Promise((resolve) => {
    const child = startProgram(command, home, { stdio: 'inherit', variables })
    // On Windows, the console gives Ctrl-C to the command itself, and `kill` would end it before it has cleaned up.
    const pass = (signal: NodeJS.Signals): void =>
      void (home.platform === 'win32' && signal === 'SIGINT' ? undefined : child.kill(signal))
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
    for (const signal of signals) process.on(signal, pass)
    const end = (code: number): void => {
      for (const signal of signals) process.off(signal, pass)
      resolve(code)
    }
    child.once('error', (error) => {
      process.stderr.write(`cairn: ${error.message}\n`)
      end(NOT_FOUND)
    })
    child.once('exit', (code, signal) => end(code ?? 128 + (signal ? constants.signals[signal] : 0)))
  })
}
