/** Checks what a repository is called besides its key, so that every address leads to one repository (protocol/registry/serving/addresses.ts). */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { EVERY_HOST } from '../../../protocol/registry/serving/other-names.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const FIELDS = ['formerNames', 'hosts', 'mirrorOf'] as const
const NAME = /^(?!v2$)[A-Za-z0-9][A-Za-z0-9._-]{0,199}$/
const HOST = /^(?:[a-z0-9_-]+(?:\.[a-z0-9_-]+)*|\[[0-9a-f:.]+\])(?::[1-9]\d{0,4})?$/

type Field = (typeof FIELDS)[number]
/** A list replaces the one before. */
export type NameChanges = { [F in Field]?: string[] | undefined }
export type FormatOf = (name: string) => Pick<Format, 'root' | 'mirroredRegistry' | 'upstream'> | undefined

/** The record after the changes. Throws `invalid`, or `conflict` for a name that leads to one of the other repositories. */
export function withOtherNames(
  before: RepositoryRecord,
  changes: NameChanges,
  all: readonly RepositoryRecord[],
  formatOf: FormatOf = () => undefined,
): RepositoryRecord {
  const record = { ...before }
  for (const field of FIELDS) {
    const given = changes[field]?.map((name) => spelled(field, name))
    if (given?.length === 0) delete record[field]
    else if (given) record[field] = [...new Set(given)]
  }
  if (changes.mirrorOf?.length && !formatOf(record.format)?.mirroredRegistry)
    throw new RegistryError(
      'invalid',
      `Clients of ${record.format} do not say which registry they mean: leave out mirror_of`,
    )
  // Keys differ from each other, so a clash needs another name on one side.
  const isNamed = FIELDS.some((field) => record[field])
  for (const other of isNamed ? all : all.filter((one) => one.formerNames ?? one.mirrorOf)) {
    const taken = other.key === record.key ? undefined : sharedName(record, other, formatOf)
    if (taken !== undefined)
      throw new RegistryError('conflict', `${taken} leads to ${other.key} already`, { code: 'address_taken' })
  }
  return record
}

/** The record without the names that other repositories have taken meanwhile. */
export function withFreeNames(
  record: RepositoryRecord,
  all: readonly RepositoryRecord[],
  formatOf: FormatOf = () => undefined,
): RepositoryRecord {
  const { formerNames: _, hosts: __, mirrorOf: ___, ...bare } = record
  const isFree = (field: Field, name: string) =>
    all.every((other) => sharedName({ ...bare, [field]: [name] }, other, formatOf) === undefined)
  const free = FIELDS.map((field) => [field, record[field]?.filter((name) => isFree(field, name))])
  return withOtherNames(bare, Object.fromEntries(free), all, formatOf)
}

function spelled(field: Field, given: string): string {
  if (field === 'formerNames') {
    if (NAME.test(given)) return given
    throw invalid(
      given,
      'former name: it consists of letters, digits, ".", "_" and "-", and begins with a letter or digit',
    )
  }
  // Clients leave out the default ports.
  const host = given.toLowerCase().replace(/:(?:80|443)$/, '')
  if (HOST.test(host) || (field === 'hosts' && host === EVERY_HOST)) return host
  throw invalid(given, 'host: write it like packages.example or packages.example:8082, without scheme and path')
}

function sharedName(one: RepositoryRecord, other: RepositoryRecord, formatOf: FormatOf): string | undefined {
  const names = ({ key, formerNames = [], mirrorOf = [] }: RepositoryRecord) => [key, ...formerNames, ...mirrorOf]
  const name = one.format === other.format ? names(one).find((each) => names(other).includes(each)) : undefined
  const hasSameRoot = formatOf(one.format)?.root === formatOf(other.format)?.root
  return name ?? (hasSameRoot ? one.hosts?.find((host) => other.hosts?.includes(host)) : undefined)
}

function invalid(given: string, rule: string): RegistryError {
  return new RegistryError('invalid', `${JSON.stringify(given)} is no ${rule}`, { code: 'address_invalid' })
}
