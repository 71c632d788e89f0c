/** Reads below /v2/. Charts that were published here are served as any OCI artifact; those of upstreams come from offered-artifact.ts. */
import { hasUpstream, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { asBlobReply, blobHeaders, getBlob } from '../oci/blob.js'
import { getManifest, manifestHeaders } from '../oci/get-manifest.js'
import { isTag } from '../oci/name.js'
import { listTags } from '../oci/tags.js'
import { MANIFEST } from './artifact.js'
import { offeredChart, offeredPart, offeredParts } from './offered-artifact.js'
import { strictOf, tagOf } from './version.js'

const NOT_STORED = { 'cache-control': 'private, no-cache' }

export function listChartTags(call: RouteCall<{ name: string }>): Promise<Reply> {
  const { repository } = call
  return listTags(call, async (name) => {
    const tags = new Set(Object.keys(await repository.tags(name)))
    if (hasUpstream(repository))
      for await (const one of repository.versions(name))
        if (offeredChart(one)) tags.add(tagOf(one.version)).add(tagOf(strictOf(one.version)))
    return [...tags].filter(isTag)
  })
}

export function getChartManifest(call: RouteCall<{ name: string; reference: string }>): Promise<Reply> {
  const { name, reference } = call.params
  return publishedOr(call, getManifest(call), async () => {
    const [part] = isTag(reference)
      ? await offeredParts(call.repository, name, await versionWithTag(call.repository, name, reference))
      : [await offeredPart(call.repository, name, reference)]
    if (part?.kind !== 'manifest') return undefined
    const headers = { ...NOT_STORED, ...manifestHeaders(part.digest), 'content-type': MANIFEST }
    return { status: 200, headers, body: part.bytes }
  })
}

export function getChartBlob(call: RouteCall<{ name: string; digest: string }>): Promise<Reply> {
  const { name, digest } = call.params
  // A client that pushes would skip the blob, which its manifest then lacks.
  if (call.request.method === 'HEAD' && call.repository.record.publishTo !== undefined) return getBlob(call)
  return publishedOr(call, getBlob(call), async () => {
    const part = await offeredPart(call.repository, name, digest)
    const headers = { ...NOT_STORED, ...blobHeaders(digest) }
    if (part?.kind !== 'layer') return part?.kind === 'config' ? { status: 200, headers, body: part.bytes } : undefined
    return asBlobReply(await call.file(part.file, headers), digest)
  })
}

/** A version that is spelled like the tag comes before one that has it as its strict form. */
async function versionWithTag(repository: Repository, name: string, tag: string): Promise<string> {
  const asked = tag.replaceAll('_', '+')
  if (!(await repository.version(name, asked)))
    for await (const { version } of repository.versions(name)) if (strictOf(version) === asked) return version
  return asked
}

async function publishedOr(
  { repository }: RouteCall<unknown>,
  published: Promise<Reply>,
  offered: () => Promise<Reply | undefined>,
): Promise<Reply> {
  try {
    return await published
  } catch (error) {
    const isMissing = error instanceof RegistryError && error.kind === 'missing'
    const reply = isMissing && hasUpstream(repository) ? await offered() : undefined
    if (!reply) throw error
    return reply
  }
}
