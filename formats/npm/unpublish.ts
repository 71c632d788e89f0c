/**
 * `npm unpublish`. For one version, npm sends PUT /{pkg}/-rev/{rev} with a document that lacks it, then DELETE for its tarball. For a whole
 * package it sends DELETE /{pkg}/-rev/{rev}. Here the first of these requests removes the version together with its tarball. Only the same
 * bytes may be published again.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBody } from '../text/body.js'
import { edit } from './edit.js'
import { DOCUMENT_LIMIT } from './edit.reader.js'
import { allVersions, knownPackage } from './known.js'
import { checkRevision, revisionOf, tarballPath, versionOfFile } from './name.js'
import { removalSteps } from './removal.js'

type RevisionCall = RouteCall<{ package: string; rev: string }>

export async function putRevision(call: RevisionCall): Promise<Reply> {
  return edit(call, await readBody(call.request, DOCUMENT_LIMIT), call.params.rev)
}

export async function removePackage(call: RevisionCall): Promise<Reply> {
  const versions = await allVersions(call.repository, call.params.package)
  return remove(call, [...versions.keys()], [...versions.keys()])
}

export async function removeTarball(call: RouteCall<{ package: string; file: string; rev: string }>): Promise<Reply> {
  const { package: name, file } = call.params
  const version = versionOfFile(name, file, 'tgz')
  const entry = await call.repository.package(name)
  if (!entry || version === undefined) throw new RegistryError('missing', `There is no ${name}/-/${file} here`)
  // npm sends this request after it has removed the version, and the tarball went with it.
  if (!(await call.repository.file(tarballPath(name, version))))
    return json({ ok: true, id: name, rev: revisionOf(entry.last) })
  const versions = await allVersions(call.repository, name)
  return remove(call, [version], [...versions.keys()])
}

async function remove(call: RevisionCall, gone: string[], present: string[]): Promise<Reply> {
  const { package: name, rev } = call.params
  const target = call.target()
  const entry = await knownPackage(call.repository, name)
  checkRevision(entry, rev)
  const steps = removalSteps(name, gone, present, await call.repository.tags(name))
  const { number } = await target.commit(steps, call.principal, { package: name, last: entry.last })
  return json({ ok: true, id: name, rev: revisionOf(number) })
}
