/** `cairn plugin …`: installs and manages the plugins that run inside the primary. */
import { type Command, Option } from 'commander'
import type { z } from 'zod'
import { pluginLogList, pluginPreviewShape, pluginShape, pluginTrialShape } from '../../protocol/rest/shapes/plugins.js'
import { printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ItemOf, RequestBodyOf } from '../routes.js'
import { ask, type ClientFlags, type Columns, connect, print, type Terminal, tableOf } from '../terminal.js'
import { awaitJob } from './await-job.js'
import { readKeyFile, readTextFile } from './input-file.js'
import { clientCommand, wholeNumber } from './options.js'
import { newPluginCommand, testPluginCommand } from './plugin-author.js'
import { type ChoiceFlags, choicesOf, withChoices } from './plugin-choices.js'
import { commandGroup, rest } from './rest.js'

type CodeFlags = ClientFlags & ChoiceFlags & { sha256?: string; signedBy?: string; yes?: boolean; enable?: boolean }
type ShownPlugin = z.output<typeof pluginShape>
type PluginChanges = RequestBodyOf<'PATCH /plugins/{name}'>

export function pluginCommand(terminal: Terminal): Command {
  return commandGroup(
    'plugin',
    'manage plugins, which check versions, react to events and add facts to pages',
    terminal,
    [
      rest('list', 'GET /plugins', {
        summary: 'list plugins',
        columns: { NAME: 'name', VERSION: 'version', KINDS: 'kinds', REPOSITORIES: 'repositories', STATE: stateOf },
      }),
      rest('show <name>', 'GET /plugins/{name}', {
        summary: 'show what a plugin may do, and its settings',
        says: (plugin) => pluginText(pluginShape.decode(plugin)),
      }),
      withCode(clientCommand('install', 'show what a plugin wants, and install it if you agree')).action(
        (from: string, flags: CodeFlags) => install(from, flags, false, terminal),
      ),
      withCode(
        clientCommand('update', 'show what a new version of a plugin wants, and install it if you agree'),
      ).action((from: string, flags: CodeFlags) => install(from, flags, true, terminal)),
      configureCommand('configure', 'change the settings of a plugin', {}, terminal),
      configureCommand(
        'enable',
        'switch a plugin on; an integration continues where it stopped',
        { is_enabled: true },
        terminal,
      ),
      rest('disable <name>', 'PATCH /plugins/{name}', {
        summary: 'switch a plugin off',
        fields: { is_enabled: false },
        says: (_, { name }) => `${name} is disabled`,
      }),
      rest('remove <name>', 'DELETE /plugins/{name}', { summary: 'remove a plugin with its settings, store and log' }),
      logsCommand(terminal),
      tryCommand(terminal),
      newPluginCommand(terminal),
      testPluginCommand(terminal),
    ],
  )
}

function withCode(command: Command): Command {
  return withChoices(command)
    .argument('<file-or-url>', 'a JavaScript file; a URL needs --sha256 or --signed-by')
    .option('--sha256 <digest>', 'the digest that the file must have')
    .option('--signed-by <file>', 'OpenPGP key that made the signature at URL.asc')
    .option('--enable', 'switch the plugin on at once')
    .option('--yes', 'agree to what the plugin wants without being asked')
}

