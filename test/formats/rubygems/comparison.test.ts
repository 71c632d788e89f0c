/**
 * Bundler and gem read from a folder that `gem generate_index` made. One server adds a compact index to it, as the gem compact_index writes
 * one: the list `versions` only grows, and clients fetch the end of it.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, type Client, newHome, program, succeeds } from '../../clients/client.js'
import { type GemDraft, gemOf } from '../../support/gem.js'
import { type Answer, scriptedUpstream, status, tagged } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

const OLD = { gem: program('gem'), bundle: program('bundle') }
const NEW = { gem: built('gem-4'), bundle: built('bundle-4') }

const GEMS: GemDraft[] = [
  { name: 'moss', version: '1.0.0' },
  {
    name: 'moss',
    version: '1.1.0',
    dependencies: [
      ['leaf', '~> 1.0', '!= 1.0.2'],
      ['_', '>= 0'],
      ['RedCloth', '= 4.0.0.pre.rc1'],
    ],
    developmentDependencies: [['absent', '>= 0']],
  },
  { name: 'moss', version: '1.2.0', requiredRuby: '>= 99' },
  { name: 'leaf', version: '1.0.1' },
  { name: 'leaf', version: '1.0.2' },
  { name: '_', version: '1.4' },
  { name: 'RedCloth', version: '4.0.0.pre.rc1' },
  { name: 'http-2', version: '0.9' },
  { name: 'native', version: '3.1.0' },
  ...['x86_64-linux', 'aarch64-linux', 'universal-darwin', 'universal-rubinius-1.2'].map((platform) => ({
    name: 'native',
    version: '3.1.0',
    platform,
  })),
  { name: 'bare', version: '1' },
  { name: 'typo', version: '1.0' },
]

const hash = (algorithm: string, content: string | Buffer) => createHash(algorithm).update(content)
const keyOf = ({ version, platform }: GemDraft) => (platform ? `${version}-${platform}` : version)

function lineOf(gem: GemDraft): string {
  const needs = (gem.dependencies ?? []).map(([name, ...conditions]) => `${name}:${conditions.join('&')}`)
  const ruby = gem.requiredRuby ? `,ruby:${gem.requiredRuby}` : ''
  // Some servers write nothing after the dependencies.
  const about = gem.name === 'bare' ? '' : `|checksum:${hash('sha256', gemOf(gem)).digest('hex')}${ruby},unknown:1`
  return `${keyOf(gem)} ${needs.join(',')}${about}\n`
}

function page(text: string): Answer {
  const etag = `"${hash('md5', text).digest('hex')}"`
  const headers = { etag, 'repr-digest': `sha-256=:${hash('sha256', text).digest('base64')}:` }
  return (request, response) => {
    const start = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? '')?.[1] ?? text.length)
    if (request.headers['if-none-match'] === etag) response.writeHead(304, headers).end()
    else if (start >= text.length) response.writeHead(200, headers).end(text)
    else
      response
        .writeHead(206, { ...headers, 'content-range': `bytes ${start}-${text.length - 1}/${text.length}` })
        .end(text.slice(start))
  }
}

async function gemServer(folder: string, hasCompactIndex: boolean) {
  const [home, root] = [await newHome(folder), join(folder, 'site')]
  await mkdir(join(root, 'gems'), { recursive: true })
  const site = await scriptedUpstream(async (request, response, nth) => {
    const body = await readFile(join(root, request.url ?? '')).catch(() => undefined)
    const answer = body ? tagged(body) : status(hasCompactIndex && request.url === '/' ? 200 : 404)
    answer(request, response, nth)
  })
  let gems: GemDraft[] = []
  let versions = 'created_at: 2026-01-01T00:00:00Z\n---\n'
  const change = async (added: GemDraft[], yanked: GemDraft[] = []) => {
    const fileOf = (gem: GemDraft) => join(root, 'gems', `${gem.name}-${keyOf(gem)}.gem`)
    for (const gem of added) await writeFile(fileOf(gem), gemOf(gem))
    for (const gem of yanked) await rm(fileOf(gem))
    gems = [...gems, ...added].filter((gem) => !yanked.map(fileOf).includes(fileOf(gem)))
    await succeeds(OLD.gem, ['generate_index', '--directory', root], { cwd: root, home })
    for (const gem of hasCompactIndex ? [...added, ...yanked] : []) {
      const info = `---\n${gems
        .filter(({ name }) => name === gem.name)
        .map(lineOf)
        .join('')}`
      versions += `${gem.name} ${yanked.includes(gem) ? '-' : ''}${keyOf(gem)} ${hash('md5', info).digest('hex')}\n`
      site.answer(`/info/${gem.name}`, page(info))
      site.answer('/versions', page(versions))
    }
  }
  await change(GEMS)
  return { url: site.url, change, close: site.close }
}

function ask(machine: ComparedMachine, client: Client, line: string, options: ComparedRunOptions = {}) {
  const variables = { GEM_HOME: join(machine.project, 'installed'), BUNDLE_PATH: 'vendor' }
  return machine.run(client, line.split(' '), { variables, ...options })
}

function need(machine: ComparedMachine, ...names: string[]): Promise<void> {
  return machine.write({
    Gemfile: [`source "${machine.url}"`, ...names.map((name) => `gem "${name}"`)].join('\n'),
    '../home/.gemrc': `:sources:\n- ${machine.url}\ngem: --no-document\n`,
  })
}

const NEEDED = ['moss', 'leaf', 'http-2', 'native', 'bare']

for (const [{ gem, bundle }, hasCompactIndex] of [
  [OLD, true],
  [NEW, true],
  [NEW, false],
] as const)
  compare<Awaited<ReturnType<typeof gemServer>>>({
    format: 'rubygems',
    title: `${bundle.name} and ${gem.name} at a server ${hasCompactIndex ? 'with' : 'without'} a compact index`,
    clients: [OLD.gem, gem, bundle],
    upstream: (folder) => gemServer(folder, hasCompactIndex),
    steps: [
      {
        title: 'odd names, platforms, a prerelease, and a version for another Ruby',
        run: async (machine) => {
          await need(machine, ...NEEDED, 'typo')
          const { output } = await ask(machine, bundle, 'install')
          // Bundler hides a broken compact index by turning to the old lists, which is slow.
          if (hasCompactIndex || machine.url.endsWith('/all/')) assert.doesNotMatch(output, /Fetching source index/)
          await ask(machine, gem, 'install native leaf http-2 _')
          await ask(machine, gem, 'search --remote --all', { isListing: true })
        },
        files: ['Gemfile.lock', 'vendor', 'installed'],
      },
      {
        title: 'a release and a yank',
        change: ({ change }) =>
          change(
            [
              { name: 'leaf', version: '1.3.0' },
              { name: 'http-2', version: '1.0' },
            ],
            [{ name: 'moss', version: '1.1.0' }],
          ),
        run: async (machine) => void (await ask(machine, bundle, 'update --all')),
        files: ['Gemfile.lock', 'vendor'],
      },
      {
        title: 'the last version of a gem is yanked',
        isOnNewMachine: true,
        change: ({ change }) => change([], [{ name: 'typo', version: '1.0' }]),
        run: async (machine) => {
          await need(machine, 'typo')
          // Bundler wraps the line, so that its end depends on the length of the address.
          await ask(machine, bundle, 'install', { fails: true, unsteady: /in rubygems repository\s.*?locally/gs })
        },
        files: [],
      },
    ],
  })
