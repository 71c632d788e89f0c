/** Determines the format of every file in a folder, by its place in a known layout, by its extension, or by its contents. */
import { parseEnding } from '../../../../formats/conda/name.js'
import { packageIn } from '../../../../formats/debian/name.js'
import { formats } from '../../../../formats/index.js'
import { fileAt, PROVIDER_FILE } from '../../../../formats/terraform/name.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { lru } from '../../../../protocol/runtime/lru.js'
import type { SourceItem } from '../../source.js'
import { aptItems, suitesIn } from '../../../../formats/debian/imported-folder.js'
import { type RecognizedArchive, recognizeApk, recognizeTar, recognizeZip } from './archives.js'
import { condaIndexIn, condaItems, isCondaPackage } from '../../../../formats/conda/imported-folder.js'
import { type FoundFile, itemOf } from './found-file.js'
import { LAYOUT_FILES, layoutItems } from '../../../../formats/oci/imported-folder.js'
import { lfsItemPath } from '../../../../formats/gitlfs/imported-folder.js'
import { MavenTrees } from '../../../../formats/maven/imported-trees.js'
import { cachedFiles, cachedModel } from '../../../../formats/huggingface/imported-folder.js'
import type { Tree, TreeFile, TreeFolder } from './tree.js'

/** Indexes, checksums and notes of tools. Cairn makes its own, or has no use for them. */
const CLUTTER = [
  /\.(?:md5|sha1|sha256|sha512|lastUpdated|gemspec\.rz|whl\.metadata|nuspec|nupkg\.metadata)$/,
  /(?:^|\/)(?:maven-metadata[^/]*\.xml|_[a-z]+\.repositories|resolver-status\.properties|index(?:-cache)?\.yaml)$/,
  /(?:^|\/)(?:(?:\w+_)?specs\.4\.8(?:\.gz)?|(?:In)?Release(?:\.gpg)?|(?:Packages|Sources)(?:\.[gx]z)?)$/,
  /(?:^|\/)(?:\.DS_Store|\._[^/]*|Thumbs\.db)$/,
  /\/@v\/(?:list|[^/]+\.(?:info|mod|ziphash|lock))$/,
  /(?:^|\/)(?:APKINDEX\.tar\.gz|(?:current_)?repodata(?:_from_packages)?\.json(?:\.bz2|\.zst)?|channeldata\.json)$/,
]
/** Extensions that are too ambiguous, although only one format accepts them. */
const VAGUE = ['.apk', '.asc', '.module']
const REMEMBERED_ARCHIVES = 100_000

export class FolderSurvey {
  readonly #tree: Tree
  readonly #top: string
  readonly #options: Readonly<Record<string, string>>
  /** Each repository walks the whole folder, and looking into an archive takes long. */
  readonly #archives = lru<{ found: RecognizedArchive | undefined }>(REMEMBERED_ARCHIVES)

  /** `top`: the name of the root. `options`: values for the fields of bare files, such as `suite`. */
  constructor(tree: Tree, top: string, options: Readonly<Record<string, string>>) {
    this.#tree = tree
    this.#top = top
    this.#options = options
  }

