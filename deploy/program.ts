/** The commands of `cairn` in the groups of its help, and how a command line is run. */

import { type AddHelpTextContext, Command, CommanderError } from 'commander'
import { manualPath } from '../protocol/runtime/manual.js'
import { pageOfCommand } from './command-pages.js'
import { loginCommand, logoutCommand, machineCommand, whoamiCommand } from './commands/account.js'
import { advisoryCommand } from './commands/advisory.js'
import { applyCommand } from './commands/apply.js'
import { assessCommand } from './commands/assess.js'
import { auditCommand } from './commands/audit.js'
import { backupCommand } from './commands/backup.js'
import { benchCommand } from './commands/bench.js'
import { buildCommand } from './commands/build.js'
import { cacheCommand } from './commands/cache.js'
import { completionCommand } from './commands/completion.js'
import { configCommand } from './commands/config.js'
import { connectCommand } from './commands/connect.js'
import { doctorCommand } from './commands/doctor.js'
import { downgradeCommand } from './commands/downgrade.js'
import { explainCommand } from './commands/explain.js'
import { exportCommand } from './commands/export.js'
import { getCommand, listCommand, putCommand, removeCommand } from './commands/files.js'
import { providerCommand, trustCommand } from './commands/identity.js'
import { importCommand } from './commands/import.js'
import { jobCommand } from './commands/job.js'
import { leaseCommand } from './commands/lease.js'
import { prefetchCommand, readyCommand } from './commands/lock.js'
import { logCommand } from './commands/log.js'
import { nodeCommand } from './commands/node.js'
import { notifyCommand } from './commands/notify.js'
import { pluginCommand } from './commands/plugin.js'
import { projectCommand } from './commands/project.js'
import { protectionCommand } from './commands/protection.js'
import { quarantineCommand } from './commands/quarantine.js'
import { recoveryCommand } from './commands/recovery.js'
import { releaseCommand } from './commands/release.js'
import { repoCommand } from './commands/repo.js'
import { rescueCommand } from './commands/rescue.js'
import { retentionCommand } from './commands/retention.js'
import { accessCommand, grantCommand, groupCommand, roleCommand } from './commands/rights.js'
import { ruleCommand } from './commands/rule.js'
import { primaryCommand, upCommand } from './commands/run.js'
import { runCommand } from './commands/run-client.js'
import { safeguardsCommand } from './commands/safeguards.js'
import { sbomCommand } from './commands/sbom.js'
import { searchCommand } from './commands/search.js'
import { signaturesCommand } from './commands/signatures.js'
import { stageCommand } from './commands/stage.js'
import { statusCommand } from './commands/status.js'
import { storageCommand } from './commands/storage.js'
import { tokenCommand } from './commands/token.js'
import { trustRootCommand } from './commands/trust-root.js'
import { updateCommand } from './commands/update.js'
import { uploadCommand } from './commands/upload.js'
import { upstreamCommand } from './commands/upstream.js'
import { usageCommand } from './commands/usage.js'
import { userCommand } from './commands/user.js'
import { verifyCommand } from './commands/verify.js'
import { versionCommand } from './commands/version.js'
import { webhookCommand } from './commands/webhook.js'
import { lockFileCommand, whoUsesCommand } from './commands/who-uses.js'
import { workerCommand } from './commands/worker.js'
import { printCompletions } from './completions.js'
import { EXIT, exitCodeOf } from './exit-code.js'
import { failureJson, failureText } from './failure.js'
import { EVERYDAY, helpLayout } from './help.js'
import { IS_SMALL_CLIENT, refuseIfForServers } from './small-client/edition.js'
import { sayIfOutdated } from './small-client/outdated.js'
import { registryUrl, type Terminal } from './terminal.js'
import { unifyVerbs } from './verbs.js'
import { programVersion } from './version.js'

