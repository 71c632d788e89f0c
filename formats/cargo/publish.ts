/**
 * PUT /api/v1/crates/new: `cargo publish`. The .crate file is checked while it streams into the store, and the version is committed only
 * after all checks have passed. Publishing the same bytes again succeeds and changes nothing.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { CrateReader } from './crate.js'
import { DRAFT_BYTES, readDraft } from './crate.reader.js'
import type { CrateDraft } from './draft.js'
import { Frames } from './frames.js'
import { readLine, writeLine } from './line.js'
import type { CargoManifest } from './manifest.js'
import { cratePath, idOf } from './name.js'
import { notesAfter, readNotes, writeNotes } from './notes.js'
import { keyOf } from './version.js'

type PublishCall = RouteCall<unknown>

const WARNINGS = { invalid_categories: [], invalid_badges: [], other: [] }

export async function publish(call: PublishCall): Promise<Reply> {
  // The body names the crate, so access to it is checked after reading the metadata. A request without credentials is
  // refused before that, unless anybody may write to the whole repository.
  if (!call.principal.user) call.requireAccess('write', '')
  const frames = new Frames(call.request.body, call.request.length)
  try {
    const draft = await readDraft(await frames.document(DRAFT_BYTES), undefined, clientOf(call.request, call.principal))
    call.requireAccess('write', idOf(draft.name))
    await receiveCrate(call, call.target(), draft, frames)
  } finally {
    await frames.close()
  }
  return json({ warnings: WARNINGS }, 200, { 'cache-control': 'no-store' })
}

async function receiveCrate(
  call: PublishCall,
  target: PublishTarget,
  draft: CrateDraft,
  frames: Frames,
): Promise<void> {
  const id = idOf(draft.name)
  checkSpelling(draft.name, await call.repository.package(id))
  const length = await frames.length()
  const present = await call.repository.version(id, keyOf(draft.version))
  // Another length means other bytes, so the file need not be read.
  if (present && !target.record.redeploy && sizeOf(present) !== length) throw versionTaken(draft, present)
  const reader = new CrateReader(draft.name, draft.version)
  const stored = await target.receive(reader.watch(frames.rest(length), clientOf(call.request, call.principal)), {
    limit: length,
    length,
    signal: call.request.signal,
  })
  await changePackage(call, id, async ({ package: known }) => {
    const steps = await stepsFor(call, target, { draft, stored, manifest: reader.manifest }, known)
    return steps && { steps }
  })
}

interface Checked {
  draft: CrateDraft
  stored: StoredBlob
  manifest: CargoManifest
}

async function stepsFor(
  call: PublishCall,
  target: PublishTarget,
  { draft, stored, manifest }: Checked,
  known: Package | undefined,
): Promise<Step[] | undefined> {
  const { name, version } = draft
  const id = idOf(name)
  checkSpelling(name, known)
  const present = await call.repository.version(id, keyOf(version))
  if (present) {
    const { cksum, vers } = readLine(present.meta)
    if (cksum === stored.digest && vers === version) return undefined
    if (!target.record.redeploy) throw versionTaken(draft, present)
  }
  const publishedAt = target.now()
  const notes = notesAfter(readNotes(known), draft, call.principal.name)
  return [
    {
      kind: 'publish',
      manifest: {
        package: id,
        version: keyOf(version),
        files: [{ path: cratePath(name, version), ...stored }],
        meta: writeLine(draft, manifest, stored.digest, publishedAt),
        publishedAt,
      },
    },
    { kind: 'amend', package: id, version: null, meta: writeNotes(notes) },
  ]
}

/** Throws `conflict` when the crate was first published under another spelling. */
function checkSpelling(name: string, known: Package | undefined): void {
  const spelled = readNotes(known)?.name ?? name
  if (spelled !== name)
    throw new RegistryError(
      'conflict',
      `The crate is called ${spelled} here; ${name} differs only in case or by "-" and "_"`,
      {
        code: 'name_taken',
      },
    )
}

function versionTaken({ name, version }: CrateDraft, present: VersionRecord): RegistryError {
  const { vers } = readLine(present.meta)
  const same = vers === version ? '' : `, and ${version} differs from it only in build metadata`
  return new RegistryError('conflict', `The crate ${name} ${vers} is already uploaded${same}`, {
    code: 'version_taken',
  })
}

function sizeOf({ files }: VersionRecord): number | undefined {
  const [file] = files
  return file && 'size' in file ? file.size : undefined
}
