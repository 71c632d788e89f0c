/**
 * Makes a command out of a table entry: the command sends one request to the REST interface, and prints the reply.
 *
 *     rest('renew <id>', 'POST /leases/{id}/renew', {
 *       summary: 'extend a lease, counted from now',
 *       options: { '--days <count>': { about: 'new duration', parse: wholeNumber(1, 366), required: true } },
 *       says: (lease, { id }) => `${id} until ${lease.until}`,
 *     })
 *
 * The route decides the types of the reply and of the columns (../routes.ts). The first arguments fill the braces of the path, in their order.
 * The other arguments and the options become fields of the body, or of the query of a GET. Without `says`, the command prints its first
 * argument after Created, Changed, Set or Removed. A command that needs more than one request is a function, and stands in the same list.
 */
import { Command, Option } from 'commander'
import { methodOf, parametersOf } from '../rest-path.js'
import type { ItemIn, JsonRoute, ListRoute, QueryOf, ReplyOf, RequestBodyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, type Terminal, tableOf } from '../terminal.js'
import { clientCommand } from './options.js'

/** Options with their descriptions, or with more. */
export type Options = Readonly<Record<string, string | RestOption>>

/** Arguments, options or fields of a request by their names. */
export type NamedValues = Record<string, unknown>

/** A table entry after the compiler has checked it against its route. */
export interface RestCommand extends CommandDetails<object, NamedValues, object> {
  /** Name and arguments. */
  command: string
  route: JsonRoute
}

export interface CommandDetails<Reply, Sent, Item = ItemIn<Reply>> {
  summary: string
  /** Descriptions of arguments that do not explain themselves. */
  arguments?: Readonly<Record<string, string>>
  options?: Options
  /** Fields that are sent unless an option says something else. */
  fields?: Sent
  /** The reply is a list. */
  columns?: [Item] extends [never] ? never : Columns<Item>
  /** Longest list, if there is no --limit. */
  most?: number
  /** `given`: arguments and options by their names. */
  says?: (reply: Reply, given: NamedValues) => string
  /** What --json prints instead of the reply. */
  json?: (given: NamedValues) => unknown
  /** Called when the reply was printed. May throw, for the exit code. */
  after?: (reply: Reply, given: NamedValues) => void
}

export interface RestOption {
  about?: string
  /** Field in REST. Default: the name of the option. null: it is not sent. '*': its value is an object with the fields that are sent. `a.b`: the field b of a. */
  field?: string | null
  parse?: (text: string, before: never) => unknown
  /** The possible values, after `parse`. */
  choices?: readonly string[]
  default?: unknown
  required?: true
  conflicts?: string
  /** A former name of the option, such as `--hold`. It keeps working, but the help does not show it. */
  formerly?: string
  /** Returns what is sent for what was typed, such as the content of a file. */
  value?: (typed: string, terminal: Terminal) => unknown
}

type KnownOption = RestOption & { option: Option }

const DONE: Readonly<Record<string, string>> = { POST: 'Created', PUT: 'Set', PATCH: 'Changed', DELETE: 'Removed' }

/** A table entry. */
export function rest<R extends JsonRoute>(
  command: string,
  route: R,
  details: NoInfer<CommandDetails<ReplyOf<R>, Partial<QueryOf<R> | RequestBodyOf<R>>>>,
): RestCommand {
  // `run` hands these functions nothing but the reply of this route.
  return { command, route, ...details } as unknown as RestCommand
}

export function commandGroup(
  name: string,
  summary: string,
  terminal: Terminal,
  commands: readonly (RestCommand | Command)[],
): Command {
  return addCommands(new Command(name).description(summary), terminal, commands)
}

export function addCommands(group: Command, terminal: Terminal, commands: readonly (RestCommand | Command)[]): Command {
  for (const one of commands) group.addCommand(one instanceof Command ? one : restCommand(one, terminal))
  return group
}

