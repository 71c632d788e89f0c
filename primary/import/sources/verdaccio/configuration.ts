/** Finds and reads Verdaccio's config.yaml in a copy of its folder. Secrets of uplinks are not read. */
import { posix } from 'node:path'
import { parse } from 'yaml'
import { z } from 'zod'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { Tree } from '../folder/tree.js'
import { maybe, text } from '../product/api.js'

const words = maybe(z.union([z.string(), z.array(z.string())])).transform((value) =>
  [value ?? []].flat().join(' ').split(/\s+/).filter(Boolean),
)
const rule = z.object({ access: words, publish: words, unpublish: words, proxy: words, storage: text })
const uplink = z.object({
  url: z.string(),
  auth: maybe(z.object({ type: text })),
  headers: maybe(z.record(z.string(), z.unknown())),
})
const shape = z.object({
  storage: text,
  auth: maybe(z.looseObject({ htpasswd: maybe(z.object({ file: text })) })),
  uplinks: maybe(z.record(z.string(), uplink)),
  packages: maybe(z.record(z.string(), rule)),
})

export type PackageRule = z.output<typeof rule> & { pattern: string }

export interface VerdaccioConfiguration {
  /** Paths in the folder. `storage` is empty or ends with a slash. */
  storage: string
  database: string
  htpasswd: string | undefined
  /** The files with rights and users that the folder lacks. */
  missing: string[]
  /** The first rule that matches a package decides. */
  rules: PackageRule[]
  uplinks: Record<string, z.output<typeof uplink>>
  /** Names of the plugins that log people in. */
  plugins: string[]
}

const DATABASES = ['.verdaccio-db.json', '.sinopia-db.json']
const CONFIG_BYTES = 1024 * 1024

/** undefined: the folder is not Verdaccio's. Paths of the old machine are looked for by their last segments. */
export async function readConfiguration(tree: Tree): Promise<VerdaccioConfiguration | undefined> {
  const first = async (paths: readonly string[]) => {
    for (const path of paths) if (await tree.file(path)) return path
    return undefined
  }
  const file = await first(['config.yaml', 'conf/config.yaml'])
  const parsed = shape.safeParse(file === undefined ? {} : yamlIn(await tree.whole(file, CONFIG_BYTES)))
  const { storage = 'storage', auth = {}, uplinks = {}, packages = {} } = parsed.data ?? {}
  const places = (path: string) => {
    const segments = path.split('/')
    return [posix.join(posix.dirname(file ?? ''), path), ...segments.map((_, i) => posix.join(...segments.slice(i)))]
  }
  const database = await first(
    [...places(storage), 'storage', 'storage/data', '.'].flatMap((folder) =>
      DATABASES.map((name) => posix.join(folder, name)),
    ),
  )
  if (database === undefined) return undefined
  if (!parsed.success)
    throw new RegistryError(
      'invalid',
      `${file} is not understood at ${parsed.error.issues[0]?.path.join('.') || 'its top'}`,
    )
  const htpasswd = await first([...places(parsed.data.auth?.htpasswd?.file ?? 'htpasswd'), 'storage/htpasswd'])
  const plugins = Object.keys(auth).filter((name) => name !== 'htpasswd')
  const missing = file === undefined ? ['config.yaml'] : []
  if (htpasswd === undefined && ('htpasswd' in auth || plugins.length === 0)) missing.push('htpasswd')
  return {
    storage: database.replace(/[^/]*$/, ''),
    database,
    htpasswd,
    missing,
    rules: Object.entries(packages).map(([pattern, one]) => ({ pattern, ...one })),
    uplinks,
    plugins,
  }
}

/** The parser's errors quote the file, which may hold secrets. */
function yamlIn(bytes: Buffer): unknown {
  try {
    return parse(bytes.toString('utf8'), { merge: true, logLevel: 'error' })
  } catch {
    return undefined
  }
}
