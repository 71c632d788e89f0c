/** REST endpoints for build records: reports, lists, and the builds of a version. */
import { z } from 'zod'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { requireJson } from '../../../protocol/http/body.js'
import { clientOf } from '../../../protocol/http/reading-client.js'
import { accessRefused, refuseStale } from '../../../protocol/registry/access/refusal.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { noPackage } from '../../../protocol/rest/api/packages.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  buildDetailsShape,
  buildInputList,
  buildList,
  buildOutputList,
  buildReport,
  recordedBuildShape,
  versionBuildsShape,
} from '../../../protocol/rest/shapes/builds.js'
import { afterNumber, limit, numberedPage, packageName } from '../../../protocol/rest/shapes/page.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { readBuildInfo } from './build-info.reader.js'
import type { OpenBuilds } from './open.js'
import { BuildReader, type SeenBuild, type StoredInput } from './reader.js'
import { type BuildReport, recordBuild } from './report.js'
import type { ReportedFileParts } from './reported-files.js'

export type BuildEndpointParts = ReportedFileParts & ViewParts & { builds: Pick<OpenBuilds, 'table'> }

const BUILDS_OF_VERSION = 10
const ID = /^\d{1,15}$/
const numberedQuery = z.strictObject({ limit, after: afterNumber })

export function buildEndpoints(parts: BuildEndpointParts) {
  return [...reportEndpoints(parts), ...readEndpoints(parts), versionEndpoint(parts)]
}

function reportEndpoints(parts: BuildEndpointParts) {
  const record = (principal: Principal, report: BuildReport) => {
    const { user } = principal
    if (!user) throw accessRefused(parts.gate, principal, 'Only a user can do this')
    return recordBuild({ ...parts, table: parts.builds.table }, { ...principal, user }, report)
  }
  return [
    endpoint({
      name: 'builds.record',
      method: 'POST',
      path: `${API}/builds`,
      summary: 'Adds a step, inputs and outputs to the record of your build, which is created if there is none',
      access: 'authenticated',
      body: buildReport,
      reply: recordedBuildShape,
      handle: async ({ principal, body: { step: sent, inputs, outputs, ...facts }, note }) => {
        const step = sent && {
          id: sent.id,
          name: sent.name,
          startedAt: sent.started_at,
          endedAt: sent.ended_at,
          exitCode: sent.exit_code,
        }
        const { leftOut, ...added } = await record(principal, { facts, step, inputs, outputs, leftOut: 0 })
        note.build = added.id
        return { ...added, left_out: leftOut }
      },
    }),
    endpoint({
      name: 'builds.record_info',
      method: 'PUT',
      path: `${API}/build-info`,
      summary: "Records a build from Artifactory's build-info. It is also taken at /artifactory/api/build",
      access: 'authenticated',
      body: 'stream',
      reply: 'empty',
      handle: async ({ principal, request, note }) => {
        requireJson(request)
        const report = await readBuildInfo(request.body, undefined, clientOf(request, principal))
        note.build = (await record(principal, report)).id
      },
    }),
    endpoint({
      name: 'builds.delete',
      method: 'DELETE',
      path: `${API}/builds/{id}`,
      summary: 'Removes the record of a build. Its outputs stay',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params: { id } }) => {
        if (!(ID.test(id) && (await parts.builds.table.remove(id)))) throw noBuild(id)
      },
    }),
  ]
}

