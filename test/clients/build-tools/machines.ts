/**
 * Machines on which a build tool runs as its page of the manual says. Each build gets a new home and a new checkout, so whatever it does not
 * build comes from Cairn.
 */
import assert from 'node:assert/strict'
import { chmod, mkdtemp, readFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { packageRoot } from '../../../deploy/root.js'
import { writeFiles } from '../../deploy/connect/laptop.js'
import { type Client, newHome, program, run } from '../client.js'

export interface CachingTool {
  /** Its page in admin/manual/build-caches/. */
  page: string
  /** The programs that the page's lines call, under their names. */
  programs: Client[]
  /** A project of `PARTS` parts. `text` changes the output of the part that is built first, and of no other. */
  project(text: string): Record<string, string>
  /** The output of each part. */
  outputs: string[]
  /** How many parts came from the cache, by the tool's own report. */
  hits(output: string): number
  /** What the tool prints when the cache troubles it. */
  complaint: RegExp
  /** Its entries say how long they took to build. */
  tellsTime?: true
  /** Prepares a new home, and returns the variables that keep the tool on this machine. `shared` is the same folder for all builds. */
  prepare?(home: string, shared: string): Promise<Record<string, string>>
  /** A line that stops what the builds have left running. */
  stop?: string
}

export interface ToolBuild {
  /** The address of a node, in place of the manual's. */
  url: string
  token: string
  /** See `CachingTool.project`. */
  text?: string
  /** Files that are added to the project. */
  files?: Record<string, string>
  /** Further variables. */
  variables?: Record<string, string>
  /** The heading of a section of the page, whose files are pasted, too. A file in Kotlin replaces its twin in Groovy. */
  section?: string
  /** The folder of the checkout. Default: a new one. */
  cwd?: string
}

export interface ToolOutcome {
  hits: number
  output: string
  /** Reads the outputs of the parts. */
  outputs(): Promise<Buffer[]>
}

export const PARTS = ['a', 'b', 'c']
const BASH = program('bash')
const BLOCK = /^```(\w+)\n(.*?)^```/gms
/** A block that is not for a shell names its file in a comment. */
const FILE_NAME = /^(?:#|\/\/) ([\w.-]+)$/m

/** Pastes the page's files into a new checkout, and its lines into a shell. Throws if the build fails. */
export async function buildWith(tool: CachingTool, shared: string, build: ToolBuild): Promise<ToolOutcome> {
  const { url, token, text = 'main', section } = build
  const cwd = build.cwd ?? (await mkdtemp(join(shared, 'checkout-')))
  const first = await pasted(tool.page, url)
  const files = { ...first.files, ...(section && (await pasted(tool.page, url, section)).files) }
  const project = { ...tool.project(text), ...build.files }
  for (const [name, lines] of Object.entries(files)) project[name] = `${project[name] ?? ''}\n${lines}`.trimStart()
  for (const name of Object.keys(project)) if (`${name}.kts` in project) delete project[name]
  await writeFiles(cwd, project)
  const output = await inShell(tool, shared, first.lines, cwd, { CAIRN_TOKEN: token, ...build.variables })
  assert.ok(token === '' || !output.includes(token), 'The build has printed its token')
  const outputs = () => Promise.all(tool.outputs.map((name) => readFile(join(cwd, name))))
  return { hits: tool.hits(output), output, outputs }
}

/** Returns the output of both streams. Throws if a line fails. */
export async function inShell(
  { programs, prepare }: Pick<CachingTool, 'programs' | 'prepare'>,
  shared: string,
  lines: string,
  cwd = shared,
  more: Record<string, string> = {},
): Promise<string> {
  const home = await newHome(shared)
  const bin = join(home, 'bin')
  for (const { name, command } of programs) {
    assert.ok(command, `${name} is not installed; .ci/install installs it`)
    // ccache would take a new script for another compiler.
    if (command[0] === program(name).command?.[0]) continue
    await writeFiles(bin, { [name]: `#!/bin/sh\nexec '${command.join("' '")}' "$@"\n` })
    await chmod(join(bin, name), 0o755)
  }
  const variables = { PATH: bin + delimiter + process.env.PATH, ...(await prepare?.(home, shared)), ...more }
  const { code, output } = await run(BASH, ['-ec', lines], { cwd, home, variables })
  assert.equal(code, 0, output)
  return output
}

/** The files and the shell's lines in a section of a page, or before its first section. */
export async function pasted(
  page: string,
  url: string,
  heading?: string,
): Promise<{ files: Record<string, string>; lines: string }> {
  const text = await readFile(join(packageRoot(), 'admin/manual/build-caches', `${page}.md`), 'utf8')
  const section = text.split(/^## /m).find((one) => heading === undefined || one.startsWith(`${heading}\n`))
  assert.ok(section, `${page}.md has no section "${heading}"`)
  const here = section.replaceAll('https://cairn.example', url).replaceAll('cairn.example', new URL(url).hostname)
  const found = { files: {} as Record<string, string>, lines: '' }
  for (const [, language, code = ''] of here.matchAll(BLOCK))
    if (language === 'sh') found.lines += code
    else if (language !== 'text')
      found.files[FILE_NAME.exec(code)?.[1] ?? assert.fail(`No file name in ${code}`)] = code
  return found
}

/** The files of all parts. Only the first part gets `text`. */
export function ofParts(
  text: string,
  files: (part: string, text: string) => Record<string, string>,
): Record<string, string> {
  return Object.assign({}, ...PARTS.map((part, at) => files(part, at === 0 ? text : part)))
}

/** A project in C, for the compilers' caches. Absolute paths, as CMake writes them, differ from one checkout to the next. */
export function projectInC(text: string): Record<string, string> {
  return {
    Makefile: `all: ${PARTS.map((part) => `${part}.o`).join(' ')}\n%.o: %.c\n\t$(CC) -c $(CURDIR)/$< -o $@\n`,
    ...ofParts(text, (part, said) => ({ [`${part}.c`]: `const char *${part} = "${said}";\n` })),
  }
}
