/** The repositories of Artifactory with their settings. The free editions give these only in their configuration file, and only before 7.49. */

import { z } from 'zod'
import { eachOf } from '../../../../formats/text/inventory.js'
import { parseXml, type XmlNode } from '../../../../formats/text/xml.js'
import type { RepositoryType } from '../../../../protocol/contract/records/repositories.js'
import type { GrantPaths, ProductSupport } from '../../../../protocol/format/imported-products.js'
import type { SourceRepository, SourceSettings } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { ProductFormats, upstreamFor } from '../known-formats.js'
import { allOf, ask, askIfOffered, maybe, sentences, text, texts } from '../product/api.js'

const listed = z.object({ key: z.string(), type: z.string(), packageType: text, url: text, description: text })
/** In the configuration file, all values are strings. */
const yes = maybe(z.union([z.boolean(), z.stringbool()]))
const count = maybe(z.coerce.number())
/** Formats name further fields (`ArtifactoryLayout.upstreamField`). */
const details = z.looseObject({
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
  projectKey: text,
  environments: texts.catch([]),
})

type Details = z.output<typeof details>

export interface ArtifactoryRepository extends SourceRepository {
  project: { key: string; environments: string[] } | undefined
  grantPaths: GrantPaths | undefined
  hasCommonIndex: boolean
}

const TYPES: Record<string, RepositoryType> = {
  local: 'local',
  federated: 'local',
  remote: 'remote',
  virtual: 'virtual',
}
const JAVA = ['maven', 'gradle', 'ivy', 'sbt']
/** What an administrator must add to the plan if a repository's settings cannot be read. */
const TO_FILL_IN: Record<RepositoryType, string> = {
  local: 'Check them in the plan',
  remote: 'Check upstream_url in the plan, and add upstream_auth if the upstream needs credentials',
  virtual: 'Fill in members in the plan, and publish_to if it has a default deployment repository',
}

export async function readRepositories(http: SourceHttp, root: string): Promise<ArtifactoryRepository[]> {
  const formats = await ProductFormats.load()
  let configured: ReturnType<typeof readConfiguration> | undefined
  const described = eachOf(http, await ask(http, `${root}api/repositories`, z.array(listed)), async (one) => {
    const own = await askIfOffered(http, `${root}api/repositories/${encodeURIComponent(one.key)}`, details)
    if (own) return [repositoryOf(one, own, formats)]
    configured ??= readConfiguration(http, root)
    const configuration = await configured
    const known = configuration?.get(one.key)
    const repository = repositoryOf(one, known, formats)
    const cause = configuration
      ? "Since version 7.49, the free editions of Artifactory do not give a repository's settings"
      : 'Artifactory shows its settings to administrators only'
    if (!known) repository.losses?.unshift(`${cause}. ${TO_FILL_IN[repository.type]}`)
    return [repository]
  })
  const all = await allOf(described)
  // Artifactory mixes layouts in one virtual repository.
  for (const { settings, format, losses } of all) {
    const others = all
      .filter((other) => settings?.members?.includes(other.name) && other.format !== format)
      .map(({ name }) => name)
    if (!settings || others.length === 0) continue
    settings.members = settings.members?.filter((member) => !others.includes(member))
    if (others.includes(settings.publishTo ?? '')) {
      losses?.push(`Clients that publish to it must publish to ${settings.publishTo}`)
      settings.publishTo = undefined
    }
    losses?.push(`Its members ${others.join(', ')} have another format here, and are no longer members`)
  }
  return all
}

function repositoryOf(
  one: z.output<typeof listed>,
  known: Details | undefined,
  formats: ProductFormats,
): ArtifactoryRepository {
  const { includesPattern = '**/*', excludesPattern, yumRootDepth, blackedOut, repoLayoutRef } = known ?? {}
  const kind = one.packageType?.toLowerCase() ?? 'generic'
  const isMaven = repoLayoutRef?.startsWith('maven-2') ?? (kind === 'maven' || kind === 'gradle')
  const format = JAVA.includes(kind) ? (isMaven ? 'maven' : 'generic') : formats.ownName('artifactory', kind)
  const support = formats.of(format)
  const type = TYPES[one.type.toLowerCase()]
  const patterns = sentences(
    !/^\*\*(\/\*)?$/.test(includesPattern) && `only ${includesPattern}`,
    excludesPattern && `not ${excludesPattern}`,
  )
  return {
    name: one.key,
    type: type ?? 'local',
    format,
    settings: { description: one.description, upstream: one.url, ...(known && settingsOf(known, format, support)) },
    project: known?.projectKey ? { key: known.projectKey, environments: known.environments } : undefined,
    grantPaths: support.grantPaths,
    hasCommonIndex: formats.hasCommonIndex(format),
    refusal: sentences(
      !type && `Cairn has no repositories of the type ${one.type}`,
      blackedOut && 'It is blacked out in Artifactory',
    )[0],
    losses: sentences(
      JAVA.includes(kind) &&
        !isMaven &&
        "Its layout is not Maven's, so it becomes a generic repository with the same paths",
      patterns.length > 0 &&
        `Its patterns (${patterns.join('; ')}) stay behind; reserve or block those names before the switch`,
      yumRootDepth && 'Its folders become one repository with one index',
      type === 'local' && support.change,
      type === 'local' && support.artifactory?.change,
    ),
  }
}

function settingsOf(known: Details, format: string, support: ProductSupport): SourceSettings {
  const { handleReleases = true, handleSnapshots = true, maxUniqueSnapshots, username } = known
  const maven = {
    version_policy: handleReleases === handleSnapshots ? 'mixed' : handleReleases ? 'release' : 'snapshot',
    ...(maxUniqueSnapshots ? { snapshot_keep_builds: maxUniqueSnapshots } : {}),
  }
  const index = known[support.artifactory?.upstreamField ?? 'url']
  return {
    format: format === 'maven' ? maven : undefined,
    upstream: upstreamFor(support, (typeof index === 'string' && index) || known.url),
    metadataTtlSeconds: known.retrievalCachePeriodSecs,
    credential: username ? { kind: 'basic', username } : undefined,
    members: known.repositories,
    publishTo: known.defaultDeploymentRepo || undefined,
  }
}

/** undefined: the account is no administrator's. */
async function readConfiguration(http: SourceHttp, root: string): Promise<Map<string, Details> | undefined> {
  const { status, body } = await http.get(`${root}api/system/configuration`)
  if (status !== 200) return undefined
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
