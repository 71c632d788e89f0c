/**
 * Preconditions of requests that change something (RFC 9110 section 13.1): If-Match or, without it, If-Unmodified-Since; then
 * If-None-Match. An ETag is the quoted SHA-256 of the file.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

type Headers = ReadonlyMap<string, string>

export function isConditional(headers: Headers): boolean {
  return ['if-match', 'if-unmodified-since', 'if-none-match'].some((name) => headers.has(name))
}

/** Throws `precondition`. `present`: the file that is at the path, if any. */
export function checkPreconditions(headers: Headers, present: FileRecord | undefined): void {
  const match = headers.get('if-match')
  if (match !== undefined && !(present && includesEtag(match, present)))
    throw preconditionFailed('What is here is not what If-Match names')
  const since = headers.get('if-unmodified-since')
  if (match === undefined && since !== undefined && present && isNewer(present, since))
    throw preconditionFailed(`The file was changed at ${present.publishedAt}, after the time in If-Unmodified-Since`)
  const noneMatch = headers.get('if-none-match')
  if (noneMatch !== undefined && present && includesEtag(noneMatch.replaceAll('W/', ''), present))
    throw preconditionFailed('There is a file here already, and If-None-Match excludes it')
}

export function preconditionFailed(sentence: string): RegistryError {
  return new RegistryError('precondition', sentence)
}

function includesEtag(list: string, { digest }: FileRecord): boolean {
  return list.trim() === '*' || list.split(',').some((tag) => tag.trim() === `"${digest}"`)
}

/** An invalid date counts as no condition. HTTP dates have a resolution of one second. */
function isNewer({ publishedAt }: FileRecord, date: string): boolean {
  return Math.floor(Date.parse(publishedAt) / 1000) > Math.floor(Date.parse(date) / 1000)
}
