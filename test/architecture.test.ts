/** The shape of the tree, kept by a test: who may import whom, what formats may not touch, one file that knows the HTTP library. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, normalize, relative } from 'node:path'
import { it } from 'node:test'
import { packageRoot } from '../deploy/root.js'

const root = packageRoot()
const MAY_IMPORT: Record<string, string[]> = {
  protocol: ['protocol'],
  formats: ['formats', 'protocol'],
  admin: ['admin', 'protocol'],
  primary: ['primary', 'admin', 'formats', 'protocol'],
  // A node shows the console's open pages, also while it is cut off.
  node: ['node', 'admin', 'formats', 'protocol'],
  deploy: ['deploy', 'primary', 'node', 'formats', 'admin', 'protocol', 'bench'],
}

/** The floors of protocol/, the lowest first. */
const PROTOCOL_FLOORS = ['runtime', 'contract', 'stores', 'http', 'process', 'format', 'registry', 'rest']

/** The folders of primary/, the upper floors first. What puts the program together stands above them all, and the type of an entry below. */
const FLOORS = [
  'import',
  'backups',
  'delivery',
  'protection',
  'integrations',
  'fleet',
  'people',
  'packages',
  'storage',
  'events',
  'jobs',
  'database',
  'network',
]

/** The folders of node/, in the same order. */
const NODE_FLOORS = [
  'heartbeat',
  'serving',
  'client-package',
  'build-cache',
  'repositories',
  'sync',
  'ahead',
  'traffic',
  'origin',
  'outdated',
  'advisories',
  'lease',
  'pushes',
  'news',
  'cache',
  'patches',
  'access',
  'replica',
  'membership',
  'mesh',
  'link',
  'disk',
]

interface Source {
  path: string
  /** The modules that are loaded at run time. */
  imports: string[]
  /** The product's files that are imported in any way, even if only for a type. */
  files: string[]
}

const sources = Object.keys(MAY_IMPORT).flatMap((folder) => [...filesBelow(folder)].map(read))

it('dependencies point down only', () => {
  const wrong = sources.flatMap(({ path, imports }) => {
    const allowed = MAY_IMPORT[top(path)] ?? []
    return imports
      .filter((target) => !target.includes(':') && isLocal(target) && !allowed.includes(top(target)))
      .map((target) => `${path} -> ${target}`)
  })
  assert.deepEqual(wrong, [])
})

it('protocol/ consists of at most eight floors, each with a README', () => {
  assert.ok(PROTOCOL_FLOORS.length <= 8)
  assert.deepEqual(readdirSync(join(root, 'protocol')).sort(), [...PROTOCOL_FLOORS, 'README.md'].sort())
  const undescribed = PROTOCOL_FLOORS.filter((floor) => !existsSync(join(root, 'protocol', floor, 'README.md')))
  assert.deepEqual(undescribed, [])
})

it('a floor of protocol/ imports only floors below it, types included', () => {
  const floorOf = (path: string) => PROTOCOL_FLOORS.indexOf(path.split('/')[1] ?? '')
  const wrong = sources
    .filter(({ path }) => top(path) === 'protocol')
    .flatMap(({ path, files }) =>
      files
        .filter((target) => top(target) !== 'protocol' || floorOf(target) > floorOf(path))
        .map((target) => `${path} -> ${target}`),
    )
  assert.deepEqual(wrong, [])
})

it('no folders of protocol/ import each other in a circle, types and subfolders included', () => {
  const graph = new Map<string, string[]>()
  for (const { path, files } of sources.filter((source) => top(source.path) === 'protocol')) {
    const others = files.map(dirname).filter((folder) => folder !== dirname(path))
    graph.set(dirname(path), [...(graph.get(dirname(path)) ?? []), ...others])
  }
  refuseCycles(graph)
})

for (const [program, floors] of Object.entries({ primary: FLOORS, node: NODE_FLOORS }))
  it(`folders of ${program}/ import only folders below them, types included`, () => {
    const floorOf = (path: string) => floors.indexOf(path.split('/')[1] ?? '')
    const own = sources.filter(({ path }) => top(path) === program)
    const wrong = own.flatMap(({ path, files }) =>
      files
        .filter((target) => target !== `${program}/feature.ts`)
        .filter((target) => top(target) === program && floorOf(target) < floorOf(path))
        .map((target) => `${path} -> ${target}`),
    )
    assert.deepEqual(wrong, [])
  })

it('primary/ has at most 14 folders, with at most 60 dependencies between them', () => {
  const folderOf = (path: string) => /^primary\/([^/]+)\//.exec(path)?.[1]
  const folders = new Set(sources.flatMap(({ path }) => folderOf(path) ?? []))
  const dependencies = new Set(
    sources.flatMap(({ path, files }) => {
      const from = folderOf(path)
      return files.map(folderOf).flatMap((to) => (from && to && from !== to ? `${from} -> ${to}` : []))
    }),
  )
  assert.ok(folders.size <= 14, [...folders].join(', '))
  assert.ok(dependencies.size <= 60, [...dependencies].join(', '))
})