async function install(from: string, flags: CodeFlags, isUpdate: boolean, terminal: Terminal): Promise<void> {
  const client = await connect(flags, terminal)
  const code = {
    ...(/^https?:\/\//i.test(from) ? { url: from } : { source: await readTextFile(from, terminal) }),
    signed_by: flags.signedBy === undefined ? undefined : await readKeyFile(flags.signedBy, terminal),
  }
  const pinned = flags.sha256?.toLowerCase().replace(/^sha256:/, '')
  const preview = pluginPreviewShape.decode(
    await client.call('POST /plugin-previews', { body: { ...code, sha256: pinned } }),
  )
  const { name, sha256, installed_version: installed } = preview
  if (isUpdate !== (installed !== null))
    throw usageError(
      isUpdate ? `${name} is not installed; use \`install\`` : `${name} is installed already; use \`update\``,
    )
  terminal.err.write(`${previewText(preview)}\n`)
  if (!flags.yes && !terminal.interactive) throw usageError('Nothing was installed. To agree to this, add --yes')
  if (!flags.yes && !/^y(es)?$/i.test((await ask('Do you agree? [y/N] ', terminal)).trim()))
    throw usageError('Nothing was installed')
  const body = { ...code, sha256, is_enabled: flags.enable, ...(await choicesOf(flags, preview.settings, terminal)) }
  const plugin = await (isUpdate
    ? client.call('PUT /plugins/{name}', { name, body })
    : client.call('POST /plugins', { body }))
  const next = plugin.is_enabled ? '' : `. Switch it on with: cairn plugin enable ${name}`
  print(terminal, flags, plugin, () => `${name} ${preview.version} is installed and ${stateOf(plugin)}${next}`)
}

function configureCommand(verb: string, summary: string, fields: PluginChanges, terminal: Terminal): Command {
  return withChoices(clientCommand(verb, summary).argument('<name>')).action(
    async (name: string, flags: ClientFlags & ChoiceFlags) => {
      const client = await connect(flags, terminal)
      const { settings } = pluginShape.decode(await client.call('GET /plugins/{name}', { name }))
      const body = { ...fields, ...(await choicesOf(flags, settings, terminal)) }
      const plugin = pluginShape.decode(await client.call('PATCH /plugins/{name}', { name, body }))
      print(terminal, flags, plugin, () => choicesText(plugin))
    },
  )
}

function logsCommand(terminal: Terminal): Command {
  return clientCommand('logs', 'show what a plugin printed, and why it failed')
    .argument('<name>')
    .addOption(new Option('--limit <number>', 'most lines').argParser(wholeNumber(1, 1000)).default(100))
    .action(async (name: string, flags: ClientFlags & { limit: number }) => {
      const client = await connect(flags, terminal)
      const { items } = pluginLogList.decode(
        await client.call('GET /plugins/{name}/logs', { name, query: { limit: flags.limit } }),
      )
      items.reverse()
      print(terminal, flags, items, () => items.map(({ at, text }) => `${at}  ${printable(text)}`).join('\n'))
    })
}

function tryCommand(terminal: Terminal): Command {
  return clientCommand('try', 'show what a validator would say about the versions that are stored, without effect')
    .argument('<name>')
    .option('--repository <key>', "a repository or a pattern; default: the plugin's own")
    .action(async (name: string, flags: ClientFlags & { repository?: string }) => {
      const client = await connect(flags, terminal)
      const { id } = await client.call('POST /plugins/{name}/trials', { name, body: { repository: flags.repository } })
      const trial = pluginTrialShape.parse((await awaitJob(client, id, terminal)).result)
      print(terminal, flags, trial, () => trialText(trial))
    })
}

function trialText({
  versions,
  pass,
  refuse,
  hold,
  fail,
  downloads,
  findings,
  is_complete,
}: z.output<typeof pluginTrialShape>): string {
  const columns: Columns<(typeof findings)[number]> = {
    REPOSITORY: 'repository',
    PACKAGE: 'package',
    VERSION: 'version',
    VERDICT: 'verdict',
    DOWNLOADS: 'downloads',
    REASON: 'reason',
  }
  return [
    ...(findings.length > 0 ? [tableOf(columns, findings)] : []),
    ...(findings.length < versions - pass ? [`Only the first ${findings.length} are listed.`] : []),
    ...(is_complete ? [] : ['The trial ended early, because the plugin kept failing.']),
    `Versions: ${versions}. Would pass: ${pass}, be refused: ${refuse}, be quarantined: ${hold}. Failed runs: ${fail}. Nothing was changed.`,
    `Downloads in the last 30 days of versions that would not pass: ${downloads}.`,
  ].join('\n')
}

function previewText(preview: z.output<typeof pluginPreviewShape>): string {
  const { installed_version: installed, new_wants: added, settings } = preview
  const mark = (want: string) => (installed !== null && added.includes(want) ? `${want} (NEW)` : want)
  return [
    ...aboutLines({ ...preview, wants: preview.wants.map(mark) }, 'It wants to:'),
    ...(settings.length > 0 ? ['Settings:', ...settings.map(settingLine)] : []),
    ...(installed === null ? [] : [`It replaces ${installed}${added.length === 0 ? ', and wants nothing new' : ''}.`]),
  ]
    .map(printable)
    .join('\n')
}

function pluginText(plugin: ShownPlugin): string {
  return `${aboutLines(plugin, 'It may:').map(printable).join('\n')}\n${choicesText(plugin)}`
}

function aboutLines(
  plugin: Pick<ShownPlugin, 'name' | 'version' | 'description' | 'sha256' | 'wants'>,
  title: string,
): string[] {
  const { name, version, description, sha256, wants } = plugin
  return [
    `${name} ${version}${description && `: ${description}`}`,
    `SHA-256 ${sha256}`,
    title,
    ...wants.map((want) => `  - ${want}`),
  ]
}

function choicesText(plugin: ShownPlugin): string {
  const { name, kinds, repositories, deadline_ms, when_broken, settings, failure } = plugin
  return [
    `${name} is ${stateOf(plugin)}`,
    ...(failure === null ? [] : [failure]),
    `Repositories: ${repositories.join(', ')}`,
    ...(kinds.includes('validator') ? [`Deadline: ${deadline_ms} ms. When it is broken or late: ${when_broken}`] : []),
    ...(settings.length > 0 ? ['Settings:', ...settings.map(settingLine)] : []),
  ]
    .map(printable)
    .join('\n')
}

function settingLine({ name, type, about, value, is_set, is_required }: ShownPlugin['settings'][number]): string {
  const unshown = is_set ? 'set' : is_required ? 'needed' : 'not set'
  return `  ${name} (${type}): ${value === null ? unshown : JSON.stringify(value)}${about && `  # ${about}`}`
}

function stateOf({ is_enabled, only_reports, failing_since }: ItemOf<'GET /plugins'>): string {
  if (!is_enabled) return 'disabled'
  return `${failing_since ? `failing since ${failing_since}` : 'enabled'}${only_reports ? ', but only reports' : ''}`
}
