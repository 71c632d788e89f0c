/**
 * Finds the tests that a change can break: those that import a changed module, directly or through others. A module also counts as imported
 * where its path is written in a string, since that is how processes and threads are started.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, normalize } from 'node:path'
import { packageRoot } from '../../deploy/root.js'

const root = packageRoot()
const FOLDERS = ['protocol', 'formats', 'primary', 'node', 'admin', 'deploy', 'bench', 'test']
/** No test reads these. */
const UNREAD = /^(\.ci\/|LICENSE$|\.(gitignore|biome\.json|knip\.json)$)|\.png$|\/install-clients\.sh$/
/** These read all sources and all pages of the manual. They take no time. */
const READERS = ['test/architecture.test.ts', 'test/manual.test.ts']
const TYPES_ONLY = /^(import|export) type [^'=]* from '[^']*'/gm
const MODULE_NAME = /'([\w./-]+)\.js'/g

export interface Change {
  /** Paths in the repository. */
  files: string[]
  /** The commit that the working tree is compared with. */
  since: string
}

/** Committed or not. Without a revision: since the branch left the main branch. undefined: there is no such revision. */
export function changesSince(revision: string | undefined): Change | undefined {
  const wanted =
    revision ?? (tryGit('merge-base', 'HEAD', 'origin/HEAD') || tryGit('merge-base', 'HEAD', 'main') || 'HEAD')
  const since = tryGit('rev-parse', '--verify', '--short', `${wanted}^{commit}`)
  if (since === '') return undefined
  const files = [
    ...git('diff', '--name-only', '--no-renames', since),
    ...git('ls-files', '--others', '--exclude-standard'),
  ]
  return { files, since }
}

/**
 * The paths that changed after the last commit of the file `marker`, the newest first, and the last commit that changed more than docs.
 * Both are empty outside of a clone.
 */
export function lastChanges(marker: string): { paths: string[]; commit: string } {
  const since = tryGit('log', '-1', '--format=%H', '--', marker)
  if (since === '') return { paths: [], commit: '' }
  const uncommitted = changesSince('HEAD')?.files ?? []
  const paths = new Set([...uncommitted, ...git('log', '--name-only', '--no-renames', '--format=', `${since}..HEAD`)])
  return { paths: [...paths], commit: tryGit('log', '-1', '--format=%H', '--', '.', ':!*.md') }
}

/** Paths of test files, or undefined when a changed file may be read by any test. */
export function testsOf(changed: readonly string[]): Set<string> | undefined {
  const modules = changed.filter((file) => file.endsWith('.ts'))
  if (changed.some((file) => !/\.(ts|md)$/.test(file) && !UNREAD.test(file))) return undefined
  const importers = readImporters()
  const reached = new Set([...modules, ...READERS])
  // A set also visits what is added meanwhile.
  for (const file of reached) for (const importer of importers.get(file) ?? []) reached.add(importer)
  const tests = [...reached].filter((file) => file.endsWith('.test.ts'))
  return new Set(tests.filter((file) => modules.includes(file) || !isOfAnotherFormat(file, modules)))
}

/** The whole program imports every format, but formats do not use each other. */
function isOfAnotherFormat(test: string, changed: readonly string[]): boolean {
  const own = formatOf(test)
  return own !== undefined && changed.every((file) => ![undefined, own].includes(formatOf(file)))
}

function formatOf(path: string): string | undefined {
  const [, name] = /\b(?:formats|clients|upstream)\/([a-z]+)[./-]/.exec(path) ?? []
  return existsSync(join(root, 'test', 'formats', `${name}`, 'kit.ts')) ? name : undefined
}

function readImporters(): Map<string, string[]> {
  const sources = FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => `${folder}/${name}`),
  )
  const importers = new Map<string, string[]>(sources.map((path) => [path, []]))
  for (const path of sources)
    for (const [, name = ''] of readFileSync(join(root, path), 'utf8').replace(TYPES_ONLY, '').matchAll(MODULE_NAME)) {
      const named = name.startsWith('.') ? normalize(join(path, '..', name)) : name
      // Programs are also named without their folder.
      const found = [named, `deploy/${named}`].find((one) => importers.has(`${one}.ts`))
      importers.get(`${found}.ts`)?.push(path)
    }
  return importers
}

/** '' when Git fails. */
function tryGit(...args: string[]): string {
  try {
    return git(...args).join('')
  } catch {
    return ''
  }
}

function git(...args: string[]): string[] {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
    .split('\n')
    .filter(Boolean)
}
