/**
 * The record (`meta`) of a version: its line in the compact index, exactly as it is served, and what people want to know of it.
 *
 *     {"line":"1.0.0 leaf:~> 1.2|checksum:…,ruby:>= 3.0,created_at:2026-…Z","summary":"…","licenses":["MIT"]}
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { encodeFacts } from '../text/facts.js'
import { isObject, parseJson } from '../text/json.js'
import { factsOfSpec } from './facts.js'
import { conditionsOf, type GemNeeds, type GemSpec, type Requirement } from './gemspec.js'
import { type GemId, versionKey } from './name.js'

export interface GemEntry {
  line: string
  /** Absent for gems of an upstream. */
  summary?: string
  authors?: string
  licenses?: string[]
  /** Further facts from the specification (facts.ts). */
  about?: VersionFacts
}

export function readEntry(meta: string): GemEntry {
  const entry = parseJson(meta, 'A stored entry')
  if (!isObject(entry) || typeof entry.line !== 'string') return { line: '' }
  const { line, summary, authors, licenses } = entry
  return {
    line,
    ...(typeof summary === 'string' ? { summary } : {}),
    ...(typeof authors === 'string' ? { authors } : {}),
    ...(Array.isArray(licenses) ? { licenses: licenses.filter((one) => typeof one === 'string') } : {}),
  }
}

/** Whether the version was offered by an upstream, and not pushed here. */
export function isOffered(meta: string): boolean {
  return readEntry(meta).summary === undefined
}

/** `sha256`: of the gem's file. `at`: ISO 8601. */
export function writeEntry(spec: GemSpec, sha256: string, at: string): string {
  const entry: GemEntry = {
    line: lineOf(spec, { sha256, at }),
    summary: spec.summary,
    authors: spec.authors.join(', '),
    licenses: spec.licenses,
    ...encodeFacts(factsOfSpec(spec)),
  }
  return JSON.stringify(entry)
}

/** The page of a gem in the compact index, which the list `versions` names by its MD5. */
export function renderInfo(versions: readonly Pick<VersionRecord, 'meta'>[]): string {
  return pageOf(versions.map(({ meta }) => readEntry(meta).line))
}

export function pageOf(lines: readonly string[]): string {
  return `---\n${lines.map((line) => `${line}\n`).join('')}`
}

/** Bundler's cooldown reads `created_at`. An upstream's specification tells nothing of the file. */
export function lineOf(spec: GemId & GemNeeds, file?: { sha256: string; at: string }): string {
  const needed = spec.dependencies.filter(({ isRuntime }) => isRuntime)
  const about = [
    ...(file ? [`checksum:${file.sha256}`] : []),
    ...unlessAny('ruby', spec.requiredRuby),
    ...unlessAny('rubygems', spec.requiredRubygems),
    ...(file ? [`created_at:${file.at.slice(0, 19)}Z`] : []),
  ]
  const dependencies = needed.map(({ name, requirement }) => `${name}:${joined(requirement)}`)
  return `${versionKey(spec)} ${dependencies.join(',')}|${about.join(',')}`
}

function unlessAny(field: string, requirement: Requirement): string[] {
  const wanted = joined(requirement)
  return wanted === '>= 0' ? [] : [`${field}:${wanted}`]
}

function joined(requirement: Requirement): string {
  return conditionsOf(requirement).sort().join('&')
}
