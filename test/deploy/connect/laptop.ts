/** Runs `cairn connect` and other commands in this process, for a user with a home of their own. */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { runProgram } from '../../../deploy/program.js'
import type { SetupTarget, UserMachine } from '../../../protocol/format/client-setup.js'

export interface LaptopOptions {
  environment?: Record<string, string | undefined>
  folder?: string
  /** Standard input, or the answer to the question if the terminal is interactive. */
  typed?: string
  interactive?: boolean
  /** The system to act as. Default: this one. */
  platform?: NodeJS.Platform
  onOutput?: (text: string) => void
}

export interface CommandResult {
  code: number
  output: string
}

export function connectAt(home: string, args: string[], options: LaptopOptions = {}): Promise<CommandResult> {
  return cairnAt(home, ['connect', ...args], options)
}

export async function cairnAt(home: string, args: string[], options: LaptopOptions = {}): Promise<CommandResult> {
  const { environment = {}, folder = home, typed = '', interactive = false, platform = process.platform } = options
  let output = ''
  const out = new PassThrough().on('data', (chunk) => {
    output += chunk
    options.onOutput?.(String(chunk))
  })
  const terminal = {
    out,
    err: out,
    input: new PassThrough().end(typed),
    watched: false,
    interactive,
    folder,
    home,
    environment,
    platform,
  }
  const code = await runProgram(args, terminal)
  await new Promise((resolve) => out.on('end', resolve).end())
  return { code, output }
}

export async function writeFiles(folder: string, files: Record<string, string | Buffer>): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await writeFile(join(folder, name), content)
  }
}

/** A Linux machine without any files or variables, for tests that only plan the settings. */
export function userMachine(more: Partial<UserMachine> = {}): UserMachine {
  const folders = { home: '/home/ann', configHome: '/home/ann/.config' }
  return { ...folders, platform: 'linux', environment: {}, exists: () => false, read: () => '', ...more }
}

export function setupTarget(target: Pick<SetupTarget, 'base' | 'key' | 'isPublic' | 'token'>): SetupTarget {
  return { isLocal: false, site: new URL(target.base).origin, otherSites: [], mirrors: [], ...target }
}
