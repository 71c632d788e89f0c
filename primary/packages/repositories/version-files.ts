/**
 * The stored files of a version, each with the time when it joined the version. A version may grow long after its publication, and may
 * keep its bytes in other records: in a folder (`Format.versionFolder`), or in parts that it shares with other versions
 * (`Composition.treeOf`). Attached SBOMs are left out. So are the layers of an image, which make sense only in the order of its manifest
 * and are never younger than that. Only records are read, and no upstream is asked.
 */
import type pg from 'pg'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { FileRecord, VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { isAttachment } from '../../../protocol/format/attachment.js'
import { treePages } from '../../../protocol/format/file-tree.js'
import type { Format } from '../../../protocol/format/format.js'
import type { VersionFolder } from '../../../protocol/format/growth.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'

export interface VersionFilesParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'file' | 'files' | 'package'>
}

/** A local or remote repository, or a snapshot of one. */
export interface FileHolder {
  repository: Pick<RepositoryRecord, 'scope' | 'type'>
  format: Pick<Format, 'versionFolder' | 'parts'>
}

export interface VersionFile {
  file: RecordedFile
  /** The name under which clients save it. It may contain folders. */
  name: string
  /** The folder that tells it from other files of the version with the same name; '' if there are none. */
  folder: string
  /** ISO 8601. */
  addedAt: string
}

export interface FilesOfVersion {
  stored: VersionFile[]
  /** The names of the parts that are not stored here. */
  absent: string[]
}

/** An upstream's file may be cached although no listing has a record for its version. */
export type FiledVersion = VersionRecord | VersionKey

const PAGE = 1000

/** One answer for each version, in the same order. */
export async function versionFiles(
  parts: VersionFilesParts,
  holder: FileHolder,
  versions: readonly FiledVersion[],
): Promise<FilesOfVersion[]> {
  const answers: FilesOfVersion[] = []
  const unshared = await unsharedFiles(parts, holder, versions)
  for (const [i, version] of versions.entries()) {
    const { stored, absent } = await sharedFiles(parts, holder, version)
    answers.push({ stored: [...(unshared[i] ?? []), ...stored], absent })
  }
  return answers
}

/** The stored files of one version without their dates, which would cost a query. */
export async function undatedFiles(
  parts: VersionFilesParts,
  holder: FileHolder,
  version: FiledVersion,
): Promise<RecordedFile[]> {
  const [unshared = []] = await unsharedFiles(parts, holder, [version], { isDated: false })
  return [...unshared, ...(await sharedFiles(parts, holder, version)).stored].map(({ file }) => file)
}

/** For each version, the time when it last got a file, in milliseconds since 1970. Shared parts are as old as the version. */
export async function lastFileTimes(
  parts: VersionFilesParts,
  holder: FileHolder,
  versions: readonly VersionRecord[],
): Promise<number[]> {
  const files = await unsharedFiles(parts, holder, versions)
  return versions.map(({ publishedAt }, i) =>
    (files[i] ?? []).reduce((last, { addedAt }) => Math.max(last, Date.parse(addedAt)), Date.parse(publishedAt)),
  )
}

/** The dates of the files that joined the record of a published version later, by path. A copy of the record brings them along. */
export async function laterFileDates(
  parts: VersionFilesParts,
  scope: string,
  version: VersionRecord,
): Promise<Map<string, string>> {
  const [files = []] = await unsharedFiles(parts, { repository: { scope, type: 'local' }, format: {} }, [version])
  return new Map(files.flatMap(({ file, addedAt }) => (addedAt === version.publishedAt ? [] : [[file.path, addedAt]])))
}

/** The file as it joins a version now, whenever it joined the version that it comes from. */
export function undated({ addedAt: _, ...file }: RecordedFile): RecordedFile {
  return file
}

async function unsharedFiles(
  parts: VersionFilesParts,
  { repository, format }: FileHolder,
  versions: readonly FiledVersion[],
  { isDated = true } = {},
): Promise<VersionFile[][]> {
  const { scope, type } = repository
  const later = isDated && type === 'local' ? await laterFiles(parts, scope, versions.filter(isRecord)) : undefined
  const all: VersionFile[][] = []
  for (const version of versions) {
    if (pace.isDue) await pace.rest()
    const folder = format.versionFolder?.(version)
    const files = new Map<string, VersionFile>()
    const add = (file: RecordedFile, addedAt: string): void => {
      const at = file.path.lastIndexOf('/') + 1
      const named = { name: file.path.slice(at), folder: folder ? file.path.slice(0, at) : '' }
      if (!isAttachment(file)) files.set(file.path, { file, addedAt, ...named })
    }
    for (const file of folder ? await filesIn(parts, scope, folder) : []) add(file, file.publishedAt)
    if (isRecord(version))
      for (const file of [...recordedFiles(version), ...(version.review?.arrived ?? [])])
        add(file, earlier(file.addedAt, later?.get(file.path)) ?? version.publishedAt)
    if (type === 'remote' && !folder)
      for (const file of await cachedFiles(parts, scope, version)) add(file, file.publishedAt)
    all.push([...files.values()])
  }
  return all
}

