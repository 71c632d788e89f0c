/** A copy of Verdaccio's folder: its configuration, its htpasswd file and its storage. What it has cached from uplinks is not copied. */
import { z } from 'zod'
import { RegistryError } from '../../../../protocol/errors.js'
import { jsonIn } from '../../../../protocol/runtime/json-in.js'
import type { Source, SourceFolder, SourceItem, SourceRepository } from '../../source.js'
import { Tree } from '../folder/tree.js'
import { maybe, sentences } from '../product/api.js'
import { npmItems, packument } from '../product/indexes.js'
import { readConfiguration, type VerdaccioConfiguration } from './configuration.js'
import { verdaccioPeople } from './people.js'

const FRONT = 'verdaccio'
const DOCUMENT_BYTES = 256 * 1024 * 1024
const storedPackage = packument.extend({ _distfiles: maybe(z.record(z.string(), z.unknown())) })

export async function verdaccioFolder({ path, signal }: SourceFolder): Promise<Source | undefined> {
  const tree = new Tree(path, signal)
  const configuration = await readConfiguration(tree)
  if (!configuration) return undefined
  const repositories = repositoriesOf(configuration)
  const { htpasswd } = configuration
  return {
    repositories: async () => repositories,
    items: () => itemsIn(tree, configuration),
    read: (_, { path, location = path }) => tree.read(location),
    people: async () =>
      verdaccioPeople(configuration, repositories, htpasswd ? `${await tree.whole(htpasswd, DOCUMENT_BYTES)}` : ''),
  }
}

/** Clients know Verdaccio by the root of its host, which leads to the repository that has everything. */
function repositoriesOf({ rules, uplinks }: VerdaccioConfiguration): SourceRepository[] {
  const used = [...new Set(rules.flatMap(({ proxy }) => proxy))]
  const remotes = used.flatMap((name): SourceRepository[] => {
    const { url, auth, headers = {} } = uplinks[name] ?? {}
    if (url === undefined) return []
    const { username, password } = URL.canParse(url) ? new URL(url) : { username: '', password: '' }
    const isBasic = password !== '' || auth?.type?.toLowerCase() === 'basic'
    const hasSecret =
      auth !== undefined || Object.keys(headers).some((header) => header.toLowerCase() === 'authorization')
    const credential = isBasic
      ? ({ kind: 'basic', username } as const)
      : hasSecret
        ? ({ kind: 'bearer' } as const)
        : undefined
    const patterns = rules.filter(({ proxy }) => proxy.includes(name)).map(({ pattern }) => pattern)
    const losses = sentences(
      !patterns.includes('**') &&
        `Verdaccio asks it only for ${patterns.join(', ')}. ${FRONT} asks it for every name, but only for those who are given the right to read all of it`,
    )
    return [
      {
        name: `${FRONT}-${name}`,
        type: 'remote',
        format: 'npm',
        settings: { upstream: url.replace(/\/\/[^/]*@/, '//'), credential },
        losses,
      },
    ]
  })
  if (remotes.length === 0) return [{ name: FRONT, type: 'local', format: 'npm', settings: { hosts: ['*'] } }]
  const members = [{ name: `${FRONT}-local`, type: 'local', format: 'npm' } as const, ...remotes]
  const reservedNames = rules
    .filter(({ proxy, pattern }) => proxy.length === 0 && pattern !== '**')
    .map(({ pattern }) => pattern.replace(/\*+/g, '*'))
  const settings = { members: members.map(({ name }) => name), hosts: ['*'], reservedNames }
  return [...members, { name: FRONT, type: 'virtual', format: 'npm', settings }]
}

async function* itemsIn(tree: Tree, { storage, database, rules }: VerdaccioConfiguration): AsyncIterable<SourceItem> {
  const read = async <T>(path: string, shape: z.ZodType<T>) =>
    shape.safeParse(jsonIn(await tree.whole(path, DOCUMENT_BYTES))).data
  const names = await read(database, z.object({ list: z.array(z.string()) }))
  if (!names) throw new RegistryError('invalid', `${database} has no list of packages`)
  // A rule may keep its packages in a folder of their own.
  const folders = [storage, ...rules.flatMap((rule) => (rule.storage ? `${storage}${rule.storage}/` : []))]
  for (const name of names.list) {
    const files = await Promise.all(folders.map((folder) => tree.file(`${folder}${name}/package.json`)))
    const path = files.findLast((file) => file !== undefined)?.path
    const document = path === undefined ? undefined : await read(path, storedPackage)
    if (path === undefined || !document) {
      yield {
        path: `${name}/package.json`,
        refusal: 'Verdaccio lists the package, but this file is missing or damaged',
      }
      continue
    }
    for (const { item, tarball } of npmItems(name, document)) {
      if (document._distfiles?.[tarball]) continue
      const location = path.replace(/package\.json$/, '') + tarball
      yield { ...item, location, size: (await tree.file(location))?.size }
    }
  }
}
