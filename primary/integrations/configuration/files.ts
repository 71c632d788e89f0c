/** Reads a configuration file, or a folder of them, with the values of its references. The command and the start of a primary use it; REST never does. */
import { createReadStream } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve } from 'node:path'
import {
  type ConfigurationProblem,
  type ConfigurationRequest,
  MOST_CONFIGURATION_BYTES,
} from '../../../protocol/rest/shapes/configuration.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { decodeSavedText } from '../../../protocol/runtime/saved-text.js'
import { type ParsedDocument, parseDocuments } from './document.js'
import { referenceKey, referencesIn, valueAt } from './references.js'

export interface ConfigurationFiles {
  request: Pick<ConfigurationRequest, 'source' | 'documents' | 'references'>
  /** Puts file and line before the problem's sentence. */
  locate: (problem: ConfigurationProblem) => string
}

interface FileSurroundings {
  folder: string
  environment: Readonly<Record<string, string | undefined>>
}

/** Throws `invalid` for what cannot be read. A reference that is not set is left for the primary to judge. */
export async function readConfiguration(
  given: string,
  { folder, environment }: FileSurroundings,
): Promise<ConfigurationFiles> {
  const source = resolve(folder, given)
  const shown = (path: string) => join(given, relative(source, path))
  const parsed: (ParsedDocument & { path: string })[] = []
  for (const path of await filesAt(source, new Set()).catch(unreadable(given))) {
    const text = await readText(path).catch(unreadable(shown(path)))
    for (const document of parseDocuments(text, shown(path))) parsed.push({ ...document, path })
  }

  const references: Record<string, string> = {}
  for (const { content, path: file } of parsed)
    for (const { path, reference } of referencesIn(content)) {
      if ('env' in reference) references[referenceKey(reference)] = environment[reference.env] ?? ''
      else {
        // Files in different folders may mean different things by one relative path.
        const absolute = { file: resolve(dirname(file), reference.file) }
        Object.assign(Object(valueAt(content, path)), absolute)
        references[referenceKey(absolute)] ??= await readText(absolute.file).catch((error) =>
          error.code === 'ENOENT' ? '' : unreadable(absolute.file)(error),
        )
      }
    }

  const own = parsed.filter(({ path, content }) => content !== null && !(referenceKey({ file: path }) in references))
  // With pruning, an empty file or mount would remove everything.
  if (own.length === 0) throw new RegistryError('invalid', `${given} holds no configuration`)
  const documents = own.map(({ path, content }) => ({ file: relative(source, path) || basename(path), content }))
  return {
    request: { source, documents, references },
    locate: ({ document = -1, path, message }) => {
      const found = own[document]
      return `${found ? `${shown(found.path)}:${found.lineOf(path)}` : given}: ${message}`
    },
  }
}

/** Follows links and skips hidden names, so that each file of a mounted ConfigMap is found once, and not again below `..data`. */
async function filesAt(path: string, seen: Set<string>): Promise<string[]> {
  if (!(await stat(path)).isDirectory())
    return seen.size === 0 || /(?<![./]schema)\.(?:ya?ml|json)$/i.test(path) ? [path] : []
  const real = await realpath(path)
  if (seen.has(real)) return []
  seen.add(real)
  const files: string[] = []
  for (const name of (await readdir(path)).sort())
    if (!name.startsWith('.')) files.push(...(await filesAt(join(path, name), seen)))
  return files
}

async function readText(path: string): Promise<string> {
  return decodeSavedText(await collect(createReadStream(path), MOST_CONFIGURATION_BYTES), 'it')
}

function unreadable(name: string): (cause: Error) => never {
  return (cause) => {
    throw new RegistryError('invalid', `${name} cannot be read: ${cause.message}`, { cause })
  }
}