function readEndpoints(parts: BuildEndpointParts) {
  const open = async (principal: Principal, id: string): Promise<[BuildReader, SeenBuild]> => {
    const reader = new BuildReader(parts, principal)
    const [build] = await reader.builds({ ids: ID.test(id) ? [id] : [], limit: 1 })
    if (!build) throw noBuild(id)
    return [reader, build]
  }
  return [
    endpoint({
      name: 'builds.list',
      method: 'GET',
      path: `${API}/builds`,
      summary: 'Lists your builds, and those with an output that you may see, the newest first',
      access: 'anyone',
      query: numberedQuery.extend({
        name: packageName.optional().meta({ description: 'A part of the name' }),
        full_name: packageName.optional().meta({ description: 'The exact name' }),
        number: packageName.optional(),
        commit: packageName.optional().meta({ description: 'The beginning of the commit' }),
      }),
      reply: buildList,
      handle: async ({ principal, query }) => {
        const reader = new BuildReader(parts, principal)
        const { items, next } = await numberedPage(query, (filter) =>
          reader.builds({ ...filter, fullName: query.full_name }),
        )
        return { items: items.map((build) => reader.buildJson(build)), next }
      },
    }),
    endpoint({
      name: 'builds.get',
      method: 'GET',
      path: `${API}/builds/{id}`,
      summary: 'Describes a build and its steps',
      access: 'anyone',
      reply: buildDetailsShape,
      handle: async ({ principal, params }) => {
        const [reader, build] = await open(principal, params.id)
        const steps = build.steps.map(({ name = null, startedAt = null, endedAt = null, exitCode = null }) => ({
          name,
          started_at: startedAt,
          ended_at: endedAt,
          exit_code: exitCode,
        }))
        return { ...reader.buildJson(build), steps, left_out: build.isOwn ? build.leftOut : null }
      },
    }),
    endpoint({
      name: 'builds.inputs',
      method: 'GET',
      path: `${API}/builds/{id}/inputs`,
      summary: 'Lists the inputs of a build, as far as you may see them',
      access: 'anyone',
      query: numberedQuery,
      reply: buildInputList,
      handle: async ({ principal, params, query }) => {
        const [reader, build] = await open(principal, params.id)
        const { items, next } = await pageOfFiles(await reader.inputsOf(build), query)
        return { items: items.map((file) => fileJson(reader, file)), next }
      },
    }),
    endpoint({
      name: 'builds.outputs',
      method: 'GET',
      path: `${API}/builds/{id}/outputs`,
      summary: 'Lists the outputs of a build, as far as you may see them',
      access: 'anyone',
      query: numberedQuery,
      reply: buildOutputList,
      handle: async ({ principal, params, query }) => {
        const [reader, build] = await open(principal, params.id)
        const { items, next } = await pageOfFiles(build.outputs, query)
        return { items: items.map((file) => ({ ...fileJson(reader, file), is_verified: file.isVerified })), next }
      },
    }),
  ]
}

function versionEndpoint(parts: BuildEndpointParts) {
  return endpoint({
    name: 'version_builds.list',
    method: 'GET',
    path: `${API}/repositories/{key}/version/builds`,
    summary: 'Names the builds that have a version as an output, and lists those that have it as an input',
    access: { repository: 'see' },
    query: numberedQuery.extend({
      package: packageName,
      version: z.string().max(512).default(''),
      limit: limit.default(BUILDS_OF_VERSION),
    }),
    reply: versionBuildsShape,
    handle: async ({ repository, principal, query }) => {
      // Every version page calls this endpoint, so it must be cheap while there are no builds.
      if (await parts.builds.table.isEmpty()) return { built_by: [], used_by: [], next: null, has_more: false }
      refuseStale(parts.gate, repository)
      const view = CatalogueView.ofStored(parts, repository, principal)
      const canonical = (name: string) => view.format?.grammar?.name?.(name) ?? name
      const name = canonical(query.package)
      const shown = (await view.refusedVersion(name, query.version)) ?? (await view.version(name, query.version))
      if (!shown) throw noPackage(repository, `${name}@${query.version}`)
      const { version, files } = shown.record
      const scopes = [repository.scope, ...parts.registry.members(repository).map(({ record }) => record.scope)]
      const isThis = (file: StoredInput) =>
        file.package === name && file.version === version && scopes.includes(file.scope)
      const reader = new BuildReader(parts, principal)
      const key = packageKey(repository.format, canonical(view.format?.grammar?.release?.(name)?.package ?? name))
      const digests = files.flatMap((file) => ('digest' in file ? file.digest : []))
      const outputs = await reader.outputsWith(digests, scopes)
      const inputs = (await reader.inputsNaming([key])).filter(isThis).map(({ id }) => id)
      const ids = outputs.filter(isThis).map(({ build }) => build)
      const builders = await reader.builds({ ids, limit: BUILDS_OF_VERSION })
      const users = await numberedPage(query, (page) => reader.builds({ inputs, after: page.after, limit: page.limit }))
      return {
        built_by: builders.map((build) => reader.buildJson(build)),
        used_by: users.items.map((build) => reader.buildJson(build)),
        next: users.next,
        has_more: users.next !== null,
      }
    },
  })
}

function pageOfFiles<T extends StoredInput>(files: T[], query: z.output<typeof numberedQuery>) {
  const start = files.findIndex(({ id }) => id === query.after) + 1
  if (start === 0 && query.after !== undefined)
    throw new RegistryError('invalid', '"after" is not the "next" of an earlier page')
  return numberedPage(query, async (page) => files.slice(start, start + page.limit))
}

function fileJson(reader: BuildReader, file: StoredInput) {
  return { ...reader.versionJson(file), path: file.path, sha256: file.digest }
}

function noBuild(id: string): RegistryError {
  return new RegistryError('missing', `There is no build ${id} that you may see`)
}