it('formats touch neither disk nor network', () => {
  const forbidden = /^node:(fs|net|http|https|http2|tls|dgram|dns|child_process|worker_threads|cluster)/
  const wrong = sources
    .filter(({ path }) => top(path) === 'formats')
    .flatMap(({ path, imports }) => imports.filter((name) => forbidden.test(name)).map((name) => `${path} -> ${name}`))
  assert.deepEqual(wrong, [])
})

it('a page of the console has no way to anything but REST, and describes no reply itself', () => {
  const own = [
    'changed-lines.reader',
    'console-accounts',
    'copy',
    'fields',
    'form',
    'html',
    'markdown',
    'rest',
    'table',
    'units',
  ].map((name) => `admin/${name}.ts`)
  const pure = [
    'registry/access/path',
    'registry/advisories/coverage-words',
    'registry/advisories/recipes',
    'registry/rules/platform-mark',
    'registry/rules/tag-range',
    'runtime/amount',
    'runtime/errors',
    'runtime/manual',
    'runtime/reading/checked',
    'runtime/reading/json-budget',
    'runtime/shell-command',
  ].map((name) => `protocol/${name}.ts`)
  const allowed = new Set([...own, ...pure])
  const isReply = (target: string) =>
    /^protocol\/rest\/(shapes|resources)\//.test(target) && target !== 'protocol/rest/resources/endpoints.ts'
  // This page parses a file of an image, which is no reply of REST.
  const parsesFile = (path: string, target: string) => path.endsWith('/image-configuration.ts') && target === 'zod'
  const wrong = sources
    .filter(({ path }) => path.startsWith('admin/pages/'))
    .flatMap(({ path, imports }) =>
      imports
        .filter((target) => !/^admin\/(pages|charts)\//.test(target) && !allowed.has(target) && !isReply(target))
        .filter((target) => !parsesFile(path, target))
        .map((target) => `${path} -> ${target}`),
    )
  assert.deepEqual(wrong, [])
})

it('one file knows uWebSockets.js', () => {
  assert.deepEqual(
    sources.filter(({ imports }) => imports.includes('uWebSockets.js')).map(({ path }) => path),
    ['protocol/http/engine/uws.ts'],
  )
})

it('no files import each other in a circle, types included', () => {
  refuseCycles(new Map(sources.map(({ path, files }) => [path, files])))
})

function refuseCycles(graph: ReadonlyMap<string, readonly string[]>): void {
  const done = new Set<string>()
  const visit = (path: string, trail: string[]): void => {
    if (trail.includes(path)) assert.fail(`cycle: ${[...trail.slice(trail.indexOf(path)), path].join(' -> ')}`)
    if (done.has(path)) return
    for (const next of graph.get(path) ?? []) visit(next, [...trail, path])
    done.add(path)
  }
  for (const path of graph.keys()) visit(path, [])
}

function* filesBelow(folder: string): Iterable<string> {
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) yield* filesBelow(path)
    else if (entry.name.endsWith('.ts')) yield path
  }
}

function read(path: string): Source {
  const text = readFileSync(join(root, path), 'utf8')
  const found = text.matchAll(
    /^(?:import|export)\s(?!type\b)[^'"]*?from\s+['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)/gm,
  )
  const named = text.matchAll(/\b(?:from |import |import\(\s*)'(\.[^']+)'/g)
  return {
    path,
    imports: [...found].map(([, a, b]) => resolve(path, a ?? b ?? '')),
    files: [...named].map(([, name = '']) => resolve(path, name)).filter(isLocal),
  }
}

function resolve(from: string, name: string): string {
  return name.startsWith('.')
    ? normalize(relative(root, join(root, dirname(from), name))).replace(/\.js$/, '.ts')
    : name
}

function isLocal(target: string): boolean {
  return target.endsWith('.ts')
}

function top(path: string): string {
  return path.split('/')[0] ?? ''
}

it('what has a deadline has one that is not collected as garbage', () => {
  const wrong = sources
    .map(({ path }) => path)
    .filter((path) => path !== 'protocol/runtime/deadline.ts')
    .filter((path) => readFileSync(join(root, path), 'utf8').includes('AbortSignal.timeout('))
  assert.deepEqual(wrong, [])
})

it('each reader names its own file, and no two such files have the same name', () => {
  const readers = sources.filter(({ path }) => /\breader(<.*>)?\(\{/.test(readFileSync(join(root, path), 'utf8')))
  const names = readers.map(({ path }) => basename(path, '.ts'))
  assert.equal(new Set(names).size, names.length)
  for (const [at, { path }] of readers.entries()) {
    assert.match(path, /\.reader\.ts$/)
    assert.ok(readFileSync(join(root, path), 'utf8').includes(`new URL('./${names[at]}.js', import.meta.url)`), path)
  }
})

it('the build writes a file for each worker thread beside the code that starts it', () => {
  const build = readFileSync(join(root, 'deploy', 'build.mjs'), 'utf8')
  const threads = sources.flatMap(({ path }) =>
    [...readFileSync(join(root, path), 'utf8').matchAll(/new Worker\(new URL\('\.\/([\w-]+)\.js'/g)].map(
      ([, name]) => name,
    ),
  )
  assert.ok(threads.length > 0)
  assert.deepEqual(
    threads.filter((name) => !build.includes(`'program/${name}'`)),
    [],
  )
})
