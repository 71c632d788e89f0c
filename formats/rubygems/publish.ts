/**
 * POST /api/v1/gems: `gem push`. The gem is checked while it streams into the store. Access is checked as soon as its specification, which
 * names it, has arrived. Pushing the same bytes again succeeds and changes nothing.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { Package } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import type { Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { hasLostFiles } from '../../protocol/registry/kinds/lost-files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { said } from './answer.js'
import { writeEntry } from './entry.js'
import { GemReader } from './gem-file.js'
import type { GemSpec } from './gemspec.js'
import { fullNameOf, gemPath, specPath, versionKey } from './name.js'
import { ownersOf, writeNotes } from './notes.js'
import { specFile } from './ruby-spec.js'

const MAX_GEM = 8 * 1024 ** 3
const MAX_SPEC = 16 * 1024 * 1024

export async function publish(call: RouteCall<unknown>): Promise<Reply> {
  const { request, principal } = call
  // A request without credentials is refused before its gem is read, unless anybody may write to the whole repository.
  if (!principal.user) call.requireAccess('write', '')
  if (request.headers.get('content-type')?.startsWith('multipart/'))
    throw new RegistryError('invalid', 'Attestations are not supported here: push the gem without them')
  const reader = new GemReader(
    ({ name }) => {
      call.requireAccess('write', name)
      call.target()
    },
    clientOf(call.request, call.principal),
  )
  const gem = reader.watch(request.body)
  // Without a target, the gem is read until its name tells whether the client may know that.
  if (!call.repository.target) for await (const _ of gem);
  const target = call.target()
  const stored = await target.receive(gem, {
    limit: MAX_GEM,
    signal: request.signal,
    ...(request.length === undefined ? {} : { length: request.length }),
  })
  const { spec } = reader
  const position = await changePackage(call, spec.name, async ({ package: known }) => {
    const steps = await stepsFor(call, target, { spec, stored }, known)
    return steps && { steps }
  })
  // Bundler does not look for gems that the list of versions lacks.
  await call.indexed()
  const title = `${spec.name} (${versionKey(spec)})`
  return said(
    position ? `Successfully registered gem: ${title}` : `The gem ${title} was here already, with the same content`,
  )
}

async function stepsFor(
  call: RouteCall<unknown>,
  target: PublishTarget,
  { spec, stored }: { spec: GemSpec; stored: StoredBlob },
  known: Package | undefined,
): Promise<Step[] | undefined> {
  const version = versionKey(spec)
  const present = await call.repository.version(spec.name, version)
  if (present) {
    if (present.files.some((file) => 'digest' in file && file.digest === stored.digest)) {
      if (await hasLostFiles(target, present)) await target.receive(once(specFile(spec)), { limit: MAX_SPEC })
      return undefined
    }
    if (!target.record.redeploy)
      throw new RegistryError(
        'conflict',
        `${fullNameOf(spec)} is already here with other content: push it under another version`,
        { code: 'version_taken' },
      )
  }
  const publishedAt = target.now()
  // A yanked gem comes back with the specification that it had, even if an earlier version of Cairn wrote it.
  const earlier = await target.restorable(specPath(spec))
  const described =
    earlier && !(await target.hasLost(earlier))
      ? earlier
      : await target.receive(once(specFile(spec)), { limit: MAX_SPEC })
  const publishing: Step = {
    kind: 'publish',
    manifest: {
      package: spec.name,
      version,
      files: [
        { path: gemPath(spec), ...stored },
        { ...blobOf(described), path: specPath(spec) },
      ],
      meta: writeEntry(spec, stored.digest, publishedAt),
      publishedAt,
    },
  }
  if (ownersOf(known).length > 0) return [publishing]
  // The first publisher becomes the owner of a new gem.
  const meta = writeNotes({ owners: [call.principal.name] })
  return [publishing, { kind: 'amend', package: spec.name, version: null, meta }]
}

function blobOf({ digest, size, root, hashes }: StoredBlob): StoredBlob {
  return { digest, size, root, hashes }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield bytes
}
