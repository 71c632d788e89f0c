/** What scripts rely on in the program `cairn`: its commands with their arguments and options, the columns of its tables, and its settings. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import type { Command } from 'commander'
import { type ArrayExpressionElement, type ObjectPropertyKind, parseSync, Visitor } from 'oxc-parser'
import { SETTINGS } from '../../deploy/config/table.js'
import { program } from '../../deploy/program.js'
import { anyOf, type ShapeMembers } from './shape.js'

/** The titles of the tables in each source file. Those of one table are joined by commas. */
export type TableColumns = Record<string, string[]>

const TITLE = /^([A-Z][A-Z0-9 /%-]*)?$/

export function commandShapes(): ShapeMembers {
  const [out, err, input] = [new PassThrough(), new PassThrough(), new PassThrough()]
  const home = { environment: {}, home: '/', platform: process.platform }
  const terminal = { out, err, input, watched: false, interactive: false, folder: '/', ...home }
  return Object.fromEntries(program(terminal).commands.flatMap((command) => commandsFrom(command, '')))
}

function commandsFrom(command: Command, parents: string): [string, ShapeMembers][] {
  const shape: ShapeMembers = {}
  for (const [i, { required, variadic }] of command.registeredArguments.entries())
    shape[`argument ${i + 1}${required ? '' : '?'}`] = variadic ? ['one', 'many'] : 'one'
  for (const { short, long, mandatory, required, optional, argChoices } of command.options) {
    const value = argChoices ? anyOf(argChoices.map((choice) => `=${choice}`)) : 'string'
    const takes = optional ? anyOf(['flag', value]) : required ? value : 'flag'
    for (const flag of [short, long]) if (flag) shape[mandatory ? flag : `${flag}?`] = takes
  }
  return [command.name(), ...command.aliases()].flatMap((name) => [
    [`${parents}${name}?`, shape],
    ...command.commands.flatMap((child) => commandsFrom(child, `${parents}${name} `)),
  ])
}

/** Each setting with the parts of the program that have it, and the variables of other programs that it reads. */
export function settingShapes(): ShapeMembers {
  return Object.fromEntries(Object.entries(SETTINGS).map(([name, { parts, also }]) => [name, [...parts, ...also]]))
}

/** Finds tables in the source: lists and objects of titles in capitals, and the `columns` of resources. */
export function tableColumns(root: string): TableColumns {
  const files = ['deploy', 'protocol/rest/resources'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .map((path) => `${folder}/${path}`),
  )
  const found = files.sort().map((file) => [file, tablesIn(file, readFileSync(join(root, file), 'utf8'))] as const)
  return Object.fromEntries(found.filter(([, tables]) => tables.length > 0))
}

function tablesIn(file: string, text: string): string[] {
  const tables = new Set<string>()
  const add = (titles: (string | undefined)[]) => {
    const known = titles.map((title) => title ?? '…')
    const isTable = titles.length > 1 && titles.every((title) => title === undefined || TITLE.test(title))
    // Other lists in capitals are those of HTTP methods.
    if (isTable && titles.some((title) => title) && !titles.includes('POST')) tables.add(known.join(', '))
  }
  const textOf = (node: ArrayExpressionElement) => (node?.type === 'Literal' ? String(node.value) : undefined)
  const keyOf = (one: ObjectPropertyKind) =>
    one.type !== 'Property'
      ? undefined
      : 'name' in one.key
        ? String(one.key.name)
        : 'value' in one.key
          ? String(one.key.value)
          : undefined
  const isPrinting = /import \{[^}]*\b(table|tableOf|rest|Columns)\b[^}]*\}/.test(text)
  new Visitor({
    CallExpression: ({ callee, arguments: [head] }) => {
      if (isPrinting && callee.type === 'Identifier' && head?.type === 'ArrayExpression') add(head.elements.map(textOf))
    },
    ObjectExpression: ({ properties }) => void (isPrinting && add(properties.map(keyOf))),
    Property: (one) => {
      if (
        one.type === 'Property' &&
        'name' in one.key &&
        one.key.name === 'columns' &&
        one.value.type === 'ObjectExpression'
      )
        add(one.value.properties.map((column) => keyOf(column)?.toUpperCase()))
    },
  }).visit(parseSync(file, text).program)
  return [...tables]
}

/** A table may move to a new file, and may gain columns at its end. */
export function lostColumns(before: TableColumns, now: TableColumns): string[] {
  const moved = Object.entries(now).flatMap(([file, tables]) => (before[file] ? [] : tables))
  return Object.entries(before).flatMap(([file, tables]) =>
    tables
      .filter((old) => ![...(now[file] ?? []), ...moved].some((table) => `${table}, `.startsWith(`${old}, `)))
      .map((old) => `${file} has no table that begins with ${old}`),
  )
}
