/** Finds the packages that are installed in an image: each layer is read by itself, and upper layers hide what they replace or delete. */
import { walkArchive } from '../../formats/contents/walk.js'
import { RegistryError } from '../../protocol/errors.js'
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'
import type { Format } from '../../protocol/format.js'
import type { Bytes } from '../../protocol/ports.js'

export interface LayerContents {
  /** Paths of lower layers that this one deletes. One that ends with a slash stands for what is in that folder. */
  deleted: string[]
  files: { path: string; format: string; packages: InstalledPackage[] }[]
  /** The distribution, as OSV names it, if the layer has its file `os-release`. */
  release?: string
}

export interface PackageInImage extends InstalledPackage {
  format: string
  /** The file that names it. */
  place: string
}

const MOST_FINDINGS = 200_000
const OS_RELEASE = /^(?:etc|usr\/lib)\/os-release$/

/** Throws `invalid`, `too_large`. */
export async function readLayer(bytes: Bytes, formats: readonly Format[], signal: AbortSignal): Promise<LayerContents> {
  const kinds: { format: string; file: InstalledFile }[] = []
  for (const { name, installed } of formats) for (const file of installed ?? []) kinds.push({ format: name, file })
  const contents: LayerContents = { deleted: [], files: [] }
  let findings = 0
  const count = (more: number) => {
    findings += more
    if (findings > MOST_FINDINGS) throw new RegistryError('too_large', 'A layer names too many packages')
  }
  await walkArchive(
    bytes,
    'layer',
    {
      entry: ({ path, isFile }) => {
        const [, folder = '', hidden] = /^(.*\/)?\.wh\.([^/]+)$/.exec(path) ?? []
        if (hidden !== undefined) {
          count(1)
          contents.deleted.push(hidden === '.wh..opq' ? folder : folder + hidden)
          return undefined
        }
        if (!isFile) return undefined
        return OS_RELEASE.test(path) ? 4096 : kinds.find(({ file }) => file.path.test(path))?.file.bytes
      },
      content: ({ path }, content) => {
        const release = OS_RELEASE.test(path) ? releaseIn(content.toString()) : undefined
        if (release !== undefined) contents.release = release
        const kind = kinds.find(({ file }) => file.path.test(path))
        if (!kind) return
        const packages = kind.file.read(content, path)
        count(1 + packages.length)
        contents.files.push({ path, format: kind.format, packages })
      },
    },
    signal,
  )
  return contents
}

/** `layers`: the lowest first. */
export function packagesIn(layers: readonly LayerContents[]): PackageInImage[] {
  const visible = new Map<string, LayerContents['files'][number]>()
  for (const { deleted, files } of layers) {
    const gone = new Set(deleted)
    if (gone.size > 0) for (const path of visible.keys()) if (isDeleted(path, gone)) visible.delete(path)
    for (const file of files) visible.set(file.path, file)
  }
  return [...visible.values()].flatMap(({ path, format, packages }) =>
    packages.map((one) => ({ ...one, format, place: path })),
  )
}

function isDeleted(path: string, gone: ReadonlySet<string>): boolean {
  for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1))
    if (gone.has(path.slice(0, end)) || gone.has(path.slice(0, end + 1))) return true
  return gone.has(path) || gone.has('')
}

/** A glob over the names that OSV has for a release. */
function releaseIn(text: string): string | undefined {
  const [id, version] = [/^ID="?(\w+)/m, /^VERSION_ID="?([\d.]+)/m].map((field) => field.exec(text)?.[1])
  if (version === undefined) return undefined
  return id === 'debian' ? `Debian:${version}` : id === 'ubuntu' ? `Ubuntu:*${version}*` : undefined
}
