/**
 * People and other registries have other names for some formats, such as `docker`, `maven2` and `Java`. Whatever takes a format's name from
 * outside passes it through here, so that only Cairn's own names are stored and shown.
 */

export interface AliasedFormat {
  readonly name: string
  readonly alias?: string | undefined
  readonly title?: string | undefined
  readonly synonyms?: readonly string[] | undefined
}

/** Reads a name that people type in commands, files and REST. Capitals, spaces and hyphens make no difference. Returns an unknown name as it is. */
export function ownFormatName<T extends string | undefined>(formats: readonly AliasedFormat[], given: T): T | string {
  const aliased = aliasedFormatName(formats, given)
  if (given === undefined || formats.some(({ name }) => name === aliased)) return aliased
  const isGiven = (name: string | undefined) => name !== undefined && folded(name) === folded(given)
  const found =
    formats.findLast(({ name }) => isGiven(name)) ??
    formats.findLast(({ alias, title, synonyms = [] }) => [alias, title, ...synonyms].some(isGiven))
  return found?.name ?? given
}

/**
 * For addresses and the data of other registries, where a word such as `python` may mean something else. Returns any name that is no alias as
 * it is. Format modules come last in `formats`, and their names and aliases take precedence over the built-in aliases.
 */
export function aliasedFormatName<T extends string | undefined>(
  formats: readonly AliasedFormat[],
  given: T,
): T | string {
  if (given === undefined || formats.some(({ name }) => name === given)) return given
  return formats.findLast(({ alias }) => alias === given)?.name ?? given
}

function folded(name: string): string {
  return name.toLowerCase().replace(/[ _-]/g, '')
}
