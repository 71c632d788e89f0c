/** pip and uv with one index as their only source. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ofPython, program } from '../../clients/client.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

export const [PIP, UV] = [ofPython('pip'), ofPython('uv')]

/** pip's warnings name the address of a file, whose folder differs. */
const FOLDER = /(?<= at )http[^\s#]+\//g

/** The address of a remote repository's upstream is that of its index. */
export const indexOf = ({ url, isDirect }: ComparedMachine) => (isDirect ? url : `${url}simple/`)

/** `line` begins with the client's name. */
export async function installer(
  machine: ComparedMachine,
  line: string,
  options: ComparedRunOptions = {},
): Promise<string> {
  const [name, ...args] = line.split(' ')
  const index = indexOf(machine)
  machine.mask(index.slice(0, -1), '<index>')
  const variables = {
    PIP_INDEX_URL: index,
    PIP_CONFIG_FILE: '/dev/null',
    PIP_ROOT_USER_ACTION: 'ignore',
    PIP_NO_CACHE_DIR: '1',
    PIP_RETRIES: '0',
    UV_DEFAULT_INDEX: index,
    UV_PYTHON: (ofPython('python').command ?? program('python3').command)?.[0] ?? '',
    UV_PYTHON_DOWNLOADS: 'never',
    UV_NO_BUILD: '1',
    ...options.variables,
  }
  return (await machine.run(name === 'uv' ? UV : PIP, args, { unsteady: FOLDER, ...options, variables })).output
}

export function writeProject(machine: ComparedMachine, requirements: readonly string[], more = ''): Promise<void> {
  const project = `[project]\nname = "app"\nversion = "1"\nrequires-python = ">=3.11"\ndependencies = ${JSON.stringify(requirements)}\n`
  return machine.write({ 'pyproject.toml': project + more, 'requirements.in': requirements.join('\n') })
}

/** Writes a copy of uv.lock without the folders of its files, so that all else in their lines is compared. */
export async function withoutFolders(machine: ComparedMachine): Promise<void> {
  const lock = await readFile(join(machine.project, 'uv.lock'), 'utf8')
  await machine.write({
    'short.lock': lock
      .replace(/url = "[^"]*\//g, 'url = "')
      .replaceAll('%2B', '+')
      .replaceAll('%21', '!'),
  })
}
