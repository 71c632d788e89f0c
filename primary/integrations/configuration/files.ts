/** Reads configuration files, folders of them, or standard input, with the values of its references. The command and the start of a primary use it; REST never does. */
import { createReadStream } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import { Readable } from 'node:stream'
import {
  type ConfigurationProblem,
  type ConfigurationRequest,
  MOST_CONFIGURATION_BYTES,
} from '../../../protocol/rest/shapes/configuration.js'
import { SEVERAL_PATHS, STANDARD_INPUT } from '../../../protocol/rest/shapes/configuration-source.js'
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
  /** What the path `-` stands for. */
  input?: AsyncIterable<Uint8Array | string>
}

interface ReadDocument extends ParsedDocument {
  path: string
  /** The file's name within the path that was given. */
  file: string
  /** The file's name in problems. */
  shown: string
}

/** Throws `invalid` for what cannot be read. A reference that is not set is left for the primary to judge. */
export async function readConfiguration(
  paths: readonly string[],
  surroundings: FileSurroundings,
): Promise<ConfigurationFiles> {
  const { folder, environment } = surroundings
  const parsed: ReadDocument[] = []
  for (const given of new Set(paths)) {
    const known = new Set(parsed.map(({ path }) => path))
    const documents = await documentsAt(given, surroundings)
    // With pruning, an empty file or mount would remove everything.
    if (documents.every(({ content }) => content === null)) throw holdsNothing(given)
    for (const document of documents) if (!known.has(document.path)) parsed.push(document)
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
  const [first = '', ...others] = new Set(paths)
  if (own.length === 0) throw holdsNothing(first)
  const sources = [first, ...others].map((given) => (given === '-' ? STANDARD_INPUT : resolve(folder, given)))
  const source = others.length === 0 ? (sources[0] ?? '') : SEVERAL_PATHS + commonFolderOf(sources)
  const whole = others.length === 0 ? `${nameOf(first)}: ` : ''
  return {
    request: { source, documents: own.map(({ file, content }) => ({ file, content })), references },
    locate: ({ document = -1, path, message }) => {
      const found = own[document]
      return `${found ? `${found.shown}:${found.lineOf(path)}: ` : whole}${message}`
    },
  }
}

async function documentsAt(given: string, { folder, input }: FileSurroundings): Promise<ReadDocument[]> {
  if (given === '-' && input) {
    const shown = nameOf(given)
    const text = await textOf(Readable.from(input).map((chunk) => Buffer.from(chunk))).catch(unreadable(shown))
    // The references of piped files are relative to the working directory.
    return parseDocuments(text, shown).map((one) => ({ ...one, path: resolve(folder, given), file: shown, shown }))
  }
  const source = resolve(folder, given)
  const documents: ReadDocument[] = []
  for (const path of await filesAt(source, new Set()).catch(unreadable(given))) {
    const [file, shown] = [relative(source, path) || basename(path), join(given, relative(source, path))]
    const text = await readText(path).catch(unreadable(shown))
    for (const document of parseDocuments(text, shown)) documents.push({ ...document, path, file, shown })
  }
  return documents
}

function nameOf(given: string): string {
  return given === '-' ? 'standard input' : given
}

function holdsNothing(given: string): RegistryError {
  return new RegistryError('invalid', `${nameOf(given)} holds no configuration`)
}

function commonFolderOf(paths: readonly string[]): string {
  let common = dirname(paths[0] ?? '')
  while (common !== dirname(common) && !paths.every((path) => path.startsWith(common + sep))) common = dirname(common)
  return common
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

function readText(path: string): Promise<string> {
  return textOf(createReadStream(path))
}

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  return decodeSavedText(await collect(chunks, MOST_CONFIGURATION_BYTES), 'it')
}

function unreadable(name: string): (cause: Error) => never {
  return (cause) => {
    throw new RegistryError('invalid', `${name} cannot be read: ${cause.message}`, { cause })
  }
}
