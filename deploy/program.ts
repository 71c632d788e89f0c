/** The commands of `cairn`, and the handling of their errors. */

import { type AddHelpTextContext, Command, CommanderError } from 'commander'
import { RegistryError } from '../protocol/runtime/errors.js'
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
import { completionCommand } from './commands/completion.js'
import { configCommand } from './commands/config.js'
import { connectCommand } from './commands/connect.js'
import { doctorCommand } from './commands/doctor.js'
import { downgradeCommand } from './commands/downgrade.js'
import { explainCommand } from './commands/explain.js'
import { exportCommand } from './commands/export.js'
import { getCommand, lsCommand, putCommand, rmCommand } from './commands/files.js'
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
import { EXIT, EXIT_HELP, exitCodeOf } from './exit-code.js'
import { IS_SMALL_CLIENT, refuseIfForServers } from './small-client/edition.js'
import { sayIfOutdated } from './small-client/outdated.js'
import { registryUrl, type Terminal } from './terminal.js'
import { programVersion } from './version.js'

/** `ended`: called with an exit code that is no error of this program, such as that of a command run by `cairn run`. */
export function program(terminal: Terminal, ended: (code: number) => void = () => undefined): Command {
  const cairn = new Command('cairn')
    .description('A distributed artifact registry.')
    .version(programVersion())
    .enablePositionalOptions()
    .addHelpText(
      'after',
      `\nSettings: \`cairn config\`. Registry of the client commands: --url or CAIRN_URL.\n${EXIT_HELP}`,
    )
  const commands = [
    upCommand(terminal),
    primaryCommand(terminal),
    nodeCommand(terminal),
    runCommand(terminal, ended),
    connectCommand(terminal, ended),
    loginCommand(terminal),
    logoutCommand(terminal),
    whoamiCommand(terminal),
    putCommand(terminal),
    getCommand(terminal),
    lsCommand(terminal),
    rmCommand(terminal),
    uploadCommand(terminal),
    importCommand(terminal, ended),
    applyCommand(terminal, ended),
    repoCommand(terminal),
    protectionCommand(terminal),
    quarantineCommand(terminal),
    stageCommand(terminal),
    releaseCommand(terminal),
    whoUsesCommand(terminal, ended),
    assessCommand(terminal, ended),
    lockFileCommand(terminal),
    sbomCommand(terminal),
    buildCommand(terminal),
    signaturesCommand(terminal),
    trustRootCommand(terminal),
    ruleCommand(terminal),
    safeguardsCommand(terminal),
    advisoryCommand(terminal, ended),
    upstreamCommand(terminal),
    tokenCommand(terminal),
    machineCommand(terminal),
    leaseCommand(terminal),
    providerCommand(terminal),
    trustCommand(terminal),
    userCommand(terminal),
    groupCommand(terminal),
    roleCommand(terminal),
    projectCommand(terminal),
    grantCommand(terminal),
    explainCommand(terminal),
    accessCommand(terminal),
    prefetchCommand(terminal),
    readyCommand(terminal),
    verifyCommand(terminal),
    auditCommand(terminal),
    logCommand(terminal),
    recoveryCommand(terminal),
    rescueCommand(terminal, ended),
    backupCommand(terminal, ended),
    downgradeCommand(terminal),
    exportCommand(terminal),
    usageCommand(terminal),
    retentionCommand(terminal),
    jobCommand(terminal),
    webhookCommand(terminal),
    pluginCommand(terminal),
    notifyCommand(terminal),
    storageCommand(terminal),
    statusCommand(terminal),
    doctorCommand(terminal, ended),
    configCommand(terminal),
    versionCommand(terminal),
    updateCommand(terminal),
    completionCommand(terminal, () => cairn),
    benchCommand(terminal),
  ]
  for (const command of commands) cairn.addCommand(command)
  for (const command of everyCommand(cairn))
    command
      .exitOverride()
      .configureOutput({ writeOut: (text) => terminal.out.write(text), writeErr: (text) => terminal.err.write(text) })
  if (IS_SMALL_CLIENT) everyCommand(cairn).forEach(refuseIfForServers)
  return cairn
}

/** Runs a command line (without node and script), and returns the exit code. This is the only place that prints errors. */
export async function runProgram(args: readonly string[], terminal: Terminal): Promise<number> {
  let code: number = EXIT.ok
  // Commander's own help knows only the first word of a command such as `backup create`.
  const line = args[0] === 'help' && args.length > 2 ? [...args.slice(1), '--help'] : [...args]
  let help: AddHelpTextContext | undefined
  try {
    await program(terminal, (other) => {
      code = other
    })
      .addHelpText('afterAll', (shown) => {
        help = shown
        return ''
      })
      .parseAsync(line, { from: 'user' })
    return code
  } catch (error) {
    if (help) await printManualLink(help, terminal)
    // Commander throws for --help and --version too, and has printed its message already.
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage
    terminal.err.write(`cairn: ${sentenceOf(error, terminal)}\n`)
    if (error instanceof RegistryError && error.manualUrl && !error.message.includes(error.manualUrl))
      terminal.err.write(`See ${error.manualUrl}\n`)
    return exitCodeOf(error)
  } finally {
    if (IS_SMALL_CLIENT && line[0] !== 'update') sayIfOutdated(terminal)
  }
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

/** In CI and development, an unexpected error is shown with its stack, since it is a bug. */
function sentenceOf(error: unknown, { environment }: Terminal): string {
  if (error instanceof RegistryError) return error.message
  if (!(error instanceof Error)) return String(error)
  if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return 'The disk is full; free some space and try again'
  return environment.CI || environment.NODE_ENV === 'development' ? (error.stack ?? error.message) : error.message
}
