/** `cairn up`, `cairn primary` and the action of `cairn node`: commands that run until they are stopped. */
import { setTimeout as delay } from 'node:timers/promises'
import { Command } from 'commander'
import type { RunningPart } from '../../protocol/process/settings.js'
import { limitHeapGrowth } from '../allocator.js'
import { claim, type PartName } from '../claim.js'
import { nodeSettings, primarySettings } from '../config/parts.js'
import type { SettingValues } from '../config/table.js'
import { EXIT } from '../exit-code.js'
import { loadFormats } from '../format-modules/setting.js'
import { portsOf, requireFreePorts } from '../ports.js'
import { built, packageRoot } from '../root.js'
import { endingSignals } from '../signals.js'
import { settingsFor, type Terminal } from '../terminal.js'
import { programVersion } from '../version.js'
import { addSettings, typedSettings, wholeNumber } from './options.js'

const MAX_NODES = 64
const DEFAULT_NODES = 2

export function upCommand(terminal: Terminal): Command {
  const command = new Command('up')
    .description('run a primary with nodes on this machine, until Ctrl-C')
    .option('--nodes <count>', 'number of nodes', wholeNumber(0, MAX_NODES), DEFAULT_NODES)
    .option('--no-mirrors', 'create no repositories for the registries that the clients of this machine use')
    .option('--json', 'print JSON')
  return addSettings(command, 'up', ['data', 'host', 'port']).action(
    async (flags: { nodes: number; mirrors: boolean; json?: boolean }) => {
      const options = typedSettings({ ...flags })
      const { values } = await settingsFor('up', options, terminal)
      await loadFormats(values)
      const [{ up }, { plan }, welcome, { machineUpstreams, privateAddresses }] = await Promise.all([
        import('../up.js'),
        import('../up/plan.js'),
        import('../up/welcome.js'),
        import('../up/machine-upstreams.js'),
      ])
      const { environment, home } = terminal
      const upstreams = flags.mirrors ? await machineUpstreams(environment, home) : []
      const allowed = await privateAddresses(upstreams)
      if (values.upstreamAllow.length === 0 && allowed.length > 0) options.upstreamAllow = allowed.join(',')
      await up({
        plan: plan({ values, nodes: flags.nodes, options, environment }),
        host: values.host,
        program: [built('deploy/cairn.js')],
        upstreams,
        adminPassword: values.adminPassword,
        ready: (said) =>
          terminal.out.write(flags.json ? `${JSON.stringify(welcome.welcomeJson(said))}\n` : welcome.welcomeText(said)),
        report: (sentence) => terminal.err.write(`cairn: ${sentence}\n`),
      })
    },
  )
}

export function primaryCommand(terminal: Terminal): Command {
  const command = new Command('primary').description('run a primary')
  return addSettings(command, 'primary').action(async (flags: object) => {
    const { values } = await settingsFor('primary', typedSettings({ ...flags }), terminal)
    await loadFormats(values)
    const settings = primarySettings(values)
    const showPassword = (password: string) =>
      terminal.err.write(`The password of the user admin is ${password} (shown this once)\n`)
    await runPart(
      'primary',
      values,
      async () => {
        await requireFreePorts(portsOf(settings))
        const { startPrimary } = await import('../../primary/main.js')
        const { workerProcesses } = await import('../workers.js')
        const program = { root: packageRoot(), version: programVersion(), startWorker: workerProcesses(values) }
        return await startPrimary(settings, { ...program, showPassword })
      },
      ({ url }) => {
        if (terminal.watched) terminal.err.write(`The primary is ready at ${url}\n`)
      },
    )
  })
}

/** Makes `command`, which has subcommands too, run a node. */
export function addRunNode(command: Command, terminal: Terminal): Command {
  command.option('--ephemeral', 'join with a join key, use a temporary folder, and leave nothing behind')
  return addSettings(command, 'node').action(async (flags: { ephemeral?: boolean }) => {
    const run = (data?: string) =>
      runNode(typedSettings({ ...flags, ...(data === undefined ? {} : { data }) }), terminal)
    const { withNodeFolder } = await import('../node-folder.js')
    await (flags.ephemeral ? withNodeFolder(run) : run())
  })
}

async function runNode(typed: Record<string, string>, terminal: Terminal): Promise<void> {
  const { values, origins } = await settingsFor('node', typed, terminal)
  await loadFormats(values)
  const settings = nodeSettings(values, origins)
  await runPart(
    'node',
    values,
    async () => {
      await requireFreePorts(portsOf(settings))
      const { startNode } = await import('../../node/main.js')
      return await startNode(settings, { version: programVersion() })
    },
    ({ url }) => {
      if (terminal.watched) terminal.err.write(`The node is ready at ${url}\n`)
    },
  )
}

/**
 * Claims the data of a part, starts it, and stops it cleanly at the first signal. A second signal ends the process at once. A signal that
 * arrives during the start takes effect after it. Returns when the part has ended.
 */
async function runPart<R extends RunningPart>(
  part: PartName,
  { data, drainSeconds }: Pick<SettingValues, 'data' | 'drainSeconds'>,
  start: () => Promise<R>,
  ready: (running: R) => void,
): Promise<void> {
  const ending = endingSignals()
  void ending.second.then(() => process.exit(EXIT.failed))
  const claimed = await claim(data, part)
  try {
    const running = await start()
    limitHeapGrowth(part)
    ready(running)
    await ending.first
    if (drainSeconds > 0) {
      running.drain()
      await delay(drainSeconds * 1000)
    }
    await running.close()
  } finally {
    await claimed.release()
  }
}
