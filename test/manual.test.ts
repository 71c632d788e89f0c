/**
 * The manual, compared with the program: links, source files, commands and their options, settings with their defaults, metrics, REST paths
 * and the lines for clients. Needs no server.
 */

import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, normalize, relative } from 'node:path'
import { describe, it } from 'node:test'
import type { Command } from 'commander'
import { KEYS, variableOf } from '../deploy/config/table.js'
import { program } from '../deploy/program.js'
import { packageRoot } from '../deploy/root.js'
import { formats } from '../formats/index.js'
import { RESOURCES } from '../protocol/rest/resources/audit.js'
import { operationOf } from '../protocol/rest/resources/resource.js'
import { PROMISES } from './simulation/promises.js'
import { missingReferenceRows } from './support/manual-formats.js'
import { manualScreens } from './support/manual-screens.js'

const root = packageRoot()
const FOLDERS = ['protocol', 'formats', 'primary', 'node', 'admin', 'migrations', 'deploy', 'bench', 'test']
/** Variables that are no settings of a part. */
const OTHER_VARIABLES = new Set([
  'CAIRN_BENCH_BAZEL_REMOTE',
  'CAIRN_BENCH_COMPANY',
  'CAIRN_BENCH_CONDA_BUILDS',
  'CAIRN_BENCH_CONDA_PACKAGES',
  'CAIRN_BENCH_CONDA_SPECS',
  'CAIRN_BENCH_CONDA_UPSTREAM',
  'CAIRN_BENCH_INPUTS',
  'CAIRN_BENCH_MODEL_MB',
  'CAIRN_BENCH_PARTS',
  'CAIRN_CONFIG',
  'CAIRN_DATABASE_PASSWORD',
  'CAIRN_DATABASE_URL_FILE',
  'CAIRN_IMAGES',
  'CAIRN_PUBLIC_NPM',
  'CAIRN_RECORD_RELEASE',
  'CAIRN_SEED',
  'CAIRN_FUZZ_ROUNDS',
  'CAIRN_HISTORIES',
  'CAIRN_HISTORY_SECONDS',
  'CAIRN_TEST_DATABASE_URL',
  'CAIRN_TEST_KEYCLOAK',
  'CAIRN_TOKEN_FILE',
])

/** A fenced block of code. */
const FENCED = /^ *```.*\n([\s\S]*?)^ *```/gm
/** A file or folder in inline code. */
const SOURCE = /^[\w.-]+(\/[\w.-]+)*(\/|\.(ts|mjs|sql|svg))$/
const SILENT = { write: () => true }
const cairn = program({ out: SILENT, err: SILENT, environment: {} } as never)

interface Page {
  path: string
  text: string
  /** The contents of code blocks and of inline code, a line each. */
  code: string[]
}

const pages = ['README.md', ...FOLDERS.flatMap((folder) => [...files(folder, '.md')])].map(readPage)
const sources = FOLDERS.filter((folder) => folder !== 'test')
  .flatMap((folder) => [...files(folder, '.ts')])
  .map((path) => readFileSync(join(root, path), 'utf8'))

