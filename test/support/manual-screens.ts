/**
 * The parts of the manual that are made from the program: the lines of one client in the page of each format, the comparison of the
 * formats, their pages in the contents, and the lists of settings. `npm run manual` writes them anew.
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
import { formatComparison, formatContents } from './manual-formats.js'

/** The title of each list of settings, and the parts that have these settings. */
const PARTS = {
  'Primary and nodes': /primary node/,
  Primary: /primary( worker)?$/,
  Node: /^(up )?node$/,
  'Client commands': /^client/,
}

export interface ManualScreen {
  path: string
  /** The page with today's lines between its marks. */
  text: string
}

export async function manualScreens(): Promise<ManualScreen[]> {
  return [
    ...formats.map((format) => pageWith(`admin/manual/clients/${format.name}.md`, { client: clientLines(format) })),
    pageWith('admin/manual/clients/formats.md', await formatComparison()),
    pageWith('admin/manual/README.md', { formats: formatContents() }),
    pageWith('admin/manual/reference/settings.md', { settings: settingLists() }),
  ]
}

/** `parts`: the lines that belong behind each mark. */
function pageWith(path: string, parts: Record<string, string>): ManualScreen {
  let text = readFileSync(join(packageRoot(), path), 'utf8')
  for (const [mark, lines] of Object.entries(parts)) {
    const [from, to] = [`<!-- ${mark} -->\n`, '<!-- end -->\n']
    const start = text.indexOf(from) + from.length
    const end = text.indexOf(to, start)
    if (start < from.length || end < 0) throw new Error(`${path} lacks the marks ${from}${to}`)
    text = `${text.slice(0, start)}\n${lines}\n${text.slice(end)}`
  }
  return { path, text }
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
  for (const { path, text } of await manualScreens()) writeFileSync(join(packageRoot(), path), text)
