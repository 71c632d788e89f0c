/**
 * Reads Artifactory's build-info as a report. Files are found by their SHA-256. The properties are not read, since they hold the
 * environment of the build with its secrets.
 */
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { BuildReport } from './report.js'

const text = z
  .string()
  .nullish()
  .transform((value) => value ?? undefined)
const files = z.array(z.object({ sha256: text })).nullish()

export const buildInfo = z.object({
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

export function reportOf(info: z.output<typeof buildInfo>): BuildReport {
  const [vcs] = info.vcs ?? []
  const modules = info.modules ?? []
  const made = digestsOf(modules.flatMap(({ artifacts }) => artifacts ?? []))
  const used = digestsOf(modules.flatMap(({ dependencies }) => dependencies ?? []))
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

function digestsOf(all: readonly { sha256?: string | undefined }[]): { named: { sha256: string }[]; leftOut: number } {
  const given = all.map(({ sha256 = '' }) => sha256.toLowerCase()).filter((digest) => /^[0-9a-f]{64}$/.test(digest))
  const distinct = [...new Set(given)]
  const named = distinct.slice(0, MOST).map((sha256) => ({ sha256 }))
  return { named, leftOut: all.length - given.length + distinct.length - named.length }
}
