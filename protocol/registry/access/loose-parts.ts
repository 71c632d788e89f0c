/**
 * Clients that upload in parts send the bytes first, and then the document that makes a version of them. Until that is accepted, nothing
 * has examined the bytes, and after a refusal they stay for a day. Such loose parts are only for those who may publish them.
 *
 * Registries of images serve every blob by its digest, and tools rely on that. There, admission withholds the layers of a refused image.
 */

import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Composition } from '../../format/composition.js'
import type { Format } from '../../format/format.js'
import { membersOf, type Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { Memo } from '../../runtime/memo.js'
import { FEW_ROWS, pace } from '../../runtime/reading/pace.js'
import type { Gate } from './gate.js'

interface UsedParts {
  stamp: string
  parts: ReadonlySet<string>
}

/** In bytes: a part with its digest, what each package needs besides, and the most that one package counts for. */
const [PART_BYTES, PACKAGE_BYTES, MOST_BYTES] = [110, 300, 4 * 1024 * 1024]
const remembered = new WeakMap<RepositoryRecord, Memo<UsedParts>>()

/** Whether a file of this format can be a loose part at all. It needs no waiting. */
export function mayBeLoose({ parts, images, merging }: Format, file: FileRecord): boolean {
  if (merging?.isTransient?.(file)) return true
  return !images && parts?.composition !== undefined && parts.packageOf(file.package) !== file.package
}

/** The local repositories in which the file, as `repository` has returned it, is a loose part. None: a version needs it. */
export async function looseIn(format: Format, repository: Repository, file: FileRecord): Promise<RepositoryRecord[]> {
  const members = mayBeLoose(format, file) ? membersOf(repository) : []
  const holders: RepositoryRecord[] = []
  for (const member of members.filter(({ record }) => record.type === 'local')) {
    const isHere = member === repository || (await member.files({ prefix: file.path, limit: 1 }))[0]?.path === file.path
    if (isHere) holders.push(member.record)
  }
  const { parts } = format
  if (holders.length === 0 || !parts?.composition) return holders
  for (const member of members)
    if (await isUsed(member.held(), parts.composition, parts.packageOf(file.package), file.version)) return []
  return holders
}

/** `holders`: the result of `looseIn`. */
export function maySeeLoose(
  gate: Gate,
  principal: Principal,
  holders: readonly RepositoryRecord[],
  path: string,
): boolean {
  return holders.length === 0 || holders.some((record) => gate.decide(principal, 'write', record, path).allowed)
}

/** Whether the file is a loose part that the principal does not get. */
export async function hidesLoosePart(
  { gate, formats }: { gate: Gate; formats: readonly Format[] },
  principal: Principal,
  repository: Repository,
  file: FileRecord,
): Promise<boolean> {
  const format = formats.find(({ name }) => name === repository.record.format)
  return format !== undefined && !maySeeLoose(gate, principal, await looseIn(format, repository, file), file.path)
}

/** A part that a version has once needed was examined with it, so only a miss makes the package be read again. */
async function isUsed(member: Repository, composition: Composition, name: string, part: string): Promise<boolean> {
  const memo =
    remembered.get(member.record) ??
    new Memo<UsedParts>(({ parts }) => Math.min(MOST_BYTES, PACKAGE_BYTES + PART_BYTES * parts.size))
  remembered.set(member.record, memo)
  const known = memo.get(name)
  if (known?.parts.has(part)) return true
  const parts = new Set<string>()
  try {
    const stamp = await member.stamp(name)
    if (known?.stamp === stamp) return false
    for await (const version of member.versions(name)) {
      if (pace.isDue) await pace.rest()
      const { uses, contains } = composition.linksOf(version)
      for (const used of uses.concat(contains)) {
        if (uses.length > FEW_ROWS && pace.isDue) await pace.rest()
        parts.add(used)
      }
    }
    memo.set(name, { stamp, parts })
  } catch (error) {
    // All versions are refused, or only an upstream could list them.
    const isWithout = error instanceof RegistryError && (error.kind === 'forbidden' || member.record.type === 'remote')
    if (!isWithout) throw error
  }
  return parts.has(part)
}
