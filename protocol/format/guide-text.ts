/** The texts that are made from the descriptions of clients: steps to follow, install commands, and the lines of a format at a glance. */

import { ONLY_POSIX } from '../runtime/shell-command.js'
import {
  type ClientGuide,
  type ClientLines,
  type GuideTarget,
  type InstalledPackage,
  SHELL_TOKEN,
  TOKEN,
} from './client-guide.js'
import { guidesOf } from './client-lines.js'
import type { Format } from './format.js'
import { inPowerShell, windowsFileName } from './powershell.js'

const TITLES = { configure: 'Set up', logIn: 'Log in', publish: 'Publish', install: 'Install', ci: 'In CI' } as const
const STEPS = ['configure', 'logIn', 'publish', 'install', 'ci'] as const
/** Clients in a snippet; the most used ones stand first in each format. */
const IN_SNIPPET = 2

interface ClientStep extends ClientLines {
  title: string
}

/** Lines of one language, with comments that say what they are for. */
export interface GuideBlock {
  language: 'sh' | 'xml' | 'kotlin'
  text: string
}

/** The steps of a client in the order in which users take them. */
export function stepsOf({ publish, ...guide }: ClientGuide, publishes: boolean, platform?: string): ClientStep[] {
  const all: ClientGuide = publishes && publish ? { ...guide, publish } : guide
  const ci = all.ci ?? withVariable(all)
  return STEPS.flatMap((step) => {
    const lines = step === 'ci' ? ci : all[step]
    return lines ? [{ title: TITLES[step], ...onPlatform(lines, platform) }] : []
  })
}

/** Lines that install one version with each client. They work as pasted, without any settings made before. */
export function installsOf(format: Format, target: GuideTarget & { package: InstalledPackage }) {
  return guidesOf(format, target).flatMap((guide) => {
    const { client, configure, logIn, install, installOnce } = guide
    if (install === undefined) return []
    const steps = [target.isPublic ? undefined : logIn, ...(installOnce ? [installOnce] : [configure, install])]
    return [
      {
        client,
        text: steps.flatMap((lines) => (lines ? [blockOf(onPlatform(lines, target.platform)).text] : [])).join('\n'),
      },
    ]
  })
}

/** The lines of a format's main clients for a public repository. They can be pasted one after the other. */
export function snippetText(format: Format, target: Omit<GuideTarget, 'user' | 'isPublic'>): string {
  const guides = guidesOf(format, { ...target, user: 'YOU', isPublic: true })
  const blocks = blocksOf(guides.slice(0, IN_SNIPPET).map(({ ci: _, ...guide }) => guide))
  // Programs that read the snippets know these words for credentials.
  return blocks.map(({ text }) => text.replaceAll(`YOU:${TOKEN}`, 'USER:TOKEN')).join('\n\n')
}

/** All lines of the clients, each after the client's name. Files that several clients share stand once. */
export function blocksOf(guides: readonly ClientGuide[]): GuideBlock[] {
  const blocks: GuideBlock[] = []
  const files = new Set<string>()
  for (const guide of guides) {
    let [name, isApart]: [string | undefined, boolean] = [guide.client, true]
    for (const step of STEPS) {
      const lines = guide[step]
      if (lines === undefined || files.has(lines.code)) continue
      const isFile = lines.file !== undefined
      const block = blockOf(lines, name, step === 'ci' ? 'in CI' : undefined, guide.ciToken)
      const last = blocks.at(-1)
      if (last?.language === block.language) last.text += `${isApart || isFile ? '\n\n' : '\n'}${block.text}`
      else blocks.push(block)
      if (isFile) files.add(lines.code)
      ;[name, isApart] = [undefined, isFile]
    }
  }
  return blocks
}

function onPlatform(lines: ClientLines, platform: string | undefined): ClientLines {
  if (platform !== 'win32') return lines
  if (lines.file !== undefined) return { ...lines, file: windowsFileName(lines.file) }
  return { ...lines, code: inPowerShell(lines.code) ?? `${ONLY_POSIX}\n${lines.code}` }
}

function blockOf({ code, file }: ClientLines, client?: string, purpose?: string, ciToken?: string): GuideBlock {
  const variable = file && ciToken && code.includes(TOKEN) ? ` (in CI: ${ciToken})` : ''
  const comment = [client, purpose, file].filter(Boolean).join(': ') + variable
  const language = /\.(xml|config)\b/.test(file ?? '') ? 'xml' : /\.(kts|sbt)\b/.test(file ?? '') ? 'kotlin' : 'sh'
  const written = { sh: `# ${comment}`, xml: `<!-- ${comment} -->`, kotlin: `// ${comment}` }[language]
  return { language, text: comment === '' ? code : `${written}\n${code}` }
}

/** The first step that contains the token, with the variable of CI systems instead. */
function withVariable({
  configure,
  logIn,
  publish,
  install,
  ciToken = SHELL_TOKEN,
}: ClientGuide): ClientLines | undefined {
  const lines = [configure, logIn, publish, install].find((step) => step?.code.includes(TOKEN))
  if (!lines) return undefined
  // A shell expands no variable between single quotation marks.
  const opened = (text: string): string => text.replaceAll(TOKEN, `'"${TOKEN}"'`)
  const code =
    lines.file === undefined && ciToken === SHELL_TOKEN ? lines.code.replace(/'[^'\n]*'/g, opened) : lines.code
  return { ...lines, title: TITLES.ci, code: code.replaceAll(TOKEN, ciToken) }
}
