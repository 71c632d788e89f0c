/** The repositories of Artifactory with their settings. The free editions give these only in their configuration file. */
import { z } from 'zod'
import { eachOf } from '../../../../formats/text/inventory.js'
import { parseXml, type XmlNode } from '../../../../formats/text/xml.js'
import type { RepositoryType } from '../../../../protocol/records/repositories.js'
import type { SourceRepository, SourceSettings } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { allOf, ask, askIfOffered, maybe, sentences, text, texts, upstreamFor } from '../product/api.js'

const listed = z.object({ key: z.string(), type: z.string(), packageType: text, url: text, description: text })
/** In the configuration file, all values are strings. */
const yes = maybe(z.union([z.boolean(), z.stringbool()]))
const count = maybe(z.coerce.number())
const details = z.object({
  url: text,
  username: text,
  repositories: texts,
  repoLayoutRef: text,
  includesPattern: text,
  excludesPattern: text,
  defaultDeploymentRepo: text,
  blackedOut: yes,
  handleReleases: yes,
  handleSnapshots: yes,
  maxUniqueSnapshots: count,
  retrievalCachePeriodSecs: count,
  yumRootDepth: count,
  pyPIRegistryUrl: text,
  v3FeedUrl: text,
})

type Details = z.output<typeof details>

const TYPES: Record<string, RepositoryType> = {
  local: 'local',
  federated: 'local',
  remote: 'remote',
  virtual: 'virtual',
}
const FORMATS: Record<string, string> = { docker: 'oci', helmoci: 'oci', gems: 'rubygems', yum: 'rpm' }
const JAVA = ['maven', 'gradle', 'ivy', 'sbt']

export async function readRepositories(http: SourceHttp, root: string): Promise<SourceRepository[]> {
  let configured: Promise<Map<string, Details>> | undefined
  const described = eachOf(http, await ask(http, `${root}api/repositories`, z.array(listed)), async (one) => {
    const own = await askIfOffered(http, `${root}api/repositories/${encodeURIComponent(one.key)}`, details)
    if (!own) configured ??= readConfiguration(http, root)
    return [repositoryOf(one, own ?? (await configured)?.get(one.key))]
  })
  const all = await allOf(described)
  // Artifactory mixes layouts in one virtual repository.
  for (const { settings, format, losses } of all) {
    const others = all
      .filter((other) => settings?.members?.includes(other.name) && other.format !== format)
      .map(({ name }) => name)
    if (!settings || others.length === 0) continue
    settings.members = settings.members?.filter((member) => !others.includes(member))
    losses?.push(`Its members ${others.join(', ')} have another format here, and are no longer members`)
  }
  return all
}

function repositoryOf(one: z.output<typeof listed>, known: Details | undefined): SourceRepository {
  const {
    includesPattern = '**/*',
    excludesPattern,
    defaultDeploymentRepo,
    yumRootDepth,
    blackedOut,
    repoLayoutRef,
  } = known ?? {}
  const kind = one.packageType?.toLowerCase() ?? 'generic'
  const isMaven = repoLayoutRef?.startsWith('maven-2') ?? (kind === 'maven' || kind === 'gradle')
  const format = JAVA.includes(kind) ? (isMaven ? 'maven' : 'generic') : (FORMATS[kind] ?? kind)
  const type = TYPES[one.type.toLowerCase()]
  const patterns = sentences(
    !/^\*\*(\/\*)?$/.test(includesPattern) && `only ${includesPattern}`,
    excludesPattern && `not ${excludesPattern}`,
  )
  return {
    name: one.key,
    type: type ?? 'local',
    format,
    settings: { description: one.description, upstream: one.url, ...(known && settingsOf(known, format)) },
    refusal: sentences(
      !type && `Cairn has no repositories of the type ${one.type}`,
      blackedOut && 'It is blacked out in Artifactory',
    )[0],
    losses: sentences(
      !known && 'Artifactory shows its settings to administrators only',
      JAVA.includes(kind) &&
        !isMaven &&
        "Its layout is not Maven's, so it becomes a generic repository with the same paths",
      patterns.length > 0 &&
        `Its patterns (${patterns.join('; ')}) stay behind; reserve or block those names before the switch`,
      defaultDeploymentRepo && `Clients that publish to it must publish to ${defaultDeploymentRepo}`,
      yumRootDepth && 'Its folders become one repository with one index',
    ),
  }
}

function settingsOf(known: Details, format: string): SourceSettings {
  const { handleReleases = true, handleSnapshots = true, maxUniqueSnapshots, username } = known
  const maven = {
    version_policy: handleReleases === handleSnapshots ? 'mixed' : handleReleases ? 'release' : 'snapshot',
    ...(maxUniqueSnapshots ? { snapshot_keep_builds: maxUniqueSnapshots } : {}),
  }
  return {
    format: format === 'maven' ? maven : undefined,
    // The field `url` of these two formats names where the files are, and not the index.
    upstream: upstreamFor(
      format,
      (format === 'pypi' && known.pyPIRegistryUrl) || (format === 'nuget' && known.v3FeedUrl) || known.url,
    ),
    metadataTtlSeconds: known.retrievalCachePeriodSecs,
    credential: username ? { kind: 'basic', username } : undefined,
    members: known.repositories,
  }
}

/** Empty unless the account is an administrator's. */
async function readConfiguration(http: SourceHttp, root: string): Promise<Map<string, Details>> {
  const { status, body } = await http.get(`${root}api/system/configuration`)
  if (status !== 200) return new Map()
  const lists = parseXml(body, { elements: 1_000_000, depth: 32 }, "Artifactory's configuration").children
  const contentOf = ({ name, text, children }: XmlNode) =>
    name === 'repositories' ? children.map((one) => one.text.trim()) : text.trim() || undefined
  const entries = lists.filter(({ name }) => name.endsWith('Repositories')).flatMap(({ children }) => children)
  return new Map(
    entries.flatMap(({ children }) => {
      const fields = Object.fromEntries(children.map((field) => [field.name, contentOf(field)]))
      const known = details.safeParse(fields).data
      return known ? [[String(fields.key), known]] : []
    }),
  )
}
