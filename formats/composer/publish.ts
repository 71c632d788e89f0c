/**
 * PUT of a zip archive. A composer.json seldom has a version, so the request gives one: in its query, in its path as for Nexus, or as
 * Artifactory's property. Publishing the same bytes again succeeds and changes nothing.
 */

import { waivable } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { propertiesInPath } from '../../protocol/registry/serving/url-forms.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { receiveBody } from '../generic/receive.js'
import { quoted } from '../text/quoted.js'
import { writeEntry } from './entry.js'
import type { ComposerManifest } from './manifest.js'
import { archivePath, isCommit, isName, isNewName, recordedVersion } from './path.js'
import { refuseOtherSpelling } from './spellings.js'
import { canonicalVersion, isBranch } from './version.js'

const MAX_ARCHIVE = 4 * 1024 ** 3

export async function publish(call: RouteCall<unknown>): Promise<Reply> {
  const { request, repository } = call
  if (call.allowedPrefixes('write').length === 0) call.requireAccess('write', '')
  const stored = await receiveBody(call, { limit: MAX_ARCHIVE, hashes: ['sha1'] })
  const { readManifest } = await import('./manifest.js')
  const fields = await readManifest(await repository.open({ path: 'package.zip', ...stored }), request.signal)
  const given = givenIn(call)
  const name = nameOf(call, fields, given)
  call.requireAccess('write', name)
  const { written, canonical } = versionOf(call, fields, given)
  const { sha1: shasum = '' } = stored.hashes
  const dist = { type: 'zip', reference: given.reference || shasum, shasum }
  if (!isCommit(dist.reference))
    throw invalid('The reference must be a commit: 7 to 64 hexadecimal digits in lowercase')
  const [version, path] = [recordedVersion(canonical, dist), archivePath(name, canonical, dist)]
  const meta = writeEntry(fields, written, isBranch(canonical) ? { ...dist, hasSource: true } : dist)
  const target = call.target()
  const position = await changePackage(call, name, async () => {
    const present = await repository.file(path)
    if (present?.digest === stored.digest) return undefined
    if (present && !target.record.redeploy)
      throw new RegistryError(
        'conflict',
        `${name} ${version} is here already, with other bytes; publish them as another version`,
        { code: 'version_taken' },
      )
    if (!present && !isBranch(version)) await refuseOtherSpelling(call, name, version)
    const manifest = { package: name, version, files: [{ path, ...stored }], meta, publishedAt: target.now() }
    return { steps: [{ kind: 'publish', manifest }], isLocked: false }
  })
  return json({ name, version, url: `${call.base}/${encodeURI(path)}` }, position ? 201 : 200, {
    'x-checksum-sha256': stored.digest,
  })
}

/** What the request says about the archive. A plus belongs to a version, and never stands for a space. */
function givenIn({ request, params }: RouteCall<unknown>): Record<string, string> {
  const fields = new URLSearchParams(
    [...propertiesInPath(request.path), request.query].join('&').replaceAll('+', '%2B'),
  )
  const version = fields.get('version') ?? fields.get('composer.version') ?? ''
  return Object.assign({ version, reference: fields.get('reference') ?? '' }, params)
}

function nameOf({ request }: RouteCall<unknown>, fields: ComposerManifest, given: Record<string, string>): string {
  const name = fields.name.toLowerCase()
  const refusal = invalid(
    `${quoted(fields.name)} is no name of a package: write vendor/name in lowercase letters and digits`,
  )
  if (!isName(name)) throw refusal
  waivable(request, () => {
    if (!isNewName(fields.name)) throw refusal
  })
  if (given.vendor !== undefined && `${given.vendor}/${given.name}` !== name)
    throw invalid(`composer.json names the package ${name}, but the address names another one`)
  return name
}

function versionOf(
  { request }: RouteCall<unknown>,
  fields: ComposerManifest,
  given: Record<string, string>,
): { written: string; canonical: string } {
  const written = given.version || fields.version
  if (!written) throw invalid('composer.json has no version, so the upload must give one, as in ?version=1.0.0')
  const canonical = canonicalVersion(written)
  if (canonical === undefined)
    throw invalid(`${quoted(written)} is no version: write it like 1.0.0, 1.0.0-RC1, 1.x-dev or dev-main`)
  waivable(request, () => {
    // On a branch, composer.json usually has the version of the last release.
    if (fields.version && !isBranch(canonical) && canonicalVersion(fields.version) !== canonical)
      throw invalid(`composer.json has the version ${quoted(fields.version)}, not ${written}`)
  })
  return { written, canonical }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_package' })
}