function restCommand(entry: RestCommand, terminal: Terminal): Command {
  const [name = '', ...words] = entry.command.split(' ')
  if (words.length < parametersOf(entry.route).length) throw new Error(`${entry.command} cannot fill ${entry.route}`)
  const command = clientCommand(name, entry.summary)
  for (const word of words) command.argument(word, entry.arguments?.[word.replace(/\W/g, '')])
  const options = Object.entries(entry.options ?? {}).flatMap(([flags, details]) =>
    withFormerOption(optionOf(flags, details)),
  )
  for (const { option } of options) command.addOption(option)
  return command.action(async () => {
    const named = command.registeredArguments.map((one, i): [string, unknown] => [one.name(), command.processedArgs[i]])
    await run(entry, Object.fromEntries(named), command.opts(), options, terminal)
  })
}

async function run(
  entry: RestCommand,
  named: NamedValues,
  flags: ClientFlags & NamedValues,
  options: readonly KnownOption[],
  terminal: Terminal,
): Promise<void> {
  const { route, columns, says, json, after } = entry
  const values = Object.values(named)
  const parameters = parametersOf(route).map((name, i) => [name, values[i]])
  const unnamed = Object.entries(named).slice(parameters.length)
  const fields = { ...Object.fromEntries(unnamed), ...entry.fields, ...(await typedFields(options, flags, terminal)) }
  const client = await connect(flags, terminal)
  if (columns) {
    const request = { ...Object.fromEntries(parameters), query: fields }
    const found = await client.all(route as ListRoute, request, Number(flags.limit ?? entry.most ?? Infinity))
    return print(terminal, flags, found, () => tableOf(columns, found))
  }
  const hasBody = unnamed.length > 0 || entry.fields !== undefined || options.some(({ field }) => field !== null)
  const sent = methodOf(route) === 'GET' ? { query: fields } : { body: fields }
  const reply = await client.call(route, { ...Object.fromEntries(parameters), ...(hasBody && sent) })
  const given = { ...named, ...flags }
  print(terminal, flags, json?.(given) ?? reply ?? { ...named, removed: true }, () =>
    says ? says(reply ?? {}, given) : `${DONE[methodOf(route)]} ${values[0]}`,
  )
  after?.(reply ?? {}, given)
}

async function typedFields(
  options: readonly KnownOption[],
  flags: NamedValues,
  terminal: Terminal,
): Promise<NamedValues> {
  const fields: NamedValues = {}
  for (const { option, field, value } of options) {
    const typed = flags[option.attributeName()]
    // `--x` and `--no-x` have one value, which is false for `--no-x`.
    if (field === null || typed === undefined || (typed === false) !== option.negate) continue
    const sent = value ? await value(String(typed), terminal) : typed
    const [outer = '', inner] = field?.split('.') ?? []
    if (field === '*') Object.assign(fields, sent)
    else if (inner !== undefined) fields[outer] = Object.assign({}, fields[outer], { [inner]: sent })
    else fields[field ?? option.name().replace(/^no-/, '').replaceAll('-', '_')] = sent
  }
  return fields
}

function optionOf(flags: string, given: string | RestOption): KnownOption {
  const details: RestOption = typeof given === 'string' ? { about: given } : given
  const option = new Option(flags, details.about).makeOptionMandatory(details.required === true)
  const parse = details.parse as ((text: string, before: unknown) => unknown) | undefined
  const choose = details.choices && option.choices(details.choices).parseArg
  if (parse) option.argParser(choose ? (text, before) => choose(String(parse(text, before)), before) : parse)
  if (details.conflicts) option.conflicts(details.conflicts)
  return { ...details, option: option.default(details.default) }
}

function withFormerOption(current: KnownOption): KnownOption[] {
  const { formerly, option } = current
  if (formerly === undefined) return [current]
  const former = optionOf(formerly, { ...current, conflicts: option.attributeName() })
  former.option.hideHelp()
  return [current, former]
}
