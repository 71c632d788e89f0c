/**
 * Describes how a machine that uses Cairn differs from the one that uses the upstream, in a line for each difference:
 *
 *     exit code of `npm ci`: 0 → 1
 *     output of `npm ci`: + npm warn deprecated …
 *     file package-lock.json: - "integrity": …
 *     file node_modules/moss/index.js: missing | added | other bytes | program → file
 */
import { diffArrays } from 'diff'
import type { Observation, ObservedFile } from './observation.js'

export function differencesBetween(direct: Observation, mirrored: Observation): string[] {
  const paths = [...new Set([...direct.files.keys(), ...mirrored.files.keys()])].sort()
  const inFiles = paths.flatMap((path) =>
    ofFile(direct.files.get(path), mirrored.files.get(path)).map((line) => `file ${path}: ${line}`),
  )
  return [...ofRuns(direct, mirrored), ...inFiles]
}

function ofRuns(direct: Observation, mirrored: Observation): string[] {
  if (direct.runs.length !== mirrored.runs.length) return [`runs: ${direct.runs.length} → ${mirrored.runs.length}`]
  return direct.runs.flatMap(({ command, code, lines }, at) => {
    const other = mirrored.runs[at]
    const exit = other?.code === code ? [] : [`exit code of \`${command}\`: ${code} → ${other?.code}`]
    return [...exit, ...ofLines(lines, other?.lines ?? []).map((line) => `output of \`${command}\`: ${line}`)]
  })
}

function ofFile(direct: ObservedFile | undefined, mirrored: ObservedFile | undefined): string[] {
  if (!direct) return ['added']
  if (!mirrored) return ['missing']
  if (direct.kind !== mirrored.kind) return [`${direct.kind} → ${mirrored.kind}`]
  if (direct.digest === mirrored.digest) return []
  const lines = ofLines(direct.text?.split('\n') ?? [], mirrored.text?.split('\n') ?? [])
  return direct.text !== undefined && mirrored.text !== undefined && lines.length > 0 ? lines : ['other bytes']
}

function ofLines(direct: string[], mirrored: string[]): string[] {
  return diffArrays(direct, mirrored).flatMap(({ added, removed, value }) =>
    added || removed ? value.map((line) => `${added ? '+' : '-'} ${line.trim()}`) : [],
  )
}