/** `ended`: called with an exit code that is no error of this program, such as that of a command run by `cairn run`. */
export function program(terminal: Terminal, ended: (code: number) => void = () => undefined): Command {
  const cairn = new Command('cairn').version(programVersion()).enablePositionalOptions()
  const groups = {
    [EVERYDAY]: [
      loginCommand(terminal),
      connectCommand(terminal, ended),
      searchCommand(terminal),
      uploadCommand(terminal),
      repoCommand(terminal),
      tokenCommand(terminal),
      statusCommand(terminal),
    ],
    Files: [putCommand(terminal), getCommand(terminal), listCommand(terminal), removeCommand(terminal)],
    Repositories: [
      upstreamCommand(terminal),
      cacheCommand(terminal),
      usageCommand(terminal),
      retentionCommand(terminal),
      explainCommand(terminal),
      verifyCommand(terminal),
    ],
    Releases: [releaseCommand(terminal), stageCommand(terminal), buildCommand(terminal), sbomCommand(terminal)],
    Protection: [
      protectionCommand(terminal),
      whoUsesCommand(terminal, ended),
      assessCommand(terminal, ended),
      quarantineCommand(terminal),
      ruleCommand(terminal),
      advisoryCommand(terminal, ended),
      safeguardsCommand(terminal),
      signaturesCommand(terminal),
      trustRootCommand(terminal),
      lockFileCommand(terminal),
      pluginCommand(terminal),
    ],
    People: [
      userCommand(terminal),
      groupCommand(terminal),
      roleCommand(terminal),
      projectCommand(terminal),
      grantCommand(terminal),
      accessCommand(terminal),
      providerCommand(terminal),
      trustCommand(terminal),
      auditCommand(terminal),
    ],
    Nodes: [
      nodeCommand(terminal),
      runCommand(terminal, ended),
      prefetchCommand(terminal),
      readyCommand(terminal),
      leaseCommand(terminal),
    ],
    Operating: [
      upCommand(terminal),
      primaryCommand(terminal),
      workerCommand(terminal),
      applyCommand(terminal, ended),
      configCommand(terminal),
      doctorCommand(terminal, ended),
      jobCommand(terminal),
      webhookCommand(terminal),
      logCommand(terminal),
      benchCommand(terminal),
    ],
    Data: [
      backupCommand(terminal, ended),
      recoveryCommand(terminal),
      rescueCommand(terminal, ended),
      downgradeCommand(terminal),
      importCommand(terminal, ended),
      exportCommand(terminal),
      storageCommand(terminal),
    ],
    Yours: [
      whoamiCommand(terminal),
      logoutCommand(terminal),
      machineCommand(terminal),
      notifyCommand(terminal),
      versionCommand(terminal),
      updateCommand(terminal),
      completionCommand(terminal),
    ],
  }
  for (const [title, commands] of Object.entries(groups))
    for (const command of commands) cairn.addCommand(command.helpGroup(title))
  for (const command of everyCommand(cairn)) {
    unifyVerbs(command)
    command.exitOverride().configureOutput({
      writeOut: (text) => terminal.out.write(text),
      writeErr: (text) => terminal.err.write(text),
      outputError: () => undefined,
    })
  }
  if (IS_SMALL_CLIENT) everyCommand(cairn).forEach(refuseIfForServers)
  return cairn
}

/** Runs a command line (without node and script), and returns the exit code. This is the only place that prints errors. */
export async function runProgram(args: readonly string[], terminal: Terminal): Promise<number> {
  if (args[0] === '__complete') return await printCompletions(program(terminal), args.slice(1), terminal)
  let code: number = EXIT.ok
  let help: AddHelpTextContext | undefined
  let failure: string | undefined
  // A command line that cannot be parsed may ask for JSON, too.
  let wantsJson = args.slice(0, args.includes('--') ? args.indexOf('--') : undefined).includes('--json')
  try {
    const cairn = program(terminal, (other) => {
      code = other
    })
    for (const command of everyCommand(cairn)) command.configureHelp(helpLayout(args.includes('--all')))
    await cairn
      .hook('preAction', (_, command) => {
        wantsJson = command.opts().json === true
      })
      .addHelpText('afterAll', (shown) => {
        help = shown
        return ''
      })
      .parseAsync(withHelpAsOption(args, cairn), { from: 'user' })
  } catch (error) {
    code = exitCodeOf(error)
    // Commander throws for --help and --version, too.
    if (help && error instanceof CommanderError) await printManualLink(help, terminal)
    else if (code !== EXIT.ok) failure = (wantsJson ? failureJson : failureText)(error, terminal)
  }
  if (IS_SMALL_CLIENT && args[0] !== 'update') sayIfOutdated(terminal)
  if (failure !== undefined) terminal.err.write(`${failure}\n`)
  return code
}

/** Commander's own command `help` knows only the first word of a command such as `backup create`. */
function withHelpAsOption(args: readonly string[], cairn: Command): string[] {
  const words = args.slice(1).filter((word) => word !== '--all')
  if (args[0] !== 'help') return [...args]
  const [first = 'help'] = words
  const names = ['help', ...cairn.commands.flatMap((command) => [command.name(), ...command.aliases()])]
  // An unknown word is passed on alone, so that it gets an error with a suggestion.
  if (!first.startsWith('-') && !names.includes(first)) return [first]
  return words.length > 1 ? [...words, '--help'] : ['help', ...words]
}

/** Ends a help text with its page at the configured registry. Commander cannot do this itself, because it does not wait for settings to be read. */
async function printManualLink({ command, error }: AddHelpTextContext, terminal: Terminal): Promise<void> {
  // Help must also work while the settings are broken. It names only the path then.
  const url = await registryUrl(command.opts(), terminal).catch(() => '')
  const stream = error ? terminal.err : terminal.out
  stream.write(`\nManual: ${url}${manualPath(pageOfCommand(command))}\n`)
}

function everyCommand(command: Command): Command[] {
  return [command, ...command.commands.flatMap(everyCommand)]
}
