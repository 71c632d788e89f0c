/** Builds a project once, with a real client that starts from an empty home on a simulated host. */
import { createHash } from 'node:crypto'
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { environment } from '../../test/clients/client.js'
import { start } from '../rig/child.js'
import { filledOnce } from '../rig/inputs.js'
import type { NetworkHost } from '../rig/network.js'
import type { BuildClient, BuildFolder, SampleProject } from './clients/client.js'
import type { ReplayedUpstream } from './replay/replay.js'
import { type OfficeSetup, withRig } from './setup.js'

/** One client with one of its projects. */
export interface BuildJob {
  name: string
  client: BuildClient
  upstream: ReplayedUpstream
  plain: ProjectVariant
  added: ProjectVariant
}

export interface ProjectVariant {
  dependencies: readonly string[]
  /** A folder among the inputs, with the lock files if the client has any. */
  kept: string
}

export interface BuildSource {
  /** The host on which the client runs. */
  host: NetworkHost
  registry: string
}

export interface FinishedBuild {
  seconds: number
  /** The name and digest of each file of the result. */
  files: string[]
}

const DEADLINE_MS = 1_800_000

/** Makes the lock files, unless the inputs have them. */
export async function buildJob(setup: OfficeSetup, client: BuildClient, project: SampleProject): Promise<BuildJob> {
  const upstream = await setup.replay.upstream(client.format)
  const source = { host: setup.network.primary, registry: upstream.url }
  const folder = join(setup.inputs, 'projects', client.name)
  const variant = async (list: string): Promise<ProjectVariant> => {
    const dependencies = list.split(' ')
    await client.provide?.(upstream, dependencies, folder)
    const kept = await filledOnce(join(folder, digest(list).slice(0, 12)), (empty) =>
      inNewFolder(setup, client, dependencies, source, async (build) => {
        await client.lock?.write(build)
        for (const file of client.lock?.files ?? []) await cp(join(build.folder, file), join(empty, file))
      }),
    )
    return { dependencies, kept }
  }
  const plain = await variant(project.dependencies)
  const added = await variant(`${project.dependencies} ${project.added}`)
  return { name: `${client.name} (${project.name})`, client, upstream, plain, added }
}

export function build(
  setup: OfficeSetup,
  { client }: BuildJob,
  { dependencies, kept }: ProjectVariant,
  source: BuildSource,
): Promise<FinishedBuild> {
  return inNewFolder(setup, client, dependencies, source, async (place, seconds) => {
    for (const file of client.lock?.files ?? []) await cp(join(kept, file), join(place.folder, file))
    await client.build(place)
    return { seconds: seconds(), files: await resultsIn(place.folder, client.results) }
  })
}

function inNewFolder<T>(
  setup: OfficeSetup,
  { name, program }: BuildClient,
  dependencies: readonly string[],
  { host, registry }: BuildSource,
  work: (build: BuildFolder, seconds: () => number) => Promise<T>,
): Promise<T> {
  return withRig(setup, async (rig) => {
    const folder = await rig.directory()
    await mkdir(join(folder, 'tmp'))
    let ms = 0
    const write: BuildFolder['write'] = async (files) => {
      for (const [path, content] of Object.entries(files)) {
        await mkdir(dirname(join(folder, path)), { recursive: true })
        await writeFile(join(folder, path), content)
      }
    }
    const run: BuildFolder['run'] = async (args, variables) => {
      const [command = '', ...rest] = [...host.prefix, ...(program.command ?? []), ...args]
      const startedAt = performance.now()
      const child = await start(rig, command, rest, { cwd: folder, env: { ...environment(folder), ...variables } })
      const deadline = setTimeout(() => void child.stop(1000), DEADLINE_MS)
      const code = await child.ended.finally(() => clearTimeout(deadline))
      ms += performance.now() - startedAt
      if (code !== 0)
        throw new Error(`${name} ended with ${code}: ${child.lastWords().replace(/\s+/g, ' ').slice(-600)}`)
    }
    return work({ folder, dependencies, registry, authority: setup.replay.authority, write, run }, () => ms / 1000)
  })
}

/** Leaves out the folders' names, since some clients name them after the registry. */
async function resultsIn(folder: string, pattern: RegExp): Promise<string[]> {
  const files: string[] = []
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile() && pattern.test(relative(folder, path)))
      files.push(`${basename(path)} ${digest(await readFile(path))}`)
  }
  if (files.length === 0) throw new Error(`the build left no file that matches ${pattern}`)
  return files.sort()
}

function digest(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex')
}
