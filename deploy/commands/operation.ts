/**
 * Makes the command for an operation of a resource (protocol/rest/resources/). The request, the summary, the options and the table follow from
 * the description; `details` add what only the command has.
 *
 *     operation(stageResource, 'create', 'create <name> [repositories...]', { says: (stage) => `Created ${stage.name}` })
 */

import type { ReplySchemaOf } from '../../protocol/rest/resources/endpoints.js'
import {
  defaultOf,
  emptyValueOf,
  explanationOf,
  isRequired,
  kindOf,
  mapFields,
  type ResourceField,
} from '../../protocol/rest/resources/field.js'
import { type ListedResource, type OperationName, operationOf } from '../../protocol/rest/resources/resource.js'
import type { ReplyBy } from '../routes.js'
import type { Columns } from '../terminal.js'
import { wholeNumber } from './options.js'
import type { CommandDetails, RestCommand, RestOption } from './rest.js'

type NamedOption = [flags: string, details: RestOption]

/** An option with more possible values does not list them in the help. REST names them when it refuses a value. */
const MOST_CHOICES = 8

/** `command`: its name and arguments. The first arguments fill the parameters of the path. The others are fields, which then have no option. */
export function operation<Item, R extends ListedResource<Item>, Name extends OperationName<R>>(
  resource: R & ListedResource<Item>,
  name: Name,
  command: string,
  details: NoInfer<Partial<CommandDetails<ReplyBy<ReplySchemaOf<R, Name>>, never>>> = {},
): RestCommand {
  const { method, path, summary, query, fields = {} } = operationOf<R>(resource, name)
  const argumentNames: string[] = command.match(/(?<=[<[])\w+/g) ?? []
  const optionFields = Object.entries(fields).filter(([field]) => !argumentNames.includes(field))
  const isChange = name === 'update'
  const options = optionFields.flatMap(([field, described]) => optionFor(field, described, isChange))
  const negations = isChange ? optionFields.flatMap(([field, described]) => negationFor(field, described)) : []
  return {
    command,
    route: `${method} ${path}`,
    ...(query?.shape.limit && { fields: { limit: details.most ?? 1000 } }),
    summary: inHelp(summary.replace(/^(\w+)s\b/, '$1')),
    arguments: mapFields(fields, ({ hint = '' }) => inHelp(hint)),
    ...(name === 'list' && { columns: columnsOf(resource) }),
    ...details,
    options: { ...Object.fromEntries([...options, ...negations]), ...details.options },
  } as RestCommand
}

function optionFor(name: string, field: ResourceField, isChange: boolean): NamedOption[] {
  const { option } = field
  if (option === undefined) return []
  const kind = kindOf(field)
  const hasCommas = kind.is === 'list' && !option.endsWith('...>')
  const fallback = defaultOf(field)
  const about = [
    inHelp((isChange ? field.hint : explanationOf(field, 'Default')) ?? ''),
    hasCommas && 'separated by commas',
    (typeof fallback === 'number' || (typeof fallback === 'string' && fallback !== '')) && `default: ${fallback}`,
  ]
  const details: RestOption = { field: name, about: about.filter(Boolean).join('; ') }
  if (isRequired(field)) details.required = true
  if (hasCommas) details.parse = (text) => text.split(',').filter((one) => one !== '')
  else if (kind.is === 'number') details.parse = wholeNumber(kind.least, kind.most)
  else if (kind.is !== 'flag' && kind.choices && kind.choices.length <= MOST_CHOICES) details.choices = kind.choices
  return [[option, details]]
}

function negationFor(name: string, field: ResourceField): NamedOption[] {
  const [flag] = field.option?.split(' ') ?? []
  if (flag === undefined || field.empty === undefined) return []
  return [[flag.replace('--', '--no-'), { field: name, about: field.empty, value: () => emptyValueOf(field) }]]
}

/** The items are not parsed, so that the command also lists those of a registry of another version. */
function columnsOf<Item>({ columns }: ListedResource<Item>): Columns<Item> {
  return Object.fromEntries(Object.entries(columns).map(([title, cell]) => [title.toUpperCase(), cell]))
}

/** Help is written in lower case, with semicolons between its sentences. */
function inHelp(sentences: string): string {
  return sentences.replace(
    /(^|\. )([A-Z])(?![A-Z])/g,
    (_, stop, first: string) => `${stop && '; '}${first.toLowerCase()}`,
  )
}