describe('the manual', () => {
  it('links only to files and headings that exist', () => {
    const wrong = pages.flatMap(({ path, text }) =>
      [...withoutCode(text).matchAll(/\]\(([^)\s]+)\)/g)]
        .map(([, link = '']) => link)
        .filter((link) => !/^[a-z]+:/.test(link) && !leadsSomewhere(path, link))
        .map((link) => `${path}: ${link}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('names only source files and folders that exist', () => {
    const wrong = pages.flatMap(({ path, code }) =>
      code
        .filter((text) => SOURCE.test(text) && isOfProject(text))
        .filter((text) => !existsSync(join(root, text)) && !existsSync(join(root, dirname(path), text)))
        .map((text) => `${path}: ${text}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('shows only commands and options that the program has', () => {
    const wrong = pages.flatMap(({ path, code }) =>
      code
        .flatMap((line) => commandsIn(line).flatMap((words) => faultIn(words) ?? []))
        .map((fault) => `${path}: ${fault}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('mentions only options that some command has', () => {
    const known = new Set(everyCommand(cairn).flatMap(({ options }) => options.map(({ long }) => long)))
    // These pages describe the options of other programs.
    const wrong = pages
      .filter(({ path }) => !path.startsWith('bench/') && !path.endsWith('/jf-releases.md'))
      .flatMap(({ path, code }) =>
        code
          .map((text) => /^--[a-z][a-z0-9-]*/.exec(text)?.[0])
          .filter((option) => option !== undefined && !known.has(option))
          .map((option) => `${path}: ${option}`),
      )
    assert.deepEqual(wrong, [])
  })

  it('shows every command of the program', () => {
    const shown = new Set(pages.flatMap(({ code }) => code.flatMap(commandsIn)).map(([name]) => name))
    const missing = cairn.commands.map((command) => command.name()).filter((name) => !shown.has(name))
    assert.deepEqual(missing, [])
  })

  it('names only settings that exist', () => {
    const known = new Set([...KEYS.map(variableOf), ...OTHER_VARIABLES])
    const wrong = pages.flatMap(({ path, text }) =>
      [...text.matchAll(/\bCAIRN_[A-Z_]+\b/g)].filter(([name]) => !known.has(name)).map(([name]) => `${path}: ${name}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('describes every setting once', () => {
    const lines = pageAt('admin/manual/reference/settings.md').text.split('\n')
    const wrong = KEYS.map(variableOf).filter(
      (name) => lines.filter((line) => line.startsWith(`- \`${name}\` (`)).length !== 1,
    )
    assert.deepEqual(wrong, [])
  })

  it('names only metrics that exist', () => {
    const wrong = pages.flatMap(({ path, code }) =>
      code
        .flatMap((line) => [...line.matchAll(/\bcairn_[a-z_]+\b/g)].map(([name]) => name))
        .filter((name) => !sources.some((source) => source.includes(`'${name}'`)))
        .map((name) => `${path}: ${name}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('names only REST paths that exist', () => {
    const known = restPaths().map(segmentsOf)
    const wrong = pages.flatMap(({ path, code }) =>
      code
        .flatMap((line) => [...line.matchAll(/\/api\/v1((?:\/[\w{}.-]+)+)/g)].map(([, found = '']) => found))
        .filter((found) => !known.some((segments) => fits(segmentsOf(found), segments)))
        .map((found) => `${path}: /api/v1${found}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('shows the lines for clients, the formats and the settings that the program has', async () => {
    for (const { path, text } of await manualScreens())
      assert.equal(pageAt(path).text, text, `${path} is outdated; npm run manual writes it anew`)
  })

  it("has a row in the reference of each format's page for every feature that the format supports", () => {
    const missing = formats.flatMap((format) =>
      missingReferenceRows(format).map((subject) => `admin/manual/clients/${format.name}.md: ${subject}`),
    )
    assert.deepEqual(missing, [])
  })

  it("gives the benches' figures in the README, rounded", () => {
    // The text of such a link is the figure, and its title a part of the first row that has it.
    const figures = [...pageAt('README.md').text.matchAll(/\[([\d.]+)\]\((bench\/[\w-]+\.txt) "([^"]+)"\)/g)]
    assert.ok(figures.length >= 5)
    for (const [, figure = '', file = '', what = ''] of figures) {
      const rows = readFileSync(join(root, file), 'utf8').split('\n')
      const measured = Number.parseFloat(rows.find((row) => row.includes(what)) ?? '')
      assert.equal(figure, measured.toFixed(figure.split('.')[1]?.length ?? 0), what)
    }
  })

  it('leads from the first page to every other one', () => {
    const found = new Set(['README.md'])
    for (const path of found)
      for (const [, link = ''] of withoutCode(pageAt(path).text).matchAll(/\]\(([^)\s]+)\)/g)) {
        const target = normalize(join(dirname(path), link.split('#')[0] ?? ''))
        if (pages.some((page) => page.path === target)) found.add(target)
      }
    assert.deepEqual(
      pages.map(({ path }) => path).filter((path) => !found.has(path)),
      [],
    )
  })

  it('every promise of Cairn is the title of a test', () => {
    const tests = [...files('test', '.test.ts')].map((path) => readFileSync(join(root, path), 'utf8'))
    const untested = Object.values(PROMISES).filter((promise) => !tests.some((text) => text.includes(promise)))
    assert.deepEqual(untested, [])
  })
})

function* files(folder: string, extension: string): Iterable<string> {
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) yield* files(path, extension)
    else if (entry.name.endsWith(extension)) yield path
  }
}

function readPage(path: string): Page {
  const text = readFileSync(join(root, path), 'utf8')
  const blocks = [...text.matchAll(FENCED)].flatMap(([, block = '']) => block.split('\n'))
  const indented = text.split('\n').filter((line) => line.startsWith('    '))
  const inline = [...text.replace(FENCED, '').matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code)
  return { path, text, code: [...blocks, ...indented, ...inline].map((line) => line.trim()) }
}

function pageAt(path: string): Page {
  return pages.find((page) => page.path === path) ?? assert.fail(`There is no ${path}`)
}

function withoutCode(text: string): string {
  return text.replace(FENCED, '').replace(/`[^`\n]*`/g, 'code')
}

function leadsSomewhere(from: string, link: string): boolean {
  const [file = '', heading] = link.split('#')
  const target = file === '' ? from : normalize(join(dirname(from), file))
  if (relative('.', target).startsWith('..') || !existsSync(join(root, target))) return false
  if (heading === undefined) return true
  if (statSync(join(root, target)).isDirectory()) return false
  const headings = readFileSync(join(root, target), 'utf8').matchAll(/^#+ (.+)$/gm)
  return [...headings].some(([, title = '']) => anchorOf(title) === heading)
}

/** As GitHub and GitLab name a heading in links. */
function anchorOf(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(' ', '-')
}

/** `legacy/` and `library/` are parts of addresses, and NAME stands for any name. */
function isOfProject(path: string): boolean {
  return !path.includes('NAME') && (!path.endsWith('/') || FOLDERS.includes(path.split('/')[0] ?? ''))
}

/** The words after `cairn` of each command of that name in a line of a shell. */
function commandsIn(line: string): string[][] {
  return line
    .replace(/\s+#\s.*$/, '')
    .split(/;|&&|\||<\(|\$\(/)
    .map((part) => /^\s*(?:\$ )?(?:[A-Z_]+=\S* )*cairn(?: ([^)>]*)|$)/.exec(part)?.[1])
    .filter((rest) => rest !== undefined)
    .map((rest) => rest.trim().match(/'[^']*'|\S+/g) ?? [])
    .filter(([first]) => first !== undefined && /^[a-z][a-z-]*$/.test(first) && first !== 'help')
}

/** undefined: the program has the command, and the options that it is given. */
function faultIn(words: readonly string[]): string | undefined {
  let command = cairn
  const rest = [...words]
  for (let next = childOf(command, rest[0]); next; next = childOf(command, rest[0])) {
    command = next
    rest.shift()
  }
  const line = `cairn ${words.join(' ')}`
  const isWord = rest[0] !== undefined && /^[a-z][a-z-]*$/.test(rest[0])
  if (isWord && command.registeredArguments.length === 0) return `${line}: there is no ${rest[0]}`
  const end = rest.indexOf('--')
  const options = rest.slice(0, end < 0 ? undefined : end).filter((word) => /^--?[a-z]/.test(word))
  const unknown = options.find(
    (option) => !command.options.some((known) => [known.long, known.short].includes(option.split('=')[0])),
  )
  if (unknown !== undefined) return `${line}: there is no ${unknown}`
  // A name alone mentions the command.
  const needed = command.options.filter(({ mandatory, long }) => mandatory && !options.includes(long ?? ''))
  return rest.length > 0 && needed[0] ? `${line}: ${needed[0].long} is needed` : undefined
}

function childOf(command: Command, name: string | undefined): Command | undefined {
  return command.commands.find((child) => child.name() === name)
}

function everyCommand(command: Command): Command[] {
  return [command, ...command.commands.flatMap(everyCommand)]
}

/** Below /api/v1, as the sources of the endpoints have them. */
function restPaths(): string[] {
  const described = RESOURCES.flatMap((one) => Object.keys(one.operations).map((name) => operationOf(one, name).path))
  const written = sources.flatMap((source) => {
    const [, start = ''] = /^const PATH = `\$\{API\}([^`]+)`/m.exec(source) ?? []
    const paths = source.matchAll(/[`'](\$\{API\}|\$\{PATH\}|\/api\/v1)(\/[\w/{}*.-]+)[`']/g)
    return [start, ...[...paths].map(([, base = '', path = '']) => (base.includes('PATH') ? start + path : path))]
  })
  return [...described, ...written]
}

function segmentsOf(path: string): string[] {
  return path.split('/').slice(1)
}

/** A word in capitals or braces stands for any segment. */
function fits(found: readonly string[], known: readonly string[]): boolean {
  return (
    found.length === known.length &&
    found.every(
      (segment, at) => segment === known[at] || (/^(\{.+\}|[A-Z]+)$/.test(segment) && known[at]?.startsWith('{')),
    )
  )
}
