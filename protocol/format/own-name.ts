/**
 * Other registries have other names for some formats, such as `docker` and `maven2`. Whatever takes a format's name from outside passes it
 * through here, so that only Cairn's own names are stored and shown.
 */

export interface AliasedFormat {
  readonly name: string
  readonly alias?: string | undefined
}

/**
 * Returns any name that is no alias as it is. Format modules come last in `formats`, and their names and aliases take precedence over the
 * built-in aliases.
 */
export function ownFormatName<T extends string | undefined>(formats: readonly AliasedFormat[], given: T): T | string {
  if (given === undefined || formats.some(({ name }) => name === given)) return given
  return formats.findLast(({ alias }) => alias === given)?.name ?? given
}
