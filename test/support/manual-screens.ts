/**
 * The parts of the manual that are made from the program: the lines of one client in the page of each format, and the lists of settings.
 * Run as a program, it writes them anew: node dist/test/support/manual-screens.js
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { KEYS, SETTINGS, type SettingDefinition, type SettingKey, variableOf } from '../../deploy/config/table.js'
import { packageRoot } from '../../deploy/root.js'
import { formats } from '../../formats/index.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import type { Format } from '../../protocol/format/format.js'
import { blocksOf } from '../../protocol/format/guide-text.js'

/** The title of each list of settings, and the parts that have these settings. */
const PARTS = {
  'Primary and nodes': /primary node/,
  Primary: /primary$/,
  Node: /^(up )?node$/,
  'Client commands': /^client/,
}

export interface ManualScreen {
  path: string
  /** The page with today's lines between its marks. */
  text: string
}

export function manualScreens(): ManualScreen[] {
  return [
    ...formats.map((format) => pageWith(`admin/manual/clients/${format.name}.md`, 'client', clientLines(format))),
    pageWith('admin/manual/reference/settings.md', 'settings', settingLists()),
  ]
}

function pageWith(path: string, mark: string, lines: string): ManualScreen {
  const page = readFileSync(join(packageRoot(), path), 'utf8')
  const [from, to] = [`<!-- ${mark} -->\n`, '<!-- end -->\n']
  const [start, end] = [page.indexOf(from) + from.length, page.indexOf(to)]
  if (start < from.length || end < start) throw new Error(`${path} lacks the marks ${from}${to}`)
  return { path, text: `${page.slice(0, start)}\n${lines}\n${page.slice(end)}` }
}

function clientLines(format: Format): string {
  const key = `${format.name}-local`
  const target = { base: `https://cairn.example/repository/${key}`, key, user: 'YOU', isPublic: true }
  const [first, ...others] = guidesOf(format, target)
  const blocks = blocksOf(first ? [first] : []).map(({ language, text }) => `\`\`\`${language}\n${text}\n\`\`\`\n`)
  const rest = others.map(({ client }) => client).join(', ')
  return [...blocks, ...(rest === '' ? [] : [`[Other clients](overview.md#other-clients): ${rest}\n`])].join('\n')
}

function settingLists(): string {
  return Object.entries(PARTS)
    .map(([title, parts]) => {
      const lines = KEYS.filter((key) => parts.test(SETTINGS[key].parts.join(' '))).map(settingLine)
      return `## ${title}\n\n${lines.join('\n')}\n`
    })
    .join('\n')
}

function settingLine(key: SettingKey): string {
  const { kind, help, fallback, unset }: SettingDefinition<unknown> = SETTINGS[key]
  const choices = kind.takes.startsWith('one of') ? ` (${kind.takes})` : ''
  const values = [...new Set(Object.values(fallback))].filter(Boolean).map((value) => `\`${value}\``)
  return `- \`${variableOf(key)}\` (${values.join(', ') || unset || 'none'}): ${help}${choices}`
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const { path, text } of manualScreens()) writeFileSync(join(packageRoot(), path), text)
