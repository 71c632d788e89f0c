/**
 * Reads Artifactory's build-info as a report. Files are found by their SHA-256, artifacts also by their path and SHA-1. The properties are not read, since they hold the
 * environment of the build with its secrets.
 */
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { parseBody } from '../../../protocol/http/body.js'
import { reader } from '../../../protocol/runtime/reading/reader.js'
import type { BuildReport } from './report.js'

const text = z
  .string()
  .nullish()
  .transform((value) => value ?? undefined)
const file = z.object({ sha256: text, sha1: text, path: text, remotePath: text })
const files = z.array(file).nullish()

const buildInfo = z.object({
  name: z.string().min(1),
  number: z.union([z.string().min(1), z.number()]),
  started: text,
  durationMillis: z.number().min(0).max(1e11).nullish(),
  url: text,
  agent: z.object({ name: text }).nullish(),
  vcs: z.array(z.object({ url: text, revision: text, branch: text })).nullish(),
  vcsUrl: text,
  vcsRevision: text,
  modules: z.array(z.object({ artifacts: files, dependencies: files })).nullish(),
})

/** Files that are looked up for each of the two lists. */
const MOST = 20_000
const LONGEST_PATH = 1024

/** Throws `invalid`, `too_large`. */
export const readBuildInfo = reader({
  module: new URL('./build-info.reader.js', import.meta.url),
  what: 'The build-info',
  mostBytes: 32 * 1024 * 1024,
  read: (bytes: Buffer, _: undefined): BuildReport => reportOf(parseBody(bytes, buildInfo)),
})

function reportOf(info: z.output<typeof buildInfo>): BuildReport {
  const [vcs] = info.vcs ?? []
  const modules = info.modules ?? []
  const made = namedAmong(
    modules.flatMap(({ artifacts }) => artifacts ?? []).map((one) => byDigest(one) ?? byPath(one)),
  )
  const used = namedAmong(modules.flatMap(({ dependencies }) => dependencies ?? []).map(byDigest))
  const startedMs = /^\d{4}-/.test(info.started ?? '') ? Date.parse(info.started ?? '') : Number.NaN
  const after = (ms: number) => (Number.isNaN(startedMs) ? undefined : new Date(startedMs + ms).toISOString())
  return {
    facts: {
      system: info.agent?.name,
      name: info.name,
      number: String(info.number),
      url: info.url,
      source: vcs?.url ?? info.vcsUrl,
      commit: vcs?.revision ?? info.vcsRevision,
      ref: vcs?.branch,
    },
    step: {
      id: randomUUID(),
      name: 'build-info',
      startedAt: after(0),
      endedAt: info.durationMillis ? after(info.durationMillis) : undefined,
    },
    inputs: used.named,
    outputs: made.named,
    leftOut: used.leftOut + made.leftOut,
  }
}

function byDigest({ sha256 = '' }: z.output<typeof file>): { sha256: string } | undefined {
  return /^[0-9a-f]{64}$/i.test(sha256) ? { sha256: sha256.toLowerCase() } : undefined
}

function byPath({
  remotePath,
  path = remotePath,
  sha1,
}: z.output<typeof file>): { path: string; sha1: string } | undefined {
  return path && sha1?.length === 40 && path.length <= LONGEST_PATH && !path.includes('\0')
    ? { path, sha1: sha1.toLowerCase() }
    : undefined
}

/** Modules repeat their dependencies. */
function namedAmong<T>(all: readonly (T | undefined)[]): { named: T[]; leftOut: number } {
  const given = all.filter((one) => one !== undefined)
  const distinct = [...new Map(given.map((one) => [JSON.stringify(one), one])).values()]
  const named = distinct.slice(0, MOST)
  return { named, leftOut: all.length - given.length + distinct.length - named.length }
}
