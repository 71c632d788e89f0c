/**
 * Artifacts in Java archives, by the file `pom.properties` that Maven puts into each. Shaded jars keep those of their parts. For a jar
 * without that file, its name and its manifest give a guess.
 */
import type { InstalledArchive, InstalledFile, InstalledPackage, ReportGap } from '../../protocol/format/installed.js'

const ARCHIVE = /\.(?:[jweanks]ar|[hj]pi)$/i
const PROPERTIES = /(?:^|\/)META-INF\/maven\/([^/]+)\/([^/]+)\/pom\.properties$/
/** The jars of Java's own runtime. */
const RUNTIME_JAR = /(?:^|\/)(?:lib\/jrt-fs|jre\/lib\/(?:ext\/|security\/(?:policy\/\w+\/)?)?[A-Za-z_-]+)\.jar$/
const MANIFEST = 'META-INF/MANIFEST.MF'

export const installed: readonly (InstalledArchive | InstalledFile)[] = [
  {
    archive: ARCHIVE,
    notes: new RegExp(`${PROPERTIES.source}|^META-INF/MANIFEST\\.MF$`),
    described,
    guess,
    lacksCode: async (stored) => (await import('./code.js')).lacksCode(stored),
  },
  // Tomcat unpacks wars, and many images hold an application in that form.
  {
    path: PROPERTIES,
    bytes: 64 * 1024,
    read: (content, path, report) => described(new Map([[path, String(content)]]), report),
  },
]

function* described(notes: ReadonlyMap<string, string>, report: ReportGap): Iterable<InstalledPackage | undefined> {
  for (const [path, text] of notes) {
    const [, group, artifact] = PROPERTIES.exec(path) ?? []
    const version = group === undefined ? undefined : /^[ \t]*version[ \t]*[=:][ \t]*(\S+)/m.exec(text)?.[1]
    if (group !== undefined && version === undefined) report('has a pom.properties that names no version')
    yield version === undefined ? undefined : { package: `${group}:${artifact}`, version }
  }
}

/** Gradle and Ant write no `pom.properties`. The group is not guessed. */
function guess(
  path: string,
  notes: ReadonlyMap<string, string>,
  found: readonly InstalledPackage[],
): InstalledPackage | undefined {
  const manifest = notes.get(MANIFEST)?.replace(/\r?\n /g, '') ?? ''
  const field = (name: string) => new RegExp(`^${name}: *([^\\s;]+)`, 'm').exec(manifest)?.[1]
  const file = path.slice(path.lastIndexOf('/') + 1).replace(ARCHIVE, '')
  const [, artifact = file, inName] = /^(.+?)-(\d+(?:\..*)?)$/s.exec(file) ?? []
  // The file of an application may have any name.
  if (found.some((one) => inName === undefined || one.package.endsWith(`:${artifact}`))) return undefined
  const version = inName ?? field('Implementation-Version') ?? field('Bundle-Version') ?? ''
  // A jar may have been renamed, as Tomcat's `catalina.jar` is `tomcat-catalina`. Single words would fit too many artifacts.
  const titles = [field('Implementation-Title'), field('Bundle-SymbolicName')?.split('.').at(-1)]
  const aliases = [...new Set(titles.flatMap((one) => (one?.includes('-') && one !== artifact ? one : [])))]
  const group = field('Implementation-Vendor-Id')
  const name = group ? { package: `${group}:${artifact}` } : { package: artifact, isUnidentified: true as const }
  const isApplication = inName === undefined && (field('Start-Class') !== undefined || /\.[we]ar$/.test(path))
  const isUnpublished = isApplication || RUNTIME_JAR.test(path)
  return { ...name, version, ...(aliases.length > 0 && { aliases }), ...(isUnpublished && { isUnpublished }) }
}
