/** The types of repositories as the console writes them, and what their formats can do. */
import type { z } from 'zod'
import type { RepositoryType } from '../../../protocol/contract/records/repositories.js'
import { formatList, type formatShape, repositoryShape } from '../../../protocol/rest/shapes/records.js'
import { api, type RestReader } from '../../rest.js'

export type RepositoryJson = z.output<typeof repositoryShape>
export type FormatJson = z.output<typeof formatShape>

export const KINDS: Readonly<Record<RepositoryType, string>> = {
  local: 'Local',
  remote: 'Remote',
  virtual: 'Virtual',
}

export function kindInWords(type: RepositoryType, snapshotOf: string | undefined): string {
  return snapshotOf === undefined ? KINDS[type] : `Snapshot of ${snapshotOf}`
}

/** The repository that a page is about. */
export function repositoryOf(rest: RestReader, params: Record<string, string>): Promise<RepositoryJson> {
  return rest.get(api`/repositories/${params.repository ?? ''}`, repositoryShape)
}

/** undefined: this machine has not loaded the format. */
export async function formatIn(rest: RestReader, { format }: RepositoryJson): Promise<FormatJson | undefined> {
  return (await rest.get(api`/formats`, formatList)).items.find(({ name }) => name === format)
}

/** Whether the repository has files that belong to no package. */
export async function holdsPlainFiles(rest: RestReader, known: RepositoryJson): Promise<boolean> {
  return (await formatIn(rest, known))?.versioning === 'none'
}

/** In alphabetical order of their titles. A leading dot, as in .NET, does not count. */
export function byTitle<T extends { title: string }>(formats: readonly T[]): T[] {
  const keyOf = ({ title }: T) => title.toLowerCase().replace(/^\W+/, '')
  return formats.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}