/**
 * The times of the files that were recorded after their versions, by path. The log has them, also for what earlier releases stored. If it
 * lacks the change, as after a rescue, the package's last change counts.
 */
async function laterFiles(
  { pool, metadata }: VersionFilesParts,
  scope: string,
  versions: readonly VersionRecord[],
): Promise<Map<string, string>> {
  const files = versions.flatMap((version) => recordedFiles(version).map(({ path }) => ({ path, version })))
  const times = new Map<string, string>()
  for (let at = 0; at < files.length; at += PAGE) {
    const some = files.slice(at, at + PAGE)
    const { rows } = await pool.query<{ i: number; at: Date | null }>(
      // The limits make the planner look each row up instead of joining whole tables.
      `select (i - 1)::int as i, (select at from log where number = recorded and scope = $1) as at
       from unnest($2::text[], $3::bigint[]) with ordinality as asked(path, first, i) cross join lateral (
         select coalesce((value::json ->> 'number')::bigint, since) as recorded from record
         where ${IS_FILE_BY_KEY} and scope = $1 and name = path limit 1) as file
       where recorded > first`,
      [scope, some.map(({ path }) => path), some.map(({ version }) => version.first)],
    )
    for (const row of rows) {
      const found = some[row.i]
      const time = found && (row.at?.toISOString() ?? (await metadata.package(scope, found.version.package))?.modified)
      if (found && time) times.set(found.path, time)
    }
  }
  return times
}

async function filesIn(
  { metadata }: VersionFilesParts,
  scope: string,
  { prefix, includes }: VersionFolder,
): Promise<FileRecord[]> {
  const found: FileRecord[] = []
  for (let after: string | undefined = ''; after !== undefined;) {
    const page: FileRecord[] = await metadata.files(scope, { prefix, limit: PAGE, ...(after !== '' && { after }) })
    found.push(...page.filter(({ path }) => includes(path)))
    after = page[PAGE - 1]?.path
  }
  return found
}

/** Upstreams list files that nobody has requested, or list versions without their files. */
async function cachedFiles({ pool }: VersionFilesParts, scope: string, key: VersionKey): Promise<FileRecord[]> {
  const { rows } = await pool.query<{ name: string; value: string }>(
    `select name, value from record where kind = 'file' and until is null and scope = $1
     and value::json ->> 'package' = $2 and value::json ->> 'version' = $3 and value not like '%"removedAt":%' order by name`,
    [scope, key.package, key.version],
  )
  return rows.map(({ name, value }) => ({ ...(JSON.parse(value) as FileRecord), path: name }))
}

async function sharedFiles(
  parts: VersionFilesParts,
  { repository, format }: FileHolder,
  version: FiledVersion,
): Promise<FilesOfVersion> {
  const found: FilesOfVersion = { stored: [], absent: [] }
  if (!isRecord(version)) return found
  let folder: { prefix: string; files: Map<string, FileRecord> } | undefined
  const lookUp = async (path: string) =>
    folder && path.startsWith(folder.prefix) ? folder.files.get(path) : parts.metadata.file(repository.scope, path)
  for await (const some of treePages(format, version)) {
    // A query for each part of a long tree costs far more than listing their folder.
    const prefix = some[PAGE - 1]?.path.replace(/[^/]{1,255}$/, '')
    if (prefix && !folder) {
      const listed = await filesIn(parts, repository.scope, { prefix, includes: () => true })
      folder = { prefix, files: new Map(listed.map((file) => [file.path, file])) }
    }
    const files = await Promise.all(some.map(({ path }) => lookUp(path)))
    for (const [i, { name }] of some.entries()) {
      const file = files[i]
      if (file) found.stored.push({ file, name, folder: '', addedAt: version.publishedAt })
      else found.absent.push(name)
    }
  }
  return found
}

function isRecord(version: FiledVersion): version is VersionRecord {
  return 'files' in version
}

/** The date that an import or a restore has brought along counts, unless it lies after the change that recorded it. */
function earlier(brought: string | undefined, recorded: string | undefined): string | undefined {
  return brought && recorded && Date.parse(brought) > Date.parse(recorded) ? recorded : (brought ?? recorded)
}
