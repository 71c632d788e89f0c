/** The projects of Harbor with their settings. */
import { z } from 'zod'
import { eachOf } from '../../../../formats/text/inventory.js'
import type { SourceRepository, SourceSettings } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { allOf, askIfOffered, flag, listOf, maybe, numberedPages, sentences, text } from '../product/api.js'

export const API = 'api/v2.0/'
const SWITCH_OFF =
  "by an import too. Switch that off in the project's configuration first, or they cannot come. The setting itself stays behind"

const project = z.object({
  project_id: z.number(),
  name: z.string(),
  registry_id: maybe(z.number()),
  chart_count: maybe(z.number()),
  metadata: maybe(z.record(z.string(), text)),
})
const selectors = listOf(z.object({ decoration: text, pattern: text }))
const immutableRule = z.object({
  disabled: flag,
  tag_selectors: selectors,
  scope_selectors: maybe(z.object({ repository: selectors })),
})
const registry = z.object({ url: z.string(), type: text, credential: maybe(z.object({ access_key: text })) })
const summary = z.object({ quota: maybe(z.object({ hard: maybe(z.object({ storage: maybe(z.number()) })) })) })

type Project = z.output<typeof project>

/** `path`: below the API, with a query. */
export function harborList<T>(http: SourceHttp, path: string, shape: z.ZodType<T>): AsyncIterable<T> {
  return numberedPages(http, `${API}${path}${path.includes('?') ? '&' : '?'}page_size=100`, shape)
}

export function listProjects(http: SourceHttp): Promise<Project[]> {
  return allOf(harborList(http, 'projects', project))
}

export async function readProjects(http: SourceHttp): Promise<SourceRepository[]> {
  return allOf(eachOf(http, await listProjects(http), async (one) => [await repositoryOf(http, one)]))
}

async function repositoryOf(
  http: SourceHttp,
  { project_id: id, name, registry_id, chart_count, metadata = {} }: Project,
): Promise<SourceRepository> {
  const upstream = registry_id ? await askIfOffered(http, `${API}registries/${registry_id}`, registry) : undefined
  const storage = (await askIfOffered(http, `${API}projects/${id}/summary`, summary))?.quota?.hard?.storage ?? -1
  const rules = await askIfOffered(http, `${API}projects/${id}/immutabletagrules?page_size=100`, listOf(immutableRule))
  const patterns = (rules ?? []).filter(({ disabled }) => !disabled).map(immutableTagsOf)
  const immutableTags = patterns.flatMap((globs) => globs ?? [])
  return {
    name,
    type: registry_id ? 'remote' : 'local',
    format: 'oci',
    settings: {
      public: metadata.public === 'true',
      quota: storage > 0 ? storage : undefined,
      immutableTags: immutableTags.length > 0 ? immutableTags : undefined,
      ...(upstream && upstreamOf(upstream)),
    },
    refusal: registry_id && !upstream ? "Harbor shows a proxy cache's upstream to administrators only" : undefined,
    losses: sentences(
      metadata.retention_id && 'Its retention policy stays behind; set retention rules',
      metadata.prevent_vul === 'true' && `Harbor keeps vulnerable images from being pulled, ${SWITCH_OFF}`,
      [metadata.enable_content_trust, metadata.enable_content_trust_cosign].includes('true') &&
        `Harbor keeps images without signatures from being pulled, ${SWITCH_OFF}`,
      patterns.includes(undefined) &&
        'A rule for immutable tags that excludes tags or names single images stays behind',
      chart_count && `Its charts in ChartMuseum come by an import of their own, from /chartrepo/${name}`,
    ),
  }
}

/** Harbor knows Docker Hub by its web site, and asks the registry beside it. */
function upstreamOf({ url, type, credential }: z.output<typeof registry>): SourceSettings {
  const upstream = type === 'docker-hub' ? url.replace(/\/\/hub\.(\w+)\.com/, '//registry-1.$1.io') : url
  return {
    upstream,
    credential: credential?.access_key ? { kind: 'basic', username: credential.access_key } : undefined,
  }
}

/** undefined: the rules cannot be expressed as globs for a whole repository. */
function immutableTagsOf({
  tag_selectors: [tags],
  scope_selectors,
}: z.output<typeof immutableRule>): string[] | undefined {
  const [images] = scope_selectors?.repository ?? []
  if (images?.decoration !== 'repoMatches' || images.pattern !== '**' || tags?.decoration !== 'matches')
    return undefined
  const globs = (tags.pattern ?? '')
    .replace(/^\{(.*)\}$/, '$1')
    .replace(/\*+/g, '*')
    .split(',')
  return globs.every((glob) => /^[\w.*-]+$/.test(glob)) ? globs : undefined
}
