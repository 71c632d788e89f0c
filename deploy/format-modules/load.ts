/** Imports format modules into this process, where they have all its rights, and adds their formats to the built-in ones. */
import { realpath, stat } from 'node:fs/promises'
import { registerHooks } from 'node:module'
import { pathToFileURL } from 'node:url'
import { addFormat, formats } from '../../formats/index.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkFormat } from './contract.js'
import { ES_MODULE, resolve } from './format-hooks.js'

/** Throws `invalid` with a sentence that names the file and its fault. A file that is named again is loaded once. */
export async function loadModules(files: readonly string[]): Promise<void> {
  registerHooks({ resolve })
  for (const file of files) {
    const refuse = (fault: string, cause?: unknown) =>
      new RegistryError('invalid', `The format module ${file} ${fault}`, { code: 'format_module', cause })
    const url = await locate(file).catch((cause: NodeJS.ErrnoException) => {
      throw refuse(
        cause.code === 'ENOENT' ? 'does not exist' : `cannot be read (${cause.code ?? cause.message})`,
        cause,
      )
    })
    const exported: object = await import(url.endsWith('.js') ? ES_MODULE + url : url).catch((cause: unknown) => {
      throw refuse(`failed to load${lineOf(cause, url)}: ${String(cause).split('\n')[0]}`, cause)
    })
    const found = Object.values(exported).filter(looksLikeFormat)
    if (found.length === 0) throw refuse('exports no format, which is an object with a name, routes and hashes')
    for (const value of found) if (!formats.some((one) => one === value)) addFormat(checkFormat(value, formats, refuse))
  }
}

async function locate(file: string): Promise<string> {
  if (!(await stat(file)).isFile()) throw new Error('it is not a file')
  return pathToFileURL(await realpath(file)).href
}

/** Node does not tell the line of a syntax error. */
function lineOf(error: unknown, url: string): string {
  const stack = error instanceof Error ? error.stack : undefined
  const line = stack?.split(`${url}:`)[1]?.match(/^\d+/)?.[0]
  return line === undefined ? '' : ` in line ${line}`
}

function looksLikeFormat(value: unknown): value is object {
  return typeof value === 'object' && value !== null && ('routes' in value || 'hashes' in value)
}