  async *files(folders: AsyncIterable<TreeFolder>): AsyncGenerator<FoundFile, void, undefined> {
    const tree = this.#tree
    const maven = new MavenTrees(tree)
    /** The files that the indexes of each APT repository list, by its folder. */
    const indexed = new Map<string, Set<string>>()
    for await (const folder of folders) {
      yield* folder.unusable
      if (LAYOUT_FILES.every((wanted) => folder.files.some(({ name }) => name === wanted))) {
        yield* inLayout('oci', folder, layoutItems(tree, folder, this.#top))
        folder.files = folder.files.filter(({ name }) => !LAYOUT_FILES.includes(name))
        folder.folders = folder.folders.filter((name) => name !== 'blobs')
      }
      const model = cachedModel(folder, this.#top)
      if (model !== undefined) {
        yield* cachedFiles(tree, folder, model)
        folder.folders = []
      }
      const repodata = condaIndexIn(folder)
      if (repodata) {
        yield* inLayout('conda', folder, condaItems(tree, repodata, folder))
        folder.files = folder.files.filter((file) => !isCondaPackage(file))
      }
      const suites = await suitesIn(tree, folder)
      if (suites.length > 0) {
        const listed = new Set<string>()
        indexed.set(`${folder.path}pool/`, listed)
        for await (const found of inLayout('debian', folder, aptItems(tree, folder, suites))) {
          if ('item' in found) listed.add(found.item.path)
          yield found
        }
        folder.folders = folder.folders.filter((name) => name !== 'dists')
      }
      const [, listed] = [...indexed].find(([pool]) => folder.path.startsWith(pool)) ?? []
      const artifacts = await maven.artifactsIn(folder)
      for (const file of folder.files) {
        const item = artifacts.get(file.path)
        if (item) yield { format: 'maven', item }
        else if (artifacts.has(file.path) || listed?.has(file.path) || CLUTTER.some((one) => one.test(file.path)))
          continue
        else if (listed) yield { path: file.path, reason: 'No suite lists it' }
        else yield await this.#loose(file, folder, maven)
      }
    }
  }

  async #loose(file: TreeFile, folder: TreeFolder, maven: MavenTrees): Promise<FoundFile> {
    const { path, name } = file
    const item = itemOf(file)
    if (isDebianSource(file, folder)) return this.#withFields('debian', item)
    if (/(?:^|\/)repodata\/[^/]+$/.test(path)) return { format: 'rpm', item }
    const object = lfsItemPath(`${this.#top}/${path}`, this.#options.folder)
    if (object) return { format: 'gitlfs', item: { ...item, path: object, digests: { sha256: object.slice(-64) } } }
    if (parseEnding(`${this.#top}/${path}`)) return { format: 'conda', item }
    if (PROVIDER_FILE.test(name)) return this.#withFields('terraform', item)
    const format = formatByEnding(name)
    if (format !== undefined && format !== 'maven') return this.#withFields(format, item)
    // The path of a file outside a tree must not be read as its coordinates.
    const bare = { ...item, path: name, fields: { from: path } }
    if (name.endsWith('.pom')) return { format: 'maven', item: bare }
    const pom = folder.files.findLast((other) => other.name.endsWith('.pom') && belongsTo(name, other.name))
    const coordinates = pom && (await maven.coordinatesIn(pom))
    if (coordinates !== undefined) return { format: 'maven', item: { ...bare, fields: { from: path, coordinates } } }
    try {
      const found = await this.#lookInto(file)
      if (found?.format === 'maven') return { format: found.format, item: bare }
      if (found?.format === 'terraform') return terraformModule(item)
      if (found?.format === 'alpine' || found?.format === 'composer') return this.#withFields(found.format, item)
      if (found) return { format: found.format, item: { ...item, path: found.path ?? path } }
      return { path, reason: format ? 'No POM tells its coordinates' : 'It is no package of a known format' }
    } catch (error) {
      if (error instanceof RegistryError) return { path, reason: error.message }
      throw error
    }
  }

  async #lookInto(file: TreeFile): Promise<RecognizedArchive | undefined> {
    if (file.name.endsWith('.apk')) return recognizeApk(this.#tree.bytes(file))
    const isTar = /\.(?:tar|tar\.gz|tgz)$/.test(file.name)
    if (!isTar && !/\.(?:zip|[jwea]ar)$/.test(file.name)) return undefined
    const key = `${file.size} ${file.modified} ${file.path}`
    const bytes = this.#tree.bytes(file)
    const known = this.#archives.get(key) ?? {
      found: await (isTar ? recognizeTar(bytes, file.name) : recognizeZip(bytes)),
    }
    this.#archives.set(key, known)
    return known.found
  }

  #withFields(format: string, item: SourceItem): FoundFile {
    const names = formats.find(({ name }) => name === format)?.bareFiles?.fields?.map(({ name }) => name)
    const fields = Object.entries(this.#options).filter(([name]) => names?.includes(name))
    return { format, item: fields.length === 0 ? item : { ...item, fields: Object.fromEntries(fields) } }
  }
}

/** A layout that cannot be read does not keep the rest of the folder from coming along. */
async function* inLayout(
  format: string,
  { path }: TreeFolder,
  items: AsyncIterable<SourceItem>,
): AsyncGenerator<FoundFile, void, undefined> {
  try {
    for await (const item of items) yield { format, item }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    yield { path: path || './', reason: error.message }
  }
}

/** Only the path tells the name and the version of a module. */
function terraformModule(item: SourceItem): FoundFile {
  const path = item.path.split('/').slice(-4).join('/')
  if (fileAt(path)) return { format: 'terraform', item: { ...item, path } }
  return { path: item.path, reason: 'A module of Terraform must lie at NAMESPACE/NAME/SYSTEM/VERSION.zip or .tar.gz' }
}

/** undefined: no format takes such files, or several do. */
function formatByEnding(file: string): string | undefined {
  if (/\.(?:tar|tar\.gz|tar\.bz2|tgz|zip)$/.test(file) || VAGUE.some((ending) => file.endsWith(ending)))
    return undefined
  if (file.endsWith('.egg')) return 'pypi'
  const [first, other] = formats.filter(({ bareFiles }) => bareFiles?.endings.some((ending) => file.endsWith(ending)))
  return other ? undefined : first?.name
}

/** A .dsc file, or an archive beside one of the same package. */
function isDebianSource({ name }: TreeFile, { files }: TreeFolder): boolean {
  if (!/_\d.{0,255}\.(?:dsc|tar\.\w+(?:\.asc)?|diff\.gz)$/.test(name)) return false
  return files.some((other) => other.name.endsWith('.dsc') && packageIn(other.name) === packageIn(name))
}

/** lib-1.0.jar and lib-1.0-sources.jar belong to lib-1.0.pom, and lib-1.0.1.jar and lib-1.0-rc1.jar do not. */
function belongsTo(name: string, pom: string): boolean {
  const stem = pom.slice(0, -'.pom'.length)
  const rest = /^(?:-(?:sources|javadoc|tests))?\.(?:[jwea]ar|pom|module|klib|zip)(?:\.asc)?$/
  return name.startsWith(stem) && rest.test(name.slice(stem.length))
}
