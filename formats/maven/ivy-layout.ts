// The layouts of Ivy repositories, which keep the dots of an organisation in one folder:
//
//     {org}/{module}/[scala_{V}/][sbt_{V}/]{revision}/{type}s/{file}      Ivy and sbt
//     {org}/{module}/{revision}/{name}-{revision}[-{classifier}].{ext}     Gradle
//
// A module is the same package as in Maven's layout, so the rules for a name hold in both. A plugin of sbt has the name that sbt gives it
// there: {module}_{scala}_{sbt}. Cairn keeps each build of a snapshot in a folder of its own below the revision.

interface IvyModule {
  group: string
  artifact: string
}

export interface IvyFile extends IvyModule {
  revision: string
  /** The name of the build's folder, if there is one. */
  build: string | undefined
  /** The path below the folder of the revision or the build, with a leading slash. */
  below: string
}

const TYPE = /^[a-z][a-z-]*s$/
const DESCRIPTOR = /\/ivy(?:-[^/]+)?\.xml$/

/** Whether a folder is probably that of a version. */
export function isLikeVersion(name: string): boolean {
  return /^[a-z]?\d/i.test(name) || name.endsWith('SNAPSHOT')
}

/** The module whose revisions lie in these folders. The organisation may be spelled with slashes, too. */
function moduleIn(folders: readonly string[]): IvyModule | undefined {
  const left = [...folders]
  const take = (prefix: string) =>
    left.length > 2 && left.at(-1)?.startsWith(prefix) && isLikeVersion(left.at(-1)?.slice(prefix.length) ?? '')
      ? `_${left.pop()?.slice(prefix.length)}`
      : ''
  const [sbt, scala, module] = [take('sbt_'), take('scala_'), left.pop()]
  return module && left.length > 0 ? { group: left.join('.'), artifact: module + scala + sbt } : undefined
}

/** undefined: the path is in neither layout. */
export function ivyFileAt(path: string): IvyFile | undefined {
  const folders = path.split('/')
  const file = folders.pop() ?? ''
  const type = TYPE.test(folders.at(-1) ?? '') ? folders.pop() : undefined
  const isBuild = folders.at(-2)?.endsWith('SNAPSHOT') && /\d{8}\.\d{6}-\d{1,9}$/.test(folders.at(-1) ?? '')
  const build = isBuild ? folders.pop() : undefined
  const revision = folders.pop() ?? ''
  const module = moduleIn(folders)
  if (!module) return undefined
  const hasDots = module.group === folders[0] && module.group.includes('.')
  // A POM in Gradle's layout is a mistake: its sender has left the dots in a group, and Maven would never find it.
  const isIvy = type
    ? hasDots || isLikeVersion(revision)
    : hasDots && file.includes(`-${revision}`) && !file.endsWith('.pom')
  return isIvy ? { ...module, revision, build, below: type ? `/${type}/${file}` : `/${file}` } : undefined
}

/** Ivy's descriptor also occurs in Maven's layout. */
export function isIvyDescriptor(path: string): boolean {
  return DESCRIPTOR.test(path.slice(Math.max(0, path.lastIndexOf('/'))))
}

/** The package that the folder of a module belongs to, as in `com.acme/lib/`. */
export function packageOfFolder(folder: string): string | undefined {
  const module = moduleIn(folder.split('/').slice(0, -1))
  return module && `${module.group}:${module.artifact}`
}

/** The name of the listing with the revisions in a module's folder. No path has this mark, and a name that ends with a slash is an index set. */
export function listingOf(folder: string): string {
  return `${folder}#`
}

/** The reverse of `listingOf`. undefined: the name is that of a package. */
export function listedFolder(name: string): string | undefined {
  return name.endsWith('/#') ? name.slice(0, -1) : undefined
}

/** The listing of a folder is another spelling of its package's name. */
export function canonicalName(name: string): string {
  return packageOfFolder(listedFolder(name) ?? '') ?? name
}

/** The patterns that cover in Ivy's layouts what a pattern of paths covers in Maven's. Any of its folders may be the last of the group. */
export function inIvyLayouts(pattern: string): string[] {
  const segments = pattern.split('/')
  const dotted = segments.map((_, at) => [segments.slice(0, at + 1).join('.'), ...segments.slice(at + 1)].join('/'))
  const crossed = dotted.map((one) => one.replace(/_(\d[\d.]{0,9})_(\d[\d.]{0,9})(?=\/|$)/, '/scala_$1/sbt_$2'))
  return [...new Set([...dotted, ...crossed])].filter((one) => one !== pattern)
}
