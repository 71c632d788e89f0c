/** Errors and warnings. Clients read them from headers, since they ask for each file by HEAD first. */

import { reasonPhrase } from '../../protocol/http/reason.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { someOf } from '../../protocol/runtime/some-of.js'
import { quoted } from '../text/quoted.js'

const MOST_SUGGESTED = 5
/** Clients choose the class of their exception by these. */
const CODES: Readonly<Record<string, string>> = {
  model_missing: 'RepoNotFound',
  revision_missing: 'RevisionNotFound',
  entry_missing: 'EntryNotFound',
  gated: 'GatedRepo',
}

export function errorReply({ code, message }: RegistryError, status: number): Reply {
  const known = CODES[code]
  const headers = { 'x-error-message': reasonPhrase(message) ?? '', ...(known && { 'x-error-code': known }) }
  return json({ error: message }, status, headers)
}

/** A client prints one warning for each topic. */
export function withWarning(reply: Reply, topic: string, sentence: string): Reply {
  return { ...reply, headers: { ...reply.headers, 'x-hf-warning': `${topic}; ${reasonPhrase(sentence)}` } }
}

export function noModel(name: string, key: string): RegistryError {
  return new RegistryError('missing', `There is no ${name} in ${key}`, { code: 'model_missing' })
}

/** `others`: revisions to suggest, as for a model of which only a tag was promoted. */
export function noRevision(name: string, revision: string, others: readonly string[] = []): RegistryError {
  const advice = others.length > 0 ? `. Name one of its revisions: ${someOf([...new Set(others)], MOST_SUGGESTED)}` : ''
  return new RegistryError('missing', `${name} has no revision ${quoted(revision)}${advice}`, {
    code: 'revision_missing',
  })
}

/** Clients remember this on their disks, so it is only for paths that a commit does not list. */
export function noEntry(name: string, path: string): RegistryError {
  return new RegistryError('missing', `This revision of ${name} has no ${quoted(path)}`, { code: 'entry_missing' })
}
